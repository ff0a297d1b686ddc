package linear

import (
	"cmp"
	"slices"
)

// search reports whether the remaining operations have an order. If not, it restores the state, and returns keys whose
// remaining operations have no order even without the others.
func (j *joint) search() (conflict keySet, found bool) {
	start := len(j.way)
	for j.takeReads(); !j.limitReached() && j.takeBlock(); {
	}
	if j.done() {
		return 0, true
	}
	conflict, isKnown := j.hasFailed()
	if !isKnown && !j.limitReached() {
		if conflict, found = j.branch(); found {
			return 0, true
		}
		j.failed[j.hash] = append(j.failed[j.hash], jointFailure{j.spent, conflict})
		j.failures++
	}
	j.undo(start)
	return conflict, false
}

// hasFailed reports whether an earlier failure rules out the remaining operations, and returns its keys.
func (j *joint) hasFailed() (conflict keySet, ok bool) {
	for _, f := range j.failed[j.hash] {
		s := f.spent
		for s != nil && j.ops[s.op].isTaken {
			s = s.before
			j.steps++
		}
		if s == nil {
			return f.conflict, true
		}
	}
	return 0, false
}

// branch is search, but begins with a choice.
func (j *joint) branch() (conflict keySet, found bool) {
	choices, conflict := j.choices()
	start := len(j.way)
	for _, i := range choices {
		op := &j.ops[i]
		before := j.keys[op.key].state
		after := j.step(op, before)
		if after == 0 || op.Outcome != Known && !j.isObservable(op, before, after) {
			continue
		}
		j.take(i, after)
		var below keySet
		if before != after && j.isLost(before) {
			below = below.with(op.key)
		} else if below, found = j.search(); found {
			return 0, true
		}
		j.undo(start)
		if !below.has(op.key) || j.gaveUp != "" { // this choice was not to blame, so no other would help
			return below, false
		}
		conflict |= below
	}
	return conflict, false
}

// choices returns the operations of which one can be next in some order, if any order exists, and their keys. Those are
// the key of the operation that returns first, and the keys that an operation on one of them waits for. In any order, the
// first operation on these keys waits for nothing, so it can be moved to the front.
func (j *joint) choices() (choices []int32, all keySet) {
	first := j.ends.first()
	keys := []int32{j.ops[first].key}
	for n := 0; n < len(keys); n++ {
		all = all.with(keys[n])
		for i := range j.calledOn(keys[n]) {
			if earlier := j.waitsFor(&j.ops[i]); earlier == nil {
				choices = append(choices, i)
			} else if !slices.Contains(keys, earlier.key) {
				keys = append(keys, earlier.key)
			}
		}
	}
	slices.SortStableFunc(choices, func(a, b int32) int { return j.compareUrgency(&j.ops[a], &j.ops[b]) })
	return choices, all
}

// takeReads takes each read that can be next and matches its key's state, since delaying it gains nothing.
func (j *joint) takeReads() {
	for before := -1; before < len(j.way); {
		before = len(j.way)
		for i := j.known.first(); j.isCalled(i); i = j.known.next[i] {
			op := &j.ops[i]
			if state := j.keys[op.key].state; op.reads && j.waitsFor(op) == nil && j.step(op, state) == state {
				j.take(i, state)
			}
		}
	}
}

// takeBlock takes a write with its reads, if no remaining operation depends on the state before or after them. Any order
// can then begin with that block. It reports whether it has found one.
func (j *joint) takeBlock() bool {
	start := len(j.way)
	for i := j.known.first(); j.isCalled(i); i = j.known.next[i] {
		op := &j.ops[i]
		if !op.writes || !j.isUnwanted(op.key) || j.waitsFor(op) != nil {
			continue
		}
		if v := &j.values[op.leaves]; v.wants > 0 && v.lastWanted > j.ops[j.ends.first()].Return {
			continue
		}
		j.take(i, op.leaves)
		if j.takeReads(); j.isUnwanted(op.key) {
			return true
		}
		j.undo(start)
	}
	return false
}

// isUnwanted reports whether no remaining operation depends on the present state of a key.
func (j *joint) isUnwanted(key int32) bool {
	return j.keys[key].curious == 0 && j.values[j.keys[key].state].wants == 0
}

// isLost reports whether a value that has been overwritten is required, and cannot be produced again.
func (j *joint) isLost(value int32) bool {
	return j.values[value].needs > 0 && j.values[value].makes == 0
}

// isObservable reports whether a pending operation makes a difference to one that can follow it at once. Otherwise it can
// take effect later, or never.
func (j *joint) isObservable(pending *jointOp, before, after int32) bool {
	if before == after {
		return false
	}
	for i := range j.calledOn(pending.key) {
		op := &j.ops[i]
		if op == pending || op.writes || j.waitsFor(op) != nil {
			continue
		}
		next := j.step(op, after)
		isIdle := op.Outcome != Known && next == after // it may as well never take effect
		if next != 0 && !isIdle && next != j.step(op, before) {
			return true
		}
	}
	return false
}

// compareUrgency orders operations by how early they probably took effect. This only guides the search.
func (j *joint) compareUrgency(a, b *jointOp) int {
	deadline := func(op *jointOp) int64 {
		if op.Outcome != Known {
			return never
		}
		return op.Return
	}
	return cmp.Or(cmp.Compare(deadline(a), deadline(b)), cmp.Compare(j.values[a.leaves].lastWanted, j.values[b.leaves].lastWanted))
}
