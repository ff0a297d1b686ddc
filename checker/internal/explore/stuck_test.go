package explore

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

// fork has a short path to the terminal state 1, and a long path to the terminal state 9.
type fork struct{}

func (fork) Info() *contract.Info { return &contract.Info{Name: "fork", Actions: []string{"Go"}} }

func (fork) Init(out *Sink[uint64]) {
	*out.Slot() = 0
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (fork) Next(s *uint64, out *Sink[uint64]) {
	for _, to := range map[uint64][]uint64{0: {1, 2}, 2: {3}, 3: {4}, 4: {5}, 5: {6}, 6: {7}, 7: {8}, 8: {9}}[*s] {
		*out.Slot() = to
		out.Commit(0, contract.Instance{}, 0, 0)
	}
}

func (fork) Check(*uint64) (violated, reached contract.Props) { return 0, 0 }

func (fork) Describe(s *uint64) []contract.Field {
	return []contract.Field{{Path: "at", Value: string(rune('0' + *s))}}
}

// The reported path to a stuck state is the shortest, even if the search was later resumed from a checkpoint.
func TestStuck(t *testing.T) {
	for _, workers := range []int{1, 3} {
		dir := t.TempDir()
		r, err := Run(fork{}, Options{Workers: workers, MaxDepth: 5, Checkpoint: dir})
		require.NoError(t, err)
		require.EqualValues(t, 1, r.Stuck)
		require.Len(t, r.StuckTrace, 2)
		r, err = Run(fork{}, Options{Workers: workers, Resume: dir})
		require.NoError(t, err)
		require.EqualValues(t, 2, r.Stuck)
		require.Len(t, r.StuckTrace, 2)
		var text bytes.Buffer
		require.NoError(t, r.WriteBrief(&text))
		assert.Contains(t, text.String(), "  without a step: 2 stuck, 0 at a bound\n  no further step is possible after 1 step:\n")
		assert.Contains(t, text.String(), "at: 0 -> 1")
		assert.Len(t, r.Behaviours(""), 1)
	}
}
