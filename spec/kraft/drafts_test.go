package kraft

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/checker/contract"
)

// asDraft lets properties of the protocol stand for those of a KIP.
func asDraft(t *testing.T, properties contract.Props) {
	before := PropertiesOfKIPs
	t.Cleanup(func() { PropertiesOfKIPs = before })
	PropertiesOfKIPs = contract.PropSet{First: properties}
}

// violatedByElection returns what a new monitor reports when a replica with a log is elected beside another.
func violatedByElection(log Log, other *Replica, inconsistent bool) contract.Props {
	old := NewLargeReplica(ReplicaA, 0)
	old.Log, old.Role, old.Election = log, Candidate, Election{Epoch: 2, Voted: ReplicaA}
	now := old
	now.Role, now.Election.Leader = Leader, ReplicaA
	m := NewMonitor()
	cut := Cut{Quorum: Quorum{Voters: All(3)}, Replicas: []*Replica{&now, other}, Inconsistent: inconsistent}
	return m.Step(&Move{Action: ActionBecomeLeader, Old: &old, Now: &now}, &cut).First
}

func TestDraftsAreCheckedAfterEachChangeOfTheHistory(t *testing.T) {
	asDraft(t, CommittedStable)
	other := NewLargeReplica(ReplicaB, 0)
	other.HighWatermark = 1
	assert.Equal(t, CommittedStable, violatedByElection(NewLargeLog(), &other, false))
}

func TestPairsOfDraftsNeedAConsistentCut(t *testing.T) {
	log, other := NewLargeLog(), NewLargeReplica(ReplicaB, 0)
	log.Append(Run{Count: 1, Epoch: 1, Kind: LeaderChange})
	other.Log.Append(Run{Count: 1, Epoch: 1, Kind: Data})
	assert.NotZero(t, violatedByElection(log, &other, true)&LogMatching)
	asDraft(t, LogMatching)
	assert.Zero(t, violatedByElection(log, &other, true)&LogMatching)
	assert.NotZero(t, violatedByElection(log, &other, false)&LogMatching)
}

func TestCounterexamplesNameSwitchesAndReplicas(t *testing.T) {
	before := NamedVariables
	defer func() { NamedVariables = before }()
	NamedVariables = []Named[Replica]{
		{Name: "asker", Type: "ID", Get: func(*Replica, int) int64 { return 0 }},
		{Name: "asked", Type: "bool", PerReplica: true, Get: func(_ *Replica, i int) int64 { return oneIf(i == 1) }},
	}
	r := NewReplica(ReplicaA, PreVote|DoubtsDisk)
	for name, want := range map[string]string{"version": "{pre-vote doubts}", "asker": "none", "asked": "B:yes", "logStart": "0"} {
		assert.Equal(t, want, valueText(name, &r))
	}
}
