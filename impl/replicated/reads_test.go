package replicated_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// No read waits for an earlier round, although no commit shows the leader how far the voters are.
func TestReadLatency(t *testing.T) {
	t.Parallel()
	const trip = 200 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		nodes := simulatedVoters(t, time.Millisecond, trip, nil)
		for id, trips := range []float64{1.2, 2.3} { // at the leader, and at a follower
			took := atRandomTimes(t, 600, time.Second/200, nodes[id].Query, nil)
			median := took[len(took)/2]
			t.Logf("node %d: median %v, longest %v", id, median, took[len(took)-1])
			assert.Less(t, float64(median)/float64(trip), trips, "node %d", id)
		}
	})
}

// The leader was the only voter at first, when its rounds took no time.
func TestReadsOverlapInANewQuorum(t *testing.T) {
	t.Parallel()
	const trip = 200 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		leader := simulatedVoters(t, time.Millisecond, trip, nil)[0]
		took := atRandomTimes(t, 200, time.Second/200, leader.Query, nil)
		t.Log("median:", took[len(took)/2])
		assert.Less(t, took[len(took)/2], trip*13/10)
	})
}
