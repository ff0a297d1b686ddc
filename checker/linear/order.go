package linear

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// order searches for a linearization of the operations on one object. It uses the algorithm of Wing and Gong, with
// Lowe's cache of visited configurations: the set of operations that have taken effect, and the state. An operation
// that never returned need not take effect.
//
// The search avoids choices that cannot change the result. A read that matches the state takes effect at once,
// since delaying it gains nothing. An operation whose effect is never observed need not be tried in place: a
// pending one is omitted, and a write takes effect immediately before another write that overlaps it.
type order struct {
	model porcupine.Model
	ops   []porcupine.Operation
	kinds []kind
	known chain // completed operations, by call time
	ends  chain // completed operations, by return time
	open  chain // pending operations, by call time

	place   [][2]uint64         // a random key for each operation, used to hash sets of operations
	taken   [2]uint64           // the hash of the set of operations that have taken effect
	hidden  int64               // a write called by this time can be placed just before another write
	states  []any               // indexed by state id, from 1
	ids     map[uint64][]uint32 // state ids, by the hash of the state
	values  []value
	visited map[visited]struct{}

	most  int // of been
	steps int
	ahead int       // the length of the longest partial order found
	until time.Time // the deadline; zero for none
	late  bool
}

// kind holds the attributes of an operation that let the search prune.
type kind struct {
	reads        bool
	writes       bool   // overwrites any state
	sees, leaves uint32 // ids of the required and the resulting state; 0 for any or unknown
}

// value counts the remaining operations that require a state, and those that can produce it.
type value struct{ needs, makes int }

type visited struct {
	taken  [2]uint64
	hidden int64
	state  uint32
}

// hints holds an object's hints about its operations. For a register, value returns the state that an operation
// requires and the state that it leaves; nil means any state, or an unknown one. Writes reports that the operation
// overwrites any state.
type hints struct {
	reads func(input any) bool
	value func(input any) (sees, leaves any, writes bool)
}

func newOrder(model porcupine.Model, in hints, ops []porcupine.Operation) *order {
	o := &order{model: model, ops: ops, kinds: make([]kind, len(ops)), hidden: -1 << 63, states: make([]any, 1), ids: map[uint64][]uint32{}, values: make([]value, 1), visited: map[visited]struct{}{}}
	if o.model.Equal == nil {
		o.model.Equal = func(a, b any) bool { return a == b }
	}
	r := rand.New(rand.NewPCG(uint64(len(ops)), 0)) // seeded, so that the search is deterministic
	var known, open []int32
	for i := range ops {
		o.place = append(o.place, [2]uint64{r.Uint64(), r.Uint64()})
		k := &o.kinds[i]
		k.reads = in.reads(ops[i].Input)
		if in.value != nil {
			sees, leaves, writes := in.value(ops[i].Input)
			k.reads = leaves == nil // includes a compare-and-set that failed
			k.writes = writes
			if sees != nil {
				k.sees = o.id(sees)
			}
			if leaves != nil {
				k.leaves = o.id(leaves)
			}
		}
		if ops[i].Return == never {
			open = append(open, int32(i))
			k.sees = 0 // a pending operation need not take effect, so it requires no state
		} else {
			known = append(known, int32(i))
		}
		o.values[k.sees].needs++
		o.values[k.leaves].makes++
	}
	by := func(time func(op *porcupine.Operation) int64) func(a, b int32) int {
		return func(a, b int32) int { return cmp.Compare(time(&ops[a]), time(&ops[b])) }
	}
	called := by(func(op *porcupine.Operation) int64 { return op.Call })
	slices.SortStableFunc(known, called)
	slices.SortStableFunc(open, called)
	o.known, o.open = newChain(len(ops), known), newChain(len(ops), open)
	slices.SortStableFunc(known, by(func(op *porcupine.Operation) int64 { return op.Return }))
	o.ends = newChain(len(ops), known)
	return o
}

// may reports whether an operation of a chain can be next: it was called before any remaining operation returned.
func (o *order) may(c *chain, i int32) bool {
	return i != c.end() && o.ops[i].Call <= o.ops[o.ends.first()].Return
}

func (o *order) take(i int32) {
	o.mark(i, -1)
	if o.ops[i].Return == never {
		o.open.take(i)
		return
	}
	o.known.take(i)
	o.ends.take(i)
}

func (o *order) give(i int32) {
	o.mark(i, 1)
	if o.ops[i].Return == never {
		o.open.give(i)
		return
	}
	o.ends.give(i)
	o.known.give(i)
}

// mark adjusts the counts of remaining operations that require and that produce each value.
func (o *order) mark(i int32, more int) {
	o.values[o.kinds[i].sees].needs += more
	o.values[o.kinds[i].leaves].makes += more
	o.taken[0] ^= o.place[i][0]
	o.taken[1] ^= o.place[i][1]
}

// step reports whether an operation can take effect in a state, and returns the next state. It always fails once a
// limit is reached.
func (o *order) step(state uint32, i int32) (bool, uint32) {
	k := &o.kinds[i]
	switch {
	case o.limitReached(), k.sees > 0 && k.sees != state:
		return false, 0
	case k.writes, k.sees > 0 && k.leaves > 0:
		return true, k.leaves
	}
	ok, next := o.model.Step(o.states[state], o.ops[i].Input, o.ops[i].Output)
	switch {
	case !ok:
		return false, 0
	case o.model.Equal(o.states[state], next):
		return true, state
	}
	return true, o.id(next)
}

// limitReached counts a step and reports whether a limit is reached.
func (o *order) limitReached() bool {
	o.steps++
	if o.steps%(1<<12) == 1 && !o.until.IsZero() && time.Now().After(o.until) {
		o.late = true
	}
	return o.late || o.isFull() || o.stalled()
}

// isFull reports whether the cache is at its limit. The prefixes of the longest order do not count, since even a history
// without any choice has them.
func (o *order) isFull() bool { return len(o.visited)-o.ahead > o.most }

// stalled reports whether the step budget is used up: 100 steps for each prefix that the search may cache, and
// 5,000 for each operation that it has ordered. When hundreds of operations overlap, each prefix takes so long that
// the cache size alone does not bound the time.
func (o *order) stalled() bool { return (o.steps-5000*o.ahead)/100 > o.most }

// ended returns the verdict of a search that has found no order.
func (o *order) ended() (Verdict, string) {
	switch {
	case o.late:
		return Undecided, ""
	case o.isFull():
		return Undecided, fmt.Sprintf("no verdict for %d operations: the search reached its limit of %d partial orders", len(o.ops), o.most)
	case o.stalled():
		return Undecided, fmt.Sprintf("no verdict for %d operations: too many overlap for the limit of %d partial orders", len(o.ops), o.most)
	}
	return NotLinearizable, ""
}

// id returns the number of a state, assigning one if the state is new.
func (o *order) id(state any) uint32 {
	hash := o.model.Hash(state)
	for _, id := range o.ids[hash] {
		if o.model.Equal(o.states[id], state) {
			return id
		}
	}
	id := uint32(len(o.states))
	o.states, o.values = append(o.states, state), append(o.values, value{})
	o.ids[hash] = append(o.ids[hash], id)
	return id
}

// matters reports whether an operation must be tried between two states. A pending operation is omitted if the next
// one has the same precondition and result without it, unless a write needs another immediately after it. A
// completed write must be placed somewhere: here if the next operation may observe it or preserves part of its
// effect, and otherwise immediately before the next write, or later.
func (o *order) matters(before, after uint32, by int32) bool {
	somewhere := o.ops[by].Return != never || o.kinds[by].writes && o.exposed()
	if before == after && !somewhere {
		return false
	}
	for _, c := range []*chain{&o.known, &o.open} {
		for i := c.first(); o.may(c, i); i = c.next[i] {
			if i == by || o.kinds[i].writes {
				continue
			}
			ok, x := o.step(after, i)
			switch {
			case !ok, before == after && x == after:
				continue
			case somewhere:
				return true
			}
			if ok, y := o.step(before, i); !ok || x != y {
				return true
			}
		}
	}
	return false
}

// exposed reports whether a completed write can be next and cannot be placed immediately before an earlier write.
func (o *order) exposed() bool {
	for i := o.known.first(); o.may(&o.known, i); i = o.known.next[i] {
		if o.kinds[i].writes && o.ops[i].Call > o.hidden {
			return true
		}
	}
	return false
}

// applied is an operation that took effect, with the preceding state.
type applied struct {
	op     int32
	how    placement
	state  uint32
	hidden int64
}

// placement describes how an operation was placed in the order.
type placement uint8

const (
	atOnce placement = iota // there was no other choice
	unseen                  // just before an earlier write, so that no read sees it
	visible
)

// find searches for a linearization, caching at most the given number of configurations.
func (o *order) find(most int) (Verdict, string) {
	o.most = most
	state := o.id(o.model.Init())
	for v := range o.values {
		if v > 0 && o.lost(uint32(v), state) {
			return NotLinearizable, ""
		}
	}
	if o.plain() {
		if newSweep(o).from(state, o.hidden) {
			return Linearizable, ""
		}
		return o.ended()
	}
	var way []applied
	do := func(i int32, how placement, next uint32) {
		way = append(way, applied{i, how, state, o.hidden})
		if how == visible && o.kinds[i].writes {
			o.hidden = o.ops[o.ends.first()].Return
		}
		o.take(i)
		state = next
	}
	for !o.limitReached() {
		o.ahead = max(o.ahead, len(way))
		for i := o.known.first(); o.known.first() != o.known.end() && o.may(&o.known, i); i = o.known.next[i] {
			if o.kinds[i].reads {
				if ok, next := o.step(state, i); ok && next == state {
					do(i, atOnce, next)
				}
			}
		}
		if o.known.first() == o.known.end() {
			return Linearizable, ""
		}
		i, how, next := o.next(state, -1, unseen)
		for i < 0 {
			if len(way) == 0 || o.limitReached() {
				return o.ended()
			}
			last := way[len(way)-1]
			way = way[:len(way)-1]
			o.give(last.op)
			state, o.hidden = last.state, last.hidden
			if last.how != atOnce {
				i, how, next = o.next(state, last.op, last.how)
			}
		}
		do(i, how, next)
	}
	return o.ended()
}

// lost reports whether a required value can no longer be produced.
func (o *order) lost(v, state uint32) bool {
	return v != state && o.values[v].needs > 0 && o.values[v].makes == 0
}

// next returns the next candidate after a failed one that can take effect and reaches an unvisited configuration,
// or -1. It tries an unobserved write first, then completed operations, then pending ones.
func (o *order) next(state uint32, after int32, was placement) (int32, placement, uint32) {
	if after < 0 {
		i := o.ends.first()
		if o.kinds[i].writes && o.ops[i].Call <= o.hidden && o.isNew(i, state, state, o.hidden) {
			return i, unseen, state
		}
	}
	c, i := &o.known, o.known.first()
	if was == visible {
		if o.ops[after].Return == never {
			c = &o.open
		}
		i = c.next[after]
	}
	for {
		for ; o.may(c, i); i = c.next[i] {
			ok, next := o.step(state, i)
			if !ok || (c == &o.open || o.kinds[i].writes && i != o.ends.first()) && !o.matters(state, next, i) {
				continue
			}
			hidden := o.hidden
			if o.kinds[i].writes {
				hidden = o.ops[o.ends.first()].Return
			}
			if o.isNew(i, state, next, hidden) {
				return i, visible, next
			}
		}
		if c == &o.open {
			return -1, 0, 0
		}
		c, i = &o.open, o.open.first()
	}
}

// isNew reports whether an operation reaches an unvisited configuration that may still succeed.
func (o *order) isNew(i int32, before, after uint32, hidden int64) bool {
	o.take(i)
	hopeless := o.lost(before, after) || o.kinds[i].leaves > 0 && o.lost(o.kinds[i].leaves, after)
	key := visited{o.taken, hidden, after}
	o.give(i)
	if _, ok := o.visited[key]; ok || hopeless {
		return false
	}
	o.visited[key] = struct{}{}
	return true
}
