package kraftd

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metrics"
	"github.com/quorate/quorate/impl/node"
)

// The loop may delete the zero checkpoint before the state machine has recorded its start.
func TestZeroIsRecordedAfterTheMachineStarts(t *testing.T) {
	checks := 0
	o := &observer{tracker: metrics.NewTracker(core.ReplicaKey{}, nil), roles: &roleLog{log: slog.New(slog.DiscardHandler)}, zero: func() { checks++ }}
	var s node.State
	s.LogStart, s.Applied = 10, -1
	o.Stepped(time.Now(), time.Now(), s)
	require.Zero(t, checks)
	s.Applied = 10
	o.Stepped(time.Now(), time.Now(), s)
	o.Stepped(time.Now(), time.Now(), s)
	require.Equal(t, 1, checks)
}
