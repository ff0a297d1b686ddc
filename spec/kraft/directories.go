package kraft

// Directories (KIP-853 "Replica Key"). A voter set identifies each voter by id and directory, and a node that has
// lost its disk has a new directory. It is therefore not a voter until its old entry is removed and it is added
// again. The leader's knowledge of the old directory does not apply to it.
//
// A node has two directories at most: its first, and a new one ([Replica.NewDirectory]). Records
// have no room for them. The first set names first directories, and where voters rejoin
// ([Ctx.Rejoins]) each record that adds one names its new directory.

// rejoined are the voters that a log, up to an offset, names by their new directories.
func (q Quorum) rejoined(l *Log, end Offset) (added Set) {
	if !q.Rejoins {
		return 0
	}
	l.eachVoters(func(was, now Set, at Offset) bool {
		if at < end && was != 0 {
			added |= now &^ was
		}
		return true
	})
	return added
}

// counts reports whether r is one of the voters that a log has up to an offset, by id and directory.
func (q Quorum) counts(r *Replica, voters Set, l *Log, end Offset) bool {
	return voters.Has(r.ID) && r.NewDirectory == q.rejoined(l, end).Has(r.ID)
}

// knowsAnew reports whether r knows a replica by its new directory.
func (c *Ctx) knowsAnew(r *Replica, id ID) bool {
	return c.Rejoins && c.Quorum().rejoined(&r.Log, r.Log.End()).Has(id)
}

// knowsOwnDirectory reports whether r's voter set means r's directory by r's id. A static set means any.
func (c *Ctx) knowsOwnDirectory(r *Replica) bool {
	return r.NewDirectory == c.knowsAnew(r, r.ID) || c.awaitsUpgrade(r)
}

// forgetDirectory drops the leader's knowledge of the old directory when it adds a new one.
func (c *Ctx) forgetDirectory(r *Replica, id ID) {
	if c.Rejoins && r.Role == Leader {
		r.End[id.Index()] = Unknown
		r.Confirmed &^= SetOf(id)
	}
}
