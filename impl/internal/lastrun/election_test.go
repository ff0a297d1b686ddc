package lastrun

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/quorumstate"
)

func noVote(epoch int32) quorumstate.Election {
	return quorumstate.Election{Epoch: epoch, Leader: quorumstate.None, Voted: quorumstate.None}
}

// elections returns the states of a replica in the order in which it saves them.
func elections(t *testing.T) (files [][]byte) {
	for _, e := range []quorumstate.Election{
		noVote(2), {Epoch: 2, Leader: -1, Voted: 1}, {Epoch: 3, Leader: -1, Voted: 1}, {Epoch: 3, Leader: 1, Voted: 1},
		noVote(12), {Epoch: 12, Leader: -1, Voted: 2}, {Epoch: 12, Leader: 2, Voted: -1},
	} {
		file, err := quorumstate.Encode(e, 0, []int32{1, 2, 3})
		require.NoError(t, err)
		files = append(files, file)
	}
	return files
}

// requireNoSecondVote requires that a replica with the settled file cannot vote against the state that it has acted on.
func requireNoSecondVote(t *testing.T, acted, file []byte, state *smallfile.State) {
	content, _ := settleElection(file, state)
	is, _, err := quorumstate.Decode(content)
	require.NoError(t, err)
	was, _, _ := quorumstate.Decode(acted)
	require.True(t, is == was || precedes(was, is), "%s with %s gives %s", file, state.Election, content)
}

func TestSettleElection(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	files := elections(t)
	for i, saved := range files {
		crashed, stopped := &smallfile.State{Election: saved}, &smallfile.State{Election: saved, Stopped: &smallfile.LogEnd{Offset: 1}}
		for bit := range 8 * len(saved) {
			flipped := bytes.Clone(saved)
			flipped[bit/8] ^= 1 << (bit % 8)
			requireNoSecondVote(t, saved, flipped, crashed)
			content, _ := settleElection(flipped, stopped)
			require.Equal(t, string(saved), string(content))
		}
		for _, earlier := range files[:i] {
			content, _ := settleElection(earlier, crashed)
			require.Equal(t, string(saved), string(content), "a crash between the two writes, or a lost write of the file")
			requireNoSecondVote(t, saved, saved, &smallfile.State{Election: earlier}) // a lost write of the copy
		}
	}
}

// Whichever write was lost or interrupted, and whichever bit has flipped, the floor is not lowered.
func TestSettleFloor(t *testing.T) {
	encode := func(floor quorumstate.Floor) []byte {
		file, err := quorumstate.Encode(quorumstate.Election{Epoch: 7, Leader: 1, Voted: -1, Floor: floor}, 1, nil)
		require.NoError(t, err)
		return file
	}
	floor := quorumstate.Floor{End: 25, Epoch: 6}
	requireFloor := func(file, second []byte) {
		content, _ := settleElection(file, &smallfile.State{Election: second})
		e, _, err := quorumstate.Decode(content)
		require.NoError(t, err)
		require.True(t, position(e.Floor).Reaches(position(floor)), "%s with %s gives %s", file, second, content)
	}
	with := encode(floor)
	for _, lower := range []quorumstate.Floor{{}, {End: 24, Epoch: 6}, {End: 99, Epoch: 5}} {
		requireFloor(with, encode(lower))
		requireFloor(encode(lower), with)
	}
	for bit := range 8 * len(with) {
		flipped := bytes.Clone(with)
		flipped[bit/8] ^= 1 << (bit % 8)
		requireFloor(flipped, with)
	}
}

func TestChangedDigit(t *testing.T) {
	files := elections(t)
	for i, saved := range files {
		stopped := &smallfile.State{Election: saved, Stopped: &smallfile.LogEnd{Offset: 1}}
		for at, was := range saved {
			for digit := byte('0'); digit <= '9' && (was == '-' || was >= '0' && was <= '9'); digit++ {
				changed := bytes.Clone(saved)
				changed[at] = digit
				requireNoSecondVote(t, saved, changed, &smallfile.State{Election: saved})
				content, _ := settleElection(changed, stopped)
				require.Equal(t, string(saved), string(content))
			}
		}
		for _, later := range files[i+1:] {
			afterKafka := &Run{File: later, Election: later}
			afterKafka.Marks.Foreign = true
			afterKafka.use(stopped)
			require.Equal(t, later, afterKafka.Election)
		}
	}
}
