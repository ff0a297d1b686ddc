package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFollowerWaitsForAResponseThatIsArriving(t *testing.T) {
	arriving := func(g *rig, fetch *Op) {
		g.step(Input{Kind: InputResponseArriving, Peer: fetch.Peer, Correlation: fetch.Correlation})
	}
	g := newRig(t, DiskState{}, nil).follow(1)
	fetch := g.request(2, Fetch)
	for range 20 {
		g.tick(g.now + 1500)
		arriving(g, fetch)
	}
	require.Equal(t, Follower, g.state().Role)
	require.Equal(t, fetch.Correlation, g.r.peer(2).correlation, "the fetch was not repeated")
	g.tick(g.now + 2000)
	require.Equal(t, Prospective, g.state().Role, "the bytes have stopped")

	g = newRig(t, DiskState{}, nil).follow(1)
	fetch = g.request(2, Fetch)
	g.ask(2, Message{Kind: EndQuorumEpoch, Epoch: 1, Preferred: voters(3, 1)})
	arriving(g, fetch)
	g.tick(g.now + 1000)
	require.Equal(t, Prospective, g.state().Role, "a leader that has resigned is not waited for")
}

func TestFollowerWaitsForASnapshotChunkThatIsArriving(t *testing.T) {
	g := fetching(t, SnapshotID{30, 4})
	request := g.request(2, FetchSnapshot)
	for range 20 {
		g.tick(g.now + 1500)
		g.step(Input{Kind: InputResponseArriving, Peer: request.Peer, Correlation: request.Correlation})
	}
	require.Equal(t, Follower, g.state().Role)
	require.Equal(t, request.Correlation, g.r.peer(2).correlation, "the request was not repeated")
	g.tick(g.now + 2000)
	require.Equal(t, Prospective, g.state().Role, "the bytes have stopped")
}

func TestLeaderWaitsForAVoterThatIsReceiving(t *testing.T) {
	// leads returns how long the leader lasts after one fetch, if the voter answers BeginQuorumEpoch.
	leads := func(inTransit int64, answers bool) Ticks {
		g := newRig(t, DiskState{}, nil).lead()
		epoch, began := g.state().Epoch, g.now
		g.ask(2, Message{Kind: Fetch, Epoch: epoch, MaxBytes: 1 << 20})
		for g.state().Role == Leader && g.now < began+100_000 {
			if p := g.r.peer(2); p.busy && answers {
				m := Message{Kind: BeginQuorumEpoch, Response: true, Epoch: epoch, Leader: 1}
				g.step(Input{Kind: InputResponse, Peer: 2, Correlation: p.correlation, Message: &m, Size: inTransit})
			}
			g.tick(g.now + 100)
		}
		return g.now - began
	}
	require.EqualValues(t, 3000, leads(0, true))
	require.EqualValues(t, 3000, leads(160_000, false))
	require.InDelta(t, 22_500, int64(leads(160_000, true)), 600, "20 s in transit, and one more period")
}
