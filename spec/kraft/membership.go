package kraft

// Membership (KIP-853). The voter set is a record in the log, and a leader changes it by one voter at a time. A set
// takes effect at a replica as soon as its record is in the log, committed or not, and is reverted if the record is
// truncated. Two successive sets may therefore be in effect at different replicas. That is safe, since their
// majorities intersect. More than two sets would not be safe, which the guards of a change prevent.
//
// A node that has lost its disk is a new replica (directories.go). Requests for changes come from the environment.
// A leader's prior checks of a new voter, that it has caught up and supports the version, affect only progress.

// AddVoter: a leader adds a replica to the voter set. The new set decides from this record
// on, also whether this record is committed. Its own epoch has to be committed first: another
// leader may have another change under way, of which this one knows nothing, and its
// majority need not meet that of this change (raft-dev 2015). KIP-853 "AddRaftVoter";
// AddVoterHandler.
func AddVoter(c *Ctx, r *Replica, a Args, _ *Outbox) bool {
	if !c.mayChange(r) ||
		!c.Require(NotInVoterSet, a.Voter != Nobody && !c.VoterSet(r).Has(a.Voter)) {
		return false
	}
	c.forgetDirectory(r, a.Voter)
	c.appendVoters(r, c.Rules.With(r, c.Rules.Base(c, r), a.Voter))
	return true
}

// RemoveVoter removes a replica, possibly the leader itself, from the voter set. A removed leader keeps leading,
// without counting towards majorities, until the record is committed, since no other replica is sure to have it.
// KIP-853 "RemoveRaftVoter"; RemoveVoterHandler.
func RemoveVoter(c *Ctx, r *Replica, a Args, _ *Outbox) bool {
	if !c.mayChange(r) ||
		!c.Require(InVoterSet, c.VoterSet(r).Has(a.Voter)) ||
		!c.Require(NotLastVoter, c.VoterSet(r) != SetOf(a.Voter)) {
		return false
	}
	c.appendVoters(r, c.Rules.Without(r, c.Rules.Base(c, r), a.Voter))
	return true
}

// UpdateVoter: a leader rewrites how a voter is reached and which versions it knows. The
// set stays as it is, and so does every majority; it is a change like others nevertheless,
// so that there is one at a time. KIP-853 "UpdateRaftVoter"; UpdateVoterHandler.
func UpdateVoter(c *Ctx, r *Replica, a Args, _ *Outbox) bool {
	if !c.mayChange(r) ||
		!c.Require(InVoterSet, c.VoterSet(r).Has(a.Voter)) {
		return false
	}
	c.appendVoters(r, c.VoterSet(r))
	return true
}

// mayChange are the guards that all changes have in common.
func (c *Ctx) mayChange(r *Replica) bool {
	return c.Require(IsLeader, r.Role == Leader) &&
		c.Require(EpochCommitted, c.Rules.MayChange(r)) &&
		c.Require(IsDynamic, !c.awaitsUpgrade(r)) &&
		c.Require(NoUncommittedChange, c.Rules.ChangeCommitted(r))
}

// appendVoters: a leader writes a voter set.
func (c *Ctx) appendVoters(r *Replica, voters Set) {
	run := ownRun(r, KRaftVoters, 1)
	run.Voters = voters
	r.Log.Append(run)
	c.takeVoters(r, Appended)
}

// Happened is an event at a replica that may change its effective voter set.
type Happened uint8

// The events. The protocol does not react to a change of the high watermark.
const (
	Appended Happened = iota
	Truncated
	Installed // a snapshot in place of the log
	Started
	Committed
)

// takeVoters brings the set in force up to date. KRaftControlRecordStateMachine. A quorum that
// is not dynamic keeps that with which it began, also when a replica starts.
func (c *Ctx) takeVoters(r *Replica, after Happened) {
	if c.Dynamic || after == Started {
		r.Voters = c.Rules.VotersFrom(r, after)
	}
}

// VotersFrom is the set of the last record in the log, or in the snapshot that the log goes
// on from.
func VotersFrom(r *Replica, after Happened) Set {
	if after == Committed {
		return r.Voters
	}
	voters, _ := r.Log.lastVoters()
	return voters
}

// electable: a voter may stand; and so may a replica that a change takes out of the set of
// which it does not know that it is committed. It may be the only one that has the record:
// those that are left do not elect each other without it, since its log is longer. Its own
// vote does not count then. Kafka lets voters stand alone, and has such a quorum without a
// leader for ever (docs/divergence.md). Ongaro 2014, 4.2.2.
func electable(c *Ctx, r *Replica) bool {
	if !c.knowsOwnDirectory(r) {
		return false
	}
	if c.IsVoter(r) {
		return true
	}
	voters, at := r.Log.lastVoters()
	if at < r.HighWatermark {
		return false
	}
	for at >= 0 {
		was, before := r.Log.VotersBelow(at)
		if was != voters {
			return was.Has(r.ID)
		}
		at = before
	}
	return false
}

// lastVoters is the set of the last KRaftVoters record, and where that is; no set, at
// Unknown, if there is none.
func (l *Log) lastVoters() (Set, Offset) { return l.VotersBelow(l.end) }

// VotersBelow is lastVoters of the log up to an offset.
func (l *Log) VotersBelow(o Offset) (Set, Offset) {
	end, runs := l.end, l.tail()
	var p *past
	if l.more != nil {
		p = l.more.past
	}
	for {
		for i := len(runs) - 1; i >= 0; i-- {
			at := end - Offset(runs[i].Count)
			if runs[i].Kind == KRaftVoters && at < o {
				return runs[i].Voters, min(end, o) - 1
			}
			end = at
		}
		if p == nil {
			return 0, Unknown
		}
		if p.end <= o {
			return p.voters, p.votersAt
		}
		runs, p = p.runs, p.below
	}
}

// cutsBatch reports whether an offset lies within the batch in which a leader writes the voter
// set, behind its LeaderChange or as an upgrade: nobody ever has a part of a batch.
func (l *Log) cutsBatch(o Offset) bool {
	if l.more != nil || o <= 0 || o >= l.end {
		return false
	}
	at := Offset(0)
	for i, r := range l.runs[:l.n] {
		switch {
		case at == o:
			return r.Kind == KRaftVersion && r.Voters == 0 || r.Kind == KRaftVoters && i > 0 && l.runs[i-1].Kind == KRaftVersion
		case at > o:
			return false
		}
		at += Offset(r.Count)
	}
	return false
}
