package checkpoint

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/journal"
	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/impl/registry/internal/state"
	"github.com/quorate/quorate/impl/registry/internal/trace"
)

// MissingError means that no image is usable, and the journal has been trimmed.
type MissingError struct {
	// First is the first offset that is lost, and Start is the journal's start.
	First, Start int64
	// Reasons why images were not used, newest first.
	Reasons []error
}

// Error implements error.
func (e *MissingError) Error() string {
	text := fmt.Sprintf("no checkpoint can be used, and the journal begins at offset %d: the first missing offset is %d", e.Start, e.First)
	for _, r := range e.Reasons {
		text += "; " + r.Error()
	}
	return text
}

// Restored describes the state that a start begins from.
type Restored struct {
	// From is the checkpoint, nil if the journal is replayed from its beginning.
	From *Commit
	// Next is the offset to read next, and End the journal's end as read after the start began.
	Next, End int64
	Journal   string
	Rejected  int
	// Cached is set if there was a local copy of the image. Downloading and loading overlap: Fetch is the time
	// spent waiting for bytes, and Load the rest.
	Cached                               bool
	Scan, Fetch, Verify, Load, Migration time.Duration
}

// List returns the journal's checkpoints, oldest first, and the number of other records, such as notes.
func (m *Manager) List(ctx context.Context) (commits []Commit, unknown int, err error) {
	records, err := m.Journal.Checkpoints(ctx)
	if err != nil {
		return nil, 0, fmt.Errorf("read the list of checkpoints: %w", err)
	}
	commits, unknown = commitsOf(records)
	return commits, unknown, nil
}

func commitsOf(records [][]byte) (commits []Commit, unknown int) {
	for _, r := range records {
		c, err := Decode(r)
		if err != nil {
			unknown++
			continue
		}
		commits = append(commits, c)
	}
	return commits, unknown
}

// Manifests returns the commits that are stored beside the images.
func Manifests(ctx context.Context, store objects.Store, prefix string) (commits []Commit, err error) {
	all, err := store.List(ctx, prefix)
	if err != nil {
		return nil, err
	}
	for _, o := range all {
		if !strings.HasSuffix(o.Key, manifestSuffix) {
			continue
		}
		b, err := getBytes(ctx, store, o.Key)
		if errors.Is(err, objects.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if c, err := Decode(b); err == nil {
			commits = append(commits, c)
		}
	}
	return commits, nil
}

// View returns the journal's current identity and bounds.
func (m *Manager) View(ctx context.Context) (View, error) {
	v := View{Schema: m.Schema, Vocabulary: state.Vocabulary}
	var err error
	if v.Journal, err = m.Journal.ID(ctx); err != nil {
		return v, fmt.Errorf("read the journal's identity: %w", err)
	}
	if v.Bounds, err = m.Journal.Bounds(ctx); err != nil {
		return v, fmt.Errorf("read the journal's bounds: %w", err)
	}
	v.Epoch = func(offset int64) (int32, bool) {
		epoch, known, _ := journal.EpochOf(ctx, m.Journal, offset) // the caller notices if ctx has ended
		return epoch, known
	}
	return v, nil
}

// Restore creates a database in the file to. It uses the best usable image, or creates an empty database if the
// journal is untrimmed. It may return a *MissingError. Call [Manager.FindLosses] first.
func (m *Manager) Restore(ctx context.Context, to string) (Restored, error) {
	for try := 1; ; try++ {
		r, late, err := m.restore(ctx, to)
		if missing := (*MissingError)(nil); errors.As(err, &missing) {
			if late && try < 5 {
				continue
			}
			m.record(trace.Event{Action: trace.GiveUp, Offset: missing.First})
		}
		return r, err
	}
}

// restore makes one attempt. It sets late if the images or records that it chose were deleted in the meantime, in
// which case newer ones exist.
func (m *Manager) restore(ctx context.Context, to string) (r Restored, late bool, err error) {
	began := m.Now()
	v, err := m.View(ctx)
	if err != nil {
		return r, false, err
	}
	r.Journal, r.End = v.Journal, v.End
	m.record(trace.Event{Action: trace.Start, Journal: v.Journal, Start: v.Start, End: v.End, Offset: -1})
	commits, _, err := m.List(ctx)
	if err != nil {
		return r, false, err
	}
	r.Scan = m.Now().Sub(began)
	t := trial{m: m, v: v, to: to, r: &r}
	if ok, err := t.try(ctx, commits); ok || err != nil {
		return r, t.gone, err
	}
	// The list may be partly or wholly lost while the images remain.
	beside, err := Manifests(ctx, m.Objects, "images/")
	if err != nil {
		slog.Warn("cannot list the images", "err", err)
	}
	beside = slices.DeleteFunc(beside, func(c Commit) bool {
		return slices.ContainsFunc(commits, func(l Commit) bool { return l.ID == c.ID })
	})
	if ok, err := t.try(ctx, beside); ok || err != nil {
		return r, t.gone, err
	}
	now, err := m.Journal.Bounds(ctx)
	if err != nil {
		return r, false, fmt.Errorf("read the journal's bounds: %w", err)
	}
	if now.Start > v.Start || !m.Rules.MayReplay(v) {
		return r, t.gone || now.Start > v.Start, &MissingError{First: t.first, Start: v.Start, Reasons: t.reasons}
	}
	m.record(trace.Event{Action: trace.ReplayAll, Offset: -1})
	if len(t.reasons) > 0 {
		slog.Warn("no usable checkpoint: replaying the whole journal", "records", v.End)
	}
	r.Next = v.Start
	return r, false, removeDB(to)
}

// trial is a search for a usable image.
type trial struct {
	m  *Manager
	v  View
	to string
	r  *Restored
	// These describe the unusable images: why each is unusable, the offset after the newest image that the journal
	// was trimmed past, and whether a listed image is missing.
	reasons []error
	first   int64
	gone    bool
}

// try restores the best usable checkpoint, and reports whether there was one.
func (t *trial) try(ctx context.Context, commits []Commit) (ok bool, err error) {
	m := t.m
	m.Rules.Order(commits)
	for i := range commits {
		c := commits[i]
		err := m.Rules.Usable(c, t.v)
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if err == nil {
			m.record(trace.Event{Action: trace.Choose, Checkpoint: c.ID, Key: c.Key, Journal: c.Journal, Offset: c.Offset, Epoch: c.Epoch})
			done := func() {}
			if m.Chosen != nil {
				done = m.Chosen(m.Rules.Resume(c.Offset), t.v.End)
			}
			err = m.fetch(ctx, c, t.to, t.r, c.State != "")
			done()
			if err == nil {
				t.r.From, t.r.Next = &c, m.Rules.Resume(c.Offset)
				m.record(trace.Event{Action: trace.Install, Checkpoint: c.ID, Key: c.Key, Journal: c.Journal, Offset: c.Offset, Epoch: c.Epoch})
				m.prune(c)
				return true, nil
			}
			if ctx.Err() != nil {
				return false, err
			}
			t.gone = t.gone || errors.Is(err, objects.ErrNotExist)
			m.record(trace.Event{Action: trace.RejectImage, Checkpoint: c.ID, Key: c.Key, Offset: c.Offset, Reason: err.Error()})
		}
		if errors.Is(err, ErrBeforeStart) {
			t.first = max(t.first, c.Offset+1)
		}
		t.r.Rejected++
		m.Metrics.rejected(err)
		slog.Warn("skipping an unusable checkpoint", "id", c.ID, "offset", c.Offset, "reason", err)
		t.reasons = append(t.reasons, fmt.Errorf("checkpoint %s of offset %d: %w", c.ID, c.Offset, err))
	}
	return false, nil
}

// fetch puts an image in the database's place, if its digest and its recorded position match the commit. With
// thorough, it also repeats SQLite's integrity check, counts the rows, and compares their digest if the commit has
// one.
func (m *Manager) fetch(ctx context.Context, c Commit, to string, r *Restored, thorough bool) error {
	m.record(trace.Event{Action: trace.FetchImage, Checkpoint: c.ID, Key: c.Key, Offset: c.Offset})
	tmp := to + ".restore"
	if err := removeDB(tmp); err != nil {
		return err
	}
	defer removeDB(tmp)
	workers := 0 // use all CPUs, since a start has no other work; with only two, parallel decoding does not pay
	if thorough || runtime.NumCPU() <= 2 {
		workers = 1
	}
	defer m.progress("restore", tmp, c.Raw)()
	expanded, err := m.download(ctx, c, tmp, workers, r)
	if err != nil {
		return err
	}
	if err := cmp.Or(m.hook("fetched"), expanded); err != nil {
		return err
	}
	began := m.Now()
	look := state.Look
	if thorough {
		look = func(ctx context.Context, path string) (state.Image, error) {
			return state.Inspect(ctx, path, c.State != "", nil)
		}
	}
	img, err := look(ctx, tmp)
	if err != nil {
		return err
	}
	if err := m.Rules.Inside(c, img.Journal, img.Offset, img.Epoch); err != nil {
		return err
	}
	switch {
	case img.Bytes != c.Raw:
		return fmt.Errorf("%s has %d bytes, but its commit records %d", c.Key, img.Bytes, c.Raw)
	case thorough && img.Rows != c.Rows:
		return fmt.Errorf("%s has %d rows, but its commit records %d", c.Key, img.Rows, c.Rows)
	case thorough && img.Digest != c.State:
		return fmt.Errorf("%s has the row digest %s, but its commit records %s", c.Key, img.Digest, c.State)
	}
	r.Verify = m.Now().Sub(began)
	if err := m.hook("verified"); err != nil {
		return err
	}
	began = m.Now()
	if err := state.Migrate(ctx, tmp, m.Schema); err != nil {
		return err
	}
	r.Migration = m.Now().Sub(began)
	if err := m.hook("migrated"); err != nil {
		return err
	}
	if err := removeDB(to); err != nil {
		return err
	}
	return os.Rename(tmp, to)
}

// prune removes all local images but one.
func (m *Manager) prune(c Commit) {
	names, err := filepath.Glob(filepath.Join(m.Dir, "image-*"))
	if err != nil {
		return
	}
	for _, n := range names {
		if !slices.Contains([]string{"image-" + c.SHA256}, filepath.Base(n)) {
			os.Remove(n) // a leftover is removed next time
		}
	}
}

// removeDB removes a database with the files beside it.
func removeDB(path string) error {
	for _, suffix := range []string{"", "-wal", "-shm", "-journal"} {
		if err := os.Remove(path + suffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

func putBytes(ctx context.Context, s objects.Store, key string, b []byte) error {
	err := s.Put(ctx, key, bytes.NewReader(b))
	if errors.Is(err, objects.ErrExist) {
		return nil // the existing object is from this attempt, since the key contains its id
	}
	return err
}

func getBytes(ctx context.Context, s objects.Store, key string) ([]byte, error) {
	r, err := s.Get(ctx, key)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, 1<<20))
}

// Export writes an image's database to a file, if the image matches its commit.
func (m *Manager) Export(ctx context.Context, c Commit, to string) error {
	var r Restored
	return m.fetch(ctx, c, to, &r, true)
}

// Verify checks an image as a restore would, without installing it.
func (m *Manager) Verify(ctx context.Context, c Commit) error {
	dir, err := os.MkdirTemp(m.Dir, "verify-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var r Restored
	n := Manager{Objects: m.Objects, Rules: m.Rules, Dir: dir, Schema: m.Schema, Now: m.Now}
	return n.fetch(ctx, c, filepath.Join(dir, "db"), &r, true)
}
