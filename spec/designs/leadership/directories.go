package leadership

// This file models a broker with several log directories, which can start without one of them. Its stop still counts as
// clean, since it looks only at those that it has. It creates a missing replica again, empty (KAFKA-21954).
//
// Here the metadata always names the replica's directory. disks_test.go specifies how the controller keeps that true.

// loseDirectory removes the replica's directory from a broker that has stopped or crashed, and is fenced.
func (m *machine) loseDirectory(s *State, b int) bool {
	n := &s.B[b]
	if n.Up == 1 || !Set(s.C.Fenced).Has(int8(b)) {
		return false
	}
	n.Log = Log{}
	s.Failed |= 1 << b
	s.C.Offline |= 1 << b
	return true
}

// registerRetired registers a broker that has stopped cleanly, without a directory that did not hold the replica
// (KIP-1066).
func (m *machine) registerRetired(s *State, b int) bool {
	n := &s.B[b]
	if n.Clean == 0 {
		return false
	}
	if m.rules.DistrustsRetired {
		n.Clean = 0
	}
	return m.register(s, b, false)
}

// assignDirectory moves an offline replica to a working directory, before or after its broker registers
// (handleAssignReplicasToDirs). It leaves even a leader's ISR, which it may have joined with its former log.
func (m *machine) assignDirectory(s *State, b int) bool {
	c := &s.C
	if !Set(c.Offline).Has(int8(b)) {
		return false
	}
	if m.rules.DistrustsRecreated && c.P.Candidates().Has(int8(b)) {
		t := c.without(b)
		t.Stopped, t.Emptied = 1<<b, 1<<b
		m.change(s, t)
	}
	c.Offline &^= 1 << b
	m.electIfOffline(s)
	return true
}

// assignForeignDirectory models an AssignReplicasToDirs request from a second process with a broker's id. A
// controller that accepts it treats the directory as failed, and removes the healthy replica.
func (m *machine) assignForeignDirectory(s *State, b int) bool {
	if !m.rules.AnyDirectory || s.B[b].Up == 0 || !s.C.P.ISR.Has(int8(b)) {
		return false
	}
	m.change(s, s.C.without(b))
	return true
}
