package checkpoint

// This file finds the evidence that a journal has lost records. A registry that went on would give their ids again.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

// These errors mean that a checkpoint or another instance's database has records that the journal lacks.
var (
	ErrForeign = errors.New("the registry had another journal: it was recreated, or the wrong one is configured")
	ErrLost    = errors.New("the journal has lost records")
)

// Note is a record in the list of checkpoints that tells of a database without an image. It lets an instance with an
// empty directory notice a loss. Versions that know only commits skip it.
type Note struct {
	// Journal, Offset and Epoch identify the database's last record. Offset is -1 if only the journal is named.
	Journal string `json:"notedJournalId"`
	Offset  int64  `json:"offset"`
	Epoch   int32  `json:"leaderEpoch"`
	// NextID is above all schema ids of the database.
	NextID int `json:"nextId,omitempty"`
	// Accepts is set if an operator has accepted the losses that all earlier notes show.
	Accepts bool `json:"accepts,omitempty"`
}

// notesOf returns the notes of a list that still count.
func notesOf(records [][]byte) (notes []Note) {
	for _, r := range records {
		var n Note
		if json.Unmarshal(r, &n) != nil || n.Journal == "" {
			continue
		}
		if n.Accepts {
			notes = nil
		}
		notes = append(notes, n)
	}
	return notes
}

// AddNote appends a note to the list, unless that already says as much.
func (m *Manager) AddNote(ctx context.Context, n Note) error {
	records, err := m.Journal.Checkpoints(ctx)
	if err != nil {
		return err
	}
	covers := func(o Note) bool { return o == n || n.Offset < 0 && o.Journal == n.Journal }
	if !n.Accepts && slices.ContainsFunc(notesOf(records), covers) {
		return nil
	}
	record, err := json.Marshal(n)
	if err != nil {
		return err
	}
	return m.Journal.AddCheckpoint(ctx, record)
}

// Lacks returns an error if the journal is known not to have a record. A trimmed record cannot be compared.
func (v View) Lacks(journal string, offset int64, epoch int32) error {
	switch {
	case journal != v.Journal:
		return fmt.Errorf("%w: it had journal %s, and now has %s", ErrForeign, journal, v.Journal)
	case offset >= v.End:
		return fmt.Errorf("%w: it had offset %d, and now ends before offset %d", ErrLost, offset, v.End)
	case offset < v.Start:
		return nil
	}
	if now, known := v.Epoch(offset); known && now != epoch {
		return fmt.Errorf("%w: offset %d had epoch %d, and now has epoch %d", ErrLost, offset, epoch, now)
	}
	return nil
}

// Losses are the checkpoints and notes whose records a journal lacks, and that no operator has accepted.
type Losses struct {
	Commits []Commit
	Notes   []Note
	// Err describes the first of them, and is nil if there is none.
	Err error
	// Unread is set if the images could not be listed, and nothing else shows that the journal is the registry's.
	Unread error
}

// FindLosses compares the journal with the stored images, the last listed checkpoints and the notes. Those of other
// journals count only while it has none of its own, since registries may share a store.
func (m *Manager) FindLosses(ctx context.Context) (l Losses, err error) {
	records, err := m.Journal.Checkpoints(ctx)
	if err != nil {
		return l, fmt.Errorf("read the list of checkpoints: %w", err)
	}
	notes := notesOf(records)
	listed, _ := commitsOf(records)
	commits, unread := Manifests(ctx, m.Objects, "images/")
	if unread != nil {
		slog.Warn("cannot list the images", "err", unread)
	}
	for _, c := range listed[max(0, len(listed)-m.Keep):] {
		if !slices.ContainsFunc(commits, func(o Commit) bool { return o.ID == c.ID }) {
			commits = append(commits, c)
		}
	}
	v, err := m.View(ctx) // last, so that it includes the records of all that were found
	if err != nil {
		return l, err
	}
	hasOwn := slices.ContainsFunc(commits, func(c Commit) bool { return c.Journal == v.Journal }) ||
		slices.ContainsFunc(notes, func(n Note) bool { return n.Journal == v.Journal })
	if !hasOwn {
		l.Unread = unread
	}
	counts := func(lack error) bool { return errors.Is(lack, ErrLost) || lack != nil && !hasOwn }
	for _, c := range commits {
		if lack := v.Lacks(c.Journal, c.Offset, c.Epoch); counts(lack) && !m.isAccepted(ctx, c) {
			l.Commits, l.Err = append(l.Commits, c), cmp.Or(l.Err, fmt.Errorf("checkpoint %s: %w", c.ID, lack))
		}
	}
	for _, n := range notes {
		if lack := v.Lacks(n.Journal, n.Offset, n.Epoch); counts(lack) {
			l.Notes = append(l.Notes, n)
			l.Err = cmp.Or(l.Err, fmt.Errorf("an instance has noted its position: %w", lack))
		}
	}
	return l, ctx.Err()
}

// acceptedSuffix follows the key of an image that its own journal lacks, once an operator has accepted that. The
// object is empty, and keeps the image from being collected.
const acceptedSuffix = ".accepted"

func (m *Manager) isAccepted(ctx context.Context, c Commit) bool {
	_, err := getBytes(ctx, m.Objects, c.Key+acceptedSuffix)
	return err == nil
}

// NextID returns an id above all schema ids that the losses are known to include. It reads each image that exists.
func (m *Manager) NextID(ctx context.Context, l Losses) (next int, err error) {
	for _, n := range l.Notes {
		next = max(next, n.NextID)
	}
	dir, err := os.MkdirTemp(m.Dir, "verify-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	reader := Manager{Objects: m.Objects, Rules: m.Rules, Dir: dir, Schema: m.Schema, Now: m.Now}
	for _, c := range l.Commits {
		var e state.Extent
		path := filepath.Join(dir, "db")
		if err = reader.fetch(ctx, c, path, new(Restored), false); err == nil {
			e, err = state.ExtentOf(ctx, path)
		}
		if err != nil && !errors.Is(err, objects.ErrNotExist) {
			return 0, fmt.Errorf("read the ids of %s, which you may delete if it is damaged: %w", c.Key, err)
		}
		next = max(next, e.NextID)
	}
	return next, nil
}

// Accept records that the losses no longer stop a start on the given journal. Their images stay in the store.
func (m *Manager) Accept(ctx context.Context, journal string, l Losses) error {
	for _, c := range l.Commits {
		if c.Journal != journal { // the note covers it
			continue
		}
		if err := putBytes(ctx, m.Objects, c.Key+acceptedSuffix, nil); err != nil {
			return fmt.Errorf("mark %s as accepted: %w", c.Key, err)
		}
	}
	return m.AddNote(ctx, Note{Journal: journal, Offset: -1, Accepts: true})
}

// isLastCopy reports whether an image may have records that its journal lacks. keys are those of all objects.
func (m *Manager) isLastCopy(ctx context.Context, v View, image string, keys map[string]bool) (bool, error) {
	if keys[image+acceptedSuffix] || !keys[ManifestOf(image)] {
		return keys[image+acceptedSuffix], nil
	}
	b, err := getBytes(ctx, m.Objects, ManifestOf(image))
	if errors.Is(err, objects.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	c, err := Decode(b)
	return err == nil && v.Lacks(c.Journal, c.Offset, c.Epoch) != nil, ctx.Err()
}
