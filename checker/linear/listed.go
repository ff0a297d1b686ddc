package linear

import (
	"cmp"
	"slices"
	"time"
)

// This file proves most passes without the joint search. Where two operations of a client touch, it divides that unit of time between
// them. That only narrows intervals, and makes the times imply each client's order. So the keys are independent again, and any order
// that the ordinary search finds is valid. A failure proves nothing.
//
// Each cut is made at the place of one of the two operations in the list. If that is in the order of the returns, or of the calls, each
// interval still has the moment at which its operation took effect.

// passesAsListed reports whether a short search finds an order. No client's answered operations may overlap.
func (o *Object) passesAsListed(ops []ObjectOp, turns []turn, l Limits) bool {
	l.Orders = max(l.orders()/10, 1)
	if d := l.time(); d > 0 {
		l.Time = max(d/4, time.Nanosecond)
	}
	byReturnFirst := slices.IsSortedFunc(ops, func(a, b ObjectOp) int { return cmp.Compare(a.Return, b.Return) }) ||
		!slices.IsSortedFunc(ops, func(a, b ObjectOp) int { return cmp.Compare(a.Call, b.Call) })
	for _, byReturn := range []bool{byReturnFirst, !byReturnFirst} {
		narrow, ok := separated(ops, turns, byReturn)
		if !ok {
			continue
		}
		if verdict, _ := findOrder(o.model(), o.hints(), objectOperations(narrow, never), l); verdict == Linearizable {
			return true
		}
	}
	return false
}

// separated returns the operations on a finer clock, on which none touches its predecessor. It fails if that empties an interval.
func separated(ops []ObjectOp, turns []turn, byReturn bool) (narrow []ObjectOp, ok bool) {
	var times []int64
	answered := map[int32][]int{} // by client and position
	for i, op := range ops {
		times = append(times, op.Call, op.Return)
		if at := int(turns[i].position); op.Outcome == Known {
			own := answered[op.Client]
			own = append(own, make([]int, max(at+1-len(own), 0))...)
			own[at], answered[op.Client] = i, own
		}
	}
	slices.Sort(times)
	times = slices.Compact(times)
	unit := 2 * int64(len(ops)) // each line has an instant before its cut, and one after
	start := func(time int64) int64 {
		rank, _ := slices.BinarySearch(times, time)
		return int64(rank) * unit
	}
	narrow = slices.Clone(ops)
	for i, op := range ops {
		narrow[i].Call, narrow[i].Return = start(op.Call), start(op.Return)+unit-1
	}
	for i, op := range ops {
		if turns[i].after == 0 {
			continue
		}
		before, line := answered[op.Client][turns[i].after-1], i
		if ops[before].Return < op.Call {
			continue
		}
		if byReturn {
			line = before
		}
		cut := start(op.Call) + 2*int64(line)
		narrow[before].Return, narrow[i].Call = min(narrow[before].Return, cut), cut+1
	}
	return narrow, !slices.ContainsFunc(narrow, func(op ObjectOp) bool { return op.Outcome == Known && op.Return < op.Call })
}
