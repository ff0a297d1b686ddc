package linear

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"
)

// RegisterOp is one operation of a client on one of several registers. Times are
// as in [Op].
type RegisterOp struct {
	Client int32
	// Key names the register; registers are checked one by one, since a history
	// is linearizable if and only if it is for each register.
	Key          string
	Write        bool
	Outcome      Outcome
	Call, Return int64
	// Value is the value written or read. A register initially holds 0.
	Value uint64
}

// RegisterModel is a set of registers as a sequential object, for porcupine; its
// inputs are *RegisterOp. A nil name prints values as numbers.
func RegisterModel(name func(uint64) string) porcupine.Model {
	if name == nil {
		name = func(v uint64) string { return fmt.Sprint(v) }
	}
	return porcupine.Model{
		Partition: partition(func(op *RegisterOp) string { return op.Key }),
		Init:      func() any { return uint64(0) },
		Step: func(state, input, _ any) (bool, any) {
			if op := input.(*RegisterOp); op.Write {
				return true, op.Value
			} else {
				return op.Value == state.(uint64), state
			}
		},
		Hash: func(state any) uint64 { return Chain(0, state.(uint64)) },
		DescribeOperation: func(input, _ any) string {
			op := input.(*RegisterOp)
			verb := "read"
			if op.Write {
				verb = "write"
			}
			if op.Key != "" {
				verb += " " + op.Key
			}
			if op.Outcome == Unknown {
				return fmt.Sprintf("%s %s, outcome unknown", verb, name(op.Value))
			}
			return fmt.Sprintf("%s %s", verb, name(op.Value))
		},
		DescribeState: func(state any) string { return name(state.(uint64)) },
	}
}

// partition divides operations by the keys of their inputs.
func partition[T any](key func(*T) string) func([]porcupine.Operation) [][]porcupine.Operation {
	return func(ops []porcupine.Operation) (parts [][]porcupine.Operation) {
		byKey := make(map[string][]porcupine.Operation)
		for _, op := range ops {
			k := key(op.Input.(*T))
			byKey[k] = append(byKey[k], op)
		}
		for _, k := range slices.Sorted(maps.Keys(byKey)) { // sorted, so that a history always yields the same picture
			parts = append(parts, byKey[k])
		}
		return parts
	}
}

// RegisterOperations converts the operations called up to a time for porcupine. Those that had not returned by then
// are treated as pending: every prefix of a linearizable history is linearizable. Failed operations and reads
// without a response are omitted.
func RegisterOperations(ops []RegisterOp, until int64) []porcupine.Operation {
	var out []porcupine.Operation
	for i := range ops {
		op := &ops[i]
		returned := op.Outcome == Known && op.Return <= until
		if op.Call > until || op.Outcome == Failed || !op.Write && !returned {
			continue
		}
		end := int64(never)
		if returned {
			end = op.Return
		}
		out = append(out, porcupine.Operation{ClientId: int(op.Client), Input: op, Call: op.Call, Return: end})
	}
	return out
}

// CheckRegister decides by search whether a history of registers is linearizable. If the history exceeds the limit,
// it checks a prefix and sets Reason. A violation in the prefix is reported; otherwise the verdict is Undecided.
//
// If no value is written twice, porcupine checks the history in pieces, and the limit may be as high as the length.
func CheckRegister(ops []RegisterOp, l Limits, name func(uint64) string) Result {
	var res Result
	model := RegisterModel(name)
	// Collect the call and return times. The return times are the candidates for the end of the prefix.
	var calls, ends []int64
	for i := range ops {
		op := &ops[i]
		if op.Outcome == Known {
			ends = append(ends, op.Return)
		}
		if op.Outcome == Known || op.Outcome == Unknown && op.Write {
			calls = append(calls, op.Call)
		}
	}
	slices.Sort(calls)
	slices.Sort(ends)
	ends = slices.Compact(ends)
	end, more := int64(never), len(calls) > l.ops()
	if more {
		// Choose the last end at which the number of called operations is within the limit.
		n, _ := slices.BinarySearch(ends, calls[l.ops()])
		ends = ends[:n]
		if n == 0 {
			res.Reason = fmt.Sprintf("more than %d concurrent operations", l.ops())
			return res
		}
		end = ends[n-1]
	}
	part := RegisterOperations(ops, end)
	res.Searched = len(part)
	res.Verdict, res.Reason = searchRegisters(model, part, l)
	switch {
	case res.Verdict == Linearizable && more:
		res.Verdict = Undecided
		res.Reason = fmt.Sprintf("the first %d operations are linearizable; %d more exceed the search limit", len(part), len(calls)-len(part))
	case res.Verdict == NotLinearizable:
		res.Violation = registerViolation(ops, model, ends, l)
	}
	return res
}

var registerHints = hints{
	reads: func(input any) bool { return !input.(*RegisterOp).Write },
	value: func(input any) (sees, leaves any, writes bool) {
		if op := input.(*RegisterOp); op.Write {
			return nil, op.Value, true
		} else {
			return op.Value, nil, false
		}
	},
}

// registerViolation finds the first return with which the history stops being
// linearizable.
func registerViolation(ops []RegisterOp, model porcupine.Model, ends []int64, l Limits) *Violation {
	end := registerViolationTime(ops, model, ends, l)
	v := &Violation{Earlier: -1, Later: -1}
	for i := range ops {
		if ops[i].Outcome == Known && ops[i].Return == end {
			v.Later = i
		}
	}
	op := &ops[v.Later]
	// For a read, find the write that it saw and the write that it should have seen.
	stale := ""
	if !op.Write {
		stale = registerStale(ops, v, op, model)
	}
	v.Text = fmt.Sprintf("the history is linearizable until time %d, but not with the response that client %d then received (called at %d): %s%s",
		op.Return, op.Client, op.Call, model.DescribeOperation(op, nil), stale)
	return v
}

// registerViolationTime is firstReturn for registers. Usually the answer is the last return in a conflict, which two
// prefixes confirm.
func registerViolationTime(ops []RegisterOp, model porcupine.Model, ends []int64, l Limits) int64 {
	upTo := func(end int64) (Verdict, string) { return decideRegisters(model, RegisterOperations(ops, end), l) }
	violated := func(i int) bool {
		verdict, _ := upTo(ends[i])
		return verdict == NotLinearizable
	}
	conflict, _ := findConflict(model, RegisterOperations(ops, ends[len(ends)-1]))
	last := 0
	for _, op := range conflict {
		if i, returned := slices.BinarySearch(ends, op.Return); returned {
			last = max(last, i)
		}
	}
	if last > 0 && violated(last) && !violated(last-1) {
		return ends[last]
	}
	return firstReturn(ends, upTo)
}

// firstReturn returns the earliest of the ascending return times at which a history stops being linearizable. upTo
// decides the history up to a given time.
func firstReturn(ends []int64, upTo func(end int64) (Verdict, string)) int64 {
	n := sort.Search(len(ends), func(i int) bool {
		v, _ := upTo(ends[i])
		return v == NotLinearizable
	})
	return ends[min(n, len(ends)-1)]
}

func registerStale(ops []RegisterOp, v *Violation, read *RegisterOp, model porcupine.Model) string {
	source := -1
	for i := range ops {
		if w := &ops[i]; w.Write && w.Key == read.Key && w.Value == read.Value && w.Outcome != Failed {
			source = i
		}
	}
	if source < 0 {
		isSource := func(w RegisterOp) bool { return w.Write && w.Key == read.Key && w.Value == read.Value }
		if failed := slices.IndexFunc(ops, isSource); failed >= 0 && read.Value != 0 {
			return fmt.Sprintf("; only a failed write has that value, which client %d called at %d", ops[failed].Client, ops[failed].Call)
		}
		if read.Value != 0 {
			return "; no client wrote that value"
		}
		return ""
	}
	v.Earlier = source
	w := &ops[source]
	if w.Call > read.Return {
		return fmt.Sprintf("; that write was called at %d, after the read had returned", w.Call)
	}
	for i := range ops {
		x := &ops[i]
		if x.Key == read.Key && x.Outcome == Known && x.Value != read.Value && w.Outcome == Known && w.Return < x.Call && x.Return < read.Call {
			return fmt.Sprintf("; that write returned at %d, and was overwritten from %d to %d, before the read was called, by: %s",
				w.Return, x.Call, x.Return, model.DescribeOperation(x, nil))
		}
	}
	return ""
}
