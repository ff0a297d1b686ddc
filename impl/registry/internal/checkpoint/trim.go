package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/objects"
	"github.com/quorate/quorate/impl/registry/internal/pace"
	"github.com/quorate/quorate/impl/registry/internal/trace"
)

// ErrNotCovered means that fewer images were verified than must be kept.
var ErrNotCovered = errors.New("the journal was not trimmed")

// Kept returns the usable images to keep, best first. With deep, each is read and verified. Otherwise only its
// existence and size are checked.
func (m *Manager) Kept(ctx context.Context, deep bool) (kept []Commit, v View, err error) {
	if v, err = m.View(ctx); err != nil {
		return nil, v, err
	}
	commits, _, err := m.List(ctx)
	if err != nil {
		return nil, v, err
	}
	m.Rules.Order(commits)
	sizes := map[string]int64{}
	all, err := m.Objects.List(ctx, Prefix(v.Journal))
	if err != nil {
		return nil, v, fmt.Errorf("list the images: %w", err)
	}
	for _, o := range all {
		sizes[o.Key] = o.Size
	}
	p, seen := pace.New(m.Share), map[string]bool{}
	for _, c := range commits {
		if len(kept) == m.Keep {
			break
		}
		if seen[c.Key] || m.Rules.Usable(c, v) != nil || sizes[c.Key] != c.Size {
			continue
		}
		seen[c.Key] = true
		if deep {
			size, sum, err := m.digest(ctx, c.Key, p)
			if err == nil {
				err = m.Rules.Intact(c, size, sum)
			}
			if err != nil {
				slog.Error("an image is damaged", "id", c.ID, "key", c.Key, "err", err)
				m.Metrics.rejected(err)
				continue
			}
		}
		kept = append(kept, c)
	}
	return kept, v, nil
}

// Trimmed describes a trim, or a planned one.
type Trimmed struct {
	// Start is the journal's start before the trim, and To the offset up to which it may be trimmed.
	Start, To int64
	// Kept are the images that the trim relies on.
	Kept []Commit
}

// Trim verifies the kept images, and trims the journal up to the end of the oldest. With dry, it only reports the
// planned trim. It returns ErrNotCovered if too few images are valid.
func (m *Manager) Trim(ctx context.Context, dry bool) (t Trimmed, err error) {
	kept, v, err := m.Kept(ctx, true)
	if err != nil {
		return t, err
	}
	t = Trimmed{Start: v.Start, To: m.Rules.TrimTo(kept, m.Keep), Kept: kept}
	if t.To < 0 {
		return t, fmt.Errorf("%s, but --keep requires %d: %w", good(len(kept)), m.Keep, ErrNotCovered)
	}
	if dry || t.To <= t.Start {
		return t, nil
	}
	ids := make([]string, len(kept))
	for i, c := range kept {
		ids[i] = c.ID
	}
	m.record(trace.Event{Action: trace.TrimJournal, Offset: t.To, Start: v.Start, End: v.End, Journal: v.Journal, Kept: ids})
	start, err := m.Journal.TrimTo(ctx, t.To)
	if err != nil {
		return t, fmt.Errorf("trim the journal to %d: %w", t.To, err)
	}
	slog.Info("trimmed the journal", "from", t.Start, "to", start)
	m.Metrics.trimmed(start)
	return t, nil
}

func good(n int) string {
	if n == 1 {
		return "there is 1 good image"
	}
	return fmt.Sprintf("there are %d good images", n)
}

// Collect deletes the images that are no longer needed, and returns their keys. It first verifies the kept images,
// because an older image must be kept in place of a damaged one. It never deletes an image whose records the journal
// is known to have lost.
func (m *Manager) Collect(ctx context.Context) (deleted []string, err error) {
	kept, v, err := m.Kept(ctx, true)
	if err != nil {
		return nil, err
	}
	all, err := m.Objects.List(ctx, Prefix(v.Journal))
	if err != nil {
		return nil, err
	}
	ids := make([]string, len(kept))
	keys := make([]Commit, len(kept))
	for i, c := range kept {
		ids[i] = c.ID
		keys[i] = c
	}
	stored := map[string]bool{}
	for _, o := range all {
		stored[o.Key] = true
	}
	for _, o := range all {
		image := strings.TrimSuffix(o.Key, acceptedSuffix)
		if before, ok := strings.CutSuffix(image, manifestSuffix); ok {
			image = before + imageSuffix
		}
		if !m.Rules.Garbage(image, m.Now().Sub(o.Time), m.Grace, keys, m.Keep) {
			continue
		}
		isLast, err := m.isLastCopy(ctx, v, image, stored)
		if err != nil {
			return deleted, fmt.Errorf("compare %s with the journal: %w", image, err)
		}
		if isLast {
			continue
		}
		offset, _ := OffsetOfKey(image)
		m.record(trace.Event{Action: trace.CollectGarbage, Key: o.Key, Offset: offset, Kept: ids})
		if err := m.Objects.Delete(ctx, o.Key); err != nil {
			return deleted, fmt.Errorf("delete %s: %w", o.Key, err)
		}
		deleted = append(deleted, o.Key)
	}
	if s, ok := m.Objects.(objects.Sweeper); ok {
		return deleted, s.Sweep(ctx, max(m.Grace, time.Hour))
	}
	return deleted, nil
}
