package leadership

// This file has a broker's actions: reading the metadata, and operating its replica.

// learn makes broker b read the metadata log to its end.
func (m *machine) learn(s *State, b int) bool {
	n, p := &s.B[b], &s.C.P
	if n.Up == 0 || n.Current == 1 {
		return false
	}
	if n.LeaderEpoch != uint8(p.LeaderEpoch) {
		n.Has, n.With, n.Began = [MaxBrokers]uint8{}, [MaxBrokers]Life{}, 0
		n.Truncating = 0
		if !m.model.Followers {
			n.HighWatermark = 0 // a lower bound, because followers do not track one
		} else if p.Leader != int8(b) {
			m.becomeFollower(n, p)
		}
		if p.Leader == int8(b) {
			n.Began = n.Log.End()
		}
	}
	n.Leader, n.LeaderEpoch, n.Current, n.ISR, n.Pending = p.Leader, uint8(p.LeaderEpoch), 1, uint8(p.ISR), 0
	if n.leads(b) && m.rules.CommitsAnew {
		m.commit(s, b)
	}
	return true
}

// spread makes all brokers except leaders read the metadata immediately, unless the model is Late. A late follower
// otherwise behaves like one that does not fetch.
func (m *machine) spread(s *State) {
	for b := range m.model.Brokers {
		if !m.model.Late && !s.B[b].leads(b) {
			m.learn(s, b)
		}
	}
}

// produce appends a message that the whole ISR must acknowledge.
func (m *machine) produce(s *State, b int) bool {
	n := &s.B[b]
	end := n.Log.End()
	if !n.leads(b) || end == MaxLog || Set(n.ISR).Len() < int(s.C.MinISR) {
		return false
	}
	s.Written++
	n.Log[end] = message(s.Written, n.LeaderEpoch)
	m.commit(s, b)
	return true
}

// serves reports whether broker l responds to requests of follower f.
func (m *machine) serves(s *State, f, l int) bool {
	n, leader := &s.B[f], &s.B[l]
	return f != l && n.Up == 1 && leader.leads(l) && (n.Leader == int8(l) && n.LeaderEpoch == leader.LeaderEpoch || m.rules.AnyEpoch) &&
		s.C.P.Replicas.Has(int8(f)) && s.C.Stopping>>f&1 == 0
}

// fetch truncates a follower's log where it differs from the leader's, copies one message, and
// acknowledges it, all in one step. Models with Followers use request instead.
func (m *machine) fetch(s *State, f, l int) bool {
	if !m.serves(s, f, l) {
		return false
	}
	n, leader := &s.B[f], &s.B[l]
	old := *n
	was := *leader
	end := n.Log.End()
	same := uint8(0) // length of the prefix in which both logs have the same epochs
	for same < min(end, leader.Log.End()) && n.Log[same].Epoch() == leader.Log[same].Epoch() {
		same++
	}
	if m.rules.Truncates && same < end {
		clear(n.Log[same:])
		end = same
	}
	if end < leader.Log.End() {
		n.Log[end] = leader.Log[end]
		end++
	}
	leader.Has[f], leader.With[f] = end, PresentLife // acknowledged by the follower's next fetch
	m.commit(s, l)
	return *n != old || *leader != was
}

// commit advances a leader's high watermark and acknowledges the messages below it.
func (m *machine) commit(s *State, l int) {
	n := &s.B[l]
	if !m.rules.MayCommit(n, s.C.MinISR) {
		return
	}
	end := n.Log.End()
	for f, has := range n.Has {
		if f != l && m.rules.Counts(n, Set(s.C.Stopping)).Has(int8(f)) {
			end = min(end, has)
		}
	}
	if end > n.HighWatermark {
		n.HighWatermark = end
		s.Acked |= n.Log.numbers(end)
	}
}

// ask sends an AlterPartition request because a replica has caught up or is too slow.
func (m *machine) ask(s *State, l, f int) bool {
	n := &s.B[l]
	if f == l || !n.leads(l) || s.A.LeaderEpoch != 0 || n.Pending != 0 || !s.C.P.Replicas.Has(int8(f)) {
		return false
	}
	isr := n.ISR ^ 1<<f
	if isr>>f&1 == 1 {
		if !m.rules.CaughtUp(n, f) {
			return false
		}
		n.Pending = isr
	} else {
		n.Pending = n.ISR // until the controller grants the request
	}
	s.A = Alter{From: uint8(l), LeaderEpoch: n.LeaderEpoch, Current: n.Current, ISR: isr}
	for b := range MaxBrokers {
		if isr>>b&1 == 1 {
			s.A.Lives[b] = m.rules.Names(n, b)
		}
	}
	s.A.Lives[l] = PresentLife
	return true
}

// crash stops a broker's process, which may lose the end of its log.
func (m *machine) crash(s *State, b int, keep uint8) bool {
	n := &s.B[b]
	if n.Up == 0 || keep > n.Log.End() {
		return false
	}
	log := n.Log
	clear(log[keep:])
	*n = Broker{Log: log, Leader: None}
	s.Failed |= 1 << b
	return true
}
