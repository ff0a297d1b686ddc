package recovery

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// In a model with Damages, voters lose records before the plan. A damaged voter starts with a floor (LoseRecords in package
// kraft), or is repaired from other copies, by itself or by hand. The operator never accepts a loss in a repair.

// Position is the end of a log, with the epoch of its last record.
type Position struct{ Epoch, End uint8 }

// Beyond is an offset that no log reaches.
const Beyond = maxLog + 1

func (p Position) reaches(q Position) bool {
	return p.Epoch > q.Epoch || p.Epoch == q.Epoch && p.End >= q.End
}

func (p Position) String() string {
	if p.End == Beyond {
		return fmt.Sprint("the end of epoch ", p.Epoch)
	}
	return fmt.Sprintf("offset %d of epoch %d", p.End, p.Epoch)
}

func (l Log) position() Position { return Position{l.lastEpoch(), l.End} }

// Damage is what a voter's directory has besides its log, from a loss of records until it runs with all of them again.
type Damage struct {
	// Had is the former log. Its record at offset Hole is damaged, and the others can be read, even after a cut.
	Had  Log
	Hole uint8
	// Bound is at least as up to date as Had. It is the voter's floor while the log does not reach it.
	Bound Position
	// Foreign is set if Kafka or a release without floors ran last, and will run next.
	Foreign bool
}

// DamageState is the state of a model with Damages.
type DamageState struct {
	State
	Damage [numVoters]Damage
	// Acknowledged is the end of the last commit for which each voter was counted. No node knows that.
	Acknowledged [numVoters]uint8
	Damages      uint8
}

func (s *DamageState) hasFloor(i int) bool {
	return i < numVoters && !s.Nodes[i].Log.position().reaches(s.Damage[i].Bound)
}

// Bits of the argument of Damage, beside the offset.
const (
	endUnknown Set = 1 << (numNodes + iota)
	foreign
)

// damage stops a voter, and damages one of its records.
func damage(s *DamageState, i int, hole uint8, how Set) {
	n, d := &s.Nodes[i], &s.Damage[i]
	*d = Damage{Had: n.Log, Hole: hole, Bound: n.Log.position(), Foreign: how&foreign != 0}
	if how&endUnknown != 0 {
		d.Bound = Position{n.Epoch, Beyond}
	}
	n.Log, n.Committed, n.Phase = n.Log.prefix(hole), min(n.Committed, hole), Damaged
	s.Leading &^= 1 << i
	s.Damages++
}

// readable returns the most up-to-date log of a node that some copies can put together.
func (s *DamageState) readable(i int, copies Set) Log {
	log := s.Nodes[i].Log
	if !s.hasFloor(i) {
		return log
	}
	d := s.Damage[i]
	needed := d.Had.prefix(d.Hole + 1)
	if needed == d.Had || !d.Had.newer(log) { // no later record shows what the hole was, or nothing is gained
		return log
	}
	for j := range (copies & allVoters).members {
		other := s.Damage[j]
		if s.Nodes[j].Log.contains(needed) || other.Had.contains(needed) && other.Hole != d.Hole {
			return d.Had
		}
	}
	return log
}

// showsLoss reports whether a copy may have had committed records that a log lacks, although they cannot be read.
func (m *machine) showsLoss(s *DamageState, copies Set, chosen Log) bool {
	var unknown Set
	for i := range (copies & allVoters).members {
		switch bound := s.Damage[i].Bound; {
		case chosen.position().reaches(bound):
		case bound.End == Beyond:
			unknown |= 1 << i
		case !m.rules.IgnoreKnownEnd:
			return true
		}
	}
	return unknown != 0 && !(copies &^ unknown).majorityOf(allVoters) && !m.rules.IgnoreUnknownEnd
}

// rebuild is plan, on what the copies can put together of their logs.
func (m *machine) rebuild(s *DamageState, copies Set) (violated, reached contract.Props) {
	next, complete := DamageState{State: s.State}, copies
	var given []Node
	for i := range copies.members {
		next.Nodes[i].Log = s.readable(i, copies)
		given = append(given, next.Nodes[i])
		if !next.Nodes[i].Log.position().reaches(s.Damage[i].Bound) {
			complete &^= 1 << i
		}
	}
	decision := m.rules.Decide(given, int(m.model.Margin))
	announced := decision.Announced || m.showsLoss(s, copies, decision.Chosen)
	violated, _ = m.plan(&next.State, copies, onlyA, 0, false)
	violated &^= MajorityLosesNothing.If(!complete.majorityOf(allVoters))
	for i := range copies.members {
		violated |= RebuildKeepsAcknowledged.If(!announced && !decision.Chosen.contains(s.Committed.prefix(s.Acknowledged[i])))
	}
	*s = next
	return violated, DamageAnnounced.If(announced && !decision.Announced)
}

// repair gives a stopped voter the log of a source if that reaches its bound. Otherwise the voter keeps what it can read, and
// gets a floor. With exact, it takes only the records that it had. It reports whether the command goes ahead.
func (m *machine) repair(s *DamageState, i, source int, copies Set, exact bool) bool {
	n, d := &s.Nodes[i], &s.Damage[i]
	switch log := s.readable(source, copies); {
	case !log.contains(n.Log.prefix(n.Committed)):
		return false
	case exact && (!log.contains(d.Had) || d.Bound.End == Beyond):
		return false
	case exact:
		n.Log = d.Had
	case log.position().reaches(d.Bound):
		n.Log = log
	case source != i, d.Foreign && !m.rules.RepairForeign:
		return false
	case d.Foreign, m.rules.NoFloorByHand:
		n.Log, d.Bound = log, Position{}
	default:
		n.Log = log
	}
	if epoch := n.Log.lastEpoch(); epoch > n.Epoch {
		n.Epoch, n.Leader = epoch, 0
	}
	n.Phase = Repaired
	return true
}

// undo takes back the repair of a voter that has not run since.
func (m *machine) undo(s *DamageState, i int) {
	n, d := &s.Nodes[i], &s.Damage[i]
	n.Log, n.Committed, n.Phase = d.Had.prefix(d.Hole), min(n.Committed, d.Hole), Damaged
	if m.rules.UndoForgetsEnd {
		d.Bound = n.Log.position()
	}
}

// startDamaged starts a voter after its damage. If that is not repaired, the voter cuts its log.
func (m *machine) startDamaged(s *DamageState, i int) (violated contract.Props) {
	before := *s
	s.Nodes[i].Phase = Up
	if m.rules.DiscardCutOff {
		s.Damage[i].Had = Log{}
	}
	s.dropFloor(i)
	for copies := range allVoters + 1 {
		violated |= StartKeepsRecords.If(copies.has(i) && !s.readable(i, copies).contains(before.readable(i, copies)))
	}
	return violated
}

// dropFloor forgets the damage of a running voter whose log has reached its floor.
func (s *DamageState) dropFloor(i int) {
	if i < numVoters && !s.hasFloor(i) {
		s.Damage[i] = Damage{}
	}
}

// floorsAllow reports whether a candidate's log reaches the floors of its voters. So a voter with a floor does not stand.
func (s *DamageState) floorsAllow(candidate int, votes Set) bool {
	for v := range votes.members {
		if !s.Nodes[candidate].Log.position().reaches(s.Damage[v].Bound) {
			return false
		}
	}
	return true
}

// noteAcknowledged records the voters that a leader has just counted for a commit.
func (s *DamageState) noteAcknowledged(leader *Node) {
	for v := range numVoters {
		if n := &s.Nodes[v]; n.running() && n.Epoch == leader.Epoch && n.Log.contains(leader.Log.prefix(leader.Committed)) {
			s.Acknowledged[v] = max(s.Acknowledged[v], leader.Committed)
		}
	}
}

// keepsAcknowledged reports whether a voter has the commits that it has acknowledged, or a floor that stands for them.
func (s *DamageState) keepsAcknowledged(i int) bool {
	acknowledged := s.Committed.prefix(s.Acknowledged[i])
	return s.Nodes[i].Log.contains(acknowledged) || s.hasFloor(i) && s.Damage[i].Bound.reaches(acknowledged.position())
}
