package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// restartedJoiner returns a replica that has stored leader 7 of epoch 3, but has no voter set yet.
func restartedJoiner(t *testing.T) *rig {
	return newRig(t, file(3, 7, NoReplica), func(c *Config) { c.Voters = nil })
}

// The only bootstrap server is the leader itself, under its own id or under that of a Kafka node.
func TestRestartBeforeFirstRecords(t *testing.T) {
	for _, server := range []ReplicaID{7, -2} {
		g := restartedJoiner(t)
		require.Equal(t, Follower, g.state().Role)
		g.step(Input{Kind: InputRequestFailed, Peer: 7, Correlation: g.request(7, Fetch).Correlation}) // no address
		g.step(Input{Kind: InputBootstrap, Peer: server})
		for i := 0; i < 100 && !g.r.follow.fetched; i++ {
			if fetch := g.has(OpSendRequest); fetch != nil {
				g.answer(fetch, Message{Epoch: 3, Leader: 7})
			} else {
				g.tick(g.out.Wake)
			}
		}
		require.True(t, g.r.follow.fetched, "bootstrap server %d", server)
	}
}

func TestLeaderWithoutAddressIsNotNamed(t *testing.T) {
	g := restartedJoiner(t)
	fetch := g.request(7, Fetch)
	for _, kind := range []MessageKind{Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch, FetchSnapshot} {
		require.Equal(t, NoReplica, g.ask(9, Message{Kind: kind, Epoch: 2}).Leader, kind)
	}
	require.False(t, g.ask(9, Message{Kind: Vote, Epoch: 3}).Granted, "it may have voted for the leader")
	g.answer(fetch, Message{Epoch: 3, Leader: 7})
	require.EqualValues(t, 7, g.ask(9, Message{Kind: Fetch}).Leader)
}
