package linear

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// randomRegister returns a linearizable history in which about width operations overlap, and one in writeEvery writes.
func randomRegister(r *rand.Rand, length, width int64, writeEvery int) (ops []RegisterOp) {
	var value uint64
	for at := range length {
		op := RegisterOp{Call: at - r.Int64N(width), Return: at + r.Int64N(width), Value: value}
		if r.IntN(writeEvery) == 0 {
			op.Write, op.Value = true, uint64(at+1)
			if r.IntN(10) == 0 {
				op.Outcome = Unknown
			}
			if op.Outcome == Known || r.IntN(2) == 0 {
				value = op.Value
			}
		}
		ops = append(ops, op)
	}
	return ops
}

// Splitting does not change porcupine's verdict, on histories with one value copied to a nearby operation.
func TestSplitAgreesWithPorcupine(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	verdicts := map[Verdict]int{}
	for range 3000 {
		ops := randomRegister(r, 30, 1+r.Int64N(6), 2+r.IntN(6))
		at := r.IntN(20)
		ops[at+r.IntN(10)].Value = ops[at+r.IntN(10)].Value
		want := NotLinearizable
		if porcupine.CheckOperations(RegisterModel(nil), RegisterOperations(ops, never)) {
			want = Linearizable
		}
		res := CheckRegister(ops, Limits{Time: -1}, nil)
		require.Equal(t, want, res.Verdict, "%+v", ops)
		if v := res.Violation; v != nil { // it is the first one
			end := ops[v.Later].Return
			require.False(t, porcupine.CheckOperations(RegisterModel(nil), RegisterOperations(ops, end)), "%+v", ops)
			require.True(t, porcupine.CheckOperations(RegisterModel(nil), RegisterOperations(ops, end-1)), "%+v", ops)
		}
		verdicts[want]++

		prefix := RegisterOperations(ops, 10+r.Int64N(20))
		located, _ := decideRegisters(RegisterModel(nil), prefix, Limits{Time: -1})
		require.Equal(t, porcupine.CheckOperations(RegisterModel(nil), prefix), located == Linearizable, "%+v", ops)
	}
	require.Greater(t, min(verdicts[Linearizable], verdicts[NotLinearizable]), 500)
}

// BenchmarkReject reports how much longer it takes to reject a long history than to accept it.
func BenchmarkReject(b *testing.B) {
	const length = 200_000
	ops := randomRegister(rand.New(rand.NewPCG(3, 4)), length, 8, 2)
	stale := append(ops, RegisterOp{Call: 2 * length, Return: 2 * length})
	timed := func(ops []RegisterOp, want Verdict) float64 {
		began := time.Now()
		require.Equal(b, want, CheckRegister(ops, Limits{Ops: math.MaxInt, Time: -1}, nil).Verdict)
		return time.Since(began).Seconds()
	}
	var accepting, rejecting float64
	for b.Loop() {
		accepting += timed(ops, Linearizable)
		rejecting += timed(stale, NotLinearizable)
	}
	b.ReportMetric(rejecting/accepting, "reject/accept")
}

// A long history is decided to its end, even if no moment is free of operations.
func TestSplitDecidesLongHistories(t *testing.T) {
	const length = 5000
	limits := Limits{Ops: math.MaxInt, Time: -1}
	for _, writeEvery := range []int{2, 700} {
		ops := randomRegister(rand.New(rand.NewPCG(3, 4)), length, 256, writeEvery)
		require.Equal(t, Result{Verdict: Linearizable, Searched: length}, CheckRegister(ops, limits, nil))

		stale := RegisterOp{Call: 2 * length, Return: 2 * length}
		res := CheckRegister(append(ops, stale), limits, nil)
		require.Equal(t, NotLinearizable, res.Verdict)
		require.Equal(t, length, res.Violation.Later)
	}
}
