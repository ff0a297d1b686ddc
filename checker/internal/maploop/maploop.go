// Package maploop notices whether a call loops over a Go map, and chooses where such loops start.
//
// Go has no interface for either. But each loop over a map with entries takes two numbers from the random generator of its
// thread, and the lowest three bits of the first select the slot at which it starts. A map of up to eight entries has one group
// of eight slots, which it fills in the order of insertion. So a call that took fewer than two numbers had no loop, and setting
// those bits in the generator's next numbers selects the start.
//
// That relies on the runtime's internals. So the package finds the generator by experiment, and tests its effect on a real
// map. If either fails, it is not [Available]. It writes only to a generator whose numbers it has seen being drawn. It changes only
// numbers that are not yet drawn, only while no other goroutine can run on the thread, and discards those that remain. So only the steered
// call itself gets them, also from math/rand and as the seeds of its maps. The scheduler and select use another generator.
package maploop

import (
	"math/rand/v2"
	"runtime"
	"sync"
	"unsafe"
)

// Slots is the number of starts that a loop over a small map can have.
const Slots = 8

// MostSteered is the number of draws of a call that [Watch.Steer] can affect.
const MostSteered = 24

// DrawsOfLoop is the number of draws of one loop. Making a map takes one.
const DrawsOfLoop = 2

// thread returns the runtime's record of the current thread. The runtime promises to keep it: https://go.dev/issue/67401.
//
//go:linkname thread runtime.getm
func thread() unsafe.Pointer

// generator is the layout of internal/chacha8rand.State. It hands out numbers[next:end], and then computes another block.
type generator struct {
	numbers [32]uint64
	_       [3]uint64 // most of the seed
	progress
	cheap cheapGenerator
}

// cheapGenerator is the thread's second generator, which follows the first in its record. Each go statement draws from it. Which field
// that changes depends on the size of a word.
type cheapGenerator struct {
	short uint32
	long  uint64
}

// progress is the part of a generator that changes with each draw.
type progress struct {
	seed             uint64 // changes after drawsOfSeed draws, when block returns to 0
	next, end, block uint32
}

const drawsOfSeed = 124

// position returns the number of draws from the current seed. Each block counts 4.
//
//go:norace
func (p *progress) position() int { return int(p.block*8 + p.next) }

// offset is that of the generator in the record of a thread. Available sets it.
var offset uintptr

// Available reports whether the package works with this runtime. If not, a Watch must not steer.
var Available = sync.OnceValue(func() bool {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	// A thread that is preempted may start another, and draws numbers for it. So a test can fail by chance.
	for range 3 {
		if findGenerator() && steersLoops() && seesGoStatements() {
			return true
		}
	}
	return false
})

// findGenerator sets offset. It only reads the thread's record.
func findGenerator() bool {
	const recordBytes = 2000 // The runtime pads a record to nearly 2 KiB.
	for offset = 0; offset+unsafe.Sizeof(generator{}) <= recordBytes; offset += unsafe.Alignof(generator{}) {
		if generatorOf(thread()).isInUse() {
			return true
		}
	}
	return false
}

//go:nocheckptr
func generatorOf(thread unsafe.Pointer) *generator { return (*generator)(unsafe.Add(thread, offset)) }

// isInUse reports whether the thread's random numbers come from g, and it counts them as expected. It only reads g.
//
//go:norace
func (g *generator) isInUse() bool {
	for range 2 * drawsOfSeed {
		before := g.position()
		drawn := rand.Uint64()
		if g.next-1 >= g.end || g.end > uint32(len(g.numbers)) || g.numbers[g.next-1] != drawn || g.position() != before%drawsOfSeed+1 {
			return false
		}
	}
	return true
}

func steersLoops() bool {
	m := map[int]bool{}
	for key := range Slots {
		m[key] = true
	}
	w := Watch{thread: thread(), generator: generatorOf(thread())}
	for start := range 2 * Slots {
		first := -1
		w.Steer(start%Slots, DrawsOfLoop)
		w.Begin()
		for first = range m {
			break
		}
		draws := w.Draws()
		w.Release()
		if draws != DrawsOfLoop || first != start%Slots {
			return false
		}
	}
	return true
}

func seesGoStatements() bool {
	w := Watch{thread: thread(), generator: generatorOf(thread())}
	w.Begin()
	before := w.MayHaveStartedGoroutine()
	go func() {}()
	return !before && w.MayHaveStartedGoroutine()
}

// Watch observes the calls of one goroutine.
type Watch struct {
	// The thread that ran the last call, and its generator.
	thread     unsafe.Pointer
	generator  *generator
	begun      progress
	begunCheap cheapGenerator
	// While steered is set, the generator has changed numbers up to the position steeredTo of steeredSeed.
	steered     bool
	steeredTo   int
	steeredSeed uint64
}

// NewWatch returns a watch. Unless the package is available, it sees Unknown draws in each call.
func NewWatch() Watch {
	if !Available() {
		return Watch{generator: new(generator)}
	}
	t := thread()
	return Watch{thread: t, generator: generatorOf(t)}
}

// Begin starts to count draws.
//
//go:norace
func (w *Watch) Begin() { w.begun, w.begunCheap = w.generator.progress, w.generator.cheap }

// MayHaveStartedGoroutine reports true if the thread has run a go statement since Begin, and seldom otherwise. Draws misses the loops of
// a goroutine that runs on another thread.
//
//go:norace
func (w *Watch) MayHaveStartedGoroutine() bool { return w.generator.cheap != w.begunCheap }

// IsQuiet reports whether Draws would return 0, and is faster.
//
//go:norace
func (w *Watch) IsQuiet() bool {
	g := w.generator
	return g.next == w.begun.next && g.block == w.begun.block && g.seed == w.begun.seed && thread() == w.thread
}

// Unknown is the number of draws of a call that could not be watched, as when its goroutine has moved to another thread.
const Unknown = MostSteered + 1

// Draws returns the number of draws since Begin. It includes those of goroutines that the thread has run meanwhile. A call with
// over a hundred draws may get as few as DrawsOfLoop.
//
//go:norace
func (w *Watch) Draws() int {
	if t := thread(); t != w.thread {
		if w.thread != nil {
			w.thread, w.generator = t, generatorOf(t)
		}
		return Unknown
	}
	draws := w.generator.position() - w.begun.position()
	if w.generator.seed != w.begun.seed {
		return max(draws+drawsOfSeed, DrawsOfLoop)
	}
	return draws
}

// Steer makes the loops within the goroutine's next draws start at a slot. Release must follow.
//
//go:norace
func (w *Watch) Steer(slot, draws int) {
	runtime.LockOSThread()
	g, n := generatorOf(thread()), uint32(min(draws, MostSteered))
	if g.next+n > g.end {
		g.next = g.end
		rand.Uint64() // computes the next block
	}
	for i := g.next; i < g.next+n; i++ {
		g.numbers[i] = g.numbers[i]&^(Slots-1) | uint64(slot)
	}
	w.steered, w.steeredTo, w.steeredSeed = true, g.position()+int(n), g.seed
}

// Release ends the effect of Steer, if there is any.
//
//go:norace
func (w *Watch) Release() {
	if !w.steered {
		return
	}
	w.steered = false
	if g := generatorOf(thread()); g.seed == w.steeredSeed && g.position() < w.steeredTo {
		g.next += uint32(w.steeredTo - g.position())
	}
	runtime.UnlockOSThread()
}
