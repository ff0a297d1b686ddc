package repair

// nextEpoch returns the first epoch after a candidate's own in which a voter may vote.
func nextEpoch(candidate, voter *Node) uint8 {
	if voter.MayVote {
		return max(candidate.Epoch+1, voter.Epoch)
	}
	return max(candidate.Epoch, voter.Epoch) + 1
}

// elect lets a candidate win an election, with the vote of another voter.
func elect(s *State, candidate, voter int) bool {
	c, v := &s.Nodes[candidate], &s.Nodes[voter]
	epoch := nextEpoch(c, v)
	if c.Role == Damaged || v.Role == Damaged || !c.Log.position().reaches(v.Log.position()) {
		return false
	}
	follow(c, epoch)
	follow(v, epoch)
	c.Role, c.Log = Leader, c.Log.with(epoch)
	s.Votes[candidate] |= 1 << epoch
	s.Votes[voter] |= 1 << epoch
	s.Elections++
	return true
}

// follow makes a voter a follower in an epoch in which it will not vote again. A former leader flushes its log.
func follow(n *Node, epoch uint8) {
	n.Role, n.Epoch, n.MayVote, n.Acknowledged = Follower, epoch, false, [voters]uint8{}
}

// fetch lets a follower truncate what the leader lacks, and then copy, flush and acknowledge one record or the snapshot.
func fetch(s *State, follower, leader int) bool {
	f, l := &s.Nodes[follower], &s.Nodes[leader]
	if l.Role != Leader || f.Role == Damaged || f.Epoch > l.Epoch || l.Acknowledged[follower] == l.Log.End {
		return false
	}
	follow(f, l.Epoch)
	end := min(f.Log.common(l.Log)+1, l.Log.End)
	if end <= l.Snapshot {
		end, f.Snapshot = l.Snapshot, l.Snapshot
	}
	f.Log, l.Acknowledged[follower] = l.Log.prefix(end), end
	return true
}

// committedBy returns the log that a leader may commit: a majority has flushed it, and it ends in the leader's epoch.
func committedBy(l *Node) Log {
	a := l.Acknowledged
	median := max(min(a[0], a[1]), min(max(a[0], a[1]), a[2]))
	if log := l.Log.prefix(median); log.position().Epoch == l.Epoch {
		return log
	}
	return Log{}
}

// crash restarts a leader without the records of its epoch that it has not flushed.
func crash(s *State, leader int) bool {
	l := &s.Nodes[leader]
	if l.Role != Leader {
		return false
	}
	for l.Log.End > max(l.Acknowledged[leader], l.Snapshot) && l.Log.position().Epoch == l.Epoch {
		l.Log = l.Log.prefix(l.Log.End - 1)
	}
	follow(l, l.Epoch)
	s.Crashes++
	return true
}

// takeSnapshot replaces a voter's committed records by a snapshot.
func takeSnapshot(s *State, i int) bool {
	n := &s.Nodes[i]
	end := n.Log.common(s.Committed)
	if n.Role == Damaged || end <= n.Snapshot {
		return false
	}
	n.Snapshot = end
	s.Snapshots++
	return true
}
