package timeline_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

func TestRecurring(t *testing.T) {
	const heartbeat = "WARN [BrokerLifecycleManager id=1] Broker 1 sent heartbeat %d but received error STALE_BROKER_EPOCH."
	for _, c := range []struct {
		message        string
		from, to, want int // seconds of a log that ends at 59
	}{
		{heartbeat, 20, 58, 1},
		{heartbeat, 0, 30, 0},
		{heartbeat, 54, 58, 0},
		{"INFO [QuorumController id=1] alterPartition: event failed with UnknownTopicIdException in %d microseconds.", 20, 58, 1},
		{"WARN [BrokerServer id=1] Failed to open t-%d", 20, 58, 1},
		{"INFO [QuorumController id=1] write: event failed with NotControllerException in %d microseconds.", 20, 58, 0},
		{"INFO [QuorumController id=1] Result %d: errorCode=NONE, type=BROKER_LOGGER", 20, 58, 0},
	} {
		lines := []string{"[2026-01-02 03:00:00,000] INFO [RaftManager id=1] Completed transition to Leader(localId=1, epoch=9)"}
		for second := c.from; second <= c.to; second += 2 {
			lines = append(lines, fmt.Sprintf("[2026-01-02 03:00:%02d,001] "+c.message, second, second))
		}
		a, err := timeline.ReadTimeline(write(t, "server.log", append(lines, "[2026-01-02 03:00:59,000] INFO [RaftManager id=1] Nothing")))
		require.NoError(t, err)
		assert.Len(t, a.Recurring, c.want, "%+v", c)
	}
}

// TestTimesWithoutDates checks that the lines of a start script, which have no date, do not extend the logs to 1970.
func TestTimesWithoutDates(t *testing.T) {
	const script = "kafka 03:00:00.12 ERROR ==> Starting Kafka"
	a, err := timeline.ReadTimeline(write(t, "server.log", []string{
		script,
		"[2026-01-02 03:00:01,000] INFO [RaftManager id=1] Completed transition to Unattached(epoch=0, voters=[1]) from null",
		"[2026-01-02 03:00:09,000] INFO [RaftManager id=1] Completed transition to Leader(localId=1, epoch=1)",
		script,
	}))
	require.NoError(t, err)
	assert.Equal(t, 8*time.Second, a.To.Sub(a.From))
	assert.NotContains(t, a.Text(), "1970")
}
