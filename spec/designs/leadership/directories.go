package leadership

// This file models a broker with several log directories, which can start without the one that had the replica. Its stop still counts as
// clean, since it looks only at the directories that it has. It creates the replica again, empty (KAFKA-21954).

// loseDirectory removes the replica's directory from a broker that has stopped cleanly.
//
// If the broker has reported a failure of that directory, its registration already lacks it, and the replica stays offline until it is
// assigned. Otherwise the worst order is taken: the next process assigns the replica before it registers, which looks like a move
// between two working directories. Only its registration then shows the loss.
func (m *machine) loseDirectory(s *State, b int, isReported bool) bool {
	n := &s.B[b]
	if n.Clean != 1 {
		return false
	}
	n.Log = Log{}
	s.Failed |= 1 << b
	if isReported {
		s.C.Offline |= 1 << b
	} else {
		n.Clean = cleanWithoutDirectory
	}
	return true
}

// assignDirectory moves an offline replica to a working directory, before or after its broker registers
// (handleAssignReplicasToDirs). A member of a leader's ISR stays, since it has joined with its new log.
func (m *machine) assignDirectory(s *State, b int) bool {
	c := &s.C
	if !Set(c.Offline).Has(int8(b)) {
		return false
	}
	isEligible := c.P.ELR.Has(int8(b)) || c.P.Leader == None && c.P.ISR.Has(int8(b))
	if m.rules.DistrustsRecreated && isEligible {
		t := c.without(b)
		t.Stopped = 1 << b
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
