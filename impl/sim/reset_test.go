package sim

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces/event"
)

// resetRun follows a run whose only faults are resets. A reset before a connection's first request counts as a refusal.
type resetRun struct {
	t    *testing.T
	seed uint64

	leader            core.ReplicaID
	elections, doubts int
	// served has the followers that have fetched from the leader, and were not refused by it since.
	served map[core.ReplicaID]bool
}

func (r *resetRun) requestFailed(from, to core.ReplicaID, refused bool) {
	if refused && to == r.leader {
		delete(r.served, from)
	}
}

func (r *resetRun) event(e *event.Event) error {
	node := core.ReplicaID(e.Node.ID)
	switch {
	case e.Action == "BecomeLeader":
		r.leader = node
		r.elections++
		clear(r.served)
	case e.Action == "HandleFetchResponse" && e.State.Role == "Follower" && e.Recv.Error == 0:
		r.served[node] = true
	case e.Action == "AbandonPreVote":
		r.doubts++
	}
	grantsPreVote := e.Action == "HandleVoteRequest" && e.Recv.PreVote && len(e.Send) > 0 && e.Send[0].Granted
	if grantsPreVote || e.State.Role == "Prospective" {
		assert.False(r.t, r.served[node], "seed %d: voter %d gives up a leader that has not refused it, in %s", r.seed, node, e.Action)
	}
	if e.State.Role == "Resigned" {
		r.t.Errorf("seed %d: leader %d resigns", r.seed, node)
	}
	return nil
}

// A dropped connection raises no epoch: a follower stands, or grants a pre-vote, only after the leader has refused it. If that
// happens to a majority at once, they elect another leader, as in about one of these runs in ten. That is the price of the quick
// election after a kill (docs/availability.md).
func TestDroppedConnectionsRarelyRaiseTheEpoch(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "QUORATE_SEEDS")
	const sample = 24 // fewer runs say little about the share of those with an election
	runs, replaced, doubts := int(seeds(sample)), 0, 0
	for seed := range uint64(runs) {
		r := &resetRun{t: t, seed: seed, leader: core.NoReplica, served: map[core.ReplicaID]bool{}}
		_, err := Run(Config{
			Seed: seed, Voters: 3 + int(seed%3), PreVote: On, NoFaults: true, Duration: 10 * second,
			tune: func(k *knobs) {
				k.core.FetchTimeout, k.core.ElectionTimeout, k.core.RequestTimeout, k.core.MaxFetchWait = 0, 0, 0, 0
				k.reset, k.faultEvery = 100, 50*millisecond
				k.weights = [numFaults]int{ResetConnections: 1}
				k.requestFailed = r.requestFailed
			},
		}, Sinks{Event: r.event})
		require.NoError(t, err)
		require.Positive(t, r.elections, "seed %d", seed)
		if r.elections > 1 {
			replaced++
		}
		doubts += r.doubts
	}
	t.Logf("%d runs: %d leaders doubted, and %d runs replaced one", runs, doubts, replaced)
	require.Greater(t, doubts, 7*runs)
	require.LessOrEqual(t, replaced, max(runs, sample)/4)
}
