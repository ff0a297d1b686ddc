package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A follower reconnects immediately when the connection to its leader closes, and backs off after a second
// consecutive failure.
func TestFetchAfterAConnectionEnded(t *testing.T) {
	g := newRig(t, DiskState{}, nil).follow(2)
	end := func() {
		g.step(Input{Kind: InputRequestFailed, Peer: 2, Correlation: g.r.peer(2).correlation, Error: BrokerNotAvailable})
	}
	for range 2 {
		end()
		require.NotNil(t, g.request(2, Fetch))
		end()
		require.Nil(t, g.request(2, Fetch))
		g.tick(g.now + g.r.cfg.RetryBackoff)
		g.answer(g.request(2, Fetch), Message{Epoch: 2, Leader: 2, HighWatermark: UnknownOffset})
	}
}

// A voter still starts an election if its leader rejects fetches, even though the responses name that leader.
func TestRefusedFetchesRestartNoTimer(t *testing.T) {
	g := newRig(t, DiskState{}, nil).follow(2)
	fetch, deadline := g.request(2, Fetch), g.r.follow.deadline
	g.now += 100
	g.answer(fetch, Message{Epoch: 2, Leader: 2, Error: NotLeaderOrFollower})
	require.Equal(t, deadline, g.r.follow.deadline)
}

// A replica that has lost a pre-vote, and has no early retry left, waits a whole election timeout before it asks again.
func TestWaitAfterALostPreVote(t *testing.T) {
	g := newRig(t, DiskState{}, nil)
	g.r.earlyRetries = maxRetries
	g.tick(g.r.electionDeadline)
	asked := []*Op{g.request(2, Vote), g.request(3, Vote)}
	g.now += g.r.cfg.ElectionTimeout - 1
	for _, o := range asked {
		g.answer(o, Message{Leader: NoReplica})
	}
	require.Equal(t, Unattached, g.state().Role)
	g.tick(g.now + g.r.cfg.ElectionTimeout - 1)
	require.Equal(t, Unattached, g.state().Role)
}

// Without Pre-Vote, a candidate backs off longer with each election that it loses.
func TestBackoffGrows(t *testing.T) {
	g := newRig(t, DiskState{}, func(c *Config) { c.PreVote = false })
	var longest Ticks
	for g.state().Epoch < 8 {
		g.tick(g.now + 1)
		longest = max(longest, g.r.nominee.backoffUntil-g.now)
	}
	require.Equal(t, g.r.cfg.ElectionBackoffMax, longest)
}

// A new voter gets no BeginQuorumEpoch, because it has already fetched as an observer.
func TestNoHeartbeatForANewVoter(t *testing.T) {
	g := newDynamicRig(t, 1, 2, 3).lead()
	g.commit(testVoter(2, 1))
	g.fetch(testVoter(4, 1), 3)
	heartbeat := g.r.lead.heartbeat
	g.change(InputAddVoter, testVoter(4, 1))
	g.step(Input{Kind: InputVoterChecked, Client: 7})
	require.Equal(t, g.now, g.r.lead.voters[3].lastFetch)
	require.Equal(t, heartbeat, g.r.lead.heartbeat)
}

// A removal that does not commit is given up after the request timeout.
func TestRemovalTimesOut(t *testing.T) {
	g := newDynamicRig(t, 1, 2, 3).lead()
	g.commit(testVoter(2, 1))
	require.Nil(t, g.change(InputRemoveVoter, testVoter(3, 1)))
	g.tick(g.now + g.r.cfg.RequestTimeout - 1)
	require.True(t, g.r.change.active)
	g.tick(g.now + 1)
	require.Equal(t, RequestTimedOut, g.result(7).Error)
}
