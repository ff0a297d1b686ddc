package kraft

import "slices"

// The safety properties, as in docs/tla/Properties.tla. Each function must return true for all of its arguments:
//
//	r, a, b    replicas in a reachable state
//	old, now   one replica before and after a step, unless it loses its disk
//	g          the history ([Ghost]); for a step, the history before it
//
// "!p || q" reads "p implies q". Logs are stored as runs of records, so a formula over single records is in the
// comment, and TestFormulas checks that the faster code is equal to it.

// Elections (KIP-595, KIP-996).

// electionSafety holds if an epoch has at most one leader, ever.
func electionSafety(old, now *Replica, g *Ghost) bool {
	elected := now.Role == Leader && old.Role != Leader
	rival := func(s EpochStart) bool { return s.Epoch == now.Election.Epoch && s.Leader != now.ID }
	return !elected || !slices.ContainsFunc(g.Starts.all(), rival)
}

// monotonicEpoch holds if a replica's epoch never decreases, even across restarts.
func monotonicEpoch(old, now *Replica) bool { return now.Election.Epoch >= old.Election.Epoch }

// voteOnce holds if a replica never changes or forgets its vote within an epoch.
func voteOnce(old, now *Replica) bool {
	voted := old.Election.Epoch == now.Election.Epoch && old.Election.Voted != Nobody
	return !voted || now.Election.Voted == old.Election.Voted
}

// grantsStoredVote is the part of VoteOnce for each sent message: a granted vote is on disk, and is the only one of
// its epoch. Two grants to different candidates thus violate VoteOnce, whatever the replica has recorded.
func grantsStoredVote(old, now *Replica, m *Msg) bool {
	grants := m.Kind == Vote && m.Response && m.Granted && !m.PreVote
	stored := now.Stored.Epoch == m.Epoch && now.Stored.Voted == m.Dst
	second := old.Election.Epoch == m.Epoch && old.Election.Voted != Nobody && old.Election.Voted != m.Dst
	return !grants || stored && !second
}

// Logs and commits (KIP-595).

// logMatching holds if two logs with a record of the same epoch at the same offset are equal up to it:
//
//	∀ o: a.Log[o].Epoch = b.Log[o].Epoch ⇒ a.Log[0..o] = b.Log[0..o]
func logMatching(a, b *Replica) bool { return Matches(&a.Log, &b.Log) }

// uniqueEpochOffset holds if each epoch in a log begins where its leader began it. An epoch and an offset then
// identify a record and all records before it. With e = r.Log[o].Epoch, and p the epoch before offset o:
//
//	∀ o: e ≠ p ⇒ e > p ∧ g.Starts[e].Offset = o ∧ g.Starts[e].Previous = p
func uniqueEpochOffset(r *Replica, g *Ghost) bool { return g.follows(&r.Log) }

// leaderCompleteness holds if a leader has every record that was chosen in its epoch or before:
//
//	∀ o: g.ChosenIn[o] ≤ r.Election.Epoch ⇒ r.Log[0..o] = g.Chosen[0..o]
func leaderCompleteness(r *Replica, g *Ghost) bool {
	return r.Role != Leader || !missing(&r.Log, r.Election.Epoch, &g.Chosen, &g.ChosenIn)
}

// committedStable holds if no exposed record is lost. No log ends below its high watermark, and for a leader:
//
//	∀ o: g.ExposedIn[o] ≤ r.Election.Epoch ⇒ r.Log[0..o] = g.Exposed[0..o]
func committedStable(r *Replica, g *Ghost) bool {
	return r.HighWatermark <= r.Log.End() &&
		(r.Role != Leader || !missing(&r.Log, r.Election.Epoch, &g.Exposed, &g.ExposedIn))
}

// stateMachineSafety holds if two replicas have the same records below their high watermarks.
func stateMachineSafety(a, b *Replica) bool {
	hw := min(a.HighWatermark, b.HighWatermark, a.Log.End(), b.Log.End())
	return hw <= 0 || CommonPrefix(&a.Log, &b.Log) >= hw
}

// agreesWithExposed is the part of StateMachineSafety that compares a replica with the history.
func agreesWithExposed(r *Replica, g *Ghost) bool {
	hw := min(r.HighWatermark, r.Log.End(), g.Exposed.End())
	return hw <= 0 || CommonPrefix(&r.Log, &g.Exposed) >= hw
}

// highWatermarkExposed holds if no replica takes a record for committed that no leader has exposed.
func highWatermarkExposed(r *Replica, g *Ghost) bool { return r.HighWatermark <= g.Exposed.End() }

// leaderAppendOnly holds if a leader never changes or removes a record of its log.
func leaderAppendOnly(old, now *Replica) bool {
	leads := old.Role == Leader && now.Role == Leader
	return !leads || CommonPrefix(&old.Log, &now.Log) == old.Log.End()
}

// monotonicHighWatermark holds if a high watermark never decreases, except that a new process and a new leader
// begin without one.
func monotonicHighWatermark(action ActionID, old, now *Replica) bool {
	forgets := old.Role == Down || now.Role == Down || action == ActionBecomeLeader
	return forgets || now.HighWatermark >= old.HighWatermark
}

// hwSound holds if a leader commits only records that a majority has flushed.
func hwSound(q Quorum, replicas []*Replica, old, now *Replica) bool {
	commits := now.Role == Leader && now.HighWatermark > old.HighWatermark
	return !commits || flushedByMajority(q, replicas, now)
}

// flushedByMajority reports whether a majority of the current voters have flushed every record below a leader's
// high watermark, and the last of those records is of the leader's epoch.
func flushedByMajority(q Quorum, replicas []*Replica, leader *Replica) bool {
	voters := q.Voters
	if q.Dynamic {
		if last, _ := leader.Log.lastVoters(); last != 0 {
			voters = last
		}
	}
	hw := leader.HighWatermark
	if hw == 0 || hw > leader.Log.End() || leader.Log.At(hw-1).Epoch != leader.Election.Epoch {
		return false
	}
	n := 0
	for _, r := range replicas {
		if q.counts(r, voters, &leader.Log, leader.Log.End()) {
			if CommonPrefix(&r.Disk, &leader.Log) >= hw || r.floorStandsIn(leader, hw) {
				n++
			}
		} else if r.NewDirectory && voters.Has(r.ID) && leader.End[r.ID.Index()] >= hw {
			n++ // it acknowledged before its disk was lost, and that directory never votes again
		}
	}
	return n >= voters.Len()/2+1
}

// Snapshots (KIP-630). s is any snapshot that r holds.

// snapshotCovers holds if every record below the log start is in a snapshot.
func snapshotCovers(r *Replica) bool {
	covers := func(s Snapshot) bool { return s.End >= r.LogStart && s.Lacks <= 0 }
	return r.LogStart == 0 || slices.ContainsFunc(r.Snapshots.All(), covers)
}

// logContiguity holds if the log continues from the snapshot.
func logContiguity(r *Replica, s Snapshot) bool {
	return r.LogStart <= s.End && s.End <= r.Log.End() && r.epochBefore(s.End) == s.Epoch
}

// snapshotWhole holds if a snapshot has each record below its end, and no other.
func snapshotWhole(s Snapshot) bool { return s.Lacks == 0 }

// snapshotCommitted holds if a snapshot has only exposed records.
func snapshotCommitted(s Snapshot, g *Ghost) bool {
	return s.End <= g.Exposed.End() && g.Exposed.At(s.End-1).Epoch == s.Epoch
}

// monotonicLogStart holds if the log start never decreases, even across restarts, unless records are lost.
func monotonicLogStart(action ActionID, old, now *Replica) bool {
	return now.LogStart >= old.LogStart || action == ActionLoseRecords
}

// Voter sets (KIP-853).

// voterSetFromLog holds if the voter set in effect is the last one in the log, committed or not.
func voterSetFromLog(r *Replica) bool {
	last, _ := r.Log.lastVoters()
	return r.Voters == last
}

// oneChange holds if a log has at most one change of the voter set that was never exposed:
//
//	|{o ≥ CommonPrefix(r.Log, g.Exposed): r.Log[o] replaces a voter set with another}| ≤ 1
func oneChange(r *Replica, g *Ghost) bool {
	return r.Log.voterChangesFrom(CommonPrefix(&r.Log, &g.Exposed)) <= 1
}

// quorumOverlap holds for each voter set in a log and the set before it, if there is one.
func quorumOverlap(before, voters Set) bool {
	return voters != 0 && (before == 0 || Overlap(before, voters))
}

// Overlap reports whether every majority of voter set a intersects every majority of b.
func Overlap(a, b Set) bool {
	return a.Len()/2+1+b.Len()/2+1 > (a | b).Len()
}

// The form of a state, like TypeOK in TLA+. These are the three parts of RoleFieldsClear.

// roleFits reports whether r's role is consistent with its election state. A follower of itself, or of
// no replica, would wait forever. Epoch 0 has no leader.
func roleFits(r *Replica) bool {
	e := r.Election
	if e.Epoch == 0 && e.Leader != Nobody {
		return false
	}
	switch r.Role {
	case Leader, Resigned:
		return e.Leader == r.ID
	case Follower:
		return e.Leader != r.ID && e.Leader != Nobody
	case Candidate:
		return e.Leader == Nobody && e.Voted == r.ID
	case Unattached:
		return e.Leader == Nobody
	}
	return r.Role == Prospective || r.Role == Down
}

// roleFieldsClear reports whether the fields of roles that r does not have are zero.
func roleFieldsClear(r *Replica) bool {
	return (r.Role == Leader || r.EpochStart == 0 && r.End == [MaxReplicas]Offset{} && !r.LeaderChangeWritten) &&
		(r.Role == Leader || r.ReadRound == 0 && !r.Reading) &&
		(r.Reading || r.Confirmed == 0 && r.ReadOffset == 0 && r.LaterConfirmations == [MaxReplicas]uint8{}) &&
		(r.Role == Candidate || r.Role == Prospective || r.Granted == 0) &&
		(r.Role == Follower || !r.HasFetched)
}

// onlyCrashStops holds if only a fault stops a process. Nothing would restart it.
func onlyCrashStops(action ActionID, old, now *Replica) bool {
	stops := old.Role != Down && now.Role == Down
	return !stops || action.stops()
}
