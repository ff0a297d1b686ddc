package proofs

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// Conjunct is a fact about a state with its history.
type Conjunct = contract.Conjunct[ProofState]

func everyReplicaOf(holds func(s *ProofState, r *kraft.Replica) bool) func(*ProofState) bool {
	return func(s *ProofState) bool {
		for i := range s.replicas() {
			if !holds(s, &s.Replicas[i]) {
				return false
			}
		}
		return true
	}
}

func everyMessageOf(holds func(s *ProofState, m *kraft.Msg) bool) func(*ProofState) bool {
	return func(s *ProofState) bool {
		for i := range s.network() {
			if !holds(s, &s.Network[i]) {
				return false
			}
		}
		return true
	}
}

func everyEpochOf(holds func(s *ProofState, e kraft.Epoch) bool) func(*ProofState) bool {
	return func(s *ProofState) bool {
		for e := range kraft.Epoch(proofEpochs) {
			if !holds(s, e) {
				return false
			}
		}
		return true
	}
}

// gaveTo returns the replicas that ever voted for c in an epoch.
func (s *ProofState) gaveTo(c kraft.ID, e kraft.Epoch) kraft.Set {
	var by kraft.Set
	for i := range s.replicas() {
		if s.Gave[i][e].Has(c) {
			by = by.With(kraft.ID(i + 1))
		}
	}
	return by
}

// electionInvariant implies election safety.
var electionInvariant = []Conjunct{
	{Name: "StoredIsElection", Doc: "the quorum-state file matches the election state in memory", Holds: everyReplicaOf(func(_ *ProofState, r *kraft.Replica) bool {
		return r.Stored == r.Election
	})},
	{Name: "VotesArePast", Doc: "no replica has voted in a higher epoch than it is in", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			for e := s.Replicas[i].Stored.Epoch + 1; e < proofEpochs; e++ {
				if s.Gave[i][e] != 0 {
					return false
				}
			}
		}
		return true
	}},
	{Name: "VoteKept", Doc: "a vote given in the present epoch is the one in the file", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		var voted kraft.Set
		if r.Stored.Voted != kraft.Nobody {
			voted = kraft.SetOf(r.Stored.Voted)
		}
		return s.Gave[r.ID.Index()][r.Stored.Epoch] == voted
	})},
	{Name: "VoteOnceEver", Doc: "in each epoch a replica votes for one candidate, ever", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			for _, given := range s.Gave[i] {
				if given.Len() > 1 {
					return false
				}
			}
		}
		return true
	}},
	{Name: "GrantsAreVotes", Doc: "a granted vote is or was in the quorum-state file", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		return !isGrant(m) || s.Gave[m.Src.Index()][m.Epoch].Has(m.Dst)
	})},
	{Name: "GrantedWereGiven", Doc: "a candidate counts only replicas that voted for it in its epoch", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		for i := range s.replicas() {
			if r.Role == kraft.Candidate && r.Granted.Has(kraft.ID(i+1)) && !s.Gave[i][r.Election.Epoch].Has(r.ID) {
				return false
			}
		}
		return true
	})},
	{Name: "LeaderHasMajority", Doc: "whoever leads or led an epoch has votes of a majority in it", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			if r := &s.Replicas[i]; r.Role == kraft.Leader && !s.Led[r.Election.Epoch].Has(r.ID) {
				return false
			}
		}
		for e, led := range s.Led {
			for c := kraft.ID(1); led != 0 && int(c) <= s.N; c++ {
				if led.Has(c) && !isMajority(s.gaveTo(c, kraft.Epoch(e)), s.Voters) {
					return false
				}
			}
		}
		return true
	}},
}

var electionTheorem = []Conjunct{
	{Name: "ElectionSafety", Doc: "an epoch has at most one leader, ever", Holds: everyEpochOf(func(s *ProofState, e kraft.Epoch) bool {
		return s.Led[e].Len() <= 1
	})},
}

// grounded reports whether l is a prefix of the log of its last epoch's leader.
func (s *ProofState) grounded(l *kraft.Log) bool {
	return l.End() == 0 || kraft.CommonPrefix(l, &s.Logs[l.LastEpoch()]) == l.End()
}

// logInvariant implies log matching.
var logInvariant = []Conjunct{
	{Name: "NobodyVotesInEpochZero", Doc: "in epoch 0 nobody votes, and nobody asks for a vote", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			if s.Gave[i][0] != 0 {
				return false
			}
		}
		for i := range s.network() {
			if m := &s.Network[i]; asksVote(m) && m.Epoch == 0 {
				return false
			}
		}
		return true
	}},
	{Name: "CandidateStands", Doc: "a candidate has voted for itself and knows no leader", Holds: everyReplicaOf(func(_ *ProofState, r *kraft.Replica) bool {
		return r.Role != kraft.Candidate || stands(r)
	})},
	{Name: "LeadershipStays", Doc: "an epoch's leader is never in an earlier epoch; within its epoch it alone names itself as leader, and it leads, has resigned or is down", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		for e := r.Election.Epoch + 1; e < proofEpochs; e++ {
			if s.Led[e].Has(r.ID) {
				return false
			}
		}
		led := s.Led[r.Election.Epoch].Has(r.ID)
		return led == (r.Election.Leader == r.ID) && (!led || r.Role == kraft.Leader || r.Role == kraft.Resigned || r.Role == kraft.Down)
	})},
	{Name: "EpochLogsGrounded", Doc: "an epoch's log is a prefix of an earlier epoch's log followed by its own records; an epoch without a leader has none", Holds: everyEpochOf(func(s *ProofState, e kraft.Epoch) bool {
		l, begin := &s.Logs[e], s.Begin[e]
		if !s.led(e) {
			return l.End() == 0
		}
		if begin > l.End() {
			return false
		}
		past := l.Slice(0, begin)
		if past.LastEpoch() >= e || !s.grounded(&past) {
			return false
		}
		at := kraft.Offset(0)
		for _, r := range l.Runs() {
			at += kraft.Offset(r.Count)
			if at > begin && r.Epoch != e {
				return false
			}
		}
		return true
	})},
	{Name: "LeaderHoldsEpochLog", Doc: "the log of a leader is that of its epoch, which begins where the leader says", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		e := r.Election.Epoch
		return r.Role != kraft.Leader || r.EpochStart == s.Begin[e] && r.Log.SameAs(&s.Logs[e])
	})},
	{Name: "LogsGrounded", Doc: "a log, in memory, on disk, or flushed when an epoch was left, whose last record is of epoch e is a prefix of the log of epoch e", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		left := &s.Left[r.ID.Index()]
		for e := range left {
			if !s.grounded(&left[e]) {
				return false
			}
		}
		return s.grounded(&r.Log) && s.grounded(&r.Disk)
	})},
	{Name: "LogsArePast", Doc: "no replica has a record of a higher epoch than it is in, or left an epoch with one; and it has left earlier epochs only", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		left := &s.Left[r.ID.Index()]
		for e := range left {
			if left[e].LastEpoch() > kraft.Epoch(e) || left[e].End() > 0 && kraft.Epoch(e) >= r.Election.Epoch {
				return false
			}
		}
		return r.Log.LastEpoch() <= r.Election.Epoch && r.Disk.LastEpoch() <= r.Election.Epoch
	})},
	{Name: "OneBranch", Doc: "of log and disk one is a prefix of the other", Holds: everyReplicaOf(func(_ *ProofState, r *kraft.Replica) bool {
		return r.FlushedEnd() == min(r.Log.End(), r.Disk.End())
	})},
	{Name: "LeaderHasNoTail", Doc: "a leader that has written its first record has nothing on disk beyond its log", Holds: everyReplicaOf(func(_ *ProofState, r *kraft.Replica) bool {
		return r.Role != kraft.Leader || !r.LeaderChangeWritten || !r.TruncationPending()
	})},
	{Name: "FetchesGrounded", Doc: "a fetch's offset and last epoch identify a record in that epoch's log", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		if m.Kind != kraft.Fetch || m.Response {
			return true
		}
		f := m.LastEpoch
		if m.Offset == 0 {
			return f == 0
		}
		return f > 0 && f <= m.Epoch && s.led(f) && s.Begin[f] < m.Offset && m.Offset <= s.Logs[f].End()
	})},
	{Name: "RecordsGrounded", Doc: "a response holds the leader's records from the fetch offset on", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		if !isFetchResult(m) {
			return true
		}
		l := &s.Logs[m.Epoch]
		to := m.Offset + m.Records.End()
		if !s.led(m.Epoch) || to > l.End() || m.Offset > 0 && l.At(m.Offset-1).Epoch != m.LastEpoch {
			return false
		}
		part := l.Slice(m.Offset, to)
		return part.SameAs(&m.Records)
	})},
}

var logTheorem = []Conjunct{
	{Name: "LogMatching", Doc: "two logs that hold a record of the same epoch at the same offset are equal up to it, on disk too", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			a := &s.Replicas[i]
			if !kraft.Matches(&a.Log, &a.Disk) {
				return false
			}
			for j := range i {
				b := &s.Replicas[j]
				if !kraft.Matches(&a.Log, &b.Log) || !kraft.Matches(&a.Log, &b.Disk) || !kraft.Matches(&a.Disk, &b.Log) || !kraft.Matches(&a.Disk, &b.Disk) {
					return false
				}
			}
		}
		return true
	}},
	{Name: "UniqueEpochOffset", Doc: "each epoch in a log begins where its leader began it", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		at, previous := kraft.Offset(0), kraft.Epoch(0)
		for _, run := range r.Log.Runs() {
			if run.Epoch != previous && (!s.led(run.Epoch) || s.Begin[run.Epoch] != at) {
				return false
			}
			at, previous = at+kraft.Offset(run.Count), run.Epoch
		}
		return true
	})},
}

// completenessInvariant implies leader completeness. It is stated for choosable prefixes rather than
// chosen ones, because a voter may complete a majority after a later leader was elected.
var completenessInvariant = []Conjunct{
	{Name: "MessagesArePast", Doc: "a message goes to another replica and carries an epoch that its sender has reached", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		return m.Src != m.Dst && m.Epoch <= s.replica(m.Src).Election.Epoch
	})},
	{Name: "VotedForWasThere", Doc: "a candidate has reached the epoch of each vote for it", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			for e, given := range s.Gave[i] {
				for c := kraft.ID(1); int(c) <= s.N; c++ {
					if given.Has(c) && kraft.Epoch(e) > s.replica(c).Election.Epoch {
						return false
					}
				}
			}
		}
		return true
	}},
	{Name: "ClaimsAreDurable", Doc: "while a replica stands, its log is flushed and matches its vote requests", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		c := s.replica(m.Src)
		return !asksVote(m) || m.Epoch != c.Election.Epoch || !stands(c) ||
			m.Offset == c.Log.End() && m.LastEpoch == c.Log.LastEpoch() && c.Flushed()
	})},
	{Name: "VotedForIsDurable", Doc: "while a replica stands with another's vote, its log is flushed", Holds: everyReplicaOf(func(s *ProofState, c *kraft.Replica) bool {
		if !stands(c) {
			return true
		}
		for i := range s.replicas() {
			if kraft.ID(i+1) != c.ID && s.Gave[i][c.Election.Epoch].Has(c.ID) && !c.Flushed() {
				return false
			}
		}
		return true
	})},
	{Name: "DivergenceIsLeaders", Doc: "a diverging response gives the end of the leader's largest epoch that is not above the fetcher's last", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		if m.Kind != kraft.Fetch || !m.Response || m.Error != kraft.NoErrorCode || !m.Diverging {
			return true
		}
		if !s.led(m.Epoch) || m.LastEpoch >= m.Epoch {
			return false
		}
		past := s.Logs[m.Epoch].Slice(0, s.Begin[m.Epoch])
		epoch, end := past.EndOffsetForEpoch(m.LastEpoch)
		return m.DivergingEpoch == epoch && m.DivergingEnd == end
	})},
	{Name: "ChoosableIsKept", Doc: "a voter that has flushed a choosable prefix still has it on disk", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			r := &s.Replicas[i]
			for e := kraft.Epoch(0); e <= r.Election.Epoch && s.Voters.Has(r.ID); e++ {
				o := s.mostChoosable(e, s.kept[i][e])
				if o > 0 && (r.FlushedEnd() < o || kraft.CommonPrefix(&r.Log, &s.Logs[e]) < o) {
					return false
				}
			}
		}
		return true
	}},
	{Name: "VotedForHasChoosable", Doc: "while a replica stands, it has each choosable prefix that its voters flushed in earlier epochs", Holds: everyReplicaOf(func(s *ProofState, c *kraft.Replica) bool {
		d := c.Election.Epoch
		if !stands(c) {
			return true
		}
		for i := range s.replicas() {
			if !s.Voters.Has(kraft.ID(i+1)) || !s.Gave[i][d].Has(c.ID) {
				continue
			}
			for e := range d {
				if kraft.CommonPrefix(&c.Log, &s.Logs[e]) < s.mostChoosable(e, s.kept[i][e]) {
					return false
				}
			}
		}
		return true
	})},
	{Name: "LaterLeadersHaveChoosable", Doc: "the log of a later epoch has each choosable prefix of an earlier one", Holds: everyEpochOf(func(s *ProofState, d kraft.Epoch) bool {
		if !s.led(d) {
			return true
		}
		for e := range d {
			if s.led(e) && kraft.CommonPrefix(&s.Logs[d], &s.Logs[e]) < s.mostChoosable(e, s.Logs[e].End()) {
				return false
			}
		}
		return true
	})},
}

var completenessTheorem = []Conjunct{
	{Name: "LeaderCompleteness", Doc: "a leader has every record that a majority had flushed in its epoch or an earlier one, with a record of that epoch behind it", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		for e := kraft.Epoch(0); r.Role == kraft.Leader && e <= r.Election.Epoch; e++ {
			if kraft.CommonPrefix(&r.Log, &s.Logs[e]) < s.chosen[e] {
				return false
			}
		}
		return true
	})},
}

// commitInvariant implies commit safety.
var commitInvariant = []Conjunct{
	{Name: "FetchedIsKept", Doc: "if a leader accepts or will accept a voter's fetch, the voter flushed the leader's log up to that offset in that epoch", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		if m.Kind != kraft.Fetch || m.Response || !s.Voters.Has(m.Src) || m.Offset == 0 {
			return true
		}
		r, e := s.replica(m.Src), m.Epoch
		if e > r.Election.Epoch {
			return true
		}
		if s.led(e) {
			epoch, end := s.Logs[e].EndOffsetForEpoch(m.LastEpoch)
			taken := m.LastEpoch == e || epoch == m.LastEpoch && m.Offset <= end
			return !taken || s.kept[m.Src.Index()][e] >= m.Offset
		}
		had := s.Left[m.Src.Index()][e]
		if e == r.Election.Epoch {
			had = flushed(r)
		}
		return had.End() >= m.Offset && had.At(m.Offset-1).Epoch == m.LastEpoch
	})},
	{Name: "EndIsKept", Doc: "a voter has flushed the leader's log, in that epoch, up to the end offset that the leader holds for it", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		for i := range s.replicas() {
			if r.Role == kraft.Leader && kraft.ID(i+1) != r.ID && s.Voters.Has(kraft.ID(i+1)) && r.End[i] > max(0, s.kept[i][r.Election.Epoch]) {
				return false
			}
		}
		return true
	})},
	{Name: "ExposedIsChosen", Doc: "what a leader exposed ends with a record of its epoch, and a majority has flushed it in that epoch", Holds: everyEpochOf(func(s *ProofState, e kraft.Epoch) bool {
		return s.Exposed[e] == 0 || s.Exposed[e] > s.Begin[e] && s.Exposed[e] <= s.chosen[e]
	})},
	{Name: "AnsweredWasExposed", Doc: "the high watermark in an answer was exposed by the leader of its epoch", Holds: everyMessageOf(func(s *ProofState, m *kraft.Msg) bool {
		return !isFetchResult(m) || m.HighWatermark <= s.Exposed[m.Epoch]
	})},
	{Name: "HighWatermarkWasExposed", Doc: "what a replica has below its high watermark was exposed by the leader of its epoch or of an earlier one, and if it leads, by itself", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		if r.HighWatermark <= 0 {
			return true
		}
		for e := r.Election.Epoch; e > 0; e-- {
			if r.HighWatermark <= min(s.Exposed[e], kraft.CommonPrefix(&r.Log, &s.Logs[e])) {
				return true
			}
			if r.Role == kraft.Leader {
				return false
			}
		}
		return false
	})},
}

var commitTheorem = []Conjunct{
	{Name: "CommittedStable", Doc: "a record below any high watermark ever exposed is in the log of each leader of that epoch or later, and no log ends before its high watermark", Holds: everyReplicaOf(func(s *ProofState, r *kraft.Replica) bool {
		if r.HighWatermark > r.Log.End() {
			return false
		}
		for e := kraft.Epoch(0); r.Role == kraft.Leader && e <= r.Election.Epoch; e++ {
			if kraft.CommonPrefix(&r.Log, &s.Logs[e]) < s.Exposed[e] {
				return false
			}
		}
		return true
	})},
	{Name: "StateMachineSafety", Doc: "below their high watermarks two replicas hold the same records", Holds: func(s *ProofState) bool {
		for i := range s.replicas() {
			for j := range i {
				a, b := &s.Replicas[i], &s.Replicas[j]
				if hw := min(a.HighWatermark, b.HighWatermark); hw > 0 && kraft.CommonPrefix(&a.Log, &b.Log) < hw {
					return false
				}
			}
		}
		return true
	}},
	{Name: "CommittedOnMajority", Doc: "what was exposed is on the disks of a majority, now and for ever", Holds: everyEpochOf(func(s *ProofState, e kraft.Epoch) bool {
		var on kraft.Set
		for i := range s.replicas() {
			r := &s.Replicas[i]
			if min(r.FlushedEnd(), kraft.CommonPrefix(&r.Log, &s.Logs[e])) >= s.Exposed[e] {
				on = on.With(r.ID)
			}
		}
		return isMajority(on, s.Voters)
	})},
}
