package recovery

import (
	"slices"

	"github.com/quorate/quorate/impl/log"
)

// A log can have millions of batches, and a repair or a backup runs beside a service that has no memory to spare. So their scan
// folds consecutive data batches of one epoch and segment into one entry, which has the position of the last.
//
// Invariant: no entry is folded where its batches are compared. The first and the last batch of an epoch or a run are never folded,
// and [replica.unfold] lists those at the end of a snapshot, at a stored offset, and wherever another copy has batches.

// foldBytes limits a folded entry.
const foldBytes = 64 << 10

// fold merges the two entries before the last of a run, if they are in the middle of an epoch's data.
func fold(run []batch) []batch {
	n := len(run)
	if n < 4 {
		return run
	}
	before, a, b, last := &run[n-4], &run[n-3], &run[n-2], &run[n-1]
	isData := a.control == nil && b.control == nil && last.control == nil
	isOneEpoch := before.epoch == a.epoch && a.epoch == b.epoch && b.epoch == last.epoch
	isAdjacent := a.segment == b.segment && a.at+int64(a.size) == b.at
	if !isData || !isOneEpoch || !isAdjacent || a.size+b.size > foldBytes {
		return run
	}
	a.position, a.time, a.size, a.isFolded = b.position, b.time, a.size+b.size, true
	*b = *last
	return run[:n-1]
}

// unfold lists each batch of the folded entries that matter to a comparison of some copies, which include r. It changes no run in
// place, since a standby may be reading it.
func (r *replica) unfold(all []*replica) error {
	offsets := []int64{r.committed, r.claimed.end, r.end.end}
	var others [][]batch
	for _, other := range all {
		for _, s := range other.snapshots {
			offsets = append(offsets, s.ID().End)
		}
		if other != r {
			others = append(others, other.runs...)
		}
	}
	matters := func(b batch) bool {
		return b.isFolded && (slices.ContainsFunc(offsets, func(offset int64) bool { return b.base <= offset && offset <= b.end }) ||
			slices.ContainsFunc(others, func(run []batch) bool { return run[0].base <= b.end && b.base <= lastOf(run).end }))
	}
	runs := make([][]batch, len(r.runs))
	for i, run := range r.runs {
		for _, b := range run {
			if !matters(b) {
				runs[i] = append(runs[i], b)
				continue
			}
			at := b.at
			err := readBatches([]batch{b}, func(one log.Batch) error {
				size := int32(len(one.Bytes))
				runs[i] = append(runs[i], batch{position: positionOf(one), base: one.Base, time: one.Timestamp, segment: b.segment, at: at, size: size})
				at += int64(size)
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	r.runs = runs
	return nil
}
