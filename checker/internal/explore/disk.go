package explore

import (
	"iter"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/runset"
	"github.com/quorate/quorate/checker/internal/store"
)

// disk lets a search see more states than fit in memory.
//
// There are two tables: a new one, search.seen, and an old one. When the new one is full, the old one's keys are
// written to disk as a sorted run, the new one becomes the old one, and an empty one replaces it. The most recent
// levels, to which most steps lead back, thus stay in memory. For a state in neither table, a filter shows either
// that it is new, or that it may be on disk; then it is deferred (suspects.go).
type disk struct {
	budget  store.Budget
	runs    *runset.Set
	filter  []uint64
	old     []uint64 // slots of the old table; nil: none yet
	second  store.Region
	flushed bool // there are runs
}

// unscramble is the inverse of scramble.
func unscramble(key uint64) uint64 {
	const inverse = 0xf1de83e19937733d
	fp := key * inverse
	return fp ^ fp>>32
}

// insertSpilling is table.insert with a disk behind the table. States that may be
// there are put aside.
func (w *worker[S]) insertSpilling(n int) (fresh uint64) {
	k, t, d := w.sink, w.run.seen, w.run.disk
	for t.Enter(w.seen, k.fps[:n]); w.suspects.full(); t.Enter(w.seen, k.fps[:n]) {
		t.Leave(w.seen, 0) // settling takes all handles, including this one
		w.settleNow()
	}
	old := d.old
	if old != nil {
		for _, fp := range k.fps[:n] {
			atomic.LoadUint64(&old[store.Home(store.Scramble(fp), len(old))])
		}
	}
	var added uint64
	for i, fp := range k.fps[:n] {
		key := store.Scramble(fp)
		if old != nil && holdsKey(old, key) || !t.Add(key) {
			continue
		}
		added |= 1 << uint(i)
		if d.flushed {
			d.runs.Touch(key) // the misses of those that are added overlap too
		}
	}
	if !d.flushed {
		t.Leave(w.seen, added)
		return added
	}
	// Still with the handle: no key may reach the disk before it is a suspect.
	for rest := added; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(rest)
		if key := store.Scramble(k.fps[i]); d.runs.MayContain(key) {
			w.suspects.add(key, &k.ring[i], k.refs[i], k.hints[i])
		} else {
			fresh |= 1 << uint(i)
		}
	}
	t.Leave(w.seen, added)
	return fresh
}

// holdsKey looks for a key in slots that do not change.
func holdsKey(slots []uint64, key uint64) bool {
	for i := store.Home(key, len(slots)); ; {
		if v := slots[i]; v == key || v == 0 {
			return v == key
		}
		if i++; i == len(slots) {
			i = 0
		}
	}
}

// settleNow decides about suspects because there is no room for more.
func (w *worker[S]) settleNow() {
	w.run.seen.Alone(func() {
		if w.suspects.full() { // no other worker has settled meanwhile
			w.run.settle(w)
		}
	})
}

// rotate makes room in the new table, which is full. The caller has the handles of
// all workers.
func (s *search[S]) rotate(by *worker[S]) {
	d, t := s.disk, s.seen
	if len(t.Slots) < d.budget.Slots {
		t.GrowTo(min(t.Larger(), d.budget.Slots))
		return
	}
	if d.old == nil {
		slots, err := d.second.Extend(d.budget.Slots)
		if err != nil {
			panic(&store.Fault{Cause: err})
		}
		t.Replace(slots, &d.old)
		return
	}
	// Suspects must be decided about before their keys, which are in the tables,
	// come to be on disk.
	s.settle(by)
	if err := d.runs.Add(ascending(d.old)); err != nil {
		panic(&store.Fault{Cause: err})
	}
	d.flushed = true
	clear(d.old)
	t.Replace(d.old, &d.old)
}

// ascending returns the keys of a table in order. Keys are out of order only within
// a row of used slots, or if the row at the end has gone on at the beginning.
func ascending(slots []uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		var row, around []uint64
		end := func() bool {
			slices.Sort(row)
			for _, key := range row {
				if !yield(key) {
					return false
				}
			}
			row = row[:0]
			return true
		}
		first := true // the row at the beginning
		for i, key := range slots {
			switch {
			case key == 0:
				first = false
				if !end() {
					return
				}
			case first && store.Home(key, len(slots)) > i:
				around = append(around, key)
			default:
				row = append(row, key)
			}
		}
		row = append(row, around...)
		end()
	}
}
