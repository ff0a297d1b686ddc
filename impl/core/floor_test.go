package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// damaged returns the disk of a replica in epoch 3 that has two records of epoch 1 left, and a floor.
func damaged(floor Position) DiskState {
	disk := logOf(2, EpochStart{Epoch: 1})
	disk.Election.Epoch, disk.Floor = 3, floor
	return disk
}

func TestLoseRecords(t *testing.T) {
	end, none := Position{End: 5, Epoch: 2}, Position{}
	require.Equal(t, end, LoseRecords(3, none, end, true))
	require.Equal(t, Position{End: Beyond, Epoch: 3}, LoseRecords(3, end, end, false))
	require.Equal(t, end, LoseRecords(3, end, Position{End: 9, Epoch: 1}, true), "a second loss never lowers the floor")
}

func TestFloorNeverStands(t *testing.T) {
	for _, set := range [][]ReplicaKey{voters(1), voters(1, 2, 3)} {
		g := newRig(t, damaged(Position{End: 5, Epoch: 2}), func(c *Config) { c.Voters = set })
		g.tick(g.now + 60_000)
		require.Equal(t, Unattached, g.state().Role)
		require.EqualValues(t, 3, g.state().Epoch)
	}
}

func TestFloorLimitsVotes(t *testing.T) {
	for _, preVote := range []bool{false, true} {
		for claim, granted := range map[Position]bool{{4, 2}: false, {9, 1}: false, {5, 2}: true, {3, 3}: true} {
			g := newRig(t, damaged(Position{End: 5, Epoch: 2}), nil)
			m := g.ask(2, Message{Kind: Vote, PreVote: preVote, Epoch: 4, Offset: claim.End, LastEpoch: claim.Epoch})
			require.Equal(t, granted, m.Granted, "%v", claim)
			require.Equal(t, Position{End: 5, Epoch: 2}, g.has(OpPersist).Floor)
		}
	}
}

func TestFloorEndsWithTheFlush(t *testing.T) {
	g := newRig(t, damaged(Position{End: Beyond, Epoch: 3}), nil).follow(3)
	question := g.request(2, Fetch)
	require.Equal(t, Position{End: Beyond, Epoch: 3}, Position{question.Message.Offset, question.Message.LastEpoch})
	g.answer(question, Message{Epoch: 3, Leader: 2, HighWatermark: 3, Diverging: EpochEnd{Epoch: 3, End: 4}})
	require.Equal(t, Position{End: 4, Epoch: 3}, g.has(OpPersist).Floor)

	batch := BatchInfo{Base: 2, End: 4, Count: 2, Epoch: 3, Size: 1}
	g.answer(g.request(2, Fetch), Message{Epoch: 3, Leader: 2, HighWatermark: 3, Offset: 2, Batches: []BatchInfo{batch}, Records: []byte{0}})
	require.EqualValues(t, 4, g.state().LogEnd)
	require.NotZero(t, g.state().Floor)
	g.flush()
	require.Zero(t, g.has(OpPersist).Floor)
	g.tick(g.now + 2001)
	require.Equal(t, Prospective, g.state().Role)
}
