package repair

// How a voter stopped before its first damage.
const (
	stoppedCleanly = iota
	crashedIdle    // its recovery point is at the end of its log, but it cannot know that
	crashedBusy    // its recovery point is stale
	stops
)

// What is damaged. The values from damagedRecord on add the offset of a record.
const (
	damagedSnapshot = iota
	damagedElection
	damagedPoint
	damagedRecord
	damageKinds = damagedRecord + maxLog
)

// damage stops a voter if it runs, and damages one of its files. A cut or a missing segment is damage to several records.
// Any repair in progress starts again.
func damage(s *State, i, stop, kind int) bool {
	n := &s.Nodes[i]
	switch {
	case n.Role != Damaged:
		n.Role, n.Acknowledged = Damaged, [voters]uint8{}
		n.Damage = Damage{Point: n.Log.End, Exact: stop == stoppedCleanly}
		if stop == crashedBusy {
			n.Damage.Point = 0
		}
	case stop != stoppedCleanly:
		return false
	}
	d, before := &n.Damage, n.Damage
	switch kind {
	case damagedSnapshot:
		d.Snapshot = n.Snapshot > 0
	case damagedElection:
		d.Election = true
	case damagedPoint:
		d.Point, d.Exact, d.NoPoint = 0, false, true
	default:
		if offset := uint8(kind - damagedRecord); offset >= n.Snapshot && offset < n.Log.End {
			d.Records |= 1 << offset
		}
	}
	n.Survey = Survey{}
	s.Damages++
	return *d != before
}

// cutSilently removes the last record of a voter that crashes, above its recovery point and without a remainder.
// Nothing distinguishes that from a record that was never written.
func cutSilently(s *State, i int) bool {
	n := &s.Nodes[i]
	if n.Role == Damaged || n.Log.End == n.Snapshot {
		return false
	}
	follow(n, n.Epoch)
	n.Log = n.Log.prefix(n.Log.End - 1)
	s.Damages++
	return true
}

// reads reports whether a voter has an intact copy of a record of its log, outside its snapshot.
func (n *Node) reads(offset uint8) bool {
	return offset >= n.Snapshot && offset < n.Log.End && n.Damage.Records>>offset&1 == 0
}

// tracedEnd returns the end of the part of its log that a voter knows it had.
func (n *Node) tracedEnd() uint8 {
	end := n.Log.End
	for end > max(n.Snapshot, n.Damage.Point) && !n.reads(end-1) {
		end--
	}
	return end
}

// looksTorn reports whether an interrupted write could explain all of a voter's damage.
func (n *Node) looksTorn() bool {
	d := n.Damage
	onlyRecords := !d.Snapshot && !d.Election && !d.NoPoint
	return onlyRecords && !d.Exact && d.Records&(1<<n.tracedEnd()-1) == 0
}

// leavesTrace reports whether some voter knows that its log has reached the committed position.
func leavesTrace(s *State) bool {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.Log.prefix(n.tracedEnd()).position().reaches(s.Committed.position()) {
			return true
		}
	}
	return false
}
