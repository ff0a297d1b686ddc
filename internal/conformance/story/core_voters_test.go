package story_test

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/spec/kraft"
)

// voter converts a replica id of the specification to a voter with a directory id and an endpoint.

func voter(id kraft.ID) core.Voter {
	return core.Voter{Key: core.ReplicaKey{ID: core.ReplicaID(id), Directory: core.DirectoryID{byte(id)}}, Info: fmt.Sprint("host-", id)}
}

func votersOf(set kraft.Set) (voters []core.Voter) {
	for id := kraft.ID(1); id <= kraft.MaxReplicas; id++ {
		if set.Has(id) {
			voters = append(voters, voter(id))
		}
	}
	return voters
}

func setOf(voters []core.Voter) (set kraft.Set) {
	for _, v := range voters {
		set = set.With(kraft.ID(v.Key.ID))
	}
	return set
}

// voterSets returns the voter sets on a replica's disk: the zero checkpoint's, for an initial voter, and those in
// its log.
func (s *coreCast) voterSets(m *machine) (sets []core.VoterSet) {
	if int(m.id) <= s.cluster.Voters {
		sets = append(sets, core.VoterSet{Offset: core.ZeroCheckpoint, Voters: votersOf(kraft.All(s.cluster.Voters))})
	}
	at := core.Offset(0)
	for _, r := range m.log.Runs() {
		at += core.Offset(r.Count)
		if r.Kind == kraft.KRaftVoters {
			sets = append(sets, core.VoterSet{Offset: at - 1, Voters: votersOf(r.Voters)})
		}
	}
	return sets
}

// AddVoter implements story.Cast.
func (s *coreCast) AddVoter(id, v kraft.ID) error { return s.change(core.InputAddVoter, id, v) }

// RemoveVoter implements story.Cast.
func (s *coreCast) RemoveVoter(id, v kraft.ID) error { return s.change(core.InputRemoveVoter, id, v) }

func (s *coreCast) change(kind core.InputKind, id, v kraft.ID) error {
	m := s.at(id)
	m.refused = core.None
	s.step(m, core.Input{Kind: kind, Client: changeClient, Voter: voter(v)})
	if m.refused != core.None {
		return fmt.Errorf("%s refuses", id)
	}
	s.calm()
	return nil
}
