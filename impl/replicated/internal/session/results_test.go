package session

import (
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestResultsEqualMap(t *testing.T) {
	const numbers = 24
	random := rand.New(rand.NewPCG(1, 2))
	for _, first := range []uint64{0, math.MaxUint64 - numbers + 1} {
		var got results
		want := map[uint64][]byte{}
		for step := range 2000 {
			if seq := first + random.Uint64N(numbers); random.IntN(20) > 0 {
				want[seq] = []byte{byte(step)}
				got.set(seq, want[seq])
			} else {
				maps.DeleteFunc(want, func(other uint64, _ []byte) bool { return other < seq })
				got.discardBelow(seq)
			}
			require.Len(t, got.all(), len(want))
			for i := range uint64(numbers) {
				require.Equal(t, want[first+i], got.get(first+i), "step %d, number %d", step, first+i)
			}
		}
	}
}
