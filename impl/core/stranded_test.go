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

func TestLeaderSkipsToAnObserversEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		fetch        Message
		every, after Ticks // after is 0 if the leader stays
	}{
		"the next epoch":           {Message{Epoch: 2}, 100, 10_000},
		"many epochs":              {Message{Epoch: 1001}, 100, 10_000},
		"too many epochs":          {Message{Epoch: 1_000_000}, 100, 0},
		"single fetches":           {Message{Epoch: 2}, 20_000, 0},
		"records of a later epoch": {Message{Epoch: 2, LastEpoch: 2, Offset: 1}, 100, 0},
		"more records of this one": {Message{Epoch: 2, LastEpoch: 1, Offset: 50}, 100, 0},
	} {
		t.Run(name, func(t *testing.T) {
			g := newRig(t, DiskState{}, func(c *Config) { c.Voters = voters(1) })
			c.fetch.Kind = Fetch
			for range 2 { // the next leader waits as long
				began := g.now
				for g.now < began+60_000 {
					require.Equal(t, UnknownLeaderEpoch, g.ask(9, c.fetch).Error)
					if g.state().Role != Leader {
						break
					}
					g.tick(g.now + c.every)
				}
				if c.after == 0 {
					require.EqualValues(t, 1, g.state().Epoch)
					return
				}
				require.Equal(t, c.after, g.now-began)
				g.tick(g.now + 1)
				require.Equal(t, Leader, g.state().Role)
				require.Equal(t, c.fetch.Epoch+1, g.state().Epoch)
				c.fetch.Epoch += 2
			}
		})
	}
}

func TestObserverAheadFindsTheLeader(t *testing.T) {
	g := newRig(t, file(5, NoReplica, NoReplica), func(c *Config) { c.Voters, c.Bootstrap = nil, []ReplicaID{2} })
	g.answer(g.request(2, Fetch), Message{Error: UnknownLeaderEpoch, Epoch: 4, Leader: 3})
	require.NotNil(t, g.request(3, Fetch))
}

// A replica whose removal is not committed may have the longest log, so the others may need it to stand. They keep naming the
// lost leader, which must not hold it back.
func TestRemovedVoterStandsAlthoughPeersNameTheLeader(t *testing.T) {
	const lost = 2
	all := []Voter{testVoter(1, 1), testVoter(lost, 1), testVoter(3, 1), testVoter(4, 1)}
	disk := file(1, lost, NoReplica)
	disk.LogEnd, disk.Epochs = 4, []EpochStart{{Epoch: 1}}
	disk.VoterSets = []VoterSet{{Offset: 2, Voters: all}, {Offset: 3, Voters: all[1:]}}
	g := newRig(t, disk, func(c *Config) { c.Voters, c.Directory = nil, all[0].Key.Directory })

	latest := g.now + 2*g.r.cfg.FetchTimeout
	for g.state().Role == Follower {
		require.Less(t, g.now, latest, "it does not stand")
		switch fetch := g.has(OpSendRequest); {
		case fetch == nil:
			g.tick(g.out.Wake)
		case fetch.Peer == lost:
			g.step(Input{Kind: InputRequestFailed, Peer: lost, Correlation: fetch.Correlation, Refused: true})
		default:
			g.answer(fetch, Message{Error: NotLeaderOrFollower, Epoch: 1, Leader: lost})
		}
	}
	require.Equal(t, Prospective, g.state().Role)
}
