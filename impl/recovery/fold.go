package recovery

import (
	"slices"

	"github.com/quorate/quorate/impl/log"
)

// A log can have millions of batches, and a repair or a backup runs beside a service that has no memory to spare. So a scan folds
// consecutive data batches of one epoch and segment into one entry, which has the position of the last.
//
// Copies are compared entry by entry, so [align] first splits their entries at the same offsets. For example, one copy has the
// entries 10-50 and 50-90, and another 10-70 and 70-90. Both then have 10-50, 50-70 and 70-90.
//
// Invariants, after align:
//
//   - Where two copies have the same batches, they have the same entries.
//   - An entry ends wherever a copy's log, a snapshot or a segment ends, and at each stored offset.
//   - The first batches in which two runs differ have entries of their own, and so have those beside the end of a snapshot.

// foldBytes limits a folded entry. Tests change it.
var foldBytes int32 = 64 << 10

// fold merges the two entries before the last of a run, if they are in the middle of an epoch's data. So the first and the last
// batch of an epoch keep their own entries, for [replica.checkEpochs].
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
	a.absorb(b)
	*b = *last
	return run[:n-1]
}

// absorb extends an entry by the one after it.
func (b *batch) absorb(next *batch) {
	b.position, b.time, b.isFolded = next.position, next.time, true
	b.size, b.digest = b.size+next.size, b.digest+next.digest
}

// entryOf returns the entry of one batch, without its place and its control records.
func entryOf(b log.Batch) batch {
	p := positionOf(b)
	weight := uint32(2*b.Base + 1) // the sum must depend on the order of the batches
	return batch{position: p, base: b.Base, time: b.Timestamp, size: int32(len(b.Bytes)), digest: p.checksum * weight}
}

// hasBatchesOf reports whether two entries stand for the same batches.
func (b *batch) hasBatchesOf(other *batch) bool {
	return b.base == other.base && b.position == other.position && b.digest == other.digest
}

// align splits the entries of some copies, and of the parts that their repairs have cut off, so that they can be compared.
func align(replicas []*replica) error {
	all := slices.Clone(replicas)
	for _, r := range replicas {
		all = append(all, r.cutOff...)
	}
	var cuts []int64
	for _, r := range all {
		cuts = r.appendBounds(cuts)
	}
	slices.Sort(cuts)
	cuts = slices.Compact(cuts)
	hasCut := func(base, end int64) bool {
		i, _ := slices.BinarySearch(cuts, base+1)
		return i < len(cuts) && cuts[i] <= end
	}
	if err := split(all, hasCut); err != nil {
		return err
	}
	unfolded := slices.Concat(findForks(all), besideSnapshots(all))
	return split(all, func(base, end int64) bool {
		return slices.ContainsFunc(unfolded, func(b batch) bool { return base < b.end && b.base < end })
	})
}

// besideSnapshots returns the entries before and after the end of each snapshot. A history may start there.
func besideSnapshots(all []*replica) (entries []batch) {
	for _, owner := range all {
		for _, s := range owner.snapshots {
			for _, r := range all {
				entries = append(entries, r.batchAt(s.ID().End-1), r.batchAt(s.ID().End))
			}
		}
	}
	return entries
}

// appendBounds appends the offsets at which other copies may be compared with this one.
func (r *replica) appendBounds(offsets []int64) []int64 {
	offsets = append(offsets, r.committed, r.claimed.end, r.end.end, r.segmentsEnd)
	for _, s := range r.snapshots {
		offsets = append(offsets, s.ID().End)
	}
	for base := range r.sizes {
		offsets = append(offsets, base)
	}
	for _, run := range r.runs {
		offsets = append(offsets, run[0].base)
		for _, b := range run {
			offsets = append(offsets, b.end)
		}
	}
	return offsets
}

// findForks returns the first entry of each run that differs from the entry of another run at its offset.
func findForks(all []*replica) (forks []batch) {
	var runs [][]batch
	for _, r := range all {
		runs = append(runs, r.runs...)
	}
	for _, run := range runs {
		for _, other := range runs {
			if overlaps := run[0].base < lastOf(other).end && other[0].base < lastOf(run).end; !overlaps {
				continue
			}
			differs := func(b batch) bool {
				i := find(other, b.base)
				return i >= 0 && !b.hasBatchesOf(&other[i])
			}
			if i := slices.IndexFunc(run, differs); i >= 0 {
				forks = append(forks, run[i])
			}
		}
	}
	return forks
}

// split ends an entry after each batch for whose offsets endsEntry holds. That must also hold for any range that includes them.
// It changes no run in place, since a standby may be reading it.
func split(all []*replica, endsEntry func(base, end int64) bool) error {
	for _, r := range all {
		runs := make([][]batch, len(r.runs))
		for i, run := range r.runs {
			for _, b := range run {
				if !b.isFolded || !endsEntry(b.base, b.end-1) {
					runs[i] = append(runs[i], b)
					continue
				}
				parts, err := b.parts(endsEntry)
				if err != nil {
					return err
				}
				runs[i] = append(runs[i], parts...)
			}
		}
		r.runs = runs
	}
	return nil
}

// parts reads the batches of a folded entry, and folds them again as split requires.
func (b *batch) parts(endsEntry func(base, end int64) bool) (parts []batch, err error) {
	at, continues := b.at, false
	err = readBatches([]batch{*b}, func(one log.Batch) error {
		entry := entryOf(one)
		entry.segment, entry.at = b.segment, at
		if continues {
			parts[len(parts)-1].absorb(&entry)
		} else {
			parts = append(parts, entry)
		}
		at, continues = at+int64(entry.size), !endsEntry(one.Base, one.End)
		return nil
	})
	return parts, err
}
