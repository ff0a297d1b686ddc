package calls

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event"
	calls "github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/internal/segments"
)

// applyAll lets a node apply the batches with some numbers, which have a given size. One of them is wrong.
func applyAll(s *Stream, node int32, from, to, size, wrong int64) {
	s.Take(&segments.Item{Node: node, Replica: &event.Replica{Committed: size * to}})
	for i := from; i < to; i++ {
		apply := &calls.Event{Action: calls.Apply, Base: size * i, End: size * (i + 1), Epoch: 1, Batch: 7}
		if i == wrong {
			apply.Batch++
		}
		s.Take(&segments.Item{Node: node, Call: apply})
	}
}

const none = -1

func TestLaggingNodeIsCompared(t *testing.T) {
	for name, c := range map[string]struct{ firstFrom, from, to, wrong int64 }{
		"healthy":                       {50, 40, 6000, none},
		"the first batch of the log":    {0, 0, 6000, 0},
		"a later one":                   {0, 0, 6000, 5000},
		"where the process begins":      {0, 500, 6000, 500},
		"where it ends":                 {0, 0, 6000, 5999},
		"where the other process began": {500, 0, 6000, 500},
	} {
		var s Stream
		applyAll(&s, 1, c.firstFrom, 3*kept, 3, none)
		applyAll(&s, 2, c.from, c.to, 3, c.wrong)
		require.Empty(t, s.Result().State.Undecided, name)
		if violation := s.Result().Violation; c.wrong == none {
			require.Nil(t, violation)
		} else {
			require.NotNil(t, violation, name)
			require.Contains(t, violation.Reason, fmt.Sprintf("a different batch was applied at offset %d,", 3*c.wrong))
		}
	}
}

func TestForgottenBatchesGiveNoVerdict(t *testing.T) {
	var s Stream
	applyAll(&s, 1, 10, 3*kept, 1<<positionBits, none)
	applyAll(&s, 2, 0, 10, 1<<positionBits, none)
	require.Empty(t, s.Result().State.Undecided, "nobody else has applied these")
	applyAll(&s, 2, 10, 11, 1<<positionBits, none)
	require.Nil(t, s.Result().Violation)
	require.Contains(t, s.Result().State.Undecided, "lags too far behind")
}
