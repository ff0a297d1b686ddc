package proofs

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// proofDomain generates the states in which the proofs are tested. It draws a history of epochs,
// then replicas consistent with it, then messages that they could have sent. Most such states
// satisfy the invariants; uniformly random states almost never do.
type proofDomain struct{ *proofSteps }

// ProofDomain returns the domain of the proofs under a variant of the protocol.
func ProofDomain(v kraft.Variant) contract.Domain[ProofState] { return &proofDomain{newProofSteps(v)} }

// Init implements contract.Domain. It yields two or three voters, with or without an observer, running old or new
// software.
func (p *proofDomain) Init(f func(s *ProofState)) {
	for voters := 2; voters <= 3; voters++ {
		for observers := 0; observers <= 1; observers++ {
			for _, v := range []kraft.Version{0, kraft.PreVote} {
				s := &p.next
				s.clear(voters, observers)
				for i := range s.replicas() {
					s.Replicas[i].Version = v
				}
				s.derive()
				f(s)
			}
		}
	}
}

// clear resets s to the initial state.
func (s *ProofState) clear(voters, observers int) {
	*s = ProofState{Voters: kraft.All(voters), N: voters + observers}
	for i := range s.replicas() {
		s.Replicas[i] = kraft.NewReplica(kraft.ID(i+1), kraft.PreVote)
	}
}

func oneIn(d contract.Dice, n int) bool { return d.Intn(n) == 0 }

// upTo returns a number from 0 to n, with a bias toward both ends.
func upTo(d contract.Dice, n kraft.Offset) kraft.Offset {
	if n <= 0 {
		return 0
	}
	switch d.Intn(4) {
	case 0:
		return n
	case 1:
		return 0
	}
	return kraft.Offset(d.Intn(int(n) + 1))
}

func pick[T any](d contract.Dice, of ...T) T { return of[d.Intn(len(of))] }

func (s *ProofState) anybody(d contract.Dice) kraft.ID { return kraft.ID(d.Intn(s.N) + 1) }

func (s *ProofState) anyVoter(d contract.Dice) kraft.ID { return kraft.ID(d.Intn(s.Voters.Len()) + 1) }

// Construct implements contract.Domain.
func (p *proofDomain) Construct(d contract.Dice, s *ProofState) {
	voters, observers := 3, 0
	if oneIn(d, 3) {
		voters = 2
	}
	if oneIn(d, 4) {
		observers = 1
	}
	s.clear(voters, observers)
	last := pick[kraft.Epoch](d, 1, 2, 2, 3, 3, 3)
	// In a third of the states every epoch was led and left records, usually on a branch of its
	// own, and replicas have held their records since they were written. Otherwise histories like
	// that of figure 8 would be rare.
	forked := oneIn(d, 3)
	switch {
	case forked:
		last = 3
	case oneIn(d, 12):
		last = 0
	}
	s.drawEpochs(d, last, forked)
	least := s.drawVotes(d, last)
	for i := range s.replicas() {
		s.drawElection(d, &s.Replicas[i], least[i], last)
	}
	for i := range s.replicas() {
		s.drawLogs(d, &s.Replicas[i], forked)
	}
	s.derive()
	for e := range kraft.Epoch(proofEpochs) {
		if most := s.chosen[e]; most > 0 && !oneIn(d, 3) {
			s.Exposed[e] = most - upTo(d, most-s.Begin[e]-1)
		}
	}
	for i := range s.replicas() {
		s.drawMarks(d, &s.Replicas[i])
	}
	for n := d.Intn(3); n > 0; n-- {
		s.drawMessage(d, forked)
	}
}

// drawEpochs draws the leader of each epoch and its log.
func (s *ProofState) drawEpochs(d contract.Dice, last kraft.Epoch, forked bool) {
	latest := kraft.Epoch(0)
	for e := kraft.Epoch(1); e <= last; e++ {
		if !forked && oneIn(d, 4) {
			continue
		}
		c := s.anyVoter(d)
		s.Led[e] = kraft.SetOf(c)
		parent := latest
		if oneIn(d, 2) {
			parent = kraft.Epoch(d.Intn(int(e)))
		}
		l := s.Logs[parent] // an epoch without a leader has an empty log
		if oneIn(d, 2) && !(forked && oneIn(d, 2)) {
			l.TruncateTo(upTo(d, l.End()))
		}
		s.Begin[e] = l.End()
		n := d.Intn(3)
		if forked {
			n = max(n, 1)
		}
		if n > 0 && l.End() < 4 {
			l.Append(kraft.Run{Count: 1, Epoch: e, Origin: c, Kind: kraft.LeaderChange})
			l.Append(kraft.Run{Count: int64(n - 1), Epoch: e, Origin: c, Kind: kraft.Data})
		}
		s.Logs[e] = l
		latest = e
	}
}

// drawVotes draws the votes, and returns the lowest epoch that each replica must have reached.
func (s *ProofState) drawVotes(d contract.Dice, last kraft.Epoch) (least [proofReplicas]kraft.Epoch) {
	vote := func(i, c kraft.ID, e kraft.Epoch) {
		if s.Gave[i.Index()][e] != 0 {
			return
		}
		s.Gave[i.Index()][e] = kraft.SetOf(c)
		least[i.Index()] = max(least[i.Index()], e)
		least[c.Index()] = max(least[c.Index()], e)
	}
	for e := kraft.Epoch(1); e <= last; e++ {
		for c := kraft.ID(1); s.led(e) && int(c) <= s.N; c++ {
			if !s.Led[e].Has(c) {
				continue
			}
			vote(c, c, e)
			by := kraft.SetOf(c)
			for !isMajority(by, s.Voters) {
				i := s.anyVoter(d)
				vote(i, c, e)
				by = by.With(i)
			}
		}
		if c := s.anyVoter(d); !oneIn(d, 3) {
			vote(c, c, e)
			for n := d.Intn(4); n > 0 && s.Gave[c.Index()][e].Has(c); n-- {
				vote(s.anybody(d), c, e)
			}
		}
	}
	return least
}

func (s *ProofState) drawElection(d contract.Dice, r *kraft.Replica, least, last kraft.Epoch) {
	e := least
	if oneIn(d, 3) {
		e += kraft.Epoch(d.Intn(int(last-least) + 1))
	}
	r.Election = kraft.Election{Epoch: e}
	for c := kraft.ID(1); int(c) <= s.N; c++ {
		if s.Gave[r.ID.Index()][e].Has(c) {
			r.Election.Voted = c
		}
		if s.Led[e].Has(c) && (c == r.ID || !oneIn(d, 3)) {
			r.Election.Leader = c
		}
	}
	r.Stored = r.Election
	if oneIn(d, 3) {
		r.Version = 0
	}
	switch {
	case r.Election.Leader == r.ID:
		r.Role = pick(d, kraft.Leader, kraft.Leader, kraft.Leader, kraft.Resigned, kraft.Down)
	case r.Election.Leader != kraft.Nobody:
		r.Role = pick(d, kraft.Follower, kraft.Follower, kraft.Follower, kraft.Follower, kraft.Prospective, kraft.Down, kraft.Unattached)
	case stands(r):
		r.Role = pick(d, kraft.Candidate, kraft.Candidate, kraft.Candidate, kraft.Prospective, kraft.Unattached, kraft.Down)
	default:
		r.Role = pick(d, kraft.Unattached, kraft.Unattached, kraft.Prospective, kraft.Down)
	}
	switch r.Role {
	case kraft.Candidate:
		r.Granted = kraft.SetOf(r.ID)
		for i := range s.replicas() {
			if s.Gave[i][e].Has(r.ID) && !oneIn(d, 3) {
				r.Granted = r.Granted.With(kraft.ID(i + 1))
			}
		}
	case kraft.Prospective:
		r.Granted = kraft.Set(d.Intn(1 << s.N))
	case kraft.Follower:
		r.HasFetched = oneIn(d, 2)
	}
}

// latestLed returns the log of the latest epoch up to e that had a leader.
func (s *ProofState) latestLed(e kraft.Epoch) *kraft.Log {
	for e > 0 && !s.led(e) {
		e--
	}
	return &s.Logs[e]
}

// anyPast returns a random prefix of the log of some epoch up to e.
func (s *ProofState) anyPast(d contract.Dice, e kraft.Epoch) kraft.Log {
	l := s.latestLed(e)
	if oneIn(d, 3) {
		l = &s.Logs[d.Intn(int(e)+1)]
	}
	if oneIn(d, 2) {
		return *l
	}
	return l.Slice(0, upTo(d, l.End()))
}

func (s *ProofState) drawLogs(d contract.Dice, r *kraft.Replica, forked bool) {
	e, i := r.Election.Epoch, r.ID.Index()
	r.Log = s.anyPast(d, e)
	if r.Role == kraft.Follower && oneIn(d, 2) {
		r.Log = s.Logs[d.Intn(int(e)+1)]
	}
	if r.Role == kraft.Leader {
		r.Log = s.Logs[e]
		r.EpochStart = s.Begin[e]
		r.LeaderChangeWritten = r.Log.End() > s.Begin[e]
	}
	r.Disk = r.Log
	switch d.Intn(6) {
	case 0, 1:
		r.Disk.TruncateTo(upTo(d, r.Disk.End()))
	case 2:
		if tail := s.anyPast(d, e); !r.LeaderChangeWritten && kraft.CommonPrefix(&tail, &r.Log) == r.Log.End() {
			r.Disk = tail
		}
	}
	for b := range e {
		switch {
		case !forked && oneIn(d, 3):
		case !forked && oneIn(d, 4):
			s.Left[i][b] = s.anyPast(d, b)
		default:
			// Use the part of its current log that existed in that epoch.
			had := flushed(r)
			for had.LastEpoch() > b {
				_, end := had.EndOffsetForEpoch(had.LastEpoch() - 1)
				had.TruncateTo(end)
			}
			s.Left[i][b] = had
		}
	}
}

// drawMarks draws high watermarks and end offsets within the limits that the rest of the state
// sets.
func (s *ProofState) drawMarks(d contract.Dice, r *kraft.Replica) {
	e := r.Election.Epoch
	r.HighWatermark = kraft.Unknown
	if r.Role == kraft.Down {
		return
	}
	if r.Role != kraft.Leader {
		if oneIn(d, 3) {
			return
		}
		of := kraft.Epoch(d.Intn(int(e) + 1))
		if most := min(s.Exposed[of], kraft.CommonPrefix(&r.Log, &s.Logs[of])); most > 0 {
			r.HighWatermark = upTo(d, most)
		}
		return
	}
	if s.Exposed[e] > 0 && !oneIn(d, 4) {
		r.HighWatermark = s.Exposed[e]
	}
	if oneIn(d, 3) {
		r.Reading, r.ReadRound, r.Confirmed = true, 1, kraft.SetOf(r.ID)|kraft.Set(d.Intn(1<<s.N))
	}
	for i := range r.End {
		r.End[i] = kraft.Unknown
		if id := kraft.ID(i + 1); s.Voters.Has(id) && id != r.ID && s.kept[i][e] >= 0 && !oneIn(d, 3) {
			r.End[i] = upTo(d, s.kept[i][e])
		}
	}
}

// drawMessage adds a message that its sender could have sent, usually one that its receiver
// expects.
func (s *ProofState) drawMessage(d contract.Dice, forked bool) {
	var m kraft.Msg
	kind := d.Intn(8)
	if forked && oneIn(d, 2) {
		kind = 6
	}
	switch kind {
	case 0, 1:
		m = s.drawVoteRequest(d)
	case 2:
		m = s.drawVoteResponse(d)
	case 3:
		m = s.drawPair(d, pick(d, kraft.BeginQuorumEpoch, kraft.EndQuorumEpoch), nil)
		if oneIn(d, 2) {
			s.drawAnswer(d, &m)
		}
	case 4, 5:
		m = s.drawFetch(d)
	default:
		m = s.drawFetched(d)
	}
	s.Network[s.Messages] = m
	s.Messages++
}

// drawPair draws a sender, a receiver, and an epoch that the sender has reached. Three times in
// four, the receiver satisfies wanted and the epoch is its own.
func (s *ProofState) drawPair(d contract.Dice, kind kraft.Kind, wanted func(dst, src *kraft.Replica) bool) kraft.Msg {
	m := kraft.Msg{Kind: kind, Late: oneIn(d, 8)}
	if wanted != nil && !oneIn(d, 4) {
		n := 0
		for i := range s.replicas() {
			for j := range s.replicas() {
				dst, src := &s.Replicas[i], &s.Replicas[j]
				if e := dst.Election.Epoch; i != j && e <= src.Election.Epoch && wanted(dst, src) {
					n++
					if oneIn(d, n) {
						m.Src, m.Dst, m.Epoch = src.ID, dst.ID, e
					}
				}
			}
		}
		if n > 0 {
			return m
		}
	}
	m.Src, m.Dst = s.anybody(d), s.anybody(d)
	for m.Dst == m.Src {
		m.Dst = s.anybody(d)
	}
	m.Epoch = s.replica(m.Src).Election.Epoch
	if oneIn(d, 3) {
		m.Epoch = kraft.Epoch(d.Intn(int(m.Epoch) + 1))
	}
	return m
}

// drawAnswer turns m into a response.
func (s *ProofState) drawAnswer(d contract.Dice, m *kraft.Msg) {
	m.Response = true
	m.Error = pick(d, kraft.NoErrorCode, kraft.NoErrorCode, kraft.NoErrorCode, kraft.NoErrorCode, kraft.NoErrorCode, kraft.NoErrorCode, kraft.NotLeaderOrFollower, kraft.FencedLeaderEpoch, kraft.UnknownLeaderEpoch)
	m.Leader = pick(d, kraft.Nobody, s.anybody(d))
	for c := kraft.ID(1); int(c) <= s.N; c++ {
		if s.Led[m.Epoch].Has(c) && oneIn(d, 2) {
			m.Leader = c
		}
	}
}

func (s *ProofState) drawVoteRequest(d contract.Dice) kraft.Msg {
	src := s.replica(s.anyVoter(d))
	for n := 2 * s.N; n > 0 && !stands(src); n-- {
		src = s.replica(s.anyVoter(d))
	}
	m := s.drawPair(d, kraft.Vote, nil)
	if stands(src) && src.ID != m.Dst && !oneIn(d, 4) {
		m.Src, m.Epoch = src.ID, src.Election.Epoch
	}
	r := s.replica(m.Src)
	l := s.anyPast(d, m.Epoch)
	if m.Epoch == r.Election.Epoch && !oneIn(d, 4) {
		l = r.Log
	}
	m.Offset, m.LastEpoch = l.End(), l.LastEpoch()
	m.PreVote = m.Epoch == 0 || !s.Gave[m.Src.Index()][m.Epoch].Has(m.Src) || oneIn(d, 4)
	return m
}

func (s *ProofState) drawVoteResponse(d contract.Dice) kraft.Msg {
	m := s.drawPair(d, kraft.Vote, func(dst, src *kraft.Replica) bool {
		return dst.Role == kraft.Candidate && s.Gave[src.ID.Index()][dst.Election.Epoch].Has(dst.ID) ||
			dst.Role == kraft.Prospective
	})
	s.drawAnswer(d, &m)
	m.PreVote = oneIn(d, 3)
	m.Granted = m.PreVote && oneIn(d, 2) || s.Gave[m.Src.Index()][m.Epoch].Has(m.Dst)
	return m
}

func (s *ProofState) drawFetch(d contract.Dice) kraft.Msg {
	m := s.drawPair(d, kraft.Fetch, func(dst, _ *kraft.Replica) bool { return dst.Role == kraft.Leader })
	r := s.replica(m.Src)
	l := flushed(r)
	if m.Epoch < r.Election.Epoch {
		l = s.Left[m.Src.Index()][m.Epoch]
	}
	if oneIn(d, 4) {
		l.TruncateTo(upTo(d, l.End()))
	}
	m.Offset, m.LastEpoch = l.End(), l.LastEpoch()
	return m
}

func (s *ProofState) drawFetched(d contract.Dice) kraft.Msg {
	apart := oneIn(d, 2)
	m := s.drawPair(d, kraft.Fetch, func(dst, src *kraft.Replica) bool {
		l := &s.Logs[dst.Election.Epoch]
		return dst.Role == kraft.Follower && dst.Election.Leader == src.ID &&
			(!apart || kraft.CommonPrefix(l, &dst.Log) < dst.Log.End())
	})
	s.drawAnswer(d, &m)
	m.HighWatermark = kraft.Unknown
	to := s.replica(m.Dst)
	l, from := to.Log, &s.Logs[m.Epoch]
	switch d.Intn(6) {
	case 0:
		l = s.anyPast(d, to.Election.Epoch)
	case 1: // a response to an earlier fetch
		l.TruncateTo(upTo(d, l.End()))
	}
	m.Offset, m.LastEpoch = l.End(), l.LastEpoch()
	if m.Error != kraft.NoErrorCode {
		return m
	}
	if !s.led(m.Epoch) {
		m.Error = kraft.NotLeaderOrFollower
		return m
	}
	if o := m.Offset; kraft.CommonPrefix(&l, from) == o {
		m.Records = from.Slice(o, o+upTo(d, from.End()-o))
	} else {
		past := from.Slice(0, s.Begin[m.Epoch])
		m.Diverging = true
		m.DivergingEpoch, m.DivergingEnd = past.EndOffsetForEpoch(m.LastEpoch)
	}
	if x := s.Exposed[m.Epoch]; x > 0 && !oneIn(d, 3) {
		m.HighWatermark = x - upTo(d, x-1)
	}
	return m
}

// Perturb implements contract.Domain. It changes one part of a replica, a message or the history.
func (p *proofDomain) Perturb(d contract.Dice, s *ProofState) {
	switch n := d.Intn(10); {
	case n < 5:
		s.perturbReplica(d, s.replica(s.anybody(d)))
	case n < 8 && s.Messages > 0:
		s.perturbMessage(d, &s.Network[d.Intn(s.Messages)])
	default:
		s.perturbHistory(d)
	}
	s.derive()
}

func (s *ProofState) perturbReplica(d contract.Dice, r *kraft.Replica) {
	someone := pick(d, kraft.Nobody, r.ID, s.anybody(d))
	top := kraft.Epoch(proofEpochs - 1)
	switch d.Intn(16) {
	case 0:
		r.Role = kraft.Role(d.Intn(int(kraft.Down) + 1))
	case 1:
		r.Election.Epoch = kraft.Epoch(d.Intn(int(top)))
		r.Stored = r.Election
	case 2:
		r.Election.Leader = someone
		r.Stored = r.Election
	case 3:
		r.Election.Voted = someone
		r.Stored = r.Election
	case 4:
		r.Stored = pick(d, kraft.Election{Epoch: r.Election.Epoch}, kraft.Election{}, kraft.Election{Epoch: r.Election.Epoch, Voted: someone})
	case 5:
		r.Log = s.anyPast(d, top)
		if oneIn(d, 2) {
			r.Disk = r.Log
		}
	case 6:
		r.Disk = s.anyPast(d, top)
	case 7:
		r.Log.TruncateTo(upTo(d, r.Log.End()))
	case 8:
		r.Disk.TruncateTo(upTo(d, r.Disk.End()))
	case 9:
		if r.Log.End() < 4 {
			r.Log.Append(kraft.Run{Count: 1, Epoch: max(1, r.Election.Epoch), Origin: r.ID, Kind: kraft.Data})
		}
		if oneIn(d, 2) {
			r.Disk = r.Log
		}
	case 10:
		r.HighWatermark = kraft.Offset(d.Intn(int(r.Log.End())+2)) - 1
	case 11:
		if r.Role == kraft.Leader {
			r.End[d.Intn(s.N)] = kraft.Offset(d.Intn(int(r.Log.End())+2)) - 1
		} else {
			r.Granted = kraft.Set(d.Intn(1 << s.N))
		}
	case 12:
		r.EpochStart = upTo(d, r.Log.End())
	case 13:
		r.LeaderChangeWritten = !r.LeaderChangeWritten
	case 14: // a tail on disk that is not in the log
		if tail := s.anyPast(d, top); kraft.CommonPrefix(&tail, &r.Log) == r.Log.End() {
			r.Disk = tail
		}
		r.LeaderChangeWritten = r.Role == kraft.Leader && (r.LeaderChangeWritten || oneIn(d, 2))
	case 15: // records that another epoch exposed
		if most := min(s.Exposed[d.Intn(int(top))], r.Log.End()); most > 0 {
			r.HighWatermark = most
		}
	}
}

func (s *ProofState) perturbMessage(d contract.Dice, m *kraft.Msg) {
	r := s.replica(m.Src)
	switch d.Intn(9) {
	case 0:
		m.Epoch = kraft.Epoch(d.Intn(proofEpochs - 1))
	case 1:
		m.Src = s.anybody(d)
	case 2:
		m.Dst = s.anybody(d)
	case 3:
		l := pick(d, r.Log, s.replica(m.Dst).Log, s.anyPast(d, proofEpochs-1))
		m.Offset, m.LastEpoch = l.End(), l.LastEpoch()
	case 4:
		m.Offset = upTo(d, 4)
		m.LastEpoch = kraft.Epoch(d.Intn(proofEpochs - 1))
	case 5:
		if m.Kind == kraft.Vote && m.Response {
			m.Granted = !m.Granted
		} else if m.Kind == kraft.Vote {
			m.PreVote = !m.PreVote
		}
	case 6:
		if isFetchResult(m) {
			m.HighWatermark = kraft.Offset(d.Intn(5)) - 1
		}
	case 7:
		if isFetchResult(m) {
			l := s.anyPast(d, proofEpochs-1)
			m.Records = l.Slice(min(m.Offset, l.End()), l.End())
		}
	case 8:
		if m.Kind == kraft.Fetch && m.Response && m.Error == kraft.NoErrorCode {
			m.Records, m.Diverging = kraft.Log{}, true
			m.DivergingEpoch, m.DivergingEnd = kraft.Epoch(d.Intn(proofEpochs-1)), upTo(d, 4)
		}
	}
}

func (s *ProofState) perturbHistory(d contract.Dice) {
	e := kraft.Epoch(d.Intn(proofEpochs - 1))
	i := d.Intn(s.N)
	switch d.Intn(7) {
	case 0:
		s.Gave[i][e] = kraft.SetOf(s.anybody(d))
	case 1:
		s.Gave[i][e] = pick(d, 0, s.Gave[i][e].With(s.anybody(d)))
	case 2:
		s.Left[i][e] = s.anyPast(d, proofEpochs-1)
	case 3:
		s.Led[e] = pick(d, 0, s.Led[e].With(s.anybody(d)))
		if s.Led[e] == 0 {
			s.Logs[e], s.Begin[e], s.Exposed[e] = kraft.Log{}, 0, 0
		}
	case 4:
		s.Logs[e] = s.anyPast(d, proofEpochs-1)
	case 5:
		s.Begin[e] = upTo(d, s.Logs[e].End())
	case 6:
		s.Exposed[e] = upTo(d, s.Logs[e].End())
	}
}
