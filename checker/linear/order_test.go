package linear

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// anyOf generates random operations on a few values, so that about half of the histories are linearizable.
var anyOf = map[string]struct {
	object Object
	input  func(r *rand.Rand) any
	reads  func(input any) bool
}{
	"key-value": {KeyValue(), func(r *rand.Rand) any {
		in := &KeyValueOp{Kind: KeyValueKind(r.IntN(4)), Value: fmt.Sprint(r.IntN(3)), There: r.IntN(4) > 0}
		if in.Kind == CompareAndSet && r.IntN(5) > 0 {
			in.Old = fmt.Sprint(r.IntN(3))
		}
		if r.IntN(20) == 0 {
			in.Value = ""
		}
		return in
	}, func(input any) bool { return input.(*KeyValueOp).Kind == Get }},
	"registry": {Registry(), func(r *rand.Rand) any {
		in := &RegistryOp{Kind: RegistryKind(r.IntN(4)), Subject: fmt.Sprint(r.IntN(2)), Schema: fmt.Sprint(r.IntN(2)), ID: r.Int32N(2) + 1, Version: r.Int32N(2) + 1, Permanent: r.IntN(4) == 0}
		if r.IntN(4) == 0 && in.Kind != Register {
			in.Schema = ""
		}
		return in
	}, func(input any) bool { return input.(*RegistryOp).Kind == Latest || input.(*RegistryOp).Kind == ByID }},
	"cluster-id": {ClusterID(), func(r *rand.Rand) any {
		return &ClusterIDOp{Set: r.IntN(2) == 0, ID: []string{"", "A", "B"}[r.IntN(3)]}
	}, func(input any) bool { return !input.(*ClusterIDOp).Set }},
}

// The search agrees with porcupine, which does not prune.
func TestOrderAgreesWithPorcupine(t *testing.T) {
	for name, kind := range anyOf {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(3, 4))
			verdicts := map[Verdict]int{}
			for range 8000 {
				var ops []ObjectOp
				for i := range 2 + r.IntN(6) {
					op := ObjectOp{Client: int32(i), Call: r.Int64N(12), Outcome: Known, Input: kind.input(r)}
					if op.Return = op.Call + r.Int64N(8); r.IntN(4) == 0 {
						op.Outcome = Unknown
					}
					op.Reads = kind.reads(op.Input)
					ops = append(ops, op)
				}
				all := objectOperations(ops, never)
				want := NotLinearizable
				if len(all) == 0 || porcupine.CheckOperations(kind.object.model(), all) {
					want = Linearizable
				}
				got, why := findOrder(kind.object.model(), kind.object.hints(), all, Limits{Time: -1})
				if got != want {
					for _, op := range all {
						t.Logf("%d to %d: %s", op.Call, op.Return, kind.object.Describe(op.Input.(*ObjectOp)))
					}
				}
				require.Equal(t, want, got, why)
				verdicts[got]++
			}
			require.Greater(t, verdicts[Linearizable], 800)
			require.Greater(t, verdicts[NotLinearizable], 800)
		})
	}
}

// Ten thousand operations on one key, many of them concurrent, are decided in little memory. If that is impossible,
// the result names the limit.
func TestManyOperationsOnOneKey(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	clients := make([]int64, 20) // the time at which each client's last operation returns
	var ops []ObjectOp
	state := any(kvState{})
	// Operations of a client follow each other; they take effect in the order of their calls.
	for i := range 10_000 {
		c := i % len(clients)
		in := &KeyValueOp{Kind: KeyValueKind(r.IntN(2)), Value: fmt.Sprint(r.IntN(5))}
		op := ObjectOp{Client: int32(c), Call: max(clients[c], int64(10*i)-60), Return: int64(10*i) + r.Int64N(100), Input: in, Reads: in.Kind == Get}
		clients[c] = op.Return + 1
		if s := state.(kvState); in.Kind == Get {
			in.Value, in.There = s.value, s.there
		}
		if in.Kind == Put && r.IntN(50) == 0 {
			op.Outcome = Unknown
		}
		_, state = KeyValue().Step(state, &op)
		ops = append(ops, op)
	}
	res, err := CheckObject(ops, KeyValue(), Limits{Time: -1, Ops: 10_000})
	require.NoError(t, err)
	require.Equal(t, Linearizable, res.Verdict, res.Reason)

	// No order explains these reads, so the search must try others than its first.
	end := slices.Max(clients)
	for i := range int64(400) {
		in := &KeyValueOp{Kind: Get, Value: fmt.Sprint(i % 2), There: true}
		ops = append(ops, ObjectOp{Call: end + 2*i, Return: end + 2*i + 1, Input: in, Reads: true})
	}
	res, err = CheckObject(ops, KeyValue(), Limits{Time: -1, Ops: len(ops), Orders: 5})
	require.NoError(t, err)
	require.Equal(t, Undecided, res.Verdict)
	require.Contains(t, res.Reason, "the search reached its limit of 5 partial orders")
}

func TestLongHistoryWithoutChoicesNeedsNoCache(t *testing.T) {
	var ops []ObjectOp
	for i := range int64(5000) {
		ops = append(ops, ObjectOp{Call: 3 * i, Return: 3*i + 1, Input: &KeyValueOp{Kind: Put, Value: fmt.Sprint(i)}})
	}
	for _, last := range []KeyValueOp{{Kind: Put, Value: "a"}, {Kind: CompareAndSet, Old: "4998", Value: "a", There: true}} {
		ops[len(ops)-1].Input = &last
		res, err := CheckObject(ops, KeyValue(), Limits{Ops: len(ops), Orders: 100, Time: -1})
		require.NoError(t, err)
		require.Equal(t, Linearizable, res.Verdict, res.Reason)
	}
}
