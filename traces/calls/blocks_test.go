package calls

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event"
	calls "github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/internal/segments"
)

func TestLaggingNodeIsCompared(t *testing.T) {
	const batches, none = 3 * kept, -1
	for _, wrong := range []int64{none, 0, 5000} {
		var s Stream
		for _, node := range []int32{1, 2} {
			s.Take(&segments.Item{Node: node, Entry: event.Entry{Replica: &event.Replica{Committed: 3 * batches}}})
			for i := range int64(batches) {
				apply := &calls.Event{Action: calls.Apply, Base: 3 * i, End: 3*i + 3, Epoch: 1, Batch: 7}
				if node == 2 && i == wrong {
					apply.Batch++
				}
				s.Take(&segments.Item{Node: node, Entry: event.Entry{Call: apply}})
			}
		}
		if violation := s.Result().Violation; wrong == none {
			require.Nil(t, violation)
		} else {
			require.NotNil(t, violation, "batch %d", wrong)
			require.Contains(t, violation.Reason, "different batches were applied between")
		}
	}
}
