package value

import (
	"context"
	"math/rand/v2"
	"runtime/pprof"
	"slices"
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
}

// Attach applies r to the calling goroutine until it calls detach.
func (r *Reordering) Attach() (detach func()) {
	before := goroutineLabels()
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("checker", "audit")))
	labels := goroutineLabels()
	r.random = rand.New(rand.NewPCG(1, 1))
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

// Listed returns the items of a collection in the order for a loop. The caller must not change them.
func Listed[T any](items []T) []T {
	if hooks.Load() == 0 {
		return items
	}
	return reordered(items)
}

//go:noinline
func reordered[T any](items []T) []T {
	r := reorderingOf(len(items))
	if r == nil {
		return items
	}
	other := slices.Clone(items)
	r.permute(len(other), func(i, j int) { other[i], other[j] = other[j], other[i] })
	return other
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

func (r *Reordering) permute(n int, swap func(i, j int)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loops++
	if r.round > 1 {
		r.random.Shuffle(n, swap)
		return
	}
	for i := range n / 2 {
		swap(i, n-1-i)
	}
}
