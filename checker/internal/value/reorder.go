package value

import (
	"context"
	"math/rand/v2"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"unsafe"
)

// A loop over a Collection follows the order of its items in memory, which no program should rely on. A Reordering
// changes that order for one goroutine. It cannot be stored in the collections, since a function may build its own. So
// the goroutine is recognized by its profiler labels, which are the only goroutine-local storage that Go has.

// The runtime promises to keep both functions: https://go.dev/issue/67401.

//go:linkname goroutineLabels runtime/pprof.runtime_getProfLabel
func goroutineLabels() unsafe.Pointer

//go:linkname setGoroutineLabels runtime/pprof.runtime_setProfLabel
func setGoroutineLabels(unsafe.Pointer)

var (
	// hooks is all that a loop reads outside a test. It has the bit watched, and the unit attached for each of the reorderings.
	hooks       atomic.Int32
	reorderings sync.Map      // by the labels of their goroutines
	sightings   atomic.Uint64 // how often a loop has cleared the bit watched
)

const watched, attached = 1, 2

// LoopWatch notices loops over several items of a collection. It sees those of the whole process, so it may report one too many.
type LoopWatch struct{ before uint64 }

// WatchLoops begins a watch, which needs no end: the next loop switches it off.
func WatchLoops() LoopWatch {
	w := LoopWatch{sightings.Load()}
	hooks.Or(watched)
	return w
}

// Seen reports whether there was such a loop since the watch began.
func (w LoopWatch) Seen() bool { return sightings.Load() != w.before }

// Reordering changes the order of the loops over collections.
type Reordering struct {
	mu     sync.Mutex // A function may start goroutines, which inherit the labels.
	round  int
	loops  int
	random *rand.Rand
	// The orders that were drawn before, by the number of items. Reusing one costs no time for each item.
	reversed [mostKept + 1]Positions
	shuffled [mostKept + 1][]Positions
}

// A Reordering keeps keptShuffles orders for each number of items up to mostKept.
const mostKept, keptShuffles = 128, 256

// Attach applies r to the calling goroutine until it calls detach.
func (r *Reordering) Attach() (detach func()) {
	before := goroutineLabels()
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("checker", "audit")))
	labels := goroutineLabels()
	if r.random == nil {
		r.random = rand.New(rand.NewPCG(1, 1))
	}
	reorderings.Store(labels, r)
	hooks.Add(attached)
	return func() {
		hooks.Add(-attached)
		reorderings.Delete(labels)
		setGoroutineLabels(before)
	}
}

// SetRound selects the order: the usual one in round 0, the reverse in round 1, and a random one for each loop in later
// rounds. It returns the number of loops over several items that the previous round has reordered.
func (r *Reordering) SetRound(round int) (loops int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	loops, r.loops, r.round = r.loops, 0, round
	return loops
}

// Positions is an order of the items of a collection. nil is the one that they have in memory.
type Positions []int32

// At returns the position of the item that a loop visits as its ith.
func (p Positions) At(i int) int {
	if p == nil {
		return i
	}
	return int(p[i])
}

// LoopOrder returns the order for a loop over n items. The caller must not change it.
func LoopOrder(n int) Positions {
	if hooks.Load() == 0 {
		return nil
	}
	return reordered(n)
}

//go:noinline
func reordered(n int) Positions {
	if r := reorderingOf(n); r != nil {
		return r.next(n)
	}
	return nil
}

// reorderingOf returns the Reordering that applies to a loop of the calling goroutine over n items, or nil.
func reorderingOf(n int) *Reordering {
	if n < 2 {
		return nil
	}
	if hooks.Load()&watched != 0 {
		hooks.And(^watched)
		sightings.Add(1)
	}
	labels := goroutineLabels()
	if labels == nil {
		return nil
	}
	found, _ := reorderings.Load(labels)
	r, _ := found.(*Reordering)
	if r == nil || r.round == 0 {
		return nil
	}
	return r
}

// next returns the order for a loop over n items.
func (r *Reordering) next(n int) Positions {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loops++
	if n > mostKept {
		return r.draw(n)
	}
	kept := &r.reversed[n]
	if r.round > 1 {
		if r.shuffled[n] == nil {
			r.shuffled[n] = make([]Positions, keptShuffles)
		}
		kept = &r.shuffled[n][r.random.IntN(keptShuffles)]
	}
	if *kept == nil {
		*kept = r.draw(n)
	}
	return *kept
}

func (r *Reordering) draw(n int) Positions {
	p := make(Positions, n)
	for i := range p {
		p[i] = int32(n - 1 - i)
	}
	if r.round > 1 {
		r.random.Shuffle(n, func(i, j int) { p[i], p[j] = p[j], p[i] })
	}
	return p
}
