package gallery

import "github.com/quorate/quorate/checker/model"

// Vote is a value in a ballot. Ballots and values count from 1, and 0 is none.
type Vote struct{ Ballot, Value uint8 }

// Promise is an acceptor's response to the start of a ballot, with its last vote.
type Promise struct {
	From   model.Actor
	Ballot uint8
	Last   Vote
}

// Acceptor is the durable state of an acceptor.
type Acceptor struct {
	Promised uint8
	Last     Vote
}

// PaxosState holds the acceptors, and all messages that were ever sent.
type PaxosState struct {
	Acceptors [3]Acceptor `model:"by=Actor"`
	Started   model.Set[uint8]
	Promises  model.Set[Promise]
	Proposals model.Set[Vote]
	Votes     model.Set[model.Pair[model.Actor, Vote]]
}

// Paxos is single-decree Paxos with three acceptors and two values.
func Paxos(c *model.Config) *model.Model[PaxosState] {
	ballots := model.Range[uint8](c.Int("ballots", 2) + 1)[1:]
	forgets := c.Bug("ignore-votes", "a proposer ignores the votes in the promises", "Agreement")
	acceptors := model.Range[model.Actor](3)
	var proposals []Vote
	for _, b := range ballots {
		proposals = append(proposals, Vote{b, 1}, Vote{b, 2})
	}
	m := model.New("paxos", PaxosState{}).Strict()
	model.Action(m, "Start", ballots, func(s *PaxosState, b uint8) bool { return s.Started.Add(b) })
	model.Action(m, "Promise", model.Pairs(acceptors, ballots), func(s *PaxosState, p model.Pair[model.Actor, uint8]) bool {
		a := &s.Acceptors[p.A]
		if p.B <= a.Promised || !s.Started.Has(p.B) {
			return false
		}
		a.Promised = p.B
		return s.Promises.Add(Promise{p.A, p.B, a.Last})
	})
	model.Action(m, "Propose", proposals, func(s *PaxosState, v Vote) bool {
		if s.Proposals.Any(func(other Vote) bool { return other.Ballot == v.Ballot }) {
			return false
		}
		for p := range s.Promises.All() {
			for q := range s.Promises.All() { // p and q are a majority, and p has the latest vote in that majority.
				majority := p.Ballot == v.Ballot && q.Ballot == v.Ballot && p.From != q.From && p.Last.Ballot >= q.Last.Ballot
				if majority && (p.Last.Ballot == 0 || p.Last.Value == v.Value || forgets) {
					return s.Proposals.Add(v)
				}
			}
		}
		return false
	})
	model.Action(m, "Accept", model.Pairs(acceptors, proposals), func(s *PaxosState, p model.Pair[model.Actor, Vote]) bool {
		if p.B.Ballot < s.Acceptors[p.A].Promised || !s.Proposals.Has(p.B) {
			return false
		}
		s.Acceptors[p.A] = Acceptor{p.B.Ballot, p.B}
		return s.Votes.Add(p)
	})
	chosen := func(s *PaxosState) (values model.Set[uint8]) {
		for p := range s.Votes.All() {
			if s.Votes.Any(func(q model.Pair[model.Actor, Vote]) bool { return q.B == p.B && q.A != p.A }) {
				values.Add(p.B.Value)
			}
		}
		return values
	}
	m.Invariant("Agreement", func(s *PaxosState) bool { return chosen(s).Len() <= 1 })
	m.Reachable("Chosen", func(s *PaxosState) bool { return chosen(s).Len() == 1 })
	return m
}
