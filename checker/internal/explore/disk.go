package explore

// This file moves the visited states to disk when they exceed the memory limit.

import (
	"iter"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/runset"
	"github.com/quorate/quorate/checker/internal/store"
)

// disk lets a search visit more states than fit in memory.
//
// There are two tables: the new table, search.seen, and the old table. When the new table is full, the old table's
// keys are written to disk as a sorted run, the new table becomes the old table, and an empty table replaces it.
// This keeps the most recent levels in memory, and most duplicates are found there. For a state in neither table, a
// filter shows either that the state is new or that it may be on disk. In the second case the lookup is deferred
// (deferred.go).
type disk struct {
	budget  store.Budget
	runs    *runset.Set
	filter  []uint64
	old     []uint64 // slots of the old table, or nil before the first rotation
	second  store.Region
	flushed bool // at least one run is on disk
}

// unscramble is the inverse of store.Scramble.
func unscramble(key uint64) uint64 {
	const inverse = 0xf1de83e19937733d
	fp := key * inverse
	return fp ^ fp>>32
}

// insertSpilling is like Table.Insert, for a table that spills to disk. It defers the states that may be on disk.
func (w *worker) insertSpilling(n int) (fresh uint64) {
	k, t, d := w.sink, w.run.seen, w.run.disk
	for t.Acquire(w.seen, k.fps[:n]); w.deferred.full(); t.Acquire(w.seen, k.fps[:n]) {
		t.Release(w.seen, 0) // resolving takes all handles, including this one
		w.resolveNow()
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
		if old != nil && containsKey(old, key) || !t.Add(key) {
			continue
		}
		added |= 1 << uint(i)
		if d.flushed {
			d.runs.Touch(key) // prefetch the filter, so that its cache misses overlap too
		}
	}
	if !d.flushed {
		t.Release(w.seen, added)
		return added
	}
	// The handle is still held here, because a key must not reach the disk before its state is deferred.
	for rest := added; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(rest)
		if key := store.Scramble(k.fps[i]); d.runs.MayContain(key) {
			if w.oversized != nil {
				w.logOversized(k.states, 1<<uint(i))
			}
			w.deferred.add(key, k.states.At(i), k.refs[i], k.hints[i])
		} else {
			fresh |= 1 << uint(i)
		}
	}
	t.Release(w.seen, added)
	return fresh
}

// containsKey reports whether slots contains key. The slots must not change during the call.
func containsKey(slots []uint64, key uint64) bool {
	for i := store.Home(key, len(slots)); ; {
		if v := slots[i]; v == key || v == 0 {
			return v == key
		}
		i++
		if i == len(slots) {
			i = 0
		}
	}
}

// resolveNow resolves the deferred states because the worker's buffer is full.
func (w *worker) resolveNow() {
	w.run.seen.Exclusive(func() {
		if w.deferred.full() { // another worker may have resolved them in the meantime
			w.run.resolveDeferred(w)
		}
	})
}

// rotate makes room in the new table, which is full. The caller holds the handles of all workers.
func (s *search) rotate(by *worker) {
	d, t := s.disk, s.seen
	if len(t.Slots) < d.budget.Slots {
		t.GrowTo(min(t.NextSize(), d.budget.Slots))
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
	// The keys of deferred states are in the tables. Resolve those states before their keys are written to disk,
	// where the lookup would find them.
	s.resolveDeferred(by)
	if err := d.runs.Add(ascending(d.old)); err != nil {
		panic(&store.Fault{Cause: err})
	}
	d.flushed = true
	clear(d.old)
	t.Replace(d.old, &d.old)
}

// ascending returns the keys of a table in order. Keys are out of order only within a cluster of adjacent used
// slots, or where the last cluster wraps around to the start of the table.
func ascending(slots []uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		var cluster, wrapped []uint64
		end := func() bool {
			slices.Sort(cluster)
			for _, key := range cluster {
				if !yield(key) {
					return false
				}
			}
			cluster = cluster[:0]
			return true
		}
		first := true // in the cluster at the start of the table
		for i, key := range slots {
			switch {
			case key == 0:
				first = false
				if !end() {
					return
				}
			case first && store.Home(key, len(slots)) > i:
				wrapped = append(wrapped, key)
			default:
				cluster = append(cluster, key)
			}
		}
		cluster = append(cluster, wrapped...)
		end()
	}
}
