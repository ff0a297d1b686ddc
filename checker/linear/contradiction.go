package linear

import (
	"slices"
	"time"
)

// Contradiction is a violation in terms of the few operations that cannot all be right.
type Contradiction struct {
	// What names the kind of violation, such as "a stale read".
	What string
	// Ops are the indices of the operations. The violation's Later is among them.
	Ops []int
	// Possible has a write of each value that Later could have read. It is nil unless those are few and known.
	Possible []int
	// NeedsClientOrder is set if the times alone would allow the history.
	NeedsClientOrder bool
}

// Unwritten is the kind of a contradiction in which a read returns what nobody wrote.
const Unwritten = "a value that no client had written"

// Further kinds of contradictions that several checks find.
const (
	staleRead     = "a stale read"
	lostWrite     = "a lost write"
	failedWrite   = "a failed write that took effect"
	contradictory = "operations that contradict each other"
)

// reducer searches for a small set of responses that has no linearization. What it leaves out only weakens the history, so
// the set does not fail merely because something is missing.
type reducer struct {
	object *Object
	// ops are the operations up to the violation. A later response is replaced by an unknown outcome.
	ops   []ObjectOp
	turns []turn
	// writers lists the operations that may have left each value in a register.
	writers map[keyedValue][]int
	tries   int
	until   time.Time
}

type keyedValue struct {
	key   string
	value any // nil stands for all
}

// The search for a small set considers the latest maxSuspects responses, and checks at most maxTries sets.
const maxSuspects, maxTries = 2048, 400

// newReducer takes a history that is not linearizable with the responses up to a time. turns may be nil.
func newReducer(o *Object, ops []ObjectOp, turns []turn, end int64, l Limits) *reducer {
	r := &reducer{object: o, ops: upTo(ops, end), turns: turns, writers: map[keyedValue][]int{}}
	if turns == nil {
		r.turns = make([]turn, len(ops))
	}
	if d := l.time(); d > 0 {
		r.until = time.Now().Add(d)
	}
	for i := range r.ops {
		if _, leaves := r.effect(i); leaves != nil && r.ops[i].Outcome != Failed {
			for _, v := range []keyedValue{{ops[i].Key, leaves}, {ops[i].Key, nil}} {
				r.writers[v] = append(r.writers[v], i)
			}
		}
	}
	return r
}

// upTo returns a history as it was at a time. Operations keep their indices: those that were called later count as failed.
func upTo(ops []ObjectOp, end int64) []ObjectOp {
	ops = slices.Clone(ops)
	for i := range ops {
		if op := &ops[i]; op.Call > end {
			op.Outcome = Failed
		} else if op.Outcome == Known && op.Return > end {
			op.Outcome = Unknown
		}
	}
	return ops
}

// effect returns the values that an operation on a register requires and leaves, as in [hints].
func (r *reducer) effect(i int) (sees, leaves any) {
	if r.object.value != nil {
		sees, leaves, _ = r.object.value(&r.ops[i])
	}
	return sees, leaves
}

func (r *reducer) precedes(a, b int) bool {
	return r.ops[a].Outcome == Known && (r.ops[a].Return < r.ops[b].Call || r.turns[a].precedes(r.turns[b]))
}

// compareReturns orders operations by their responses. One without a response comes before those at the time of its call.
func (r *reducer) compareReturns(a, b int) int {
	rank := func(i int) []int64 {
		if op := &r.ops[i]; op.Outcome == Known {
			return []int64{op.Return, op.Call, int64(r.turns[i].position)}
		}
		return []int64{r.ops[i].Call}
	}
	return slices.Compare(rank(a), rank(b))
}

// isSuspect reports whether an operation can restrict the order: by its response, or by the condition of its write.
func (r *reducer) isSuspect(i int) bool {
	op := &r.ops[i]
	if op.Outcome != Unknown || op.Reads || r.object.value == nil {
		return op.Outcome == Known
	}
	_, _, overwrites := r.object.value(op)
	return !overwrites
}

// reduce returns few operations that contradict each other, in the order of their responses, or nil if it finds none.
// last is the one at which the history first fails, which ends the result, or -1 if that is not known.
func (r *reducer) reduce(last int) []int {
	var suspects []int
	for i := range r.ops {
		if r.isSuspect(i) && i != last && (last < 0 || r.ops[i].Key == r.ops[last].Key) {
			suspects = append(suspects, i)
		}
	}
	slices.SortStableFunc(suspects, r.compareReturns)
	if last >= 0 {
		suspects = append(suspects, last)
	}
	var set []int
	for size := 1; set == nil || !r.fails(set); size *= 2 {
		if len(set) == len(suspects) || size > maxSuspects {
			return nil
		}
		set = suspects[max(0, len(suspects)-size/2-1):]
	}
	// Without a write, a set may depend on all the earlier ones that it outdates.
	shown := func(set []int) int { return len(set) + len(r.support(set)) }
	for size := (len(set) + 1) / 2; size > 0; size /= 2 {
		for at := 0; at < len(set) && r.tries <= maxTries; {
			fewer := slices.Concat(set[:at], set[min(at+size, len(set)):])
			if last >= 0 && !slices.Contains(fewer, last) {
				fewer = append(fewer, last)
			}
			if len(fewer) > 0 && shown(fewer) < shown(set) && r.fails(fewer) {
				set = fewer
			} else {
				at += size
			}
		}
	}
	return set
}

// fails reports whether the responses of a set are shown to have no linearization.
func (r *reducer) fails(set []int) bool {
	if r.tries++; r.tries > maxTries || !r.until.IsZero() && time.Now().After(r.until) {
		r.tries = maxTries + 1
		return false
	}
	var ops []ObjectOp
	var own []turn
	for n, i := range slices.Concat(set, r.support(set)) {
		op := r.ops[i]
		if _, leaves := r.effect(i); n >= len(set) && leaves != nil {
			op.Input = r.object.overwrite(leaves)
		} else if n >= len(set) {
			op.Outcome = Unknown
		}
		ops, own = append(ops, op), append(own, r.turns[i])
	}
	limits := Limits{Ops: len(ops), Orders: 2000, Time: -1}
	verdict, _ := findOrder(r.object.model(), r.object.hints(), objectOperations(ops, never), limits)
	if verdict != NotLinearizable && slices.ContainsFunc(own, func(t turn) bool { return t.after > 0 }) {
		verdict, _ = findJointOrder(r.object, ops, own, limits)
	}
	return verdict == NotLinearizable
}

// support returns the other operations that a set may depend on. For a register, those are the writes that it may have
// seen, whose conditions are ignored. For other objects, they are all changes of its keys, whose responses are ignored.
func (r *reducer) support(set []int) (others []int) {
	isListed, hasKey := map[int]bool{}, map[string]bool{}
	for _, i := range set {
		isListed[i], hasKey[r.ops[i].Key] = true, true
	}
	if r.object.value == nil {
		for i := range r.ops {
			if op := &r.ops[i]; !isListed[i] && hasKey[op.Key] && !op.Reads && op.Outcome != Failed {
				others = append(others, i)
			}
		}
		return others
	}
	for _, i := range set {
		sees, _, overwrites := r.object.value(&r.ops[i])
		if overwrites {
			continue
		}
		for _, write := range r.sources(i, sees, set) {
			if !isListed[write] {
				isListed[write], others = true, append(others, write)
			}
		}
	}
	return others
}

// sources returns the writes of a value, or of any if it is nil, that may be the last before an operation. It omits those
// that are outdated by another such write, or according to an answered operation among the witnesses.
func (r *reducer) sources(reader int, value any, witnesses []int) (writes []int) {
	all := r.writers[keyedValue{r.ops[reader].Key, value}]
	latest := r.latestOutdating(reader, value, slices.Concat(all, witnesses))
	for _, i := range all {
		if i != reader && !r.precedes(reader, i) && (latest < 0 || !r.precedes(i, latest)) {
			writes = append(writes, i)
		}
	}
	return writes
}

// latestOutdating returns the last witness before an operation that overwrites its key, or finds another value than the given one, or -1.
func (r *reducer) latestOutdating(reader int, value any, witnesses []int) int {
	latest := -1
	for _, i := range witnesses {
		if r.ops[i].Key != r.ops[reader].Key || !r.precedes(i, reader) {
			continue
		}
		sees, leaves := r.effect(i)
		outdates := leaves != nil || value != nil && sees != nil && sees != value
		if outdates && (latest < 0 || r.ops[i].Call >= r.ops[latest].Call) {
			latest = i
		}
	}
	return latest
}

// explain describes a set that reduce has returned. Its last operation is the one that fails.
func (r *reducer) explain(set []int) *Contradiction {
	last := set[len(set)-1]
	c := &Contradiction{What: contradictory, Ops: set}
	if r.object.value == nil {
		return c
	}
	c.Ops = slices.Concat(r.support(set), set)
	sees, leaves := r.effect(last)
	if sees == nil || leaves != nil {
		return c
	}
	outdating := r.latestOutdating(last, sees, set)
	isInitial, wasWritten := sees == r.object.Init, len(r.sources(last, sees, nil)) > 0
	switch {
	case !isInitial && !wasWritten:
		c.What = Unwritten
		return c
	case outdating < 0 || slices.ContainsFunc(set, func(i int) bool { return r.ops[i].Key != r.ops[last].Key }):
		return c
	case isInitial && !wasWritten:
		c.What = lostWrite + ", or " + staleRead
	default:
		c.What = staleRead
		if source := r.latestOutdating(outdating, nil, r.writers[keyedValue{r.ops[last].Key, sees}]); source >= 0 && !slices.Contains(c.Ops, source) {
			c.Ops = append(c.Ops, source) // it shows where the value is from
		}
	}
	c.Possible = r.possible(last)
	return c
}

// possible returns a write of each value that a register may have held during a read. It returns nil if there are many, or if it
// cannot rule out the value that was read.
func (r *reducer) possible(read int) (distinct []int) {
	const most = 3
	writes := r.writers[keyedValue{r.ops[read].Key, nil}]
	if r.latestOutdating(read, nil, writes) < 0 {
		return nil
	}
	sees, _ := r.effect(read)
	isListed := map[any]bool{}
	for _, i := range r.sources(read, nil, nil) {
		_, leaves := r.effect(i)
		if !isListed[leaves] {
			isListed[leaves], distinct = true, append(distinct, i)
		}
		if leaves == sees || len(distinct) > most {
			return nil
		}
	}
	return distinct
}
