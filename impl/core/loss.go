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
func (r *Replica) committed() Offset { return max(r.hwFloor, r.kept) }

// cutsCommitted reports whether a response would make a follower drop records that it knows to be
// committed, by truncation or by an unwanted snapshot. Only a leader that has lost its disk, or is
// faulty, sends one. This check comes first, and the whole response is then ignored.
func (r *Replica) cutsCommitted(m *Message) bool {
	if m.Kind != Fetch || m.Error != None || m.Epoch != r.epoch {
		return false
	}
	to := r.log.end
	switch {
	case m.Diverging.Epoch >= 0:
		to = r.log.truncationPoint(m.Diverging, m.InBatch)
		if to < 0 || to >= r.committed() {
			return false
		}
	case m.SnapshotID == NoSnapshot || r.wants(m.SnapshotID) && m.SnapshotID.End > r.kept:
		return false
	case !r.log.contains(m.SnapshotID):
		to = r.log.start // the snapshot would replace the whole log
	}
	if to < r.committed() && r.role == Follower {
		r.loss = &Loss{From: to, To: r.committed(), Leader: r.leader, Epoch: r.epoch}
	}
	return true
}
