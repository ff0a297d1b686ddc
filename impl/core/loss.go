package core

// Loss describes committed records that a leader has asked this replica to drop. A majority always holds
// the committed records and elects only a replica that has them. So a majority has lost its disks, or
// consists of replicas that were not voters at the time of the commit.
type Loss struct {
	// From is the requested truncation offset, and To is the end of the records known to be committed.
	From, To Offset
	Leader   ReplicaID
	Epoch    Epoch
}

// Loss returns the committed records that a leader has asked this replica to drop, or nil. The replica
// ignores such responses, so it keeps the records and never follows that leader.
func (r *Replica) Loss() *Loss { return r.loss }

// committed returns the highest offset that this process or an earlier process knew to be committed.
func (r *Replica) committed() Offset { return max(r.highestHW, r.savedCommit) }

// cutsCommitted reports whether a Fetch response must be ignored, because it would drop records that this replica knows to
// be committed, or offers a snapshot that it must not take. Only a leader that has lost its disk, or is faulty, sends one.
// If committed records are at stake, it records the Loss.
func (r *Replica) cutsCommitted(m *Message) bool {
	if m.Kind != Fetch || m.Error != None || m.Epoch != r.epoch {
		return false // such a response changes no log
	}
	switch {
	case m.Diverging.Epoch >= 0:
		to := r.log.truncationPoint(m.Diverging, m.InBatch)
		if to < 0 || to >= r.committed() { // handleFetchResponse refuses a negative offset
			return false
		}
		r.noteLoss(to)
		return true
	case m.SnapshotID == NoSnapshot:
		return false
	case r.wants(m.SnapshotID) && m.SnapshotID.End > r.savedCommit: // it covers all records known to be committed
		return false
	case r.log.contains(m.SnapshotID): // it would only replace the log by a prefix of it
		return true
	}
	r.noteLoss(r.log.start) // the snapshot would replace the whole log
	return true
}

// noteLoss records that this follower's leader lacks the committed records from an offset on, if there are any.
func (r *Replica) noteLoss(from Offset) {
	if from < r.committed() && r.role == Follower {
		r.loss = &Loss{From: from, To: r.committed(), Leader: r.leader, Epoch: r.epoch}
	}
}
