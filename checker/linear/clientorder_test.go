package linear

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The history's package compares stores and logs with brute force. This adds logs without gaps, and digests.
func TestClientOrderOfLogsAgreesWithSearch(t *testing.T) {
	r, needsOrder := rand.New(rand.NewPCG(1, 3)), map[string]int{}
	for range 30_000 {
		h := newTrial(r)
		free := make([]int64, 1+r.IntN(3))
		for i := range h.ops {
			op := &h.ops[i]
			op.Client = r.Int32N(int32(len(free)))
			op.Call, op.Return = free[op.Client], free[op.Client]+r.Int64N(3)/2
			free[op.Client] = op.Return
		}
		byTimes := h.brute()
		h.opt.InClientOrder = true
		res, err := Check(h.ops, h.opt)
		require.NoError(t, err)
		require.Equal(t, h.brute(), res.Verdict == Linearizable, "%+v\n%v", res, &h)
		if byTimes {
			needsOrder[res.Verdict.String()]++
		}
	}
	require.Len(t, needsOrder, 3, "each verdict occurs: %v", needsOrder)
}

// busyStore returns a correct history of looping clients. Each call takes up to 1,000 units of time, and the clock shows only ticks.
func busyStore(r *rand.Rand, clients, keys, each int, tick int64) []ObjectOp {
	var ops []ObjectOp
	var effects []int64
	for client := range int32(clients) {
		for now, n := r.Int64N(1000), 0; n < each; n++ {
			end := now + 2 + r.Int64N(1000)
			op := ObjectOp{Client: client, Key: fmt.Sprint(r.IntN(keys)), Call: now / tick, Return: end / tick, Reads: r.IntN(2) == 0}
			op.Input = &KeyValueOp{Kind: Put, Value: fmt.Sprint(client, "-", n)}
			if r.IntN(100) == 0 {
				op.Outcome = Unknown
			}
			ops, effects, now = append(ops, op), append(effects, now+1+r.Int64N(end-now-1)), end
		}
	}
	order, state := r.Perm(len(ops)), map[string]string{}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(effects[a], effects[b]) })
	for _, i := range order {
		if op := &ops[i]; op.Reads {
			op.Input = &KeyValueOp{Kind: Get, Value: state[op.Key], There: state[op.Key] != ""}
		} else {
			state[op.Key] = op.Input.(*KeyValueOp).Value
		}
	}
	return ops
}

// withConditions turns some writes of a correct history into deletes and compare-and-sets, and adds unanswered ones that never take effect.
func withConditions(r *rand.Rand, ops []ObjectOp) []ObjectOp {
	deleted := map[string]bool{}
	for i := range ops {
		if in := ops[i].Input.(*KeyValueOp); in.Kind == Put && r.IntN(3) == 0 {
			deleted[in.Value], *in = true, KeyValueOp{Kind: Delete}
		}
	}
	for i, op := range slices.Clone(ops) {
		switch in := op.Input.(*KeyValueOp); {
		case in.Kind == Get && deleted[in.Value]:
			*in = KeyValueOp{Kind: Get}
		case in.Kind == Get && r.IntN(8) == 0:
			*in = KeyValueOp{Kind: CompareAndSet, Old: "never written", Value: fmt.Sprint("refused ", i)}
			ops[i].Reads = false
		}
		if r.IntN(25) == 0 {
			op.Client, op.Outcome, op.Reads = int32(100+i), Unknown, false
			op.Input = &KeyValueOp{Kind: []KeyValueKind{Put, Put, Delete, CompareAndSet}[r.IntN(4)], Value: fmt.Sprint("lost ", i)}
			ops = append(ops, op)
		}
	}
	return ops
}

// Unanswered operations stay possible to the end. The search must not try each subset of them.
func TestTiesWithManyTimeouts(t *testing.T) {
	o := KeyValue()
	o.InClientOrder = true
	for seed := range uint64(4) {
		r := rand.New(rand.NewPCG(seed, 5))
		res, err := CheckObject(withConditions(r, busyStore(r, 10, 2, 500, 300)), o, Limits{Ops: 100_000, Time: -1, Orders: 20_000})
		require.NoError(t, err)
		require.Equal(t, Linearizable, res.Verdict, "seed %d: %s", seed, res.Reason)
	}
}

// A coarse clock must not cost a correct store its verdict, nor hide one stale read among many operations.
func TestLongHistoriesWithTies(t *testing.T) {
	o := KeyValue()
	o.InClientOrder = true
	limits := Limits{Ops: 100_000, Time: -1}
	for _, c := range []struct{ clients, keys int }{{1, 1}, {5, 1}, {5, 3}, {20, 1}, {20, 10}, {50, 200}} {
		for _, tick := range []int64{100, 1000, 5000} {
			t.Run(fmt.Sprintf("%+v,tick=%d", c, tick), func(t *testing.T) {
				ops := busyStore(rand.New(rand.NewPCG(1, 4)), c.clients, c.keys, 5000/c.clients, tick)
				res, err := CheckObject(ops, o, limits)
				require.NoError(t, err)
				require.Equal(t, Linearizable, res.Verdict, res.Reason)

				at, client := ops[len(ops)-100].Call, int32(c.clients)
				ops = append(ops,
					ObjectOp{Client: client, Key: "0", Call: at, Return: at + 1, Input: &KeyValueOp{Kind: Put, Value: "old"}},
					ObjectOp{Client: client, Key: "0", Call: at + 1, Return: at + 2, Input: &KeyValueOp{Kind: Put, Value: "new"}},
					ObjectOp{Client: client, Key: "0", Call: at + 2, Return: at + 3, Input: &KeyValueOp{Kind: Get, Value: "old", There: true}, Reads: true})
				res, err = CheckObject(ops, o, limits)
				require.NoError(t, err)
				require.Equal(t, NotLinearizable, res.Verdict, res.Reason)
			})
		}
	}
}
