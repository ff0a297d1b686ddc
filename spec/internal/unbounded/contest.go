package unbounded

import "github.com/quorate/quorate/spec/kraft"

// Two replicas with different voter sets may each find a majority without the other's. The protocol must keep one of them
// from winning. Random partitions and timeouts seldom put that to the test, so a walk does it on purpose.

// contest separates two such replicas, each with its majority, and starts an election on both sides. It reports whether
// there are any.
func (s *schedule) contest() bool {
	for _, a := range s.cut.Replicas {
		for _, b := range s.cut.Replicas[a.ID.Index()+1:] {
			if side, ok := s.divide(a, b); ok && s.oneIn(contestEvery) {
				s.separateAndElect(side, a, b)
				return true
			}
		}
	}
	return false
}

// contestEvery is the mean number of ticks for which two such replicas are left alone.
const contestEvery = 20

// divide returns a side with a and a majority of its voters, if the other side then has b and a majority of b's.
func (s *schedule) divide(a, b *kraft.Replica) (side kraft.Set, ok bool) {
	ofA, ofB := s.contexts[a.ID.Index()].VoterSet(a), s.contexts[b.ID.Index()].VoterSet(b)
	// A replica that only lags has no part in this: its log is too short to get votes.
	if ofA == ofB || a.Role == kraft.Down || b.Role == kraft.Down || a.Log.End() != b.Log.End() {
		return 0, false
	}
	for side := range kraft.All(s.model.Size()) {
		hasMajorities := (ofA&side).Len() > ofA.Len()/2 && (ofB&^side).Len() > ofB.Len()/2
		if hasMajorities && (ofA & side).Has(a.ID) && (ofB &^ side).Has(b.ID) {
			return side, true
		}
	}
	return 0, false
}

// separateAndElect cuts one side off from the others, and lets some replicas ask for votes.
func (s *schedule) separateAndElect(side kraft.Set, candidates ...*kraft.Replica) {
	s.stalled = 0
	for _, r := range s.cut.Replicas {
		s.side[r.ID.Index()] = 0
		if side.Has(r.ID) {
			s.side[r.ID.Index()] = 1
		}
		// Followers refuse pre-votes until their own timers have fired.
		s.first(event{who: r.ID}, kraft.ActionCheckQuorumResign, kraft.ActionResign, kraft.ActionBecomeProspective)
	}
	for _, r := range candidates {
		for range 4 { // a pre-vote and a vote
			s.seekLeader(s.replica(r.ID))
		}
	}
}
