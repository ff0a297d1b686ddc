package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// newVoter returns voter 1 with an empty disk.
func newVoter(t *testing.T, set ...ReplicaID) *rig {
	return newRig(t, DiskState{}, func(c *Config) { c.Voters, c.DoubtsDisk, c.AsksAllAtStart = voters(set...), true, true })
}

func TestNewVoterRefusesACandidateWithRecords(t *testing.T) {
	for _, preVote := range []bool{false, true} {
		g := newVoter(t, 1, 2, 3)
		require.False(t, g.ask(2, Message{Kind: Vote, PreVote: preVote, Epoch: 4, Offset: 9, LastEpoch: 3}).Granted)
		stored := g.has(OpPersist)
		require.Equal(t, Position{End: Beyond, Epoch: 4}, stored.Floor)
		require.EqualValues(t, 4, stored.Election.Epoch, "the floor and its epoch are stored together")
		require.True(t, g.ask(3, Message{Kind: Vote, Epoch: 6, Offset: 12, LastEpoch: 5}).Granted, "that log is beyond the floor")
	}
}

func TestNewVoterVotesWithoutAFloor(t *testing.T) {
	first := newVoter(t, 1, 2, 3)
	require.True(t, first.ask(2, Message{Kind: Vote, Epoch: 1}).Granted, "the first election")
	require.Zero(t, first.follow(1).state().Floor)

	pair := newVoter(t, 1, 2)
	require.True(t, pair.ask(2, Message{Kind: Vote, Epoch: 4, Offset: 9, LastEpoch: 3}).Granted, "the other of two voters has every record")
	require.Zero(t, pair.state().Floor)
}

func TestNewVoterHearsOfALeader(t *testing.T) {
	require.Equal(t, Position{End: Beyond, Epoch: 3}, newVoter(t, 1, 2, 3).follow(3).state().Floor)
	for leader, role := range map[ReplicaID]Role{3: Follower, 1: Unattached} {
		g := newVoter(t, 1, 2, 3)
		g.untilStanding()
		g.answer(g.request(2, Vote), Message{Epoch: 3, Leader: leader, Error: FencedLeaderEpoch})
		require.Equal(t, Position{End: Beyond, Epoch: 3}, g.has(OpPersist).Floor)
		require.Equal(t, role, g.state().Role)
	}
}

// Voter 3 is empty too, and voter 2 may have records.
func TestNewVoterGivesWayToALaterEpochEveryTime(t *testing.T) {
	g := newVoter(t, 1, 2, 3)
	for range 3 {
		g.untilStanding()
		second, third := g.request(2, Vote), g.request(3, Vote)
		g.answer(third, Message{Leader: NoReplica, Granted: true})
		g.answer(second, Message{Epoch: 3, Leader: NoReplica, Error: FencedLeaderEpoch})
		require.Equal(t, Unattached, g.state().Role)
		require.Zero(t, g.state().Epoch)
		require.Zero(t, g.state().Floor)
	}
}
