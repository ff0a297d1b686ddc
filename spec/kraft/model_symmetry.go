package kraft

import "github.com/quorate/quorate/checker/contract"

// Interchangeable implements contract.Symmetric. It groups the replicas that the model configures identically. It
// distinguishes voters from observers, and compares Pre-Vote support, use of a variant, and the epochs in which a
// replica may be a candidate.
func (s *System) Interchangeable() [][]uint8 {
	m := s.model
	type part struct {
		voter, preVote, changed, changing, damaged, leads bool
		stands                                            uint64 // bit set of the epochs in which the replica may be a candidate
		scripted                                          ID     // a start gives each replica a part of its own
	}
	var parts []part
	var groups [][]uint8
	for i := range m.Size() {
		id := ID(i + 1)
		p := part{voter: m.VoterSet().Has(id), preVote: m.PreVote.Has(id), changed: s.variant.on(id), changing: m.changing().Has(id), leads: m.Formed && id == 1}
		p.damaged = m.damaged().Has(id)
		if m.Start != "" {
			p.scripted = id
		}
		for e := Epoch(1); e <= m.Epochs; e++ {
			if m.MayStand(e, id) {
				p.stands |= 1 << e
			}
		}
		at := 0
		for at < len(parts) && parts[at] != p {
			at++
		}
		if at == len(parts) {
			parts, groups = append(parts, p), append(groups, nil)
		}
		groups[at] = append(groups[at], uint8(i))
	}
	return groups
}

// renaming maps replicas to their new ids.
type renaming contract.Perm

func (p renaming) id(i ID) ID {
	if i == Nobody {
		return Nobody
	}
	return ID(p[i.Index()]) + 1
}

func (p renaming) set(s Set) Set {
	var t Set
	for i := range p {
		if id := ID(i + 1); s.Has(id) {
			t = t.With(p.id(id))
		}
	}
	return t
}

func (p renaming) offsets(by *[MaxReplicas]Offset) [MaxReplicas]Offset {
	to := *by
	for i := range p {
		to[p[i]] = by[i]
	}
	return to
}

func (p renaming) election(e Election) Election {
	e.Leader, e.Voted = p.id(e.Leader), p.id(e.Voted)
	return e
}

func (p renaming) log(l *Log) Log {
	to := *l
	runs := to.arrayRuns()
	for i := range runs {
		runs[i].Origin = p.id(runs[i].Origin)
		if v := runs[i].Voters; v != 0 {
			runs[i].Voters = p.set(v)
		}
	}
	if len(runs) > maxRuns {
		to.pack(runs)
	}
	return to
}

// PermuteProcess implements contract.Symmetric.
func (s *System) PermuteProcess(perm contract.Perm, r *Replica) Replica {
	p, to := renaming(perm), *r
	to.ID, to.Voters = p.id(r.ID), p.set(r.Voters)
	to.Log, to.Disk = p.log(&r.Log), p.log(&r.Disk)
	to.End = p.offsets(&r.End)
	to.Fetching.Contents, to.Fetching.From = p.log(&r.Fetching.Contents), p.id(r.Fetching.From)
	to.Election, to.Stored = p.election(r.Election), p.election(r.Stored)
	to.Granted, to.Confirmed = p.set(r.Granted), p.set(r.Confirmed)
	for i := range p {
		to.LaterConfirmations[p[i]] = r.LaterConfirmations[i]
	}
	return to
}

// PermuteMessage implements contract.Symmetric.
func (s *System) PermuteMessage(perm contract.Perm, m *Msg) Msg {
	p, to := renaming(perm), *m
	to.Records = p.log(&m.Records)
	to.Src, to.Dst, to.Leader = p.id(m.Src), p.id(m.Dst), p.id(m.Leader)
	return to
}

// PermuteGhost implements contract.Symmetric. ExposedIn and ChosenIn hold epochs, not replica ids.
func (s *System) PermuteGhost(perm contract.Perm, g *Ghost) Ghost {
	p, to := renaming(perm), *g
	to.Exposed, to.Chosen = p.log(&g.Exposed), p.log(&g.Chosen)
	to.ExposedIn, to.ChosenIn = p.log(&g.ExposedIn), p.log(&g.ChosenIn)
	for i := range to.Starts.list[:to.Starts.n] {
		to.Starts.list[i].Leader = p.id(to.Starts.list[i].Leader)
	}
	to.ReadFloor = p.offsets(&g.ReadFloor)
	return to
}
