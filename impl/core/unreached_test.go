package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// unconnected returns a leader whose followers fetch, and whose announcements have failed a while ago.
func unconnected(t *testing.T, returnReads bool) *rig {
	g := newRig(t, DiskState{}, func(c *Config) { c.ReturnReads = returnReads }).lead()
	g.flush()
	for _, id := range []ReplicaID{2, 3} {
		require.Empty(t, g.r.UnreachedVoters())
		g.ask(id, Message{Kind: Fetch, Epoch: g.r.epoch, Offset: 1, LastEpoch: g.r.epoch})
		g.refuse(id)
	}
	g.tick(g.now + 100)
	return g
}

func TestReadsAreReturnedOnlyWhileTheirRequestsFail(t *testing.T) {
	g := unconnected(t, true)
	g.step(Input{Kind: InputRead, Client: 1})
	require.Nil(t, g.has(OpComplete), "the failures before the read say nothing")
	require.Nil(t, g.refuse(2).has(OpComplete), "a majority remains")
	require.Equal(t, BrokerNotAvailable, g.refuse(3).has(OpComplete).Result.Error)
	g.step(Input{Kind: InputRead, Client: 2})
	require.Equal(t, BrokerNotAvailable, g.has(OpComplete).Result.Error)

	g.tick(g.now + g.r.cfg.RetryBackoff)
	g.reply(2, Message{Leader: 1})
	require.Nil(t, g.has(OpComplete))
	g.step(Input{Kind: InputRead, Client: 3})
	require.Nil(t, g.has(OpComplete), "the earlier round does not confirm it")
	g.reply(2, Message{Leader: 1})
	require.Equal(t, Result{Offset: 1}, g.has(OpComplete).Result)
}

func TestReadsWaitByDefault(t *testing.T) {
	g := unconnected(t, false)
	g.step(Input{Kind: InputRead, Client: 1})
	require.Nil(t, g.refuse(2).refuse(3).has(OpComplete))
}

func TestUnreachedVotersNeedNoRead(t *testing.T) {
	g := unconnected(t, false)
	untilHeartbeat := func() {
		for _, id := range []ReplicaID{2, 3} {
			g.ask(id, Message{Kind: Fetch, Epoch: g.r.epoch, Offset: 1, LastEpoch: g.r.epoch})
		}
		g.tick(g.r.lead.heartbeat)
	}
	require.Equal(t, []ReplicaID{2, 3}, g.r.UnreachedVoters())
	untilHeartbeat()
	g.reply(2, Message{Leader: 1})
	g.reply(3, Message{Leader: 1})
	require.Empty(t, g.r.UnreachedVoters())

	g.tick(g.now + 100)
	g.refuse(2).refuse(3) // the idle connections end
	require.Empty(t, g.r.UnreachedVoters())
	untilHeartbeat()
	require.Equal(t, []ReplicaID{2, 3}, g.refuse(2).refuse(3).r.UnreachedVoters())
}
