package kraft

// grantsWrongly reports whether a step grants a vote that is not the replica's only one in that epoch, or not on
// disk. Since no stored vote may change, two grants to different candidates always violate VoteOnce, whatever the
// replica has recorded.
func grantsWrongly(old, now *Replica, sent []Msg) bool {
	for i := range sent {
		if m := &sent[i]; m.Kind == Vote && m.Response && m.Granted && !m.PreVote {
			second := old.Election.Epoch == m.Epoch && old.Election.Voted != Nobody && old.Election.Voted != m.Dst
			if second || now.Stored.Epoch != m.Epoch || now.Stored.Voted != m.Dst {
				return true
			}
		}
	}
	return false
}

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
	var blank Replica
	if r.Role != Leader && (r.EpochStart != 0 || r.End != blank.End || r.ReadRound != 0 || r.LeaderChangeWritten) {
		return false
	}
	if !r.Reading && (r.Confirmed != 0 || r.ReadOffset != 0) || r.Reading && r.Role != Leader {
		return false
	}
	if r.Role != Candidate && r.Role != Prospective && r.Granted != 0 {
		return false
	}
	return r.Role == Follower || !r.HasFetched
}

// Overlap reports whether every majority of voter set a intersects every majority of b.
func Overlap(a, b Set) bool {
	return a.Len()/2+1+b.Len()/2+1 > (a | b).Len()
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
			if CommonPrefix(&r.Disk, &leader.Log) >= hw {
				n++
			}
		} else if r.NewDirectory && voters.Has(r.ID) && leader.End[r.ID.Index()] >= hw {
			n++ // it acknowledged before its disk was lost, and that directory never votes again
		}
	}
	return n >= voters.Len()/2+1
}
