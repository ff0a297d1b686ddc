package linear

import (
	"cmp"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"time"
)

// joint searches for a linearization that keeps each client's order. Keys are then no longer independent: two clients may
// each write one key and miss the other's write, all at one time. So it searches all keys at once.
//
// Three things keep that cheap. It branches only over operations that can matter to the one that returns first. It takes an
// operation without branching where no order can be better. And each failure names the keys that it depends on, so that
// choices for other keys are not tried again.
type joint struct {
	object *Object
	ops    []jointOp
	keys   []jointKey
	values []jointValue
	ids    map[valueHash][]int32
	random *rand.Rand

	known chain // the remaining answered operations, by call time
	ends  chain // the same, by return time
	// open has the remaining unanswered operations by call time, in one list for each key. They remain to the end, so a common list would make
	// each choice as slow as the history is long.
	open     chain
	way      []jointStep
	hash     [2]uint64 // of the answered operations taken, and the states of all keys
	spent    *spentOp
	failed   map[[2]uint64][]jointFailure
	failures int

	most, steps, ahead int
	until              time.Time
	gaveUp             string // the reason, once a limit is reached
}

type jointOp struct {
	*ObjectOp
	turn
	key    int32
	thread *thread
	hash   [2]uint64
	// These are as in [kind], except that 0 is the only id without a value, and that a pending operation has its sees too.
	reads, writes bool
	sees, leaves  int32
	isTaken       bool
}

// thread holds the answered operations of a client, in order. All before next have been taken.
type thread struct {
	ops  []int32
	next int
}

type jointKey struct {
	state int32
	// curious counts the remaining operations that depend on the state, but not on one particular value.
	curious int
}

// jointValue is a state of one key. It counts the remaining operations that require it, that may depend on it, and that can produce it.
type jointValue struct {
	state               any
	hash                [2]uint64
	needs, wants, makes int
	lastWanted          int64 // the latest call of an operation that may depend on it
}

type valueHash struct {
	key  int32
	hash uint64
}

// jointStep is an operation that was taken, with the state of its key before.
type jointStep struct{ op, state int32 }

// spentOp is the last of a list of unanswered operations that have taken effect. Lists share their beginnings.
type spentOp struct {
	op     int32
	before *spentOp
}

// jointFailure records that the remaining operations had no order, once some unanswered ones were spent. They have none
// if more are spent either, since an unanswered operation need never take effect.
type jointFailure struct {
	spent    *spentOp
	conflict keySet
}

// keySet is a set of keys. Keys share its bits, so it may have more than were added.
type keySet uint64

func (s keySet) with(key int32) keySet { return s | 1<<(key%64) }
func (s keySet) has(key int32) bool    { return s.with(key) == s }

// findJointOrder decides a history whose operations have the given turns.
func findJointOrder(o *Object, ops []ObjectOp, turns []turn, l Limits) (Verdict, string) {
	j := newJoint(o, ops, turns)
	j.most = l.orders()
	if d := l.time(); d > 0 {
		j.until = time.Now().Add(d)
	}
	switch _, found := j.search(); {
	case found:
		return Linearizable, ""
	case j.gaveUp != "":
		return Undecided, "the clock is too coarse: the times of a client's operations touch, and the search for an order that keeps each client's own " + j.gaveUp
	}
	return NotLinearizable, ""
}

func newJoint(o *Object, ops []ObjectOp, turns []turn) *joint {
	j := &joint{
		object: o, values: make([]jointValue, 1), ids: map[valueHash][]int32{}, failed: map[[2]uint64][]jointFailure{},
		random: rand.New(rand.NewPCG(uint64(len(ops)), 0)), // seeded, so that the search is deterministic
	}
	keys, threads := map[string]int32{}, map[int32]*thread{}
	var known, open []int32
	for i := range ops {
		op := &ops[i]
		if op.Outcome == Failed || op.Outcome == Unknown && op.Reads {
			continue
		}
		if _, ok := keys[op.Key]; !ok {
			keys[op.Key] = int32(len(j.keys))
			j.keys = append(j.keys, jointKey{state: j.id(keys[op.Key], o.Init)})
		}
		if threads[op.Client] == nil {
			threads[op.Client] = &thread{}
		}
		n, own := int32(len(j.ops)), threads[op.Client]
		j.add(jointOp{ObjectOp: op, turn: turns[i], key: keys[op.Key], thread: own, reads: op.Reads})
		if op.Outcome == Known {
			known, own.ops = append(known, n), append(own.ops, n)
		} else {
			open = append(open, n)
		}
	}
	sortBy := func(list []int32, number func(*jointOp) int64) []int32 {
		slices.SortStableFunc(list, func(a, b int32) int { return cmp.Compare(number(&j.ops[a]), number(&j.ops[b])) })
		return list
	}
	for _, own := range threads {
		sortBy(own.ops, func(op *jointOp) int64 { return int64(op.position) })
	}
	called := func(op *jointOp) int64 { return op.Call }
	ofKey := make([][]int32, len(j.keys))
	for _, i := range sortBy(open, called) {
		// An operation whose effect nothing can observe need never take effect.
		if op := &j.ops[i]; op.leaves == 0 || j.values[op.leaves].wants > 0 || j.keys[op.key].curious > 0 {
			ofKey[op.key] = append(ofKey[op.key], i)
		}
	}
	j.open = newChain(len(j.ops), ofKey...)
	j.known = newChain(len(j.ops), sortBy(known, called))
	j.ends = newChain(len(j.ops), sortBy(known, func(op *jointOp) int64 { return op.Return }))
	return j
}

// add completes an operation with the object's hints, and appends it.
func (j *joint) add(op jointOp) {
	if op.Outcome == Known {
		op.hash = [2]uint64{j.random.Uint64(), j.random.Uint64()}
	}
	if j.object.value != nil {
		sees, leaves, writes := j.object.value(op.ObjectOp)
		op.reads, op.writes = leaves == nil, writes
		if leaves != nil {
			op.leaves = j.id(op.key, leaves)
		}
		if sees != nil {
			op.sees = j.id(op.key, sees)
			j.values[op.sees].lastWanted = max(j.values[op.sees].lastWanted, op.Call)
		}
	}
	j.count(&op, 1)
	j.ops = append(j.ops, op)
}

// id returns the number of a key's state, assigning one if the state is new.
func (j *joint) id(key int32, state any) int32 {
	hash := valueHash{key, j.object.Hash(state)}
	for _, id := range j.ids[hash] {
		if j.object.same(j.values[id].state, state) {
			return id
		}
	}
	id := int32(len(j.values))
	j.values = append(j.values, jointValue{state: state, hash: [2]uint64{j.random.Uint64(), j.random.Uint64()}})
	j.ids[hash] = append(j.ids[hash], id)
	return id
}

// count adds an operation to the counts of remaining ones, or subtracts it.
func (j *joint) count(op *jointOp, more int) {
	j.values[op.leaves].makes += more
	j.values[op.sees].wants += more
	if op.Outcome == Known {
		j.values[op.sees].needs += more
	}
	if op.sees == 0 && !op.writes {
		j.keys[op.key].curious += more
	}
}

// take lets an operation take effect, which leaves its key in a state.
func (j *joint) take(i, state int32) {
	op := &j.ops[i]
	j.way = append(j.way, jointStep{i, j.keys[op.key].state})
	j.toggle(op, state)
	j.count(op, -1)
	if op.Outcome != Known {
		j.open.take(i)
		j.spent = &spentOp{i, j.spent}
		return
	}
	j.known.take(i)
	j.ends.take(i)
	for t := op.thread; t.next < len(t.ops) && j.ops[t.ops[t.next]].isTaken; {
		t.next++
	}
}

// undo backtracks until only n operations have taken effect.
func (j *joint) undo(n int) {
	for _, last := range slices.Backward(j.way[n:]) {
		op := &j.ops[last.op]
		j.toggle(op, last.state)
		j.count(op, 1)
		if op.Outcome != Known {
			j.open.give(last.op)
			j.spent = j.spent.before
			continue
		}
		j.ends.give(last.op)
		j.known.give(last.op)
		for t := op.thread; t.next > 0 && j.ops[t.ops[t.next-1]].position >= op.position; {
			t.next--
		}
	}
	j.way = j.way[:n]
}

// toggle marks an operation as taken or as remaining, and sets the state of its key.
func (j *joint) toggle(op *jointOp, state int32) {
	key := &j.keys[op.key]
	for half := range j.hash {
		j.hash[half] ^= op.hash[half] ^ j.values[key.state].hash[half] ^ j.values[state].hash[half]
	}
	op.isTaken, key.state = !op.isTaken, state
}

// step returns the state that an operation leaves if it takes effect in a state, or 0 if it cannot.
func (j *joint) step(op *jointOp, state int32) int32 {
	switch {
	case op.sees > 0 && op.sees != state:
		return 0
	case op.writes, op.sees > 0 && op.leaves > 0:
		return op.leaves
	case op.sees > 0:
		return state
	}
	ok, next := j.object.Step(j.values[state].state, op.ObjectOp)
	if !ok {
		return 0
	}
	return j.id(op.key, next)
}

// waitsFor returns a remaining operation of the same client that must take effect first, or nil.
func (j *joint) waitsFor(op *jointOp) *jointOp {
	if t := op.thread; t.next < len(t.ops) && j.ops[t.ops[t.next]].precedes(op.turn) {
		return &j.ops[t.ops[t.next]]
	}
	return nil
}

func (j *joint) done() bool { return j.ends.first() == j.ends.end() }

// isCalled reports whether an entry of a chain is an operation that was called before any remaining operation returned.
func (j *joint) isCalled(i int32) bool {
	j.steps++
	return int(i) < len(j.ops) && !j.done() && j.ops[i].Call <= j.ops[j.ends.first()].Return
}

// calledOn yields the remaining operations on a key for which isCalled holds.
func (j *joint) calledOn(key int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for i := j.known.first(); j.isCalled(i); i = j.known.next[i] {
			if j.ops[i].key == key && !yield(i) {
				return
			}
		}
		for i := j.open.next[int32(len(j.ops))+key]; j.isCalled(i); i = j.open.next[i] {
			if !yield(i) {
				return
			}
		}
	}
}

// limitReached reports whether the search must end. Its budget of steps is like that of [order.stalled].
func (j *joint) limitReached() bool {
	j.ahead = max(j.ahead, len(j.way))
	switch {
	case j.gaveUp != "":
	case j.failures > j.most || (j.steps-50_000*j.ahead)/1000 > j.most:
		j.gaveUp = fmt.Sprintf("reached its limit of %d partial orders", j.most)
	case !j.until.IsZero() && time.Now().After(j.until):
		j.gaveUp = "ran out of time"
	}
	return j.gaveUp != ""
}
