package kraft

// This file serves code that runs replicas outside a search, such as live.Settle.

// ContextOf returns a context of its own for the actions of a replica, with that replica's rules. It is safe for
// concurrent use.
func (s *System) ContextOf(id ID) Ctx {
	c := contextOf(s.model)
	c.onMake = s.Ctx.onMake
	if s.variant.DropGuard != NoGuard {
		c.Trial = new(Trial)
	}
	s.Software(&c, id)
	return c
}

// Enlarge lifts the limit on the length of r's log.
func (r *Replica) Enlarge() { r.Log.large, r.Disk.large = 1, 1 }

// Rejoined returns the voters that a log names by their new directories.
func (q Quorum) Rejoined(l *Log) Set { return q.rejoined(l, l.End()) }

// Counts reports whether r is, by id and directory, one of the given voters of the log below end.
func (q Quorum) Counts(r *Replica, voters Set, l *Log, end Offset) bool {
	return q.counts(r, voters, l, end)
}
