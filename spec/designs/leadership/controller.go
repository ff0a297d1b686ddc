package leadership

// This file models the controller's metadata changes, in the order in which Kafka writes their records. The
// parameter half omits the second batch, as if the controller were deposed before that batch was committed.

// change moves the partition to target t, adding the controller's own knowledge.
func (m *machine) change(s *State, t Target) { s.become(m.changed(&s.C.P, &s.C, t)) }

// become changes the partition's metadata. Earlier readers become stale, which is the only purpose of partition
// epochs.
func (s *State) become(p Partition) {
	if p.Epoch == s.C.P.Epoch {
		return
	}
	p.Epoch = s.C.P.Epoch
	s.C.P, s.A.Current = p, 0
	for b := range s.B {
		s.B[b].Current = 0
	}
}

func (m *machine) changed(p *Partition, c *Controller, t Target) Partition {
	t.MinISR, t.HasELR = min(int(c.MinISR), p.Replicas.Len()), m.hasELR(c)
	t.Active &^= Set(c.Offline)
	t.KeepsOffline = m.model.KeepsOffline
	return m.rules.Change(*p, t)
}

func (m *machine) hasELR(c *Controller) bool { return !m.model.NoELR && c.AwaitsELR == 0 }

// enableELR raises eligible.leader.replicas.version, which changes no partition.
func (m *machine) enableELR(s *State) bool {
	awaited := s.C.AwaitsELR == 1
	s.C.AwaitsELR = 0
	return awaited
}

// without returns the target for broker b leaving the ISR and the leadership.
func (c *Controller) without(b int) Target {
	t := c.P.Same()
	t.ISR &^= 1 << b
	t.Active = c.active() &^ (1 << b)
	return t
}

// register registers a restarted broker. Its earlier data counts as lost, unless it stopped cleanly
// (ClusterControlManager.registerBroker).
func (m *machine) register(s *State, b int, half bool) bool {
	c, n := &s.C, &s.B[b]
	if n.Up == 1 {
		return false
	}
	t := c.without(b)
	lacksDirectory := m.rules.DistrustsRecreated && Set(c.Offline).Has(int8(b))
	if (!m.rules.WasClean(n) || lacksDirectory) && m.hasELR(c) {
		t.Stopped = 1 << b
	}
	if m.rules.Removes(c, b) {
		m.change(s, t)
	}
	if half {
		return true
	}
	for other := range s.B {
		s.B[other].With[b] = min(s.B[other].With[b], EarlierLife)
	}
	s.A.Lives[b] = min(s.A.Lives[b], EarlierLife)
	c.Registered |= 1 << b
	c.Fenced |= 1 << b
	c.Stopping &^= 1 << b
	c.Unwatched &^= 1 << b
	*n = Broker{Log: n.Log, Up: 1, Leader: None}
	return true
}

// unfence lets a broker that has read its registration take part, and elects a leader where
// there is none (handleBrokerUnfenced).
func (m *machine) unfence(s *State, b int, half bool) bool {
	c, n := &s.C, &s.B[b]
	if n.Up == 0 || c.Fenced>>b&1 == 0 {
		return false
	}
	c.Fenced &^= 1 << b
	if !half {
		m.electIfOffline(s)
	}
	return true
}

// expire fences a broker whose session has expired, whether or not the broker is dead (handleBrokerFenced).
func (m *machine) expire(s *State, b int, half bool) bool {
	c := &s.C
	if !c.unfenced().Has(int8(b)) || c.Unwatched>>b&1 == 1 {
		return false
	}
	m.change(s, c.without(b))
	if !half {
		m.fence(c, b)
	}
	return true
}

func (m *machine) fence(c *Controller, b int) {
	c.Fenced |= 1 << b
	c.Stopping &^= 1 << b
}

// expireBoth fences two brokers in one step, each as if the other were still alive.
func (m *machine) expireBoth(s *State, a, b int) bool {
	c := &s.C
	if !m.rules.Together || !c.unfenced().Has(int8(a)) || !c.unfenced().Has(int8(b)) {
		return false
	}
	old := c.P
	first, second := m.changed(&old, c, c.without(a)), m.changed(&old, c, c.without(b))
	s.become(Merge(first, old, second))
	m.fence(c, a)
	m.fence(c, b)
	return true
}

// shutDown begins a broker's controlled shutdown, which first moves its leadership to other brokers
// (handleBrokerInControlledShutdown).
func (m *machine) shutDown(s *State, b int, half bool) bool {
	c, n := &s.C, &s.B[b]
	if n.Up == 0 || !c.active().Has(int8(b)) {
		return false
	}
	c.Stopping |= 1 << b
	if !half {
		m.change(s, c.without(b))
	}
	return true
}

// stop cleanly stops a broker that no longer leads, with its whole log flushed (SHUTDOWN_NOW).
func (m *machine) stop(s *State, b int) bool {
	c, n := &s.C, &s.B[b]
	if n.Up == 0 || c.Stopping>>b&1 == 0 || c.P.Leader == int8(b) {
		return false
	}
	m.change(s, c.without(b))
	m.fence(c, b)
	*n = Broker{Log: n.Log, Clean: 1, Leader: None}
	return true
}

// alter handles a leader's AlterPartition (alterPartition). After a refusal, the leader keeps its previous ISR.
func (m *machine) alter(s *State) (accepted, ok bool) {
	c, a := &s.C, s.A
	if a.LeaderEpoch == 0 {
		return false, false
	}
	s.A = Alter{}
	from := int8(a.From)
	isr := Set(a.ISR)
	accepted = m.rules.IsLatest(&c.P, &a) && from == c.P.Leader && isr.Has(from) && isr&^c.P.Replicas == 0
	for b := range MaxBrokers {
		accepted = accepted && (!isr.Has(int8(b)) || m.rules.MayJoin(c, b, a.Lives[b]))
	}
	if !accepted {
		if n := &s.B[from]; n.LeaderEpoch == a.LeaderEpoch {
			n.Pending = 0
		}
		return false, true
	}
	t := c.P.Same()
	t.ISR, t.Active, t.Recovered = isr, c.active(), true
	for b := range s.B {
		if s.B[b].Up == 1 {
			s.Failed &^= uint8(isr&^c.P.ISR) & (1 << b)
		}
	}
	m.change(s, t)
	return true, true
}

// reassign changes the partition's replicas (changePartitionReassignment).
func (m *machine) reassign(s *State, to Set) bool {
	c := &s.C
	if to == c.P.Replicas&^c.P.Removing {
		return false
	}
	t := c.P.Same()
	t.Active = c.active()
	m.change(s, m.rules.Reassign(&c.P, t, to))
	return true
}

// prefer models the timer that elects preferred replicas (maybeBalancePartitionLeaders).
func (m *machine) prefer(s *State) bool {
	c := &s.C
	if c.P.Leader == c.P.Replicas.First() {
		return false
	}
	t := c.P.Same()
	t.Active, t.Election = c.active(), Preferred
	old := c.P
	m.change(s, t)
	done := c.P != old || c.Owes == 1
	c.Owes = 0
	return done
}

// setMinISR changes the topic's min.insync.replicas. Brokers learn the new value immediately, together with all
// earlier metadata. A broker that keeps using the old value for a while is not modelled.
func (m *machine) setMinISR(s *State, to uint8) bool {
	c := &s.C
	if c.MinISR == to {
		return false
	}
	for b := range m.model.Brokers {
		m.learn(s, b)
	}
	c.MinISR = to
	s.Least = min(s.Least, to)
	kept := c.P.Leader == None && m.model.KeepsOffline && !m.rules.ClearsOffline
	if p := c.P; m.rules.ClearsELR && !kept && (p.ELR != 0 || p.Last != None) {
		p.ELR, p.Last = 0, None // ClearElrRecord clears both; see docs/findings.md
		p.Epoch++
		s.become(p)
	}
	return true
}

// interrupt follows the first half of an operation. With Resumes, the next controller derives the missing changes
// from the metadata, before it decides anything else. A fencing or registration leaves no mark until it is complete,
// so its cause has to repeat it.
func (m *machine) interrupt(s *State) {
	c := &s.C
	if !m.model.Resumes {
		c.Owes = 1
		return
	}
	for b := range m.model.Brokers {
		if Set(c.Stopping).Has(int8(b)) {
			m.change(s, c.without(b))
		}
	}
	m.electIfOffline(s)
}

func (m *machine) electIfOffline(s *State) {
	if s.C.P.Leader == None {
		t := s.C.P.Same()
		t.Active = s.C.active()
		m.change(s, t)
	}
}

// depose fails over to another active controller, which starts a session for each unfenced broker.
func (m *machine) depose(s *State) bool {
	if m.rules.Watches {
		return false // the failover would lose no in-memory state
	}
	s.C.Unwatched = uint8(s.C.unfenced())
	return true
}
