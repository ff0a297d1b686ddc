package simulate

// This file runs many small randomized searches instead of single walks.

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// maxSwarm limits the states of one swarm search, and thereby the memory of a worker.
const maxSwarm = 1 << 26

// SwarmCounts holds the totals over the searches of a swarm.
type SwarmCounts struct {
	// States is the maximum number of states that one search expands.
	States int `json:"states"`
	// Expanded counts expansions. A state that several searches expand is counted each time.
	Expanded uint64 `json:"expanded"`
	// Exhausted counts the searches that covered their whole part of the model, up to their depth limit. The others
	// stopped at States.
	Exhausted uint64 `json:"exhausted"`
	// Forgotten counts evicted fingerprints, whose states may have been expanded twice. An unvisited state is never
	// treated as visited, except through a fingerprint collision.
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

// swarm holds the memory that a worker reuses for its searches.
type swarm struct {
	memory bounded
	stack  explore.Stack
	list   []sibling // scratch
}

// sibling is a successor that is about to be pushed.
type sibling struct {
	explore.Entry
	state explore.State
}

// search runs the bounded depth-first search number k. Its depth limit, action order and disabled actions are
// derived from k. It returns nil if it was interrupted. Many different narrow searches reach more states than one
// wide search that never ends.
func (w *simulator) search(k uint64) *outcome {
	o := w.run.newOutcome()
	s := w.swarm
	clear(s.memory.slots)
	s.stack.Clear()
	o.swarm.Bytes = uint64(len(s.memory.slots)) * 8
	random := hashPair(w.run.opt.Seed^store.HashK2, k)
	w.weightSeed = random
	o.swarm.Off = w.switchOff(random)
	depth := w.searchDepth(random)

	w.Begin()
	if w.checkSuccessors(o, s.stack.Path) {
		return o
	}
	w.pushSuccessors(&o.swarm, 1, random)
	for s.stack.Len() > 0 {
		state, top := s.stack.Top()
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
		w.Enumerate(state)
		if len(w.Children) == 0 {
			continue
		}
		if w.checkSuccessors(o, s.stack.Path) {
			return o
		}
		for i := range w.Children {
			if w.randomWeight(w.Children[i].Instance.Action) > 0 {
				o.fired[w.Children[i].Instance.Action]++
				o.steps++
			}
		}
		w.pushSuccessors(&o.swarm, top.Depth+1, random)
	}
	o.swarm.Exhausted = 1
	return o
}

// switchOff draws the actions to disable in a search and returns their number.
func (w *simulator) switchOff(random uint64) (n uint64) {
	share := random >> 8 % 4 // of 10
	for a := range w.Info.Actions {
		w.off[a] = hashPair(random^store.HashK3, uint64(a))%10 < share
		if w.off[a] {
			n++
		}
	}
	return n
}

func (w *simulator) searchDepth(random uint64) int {
	quarter := max(1, w.run.opt.Depth/4)
	return min(w.run.opt.Depth, quarter*int(1+random>>16%4))
}

// pushSuccessors pushes the unvisited successors in a random order that favours actions with higher weights. It
// fixes the order before querying the visited table, whose evictions depend on the order of queries.
func (w *simulator) pushSuccessors(c *SwarmCounts, depth uint32, random uint64) {
	s := w.swarm
	s.list = s.list[:0]
	for i := range w.Children {
		k := &w.Children[i]
		if depth > 1 && w.randomWeight(k.Instance.Action) == 0 {
			continue
		}
		entry := explore.Entry{Fp: k.Fp, Edge: k.Edge, Depth: depth, SortKey: w.shuffle(k, random, depth)}
		s.list = append(s.list, sibling{entry, k.State})
	}
	slices.SortFunc(s.list, func(a, b sibling) int {
		if a.SortKey != b.SortKey {
			return cmp.Compare(a.SortKey, b.SortKey)
		}
		return cmp.Compare(a.Fp, b.Fp)
	})
	for i := range s.list {
		fresh, forgot := s.memory.add(s.list[i].Fp)
		if forgot {
			c.Forgotten++
		}
		if fresh {
			s.stack.Push(s.list[i].state, s.list[i].Entry)
		}
	}
}

// shuffle returns the sort key of a successor among its siblings. The greatest key ends up on top of the stack.
func (w *simulator) shuffle(k *explore.Child, random uint64, depth uint32) float32 {
	h := w.stepHash(k, hashPair(random, uint64(depth)))
	if depth == 1 {
		return float32(h >> 40)
	}
	return float32(h>>40) * float32(w.randomWeight(k.Instance.Action))
}

// bounded is a fixed-size set of fingerprints. Each bucket is one cache line with eight slots, and an insertion
// into a full bucket evicts an entry.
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
