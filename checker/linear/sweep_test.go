package linear

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// overlapping returns a history of one key in which each operation overlaps about width others.
func overlapping(r *rand.Rand, n, values int, width int64, kinds ...KeyValueKind) (ops []ObjectOp) {
	key := KeyValue()
	state := key.Init
	for i := range int64(n) {
		s := state.(kvState)
		in := &KeyValueOp{Kind: kinds[r.IntN(len(kinds))], Value: fmt.Sprint(r.IntN(values)), Old: s.value, There: true}
		if in.Kind == Get {
			in.Value, in.There = s.value, s.there
		}
		op := ObjectOp{Client: int32(i), Call: i - r.Int64N(width), Return: i + r.Int64N(width), Input: in, Reads: in.Kind == Get}
		_, state = key.Step(state, &op)
		ops = append(ops, op)
	}
	return ops
}

// The sweep agrees with porcupine on valid histories with one value changed.
func TestSweepAgreesWithPorcupine(t *testing.T) {
	r, key := rand.New(rand.NewPCG(7, 8)), KeyValue()
	verdicts := map[Verdict]int{}
	for trial := range 2000 {
		values := 2 + r.IntN(5)
		ops := overlapping(r, 4+r.IntN(20), values, 1+r.Int64N(7), Get, Get, Get, Get, Put, Put, Put, Delete)
		ops[r.IntN(len(ops))].Input.(*KeyValueOp).Value = fmt.Sprint(r.IntN(values))
		ops[r.IntN(len(ops))].Outcome = Unknown
		all, want := objectOperations(ops, never), NotLinearizable
		if porcupine.CheckOperations(key.model(), all) {
			want = Linearizable
		}
		got, _ := findOrder(key.model(), key.hints(), all, Limits{Time: -1})
		require.Equal(t, want, got, "trial %d", trial)
		verdicts[got]++
	}
	require.Greater(t, min(verdicts[Linearizable], verdicts[NotLinearizable]), 200)
}

// Reads and writes are decided even if thousands overlap. With compare-and-set, the search gives up before its time
// limit.
func TestWideOverlap(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	check := func(ops []ObjectOp) Result {
		res, err := CheckObject(ops, KeyValue(), Limits{Ops: len(ops), Orders: 20_000, Time: -1})
		require.NoError(t, err)
		return res
	}
	for _, width := range []int64{100, 1000, 10_000} {
		require.Equal(t, Linearizable, check(overlapping(r, 9900, 500, width, Get, Put)).Verdict, width)
	}
	ops := overlapping(r, 4000, 50, 40, Get, Put)
	for _, value := range []string{"1", "2"} { // after all other operations have returned
		ops = append(ops, ObjectOp{Call: 20_000, Return: 20_001, Reads: true, Input: &KeyValueOp{Value: value, There: true}})
	}
	require.Equal(t, NotLinearizable, check(ops).Verdict)
	res := check(overlapping(r, 2000, 500, 1000, Get, Put, CompareAndSet))
	require.Equal(t, Undecided, res.Verdict)
	require.Contains(t, res.Reason, "too many overlap for the limit of 20000 partial orders")
}
