package core

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Under steady writes, a tick answers the voter first and then a few observers, and no observer misses a round.
func TestObserversTakeTurns(t *testing.T) {
	const voter, firstObserver, observers = 2, 100, 500
	g := newRig(t, file(0, NoReplica, NoReplica), nil).lead()
	fetch := func(from ConnID, offset Offset) Input {
		epoch := g.state().Epoch
		m := &Message{Kind: Fetch, To: NoKey, Epoch: epoch, LastEpoch: epoch, Offset: offset, HighWatermark: NoHighWatermark, MaxWait: 500}
		m.From.ID = ReplicaID(from)
		return Input{Kind: InputRequest, Conn: from, Message: m}
	}
	answeredAt := map[ConnID]Ticks{}
	for id := range ConnID(observers) {
		g.step(fetch(firstObserver+id, g.state().LogEnd))
		answeredAt[firstObserver+id] = g.now
	}
	g.step(fetch(voter, g.state().LogEnd))
	for range 3 * longestRound {
		g.now++
		var answered []ConnID
		for inputs := []Input{{Kind: InputAppend, Records: [][]byte{{1}}}}; len(inputs) > 0; inputs = inputs[1:] {
			for _, o := range g.step(inputs[0]) {
				if o.Kind == OpSendResponse {
					require.Equal(t, g.state().LogEnd, o.ReadTo)
					answered, answeredAt[o.Conn] = append(answered, o.Conn), g.now
					inputs = append(inputs, fetch(o.Conn, o.ReadTo))
				}
			}
		}
		g.flush()
		require.Len(t, answered, 1+busyTurns)
		require.EqualValues(t, voter, answered[0])
	}
	for id, at := range answeredAt {
		require.LessOrEqual(t, g.now-at, longestRound, "observer %d", id)
	}

	g.step(Input{Kind: InputDisconnected, Conn: firstObserver})
	g.step(fetch(firstObserver, 1))
	require.NotNil(t, g.has(OpSendResponse), "an observer that lacks a part of its last response does not wait for a turn")
}
