package repair

// Rules enables mistakes in the repair.
type Rules struct {
	TruncateAtDamage, StartEmpty, CutAnyTail, RebuildPoint bool
	IgnoreEpochs, TrustAnyLeader, AskMajority, AskOnce     bool
	EpochFromLog, KeepEveryRecord                          bool
}

// report returns what a voter knows of its own log and epoch.
func (rules *Rules) report(n *Node) Report {
	d := n.Damage
	r := Report{Least: n.Log.prefix(n.tracedEnd()).position(), Epoch: n.Epoch, NoElection: d.Election}
	if d.Election {
		r.Epoch = r.Least.Epoch
	}
	// After a crash, any number of records may have followed the last one that is readable.
	damagedEnd := n.Log.End > n.Snapshot && !n.reads(n.Log.End-1)
	switch {
	case d.NoPoint:
		r.MayBeLonger = !rules.RebuildPoint
	case damagedEnd && !d.Exact:
		r.MayBeLonger = !(rules.CutAnyTail && n.looksTorn())
	}
	return r
}

// ask gives a damaged voter the answer of a peer.
//
// The first answers show the leaders that may still count an acknowledgement from before the damage. A leader that has
// resigned by then has committed all that it ever will, so the second answers cover its commits.
func (rules *Rules) ask(s *State, i, peer int) bool {
	survey, p := &s.Nodes[i].Survey, &s.Nodes[peer]
	third := voters - i - peer
	if s.Nodes[i].Role != Damaged || survey.Answers[peer] == 2 {
		return false
	}
	switch {
	case rules.AskOnce:
		survey.Answers[peer]++
	case survey.Answers[peer] > survey.Answers[third] && !rules.AskMajority:
		return false
	}
	survey.Answers[peer]++
	if survey.Answers[peer] == 2 {
		survey.Reports[peer] = rules.report(p)
	}
	if p.Role == Leader {
		survey.Leading = later(survey.Leading, p.Log.position())
	}
	return true
}

// survey replaces a damaged voter's answers by new ones from all its peers.
func (rules *Rules) survey(s *State, i int) {
	s.Nodes[i].Survey = Survey{}
	for range 2 {
		rules.ask(s, i, (i+1)%voters)
		rules.ask(s, i, (i+2)%voters)
	}
}

// surveyed reports whether all other voters have answered twice.
func (rules *Rules) surveyed(n *Node) bool {
	complete := 0
	for _, answers := range n.Survey.Answers {
		if answers == 2 {
			complete++
		}
	}
	return complete == voters-1 || complete > 0 && rules.AskMajority
}

// mayBeCommitted returns the highest position that some voter has a trace of, and that a majority may have reached.
func mayBeCommitted(reports [voters]Report) (highest Position) {
	for _, candidate := range reports {
		holders := 0
		for _, r := range reports {
			if r.MayBeLonger || r.Least.reaches(candidate.Least) {
				holders++
			}
		}
		if 2*holders > voters {
			highest = later(highest, candidate.Least)
		}
	}
	return highest
}

// accepts reports whether a log that ends at a position has every record that may be committed with the help of a
// damaged voter. It applies the three rules of the package comment. If settles is set, the voter does not wait for
// further answers.
func (rules *Rules) accepts(n *Node, i int, end Position, settles bool) bool {
	own, survey := rules.report(n), &n.Survey
	if !own.MayBeLonger && end.reaches(own.Least) {
		return true
	}
	if rules.KeepEveryRecord && !end.reaches(own.Least) {
		return false
	}
	// The last epoch in which the voter may have acknowledged a record.
	acknowledgedIn, known := own.Least.Epoch, true
	if own.MayBeLonger {
		acknowledgedIn, known = own.Epoch, !own.NoElection
	}
	currentLeader := survey.Leading.Epoch >= acknowledgedIn || rules.TrustAnyLeader
	hasLeaderLog := survey.Leading.Epoch > 0 && currentLeader && end.reaches(survey.Leading)
	if known && (hasLeaderLog || end.Epoch > acknowledgedIn) {
		return true
	}
	reports := survey.Reports
	reports[i] = own
	return (settles || rules.surveyed(n)) && end.reaches(later(survey.Leading, mayBeCommitted(reports)))
}

// election returns the epoch in which a damaged voter continues, and whether it may vote there.
//
// A candidate saves its epoch before it asks for votes. So a voter that has lost its election state has not voted above
// the epochs of the others, unless one of them has lost its own too.
func (rules *Rules) election(n *Node) (epoch uint8, mayVote, ok bool) {
	if !n.Damage.Election {
		return n.Epoch, n.MayVote, true
	}
	epoch = rules.report(n).Epoch
	if rules.EpochFromLog {
		return epoch, false, true
	}
	for _, r := range n.Survey.Reports {
		if r.NoElection {
			return 0, false, false
		}
		epoch = max(epoch, r.Epoch)
	}
	return epoch + 1, true, rules.surveyed(n)
}

// assemble looks for an intact copy of each record of a log, on any voter. It returns the log that results, and the end
// of the snapshot at which that starts.
func (rules *Rules) assemble(s *State, want Log) (got Log, snapshot uint8, ok bool) {
	got = want
	for end := want.End; end > 0; end-- {
		offset, found := end-1, false
		for i := range s.Nodes {
			n := &s.Nodes[i]
			if n.reads(offset) && (n.Log.Epochs[offset] == want.Epochs[offset] || rules.IgnoreEpochs) {
				got.Epochs[offset], found = n.Log.Epochs[offset], true
			}
		}
		for i := range s.Nodes {
			n := &s.Nodes[i]
			if n.Snapshot == end && !n.Damage.Snapshot && n.Log.Epochs[offset] == want.Epochs[offset] {
				return got, end, true
			}
		}
		if !found {
			return got, 0, false
		}
	}
	return got, 0, true
}

// repair replaces a damaged voter's files, in one step, by the log of a source up to an offset. The source may be the
// voter itself.
func (rules *Rules) repair(s *State, i, source int, end uint8, impatient bool) bool {
	n, from := &s.Nodes[i], &s.Nodes[source]
	if n.Role != Damaged || end > from.tracedEnd() {
		return false
	}
	log, snapshot, assembled := rules.assemble(s, from.Log.prefix(end))
	epoch, mayVote, decided := rules.election(n)
	accepted := rules.accepts(n, i, log.position(), impatient && n.looksTorn())
	switch {
	case rules.TruncateAtDamage && source == i:
		accepted = true
	case rules.StartEmpty && end == 0:
		accepted, decided, epoch = true, true, 0
	}
	if !assembled || !accepted || !decided {
		return false
	}
	if last := log.position().Epoch; last > epoch {
		epoch, mayVote = last, true
	}
	*n = Node{Log: log, Snapshot: snapshot, Epoch: epoch, MayVote: mayVote}
	return true
}
