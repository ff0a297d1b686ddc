package history

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/linear"
)

var (
	coarseSeed      = flag.Uint64("coarse-seed", 1, "the `seed` of TestCoarseClocks")
	coarseHistories = flag.Int("coarse-histories", 5000, "the `number` of histories of each kind in TestCoarseClocks")
)

// call is an operation of a random history, on a store or a log. The list has each client's calls in their true order.
type call struct {
	linear.ObjectOp
	linear.KeyValueOp       // on a log, Put appends and Get reads the last value
	offset            int64 // on a log
	effect            int64 // the exact time at which it takes effect, or -1
}

// system is the state of a store or a log. It is written without the checkers' models, to serve as their oracle.
type system struct {
	values map[string]string
	end    int64
}

// apply returns the next state, and the call with the response that a correct system gives.
func (s system) apply(c call, isLog bool) (system, call) {
	s.values = maps.Clone(s.values)
	old := s.values[c.Key]
	if isLog {
		c.offset = s.end
	}
	switch c.Kind {
	case linear.Get:
		c.Value, c.There = old, old != ""
	case linear.Put:
		s.values[c.Key], s.end = c.Value, s.end+1
	case linear.Delete:
		delete(s.values, c.Key)
	case linear.CompareAndSet:
		if c.There = old == c.Old; c.There {
			s.values[c.Key] = c.Value
		}
	}
	return s, c
}

// hasOrder tries every order that keeps the times, and each client's true order if ownOrder is set.
func hasOrder(s system, rest []call, isLog, ownOrder bool) bool {
	if !slices.ContainsFunc(rest, func(c call) bool { return c.Outcome == linear.Known }) {
		return true
	}
	for i, c := range rest {
		isNext := c.Outcome != linear.Failed
		for j, other := range rest {
			isEarlier := other.Return < c.Call || ownOrder && other.Client == c.Client && j < i
			isNext = isNext && !(other.Outcome == linear.Known && isEarlier)
		}
		if !isNext {
			continue
		}
		before := s
		if isLog && c.Outcome == linear.Known {
			before.end = max(s.end, c.offset) // internal records may lie between
		}
		after, correct := before.apply(c, isLog)
		if (c.Outcome != linear.Known || correct == c) && hasOrder(after, slices.Delete(slices.Clone(rest), i, i+1), isLog, ownOrder) {
			return true
		}
	}
	return false
}

// randomCalls runs up to three clients on a coarse clock. In two histories of three, some calls take effect at a wrong time.
func randomCalls(r *rand.Rand, isLog bool) (calls []call) {
	tick, keys, isFaulty, repeatsValues := []int64{5, 20, 60}[r.IntN(3)], 1+r.IntN(3), r.IntN(3) > 0, r.IntN(2) == 0
	for client := range 1 + r.Int32N(3) {
		now := 100 + r.Int64N(20)
		for range 1 + r.IntN(4) {
			end := now + 2 + r.Int64N(30)
			c := call{Client: client, Call: now / tick, Return: end / tick, effect: now + 1 + r.Int64N(end-now-1)}
			c.Kind, c.Value = linear.KeyValueKind(r.IntN(2)), fmt.Sprint("v", len(calls))
			if !isLog {
				c.Key, c.Kind = fmt.Sprint(r.IntN(keys)), linear.KeyValueKind([]int{0, 0, 0, 1, 1, 1, 2, 3}[r.IntN(8)])
				if c.Old = []string{"", "v0", "v1"}[r.IntN(3)]; repeatsValues {
					c.Value = fmt.Sprint("v", r.IntN(2))
				}
			}
			if isFaulty && r.IntN(2) == 0 {
				c.effect += r.Int64N(101) - 50
			}
			switch r.IntN(16) {
			case 0:
				c.Outcome, c.effect = linear.Failed, -1
			case 1:
				c.Outcome, c.effect = linear.Unknown, -1
			case 2, 3:
				c.Outcome, c.effect = linear.Unknown, c.effect+r.Int64N(50)
			}
			calls, now = append(calls, c), end+r.Int64N(3)
		}
	}
	order, s := r.Perm(len(calls)), system{values: map[string]string{}}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(calls[a].effect, calls[b].effect) })
	for _, i := range order {
		if calls[i].effect >= 0 {
			s.end += r.Int64N(6) / 5
			s, calls[i] = s.apply(calls[i], isLog)
		}
	}
	return calls
}

func checkCalls(t *testing.T, calls []call, isLog bool) linear.Result {
	if isLog {
		h := &History{}
		for _, c := range calls {
			kind := map[linear.KeyValueKind]linear.Kind{linear.Put: linear.Append, linear.Get: linear.Read}[c.Kind]
			h.Ops = append(h.Ops, Op{Client: c.Client, Kind: kind, Outcome: c.Outcome, Call: c.Call, Return: c.Return, Value: c.Value, Offset: c.offset})
		}
		report, err := Check(h, nil, Options{})
		require.NoError(t, err)
		return report.Log
	}
	h := &Objects{Object: KeyValue}
	for _, c := range calls {
		c.Input, c.Reads = &c.KeyValueOp, c.Kind == linear.Get
		h.Ops = append(h.Ops, c.ObjectOp)
	}
	res, err := h.Check(linear.Limits{}, "")
	require.NoError(t, err)
	return res
}

// No verdict is the opposite of that of a brute force search which knows each client's true order.
func TestCoarseClocks(t *testing.T) {
	for stream, kind := range []string{"store", "log"} {
		t.Run(kind, func(t *testing.T) {
			r, isLog, counts := rand.New(rand.NewPCG(*coarseSeed, uint64(stream))), kind == "log", map[string]int{}
			for range *coarseHistories {
				calls, empty := randomCalls(r, isLog), system{values: map[string]string{}}
				isRight, res := hasOrder(empty, calls, isLog, true), checkCalls(t, calls, isLog)
				hasAnswer := slices.ContainsFunc(calls, func(c call) bool {
					return c.Outcome == linear.Known && (isLog || c.Kind == linear.Get || c.Kind == linear.CompareAndSet)
				})
				require.Equal(t, isRight && hasAnswer, res.Verdict == linear.Linearizable, "%+v\n%+v", res, calls)
				switch {
				case !hasAnswer:
					counts["undecided without an answer"]++
				case res.Verdict == linear.Undecided:
					require.Contains(t, res.Reason, "began and ended at the same time")
					counts["undecided by the clock"]++
				case !isRight && hasOrder(empty, calls, isLog, false):
					require.Equal(t, linear.NotLinearizable, res.Verdict)
					counts["not linearizable by a client's order"]++
				default:
					counts[res.Verdict.String()]++
				}
				if res.Violation != nil && !isLog {
					requireContradiction(t, calls, res.Violation)
				}
				if isRight && len(calls) > 1 {
					requireNoAlarmForThreads(t, calls, isLog)
				}
				if isRight { // the order of the lines can cost a verdict, but cannot raise a false alarm
					r.Shuffle(len(calls), func(i, j int) { calls[i], calls[j] = calls[j], calls[i] })
					require.NotEqual(t, linear.NotLinearizable, checkCalls(t, calls, isLog).Verdict, "%+v", calls)
				}
			}
			t.Log(counts)
			require.Len(t, counts, 5)
		})
	}
}

// requireContradiction checks that the operations of an explanation have no order by themselves.
func requireContradiction(t *testing.T, calls []call, v *linear.Violation) {
	require.Contains(t, v.Contradiction.Ops, v.Later)
	var few []call
	for _, i := range slices.Sorted(slices.Values(v.Contradiction.Ops)) {
		few = append(few, calls[i])
	}
	require.False(t, hasOrder(system{values: map[string]string{}}, few, false, true), "%+v\n%+v", v.Contradiction, calls)
}

// requireNoAlarmForThreads gives all clients of a correct history one number. If their calls then overlap, it must not be refuted.
func requireNoAlarmForThreads(t *testing.T, calls []call, isLog bool) {
	threads, overlap := slices.Clone(calls), false
	for i, a := range calls {
		threads[i].Client = 0
		for _, b := range calls[:i] {
			overlap = overlap || a.Outcome == linear.Known && b.Outcome == linear.Known && a.Call < b.Return && b.Call < a.Return
		}
	}
	if overlap {
		require.NotEqual(t, linear.NotLinearizable, checkCalls(t, threads, isLog).Verdict, "%+v", threads)
	}
}
