package kraft

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/contract"
)

// An action that sends or handles a message needs no sentence of its own.
func TestNewMessagesAreNarrated(t *testing.T) {
	const send, handle = ActionSendEndQuorumEpoch, ActionHandleEndQuorumEpochRequest // they stand in for new actions
	saved := sentences
	defer func() { sentences = saved }()
	sentences[send], sentences[handle] = nil, nil
	a, b := NewReplica(ReplicaA, 0), NewReplica(ReplicaB, 0)
	replicas, m := []*Replica{&a, &b}, request(&a, EndQuorumEpoch, ReplicaB)
	narrate := func(part contract.Part[Msg], action ActionID) string {
		part.Instance.Action = contract.ActionID(action)
		return NewSystem(&Model{Voters: 2, Epochs: 1}, Variant{}).Narrate(replicas, replicas, []contract.Part[Msg]{part})
	}
	assert.Equal(t, "A sends its EndQuorumEpoch request to B", narrate(contract.Part[Msg]{Sends: []*Msg{&m}}, send))
	assert.Equal(t, "B handles A's EndQuorumEpoch request", narrate(contract.Part[Msg]{Process: 1, Message: &m}, handle))
}

// A model reports parameters that a step cannot hold, since it would decode another step.
func TestParametersMustFit(t *testing.T) {
	r := NewReplica(ReplicaA, 0)
	assert.PanicsWithError(t, "Crash: the parameter Remaining does not fit into the 32 bits of a step: use fewer or smaller ones", func() {
		NewSystem(&Model{Voters: 1, Epochs: 1}, Variant{}).Try(&r, nil, ActionCrash, Args{UpTo: 200, Remaining: 200}, new(Steps))
	})
}

// Without Pre-Vote, a resigned leader leaves its epoch only if it is no voter. Otherwise it stands again.
func TestRemovedLeaderLeavesItsEpoch(t *testing.T) {
	c := Ctx{Rules: CleanRules(), Voters: All(3), Dynamic: true}
	for voters, leaves := range map[Set]bool{All(3): false, All(3) &^ JustA: true} {
		r := NewReplica(ReplicaA, 0)
		r.Role, r.Election, r.Voters = Resigned, Election{Epoch: 1, Leader: ReplicaA}, voters
		assert.Equal(t, leaves, c.LeaveResigned(&r, Args{}, nil), voters)
	}
}
