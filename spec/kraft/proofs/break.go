package proofs

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// breaking holds targeted state changes for the conjuncts that a random change rarely violates in isolation and
// with a visible effect.
var breaking = map[string]func(d contract.Dice, s *ProofState){
	"StoredIsElection": func(d contract.Dice, s *ProofState) {
		// The vote is missing from the file, and the candidate asks again.
		r := s.replica(s.anybody(d))
		if c := r.Election.Voted; c != kraft.Nobody {
			r.Stored.Voted = kraft.Nobody
			s.Gave[r.ID.Index()][r.Stored.Epoch] = 0
			s.ask(c, r)
		}
	},
	"VoteKept": func(d contract.Dice, s *ProofState) {
		// The file has lost the vote, and another candidate asks for it.
		r := s.replica(s.anybody(d))
		r.Election.Voted, r.Election.Leader = kraft.Nobody, kraft.Nobody
		r.Stored = r.Election
		r.Role = pick(d, kraft.Unattached, kraft.Prospective)
		r.Granted, r.HasFetched, r.EpochStart, r.LeaderChangeWritten = 0, false, 0, false
		s.ask(s.anybody(d), r)
	},
	"VoteOnceEver": func(d contract.Dice, s *ProofState) {
		// Replicas that have left a leader's epoch have also voted for another candidate in it.
		e, c := kraft.Epoch(1+d.Intn(proofEpochs-1)), s.anyVoter(d)
		for i := range s.replicas() {
			if s.Replicas[i].Election.Epoch > e {
				s.Gave[i][e] = s.Gave[i][e].With(c)
			}
		}
		s.Led[e] = s.Led[e].With(c)
	},
	"GrantsAreVotes": func(d contract.Dice, s *ProofState) {
		c := s.replica(s.anybody(d))
		s.Network[0] = kraft.Msg{Kind: kraft.Vote, Response: true, Granted: true, Src: s.anybody(d), Dst: c.ID, Epoch: c.Election.Epoch}
		s.Messages = max(1, s.Messages)
	},
	"NobodyVotesInEpochZero": func(d contract.Dice, s *ProofState) {
		// A candidate of epoch 0 has the votes of replicas that have left that epoch.
		c := s.anyVoter(d)
		r := kraft.NewReplica(c, 0)
		r.Role, r.Granted = kraft.Candidate, kraft.SetOf(c)
		r.Election.Voted, r.Stored.Voted = c, c
		*s.replica(c) = r
		i := c.Index()
		s.Gave[i], s.Left[i] = [proofEpochs]kraft.Set{kraft.SetOf(c)}, [proofEpochs]kraft.Log{}
		for j := range s.replicas() {
			if s.Replicas[j].Election.Epoch > 0 {
				s.Gave[j][0] = kraft.SetOf(c)
				r.Granted = r.Granted.With(kraft.ID(j + 1))
			}
		}
		s.replica(c).Granted = r.Granted
		s.Messages, s.Network = 0, [proofMessages]kraft.Msg{}
	},
	"OneBranch": func(d contract.Dice, s *ProofState) {
		r := s.replica(s.anybody(d))
		if r.Role != kraft.Leader {
			r.Log = s.anyPast(d, r.Election.Epoch)
		}
		r.Disk = s.anyPast(d, r.Election.Epoch)
	},
	"LeaderHasNoTail": func(d contract.Dice, s *ProofState) {
		r := s.leader(d)
		if r == nil || r.Log.End() > r.EpochStart {
			return
		}
		for e := kraft.Epoch(1); e <= r.Election.Epoch; e++ {
			if l := &s.Logs[e]; l.End() > r.Log.End() && kraft.CommonPrefix(l, &r.Log) == r.Log.End() {
				r.Disk, r.LeaderChangeWritten = *l, true
			}
		}
	},
	"FetchesGrounded": func(d contract.Dice, s *ProofState) {
		// A fetch claims a record that no replica has at that offset.
		r := s.leader(d)
		if r == nil || r.Log.End() == 0 {
			return
		}
		o := kraft.Offset(1 + d.Intn(int(r.Log.End())))
		s.Network[0] = kraft.Msg{
			Kind: kraft.Fetch, Src: s.anybody(d), Dst: r.ID, Epoch: r.Election.Epoch,
			Offset: o, LastEpoch: r.Log.At(kraft.Offset(d.Intn(int(r.Log.End())))).Epoch,
		}
		s.Messages = max(1, s.Messages)
	},
	"VotedForWasThere": func(d contract.Dice, s *ProofState) {
		// A vote goes to a candidate that has not reached the vote's epoch.
		c, i := s.replica(s.anyVoter(d)), s.replica(s.anyVoter(d))
		e := c.Election.Epoch + 1
		if e >= proofEpochs || e > i.Election.Epoch || s.Gave[i.ID.Index()][e] != 0 {
			return
		}
		s.Gave[i.ID.Index()][e] = kraft.SetOf(c.ID)
		c.Disk.TruncateTo(upTo(d, c.Log.End()))
		if e == i.Election.Epoch {
			i.Election.Voted = c.ID
			i.Stored = i.Election
		}
	},
	"ClaimsAreDurable": func(d contract.Dice, s *ProofState) {
		// A request in flight claims more records than its sender has.
		c := s.replica(s.anyVoter(d))
		l := s.anyPast(d, c.Election.Epoch)
		s.Network[0] = kraft.Msg{
			Kind: kraft.Vote, Src: c.ID, Dst: s.anybody(d), Epoch: c.Election.Epoch,
			Offset: l.End(), LastEpoch: l.LastEpoch(),
		}
		s.Messages = max(1, s.Messages)
	},
	"DivergenceIsLeaders": func(d contract.Dice, s *ProofState) {
		// A leader tells a follower to truncate too far.
		r := s.replica(s.anybody(d))
		e := r.Election.Epoch
		r.Role, r.Granted, r.EpochStart, r.End, r.LeaderChangeWritten = kraft.Follower, 0, 0, [kraft.MaxReplicas]kraft.Offset{}, false
		r.Reading, r.ReadRound, r.Confirmed, r.ReadOffset = false, 0, 0, 0
		for c := kraft.ID(1); int(c) <= s.N; c++ {
			if s.Led[e].Has(c) {
				r.Election.Leader = c
				r.Stored = r.Election
			}
		}
		s.Network[0] = kraft.Msg{
			Kind: kraft.Fetch, Response: true, Diverging: true, Src: r.Election.Leader, Dst: r.ID, Epoch: e, HighWatermark: kraft.Unknown,
			Offset: r.Log.End(), LastEpoch: r.Log.LastEpoch(), DivergingEpoch: kraft.Epoch(d.Intn(int(e) + 1)), DivergingEnd: upTo(d, r.Log.End()),
		}
		if r.Election.Leader == kraft.Nobody {
			s.Network[0].Src = s.anybody(d)
		}
		s.Messages = max(1, s.Messages)
	},
	"LeadershipStays": func(d contract.Dice, s *ProofState) {
		// The leader of an epoch stands in it again.
		r := s.replica(s.anyVoter(d))
		if e := r.Election.Epoch; s.Led[e].Has(r.ID) {
			v := r.Version
			log, disk := r.Log, r.Disk
			*r = kraft.NewReplica(r.ID, v)
			r.Log, r.Disk = log, disk
			r.Role, r.Granted = kraft.Candidate, s.gaveTo(r.ID, e)
			r.Election = kraft.Election{Epoch: e, Voted: r.ID}
			r.Stored = r.Election
			if s.Logs[e].End() == s.Begin[e] {
				r.Log = s.anyPast(d, e)
				r.Disk = r.Log
			}
		}
	},
	"HighWatermarkWasExposed": func(_ contract.Dice, s *ProofState) {
		// Every replica treats its whole log as committed.
		for i := range s.replicas() {
			if r := &s.Replicas[i]; r.Role != kraft.Leader && r.Role != kraft.Down {
				r.HighWatermark = r.Log.End()
			}
		}
	},
	"EndIsKept": func(d contract.Dice, s *ProofState) {
		if r := s.leader(d); r != nil {
			r.End[s.anyVoter(d).Index()] = r.Log.End()
		}
	},
}

// ask adds a vote request from c to r that claims r's own log.
func (s *ProofState) ask(c kraft.ID, r *kraft.Replica) {
	s.Network[0] = kraft.Msg{Kind: kraft.Vote, Src: c, Dst: r.ID, Epoch: r.Election.Epoch, Offset: r.Log.End(), LastEpoch: r.Log.LastEpoch()}
	s.Messages = max(1, s.Messages)
}

// leader returns a random leader, or nil.
func (s *ProofState) leader(d contract.Dice) *kraft.Replica {
	for n := d.Intn(s.N); n < 2*s.N; n++ {
		if r := &s.Replicas[n%s.N]; r.Role == kraft.Leader {
			return r
		}
	}
	return nil
}
