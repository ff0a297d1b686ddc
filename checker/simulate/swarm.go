package simulate

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// maxSwarm bounds the states of one search of a swarm, and so the memory of a worker.
const maxSwarm = 1 << 26

// SwarmCounts holds the totals over the searches of a swarm.
type SwarmCounts struct {
	// States is how many states a search expands at most.
	States int `json:"states"`
	// Expanded counts states that were expanded, by several searches perhaps.
	Expanded uint64 `json:"expanded"`
	// Exhausted counts searches that saw all of their part of the model, as far as
	// its depth; the others ended at States.
	Exhausted uint64 `json:"exhausted"`
	// Forgotten counts fingerprints that had to make room for others: their states
	// may have been expanded twice. Nothing is taken for seen that was not, but for
	// collisions of fingerprints.
	Forgotten uint64 `json:"forgotten"`
	// Off counts actions switched off, over all searches.
	Off uint64 `json:"switched_off"`
	// Bytes is the size of each worker's fingerprint table.
	Bytes uint64 `json:"bytes"`
}

func (c *SwarmCounts) add(o *SwarmCounts) {
	c.Expanded += o.Expanded
	c.Exhausted += o.Exhausted
	c.Forgotten += o.Forgotten
	c.Off += o.Off
	c.Bytes = o.Bytes
}

// swarm is the memory of a worker for one search after the other.
type swarm[S any] struct {
	memory bounded
	stack  explore.Stack[S]
	list   []explore.Entry[S] // scratch
}

// search is a depth-first search of at most so many states, with a depth, an order
// and some actions switched off that are drawn from its number; nil if interrupted.
// Narrow searches that differ reach more than a wide one that does not end.
func (w *simulator[S]) search(k uint64) *outcome {
	o := w.run.newOutcome()
	s := w.swarm
	clear(s.memory.slots)
	s.stack.N = 0
	o.swarm.Bytes = uint64(len(s.memory.slots)) * 8
	random := chance(w.run.opt.Seed^store.HashK2, k)
	w.character = random
	o.swarm.Off = w.switchOff(random)
	depth := w.searchDepth(random)

	w.Begin()
	if w.judge(o, s.stack.Path) {
		return o
	}
	w.pushKids(&o.swarm, 1, random)
	for s.stack.N > 0 {
		top := s.stack.Top()
		if top.Expanded || int(top.Depth) > depth {
			s.stack.Pop()
			continue
		}
		if int(o.swarm.Expanded) == w.run.opt.Swarm {
			return o
		}
		if o.swarm.Expanded%64 == 0 && w.run.ctx.Err() != nil {
			return nil
		}
		top.Expanded = true
		o.swarm.Expanded++
		o.length = max(o.length, int(top.Depth)-1)
		w.Enumerate(&top.State)
		if len(w.Children) == 0 {
			continue
		}
		if w.judge(o, s.stack.Path) {
			return o
		}
		for i := range w.Children {
			if w.liking(w.Children[i].Instance.Action) > 0 {
				o.fired[w.Children[i].Instance.Action]++
				o.steps++
			}
		}
		w.pushKids(&o.swarm, top.Depth+1, random)
	}
	o.swarm.Exhausted = 1
	return o
}

// switchOff draws the actions to disable in a search and returns their number.
func (w *simulator[S]) switchOff(random uint64) (n uint64) {
	share := random >> 8 % 4 // of 10
	for a := range w.Info.Actions {
		if w.off[a] = chance(random^store.HashK3, uint64(a))%10 < share; w.off[a] {
			n++
		}
	}
	return n
}

func (w *simulator[S]) searchDepth(random uint64) int {
	quarter := max(1, w.run.opt.Depth/4)
	return min(w.run.opt.Depth, quarter*int(1+random>>16%4))
}

// pushKids pushes the unvisited successors in a random order that favours actions with higher weights. It fixes
// the order before querying the visited table, whose evictions depend on the order of queries.
func (w *simulator[S]) pushKids(c *SwarmCounts, depth uint32, random uint64) {
	s := w.swarm
	s.list = s.list[:0]
	for i := range w.Children {
		k := &w.Children[i]
		if depth > 1 && w.liking(k.Instance.Action) == 0 {
			continue
		}
		s.list = append(s.list, explore.Entry[S]{State: k.State, Fp: k.Fp, Edge: k.Edge, Depth: depth, Lot: w.shuffle(k, random, depth)})
	}
	slices.SortFunc(s.list, func(a, b explore.Entry[S]) int {
		if a.Lot != b.Lot {
			return cmp.Compare(a.Lot, b.Lot)
		}
		return cmp.Compare(a.Fp, b.Fp)
	})
	for i := range s.list {
		fresh, forgot := s.memory.add(s.list[i].Fp)
		if forgot {
			c.Forgotten++
		}
		if fresh {
			s.stack.Push(s.list[i])
		}
	}
}

// shuffle is the place of a child among its siblings; the greatest is on top.
func (w *simulator[S]) shuffle(k *explore.Child[S], random uint64, depth uint32) float32 {
	h := w.lot(k, chance(random, uint64(depth)))
	if depth == 1 {
		return float32(h >> 40)
	}
	return float32(h>>40) * float32(w.liking(k.Instance.Action))
}

// bounded remembers fingerprints in a fixed space: buckets of a cache line, in which
// a new one takes the place of another when all eight are taken.
type bounded struct {
	slots []uint64
	shift uint
}

func newBounded(states int) bounded {
	bitCount := max(uint(bits.Len(uint(states))), 6)
	return bounded{slots: store.AllocWords(1 << bitCount), shift: 64 - (bitCount - 3)}
}

func (b *bounded) add(fp uint64) (fresh, forgot bool) {
	at := fp * store.Spread >> b.shift << 3
	bucket := b.slots[at : at+8]
	for i, v := range bucket {
		if v == fp {
			return false, false
		}
		if v == 0 {
			bucket[i] = fp
			return true, false
		}
	}
	bucket[fp>>7&7] = fp
	return true, true
}
