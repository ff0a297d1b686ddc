package lastrun

import (
	"encoding/json"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/quorumstate"
)

// settleElection returns the content that quorum-state should have, which never allows a second vote in an epoch, and has the
// higher of two floors. It also reports whether the second copy is the latest that was written.
func settleElection(file []byte, state *smallfile.State) (content []byte, current bool) {
	second, _, _ := quorumstate.Decode(state.Election)
	first, _, invalid := quorumstate.Decode(file)
	if invalid != nil {
		return state.Election, true
	}
	floor := first.Floor
	if position(second.Floor).Reaches(position(floor)) {
		floor = second.Floor
	}
	first.Floor, second.Floor = floor, floor
	flipped := smallfile.OneByteApart(file, state.Election)
	stopped := state.Stopped != nil && state.Stopped.Offset > 0
	conflicts := first.Epoch == second.Epoch && first.Voted != second.Voted && !precedes(second, first) // no program votes twice
	switch {
	case flipped && stopped:
		return state.Election, true
	case precedes(first, second), conflicts, flipped && first == second:
		return Reencode(state.Election, second), true
	case !flipped: // the files agree, or another program has written the file
		return Reencode(file, first), first == second
	}
	// Either a byte has changed, or the disk has lost the last write of the copy. A later epoch is safe in both cases.
	later := quorumstate.Election{Epoch: max(first.Epoch, second.Epoch) + 1, Leader: quorumstate.None, Voted: quorumstate.None, Floor: floor}
	return Reencode(state.Election, later), false
}

func position(f quorumstate.Floor) core.Position {
	return core.Position{End: core.Offset(f.End), Epoch: core.Epoch(f.Epoch)}
}

// Reencode returns a quorum-state with the version and the voters of a valid one, and another election. It returns the given
// content if that has the election already, or if the election is invalid, as when no epoch is left.
func Reencode(content []byte, e quorumstate.Election) []byte {
	was, version, _ := quorumstate.Decode(content)
	if was == e {
		return content
	}
	var file struct{ CurrentVoters []struct{ VoterID int32 } }
	json.Unmarshal(content, &file) // version 1 has no voters
	var ids []int32
	for _, v := range file.CurrentVoters {
		ids = append(ids, v.VoterID)
	}
	encoded, err := quorumstate.Encode(e, version, ids)
	if err != nil {
		return content
	}
	return encoded
}

// precedes reports whether a replica can get from one election state to another, different one.
func precedes(a, b quorumstate.Election) bool {
	switch none := int32(quorumstate.None); {
	case a.Epoch != b.Epoch:
		return a.Epoch < b.Epoch
	case a.Leader != none:
		return a.Leader == b.Leader && a.Voted == none && b.Voted != none
	default:
		return b.Leader != none || a.Voted == none && b.Voted != none
	}
}
