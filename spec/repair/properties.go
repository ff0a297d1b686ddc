package repair

import "github.com/quorate/quorate/checker/contract"

// The properties, bit i for Properties[i].
const (
	CommittedKept contract.Props = 1 << iota
	VotesOnce
	Recovers
	RepairedWithoutLeader
	UncommittedDropped
)

// Properties lists the safety properties, followed by the reachability properties.
var Properties = []contract.Property{
	{Name: "CommittedKept", Subject: "Fetch", Doc: "a later leader, and any other voter that is up to date, has every committed record unchanged"},
	{Name: "VotesOnce", Kind: contract.Always, Subject: "Elect", Doc: "no voter votes twice in an epoch"},
	{Name: "Recovers", Subject: "Damage", Doc: "a damaged voter can repair itself if each record has an intact copy, or the other voters are intact"},
	{Name: "RepairedWithoutLeader", Kind: contract.Sometimes, Doc: "a voter repairs a record while no voter leads"},
	{Name: "UncommittedDropped", Kind: contract.Sometimes, Doc: "a voter returns without a damaged record that no majority had"},
}

// Check implements module.Spec.
func (m *machine) Check(s *State) (violated contract.Props) {
	for i := range s.Nodes {
		n := &s.Nodes[i]
		upToDate := n.Role != Damaged && n.Log.position().reaches(s.Committed.position())
		violated |= CommittedKept.If(upToDate && !n.Log.contains(s.Committed))
		violated |= Recovers.If(n.Role == Damaged && m.repairable(s, i) && !m.repairsNow(*s, i))
	}
	return violated
}

// repairable reports whether the other voters have what a damaged one needs.
func (m *machine) repairable(s *State, i int) bool {
	othersIntact, copiesExist, lostElections := true, true, 0
	for j := range s.Nodes {
		n := &s.Nodes[j]
		_, _, exists := m.rules.assemble(s, n.Log.prefix(n.tracedEnd()))
		copiesExist = copiesExist && exists
		othersIntact = othersIntact && (j == i || n.Role != Damaged)
		if n.Damage.Election {
			lostElections++
		}
	}
	return othersIntact || copiesExist && lostElections <= 1
}

// repairsNow reports whether a damaged voter has a repair after a new survey, during which nothing else happens.
func (m *machine) repairsNow(s State, i int) bool {
	m.rules.survey(&s, i)
	for source := range s.Nodes {
		for end := range s.Nodes[source].Log.End + 1 {
			if m.rules.repair(&s, i, source, end, false) {
				return true
			}
		}
	}
	return false
}
