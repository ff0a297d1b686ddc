package recovery

import "github.com/quorate/quorate/checker/contract"

// elect makes a node the leader of a new epoch with the votes of a majority of the voters in its
// own log. As in KIP-853, a node votes even for a candidate that is not among its own voters.
func elect(s *State, candidate int, votes Set) bool {
	c := &s.Nodes[candidate]
	voters := c.Log.voters()
	if !voters.has(candidate) || !votes.has(candidate) || votes&^voters != 0 || votes.size() != voters.size()/2+1 {
		return false
	}
	epoch := uint8(0)
	for v := range votes.members {
		if n := &s.Nodes[v]; !n.running() || n.Log.newer(c.Log) {
			return false
		}
		epoch = max(epoch, s.Nodes[v].Epoch+1)
	}
	for v := range votes.members {
		s.Nodes[v].Epoch, s.Nodes[v].Leader = epoch, 1<<candidate
	}
	s.Leading = s.Leading&^votes | 1<<candidate
	c.Log.append(record(epoch, candidate, leaderChange))
	return true
}

// write appends a client's record on a leader.
func write(s *State, leader int) bool {
	if s.Leading.has(leader) {
		s.Nodes[leader].Log.append(record(s.Nodes[leader].Epoch, leader, data))
	}
	return s.Leading.has(leader)
}

// fetch makes a follower truncate, or copy one record. Like the protocol, it compares only the
// follower's last epoch and end offset with the leader's log.
func fetch(s *State, follower, leader int) (violated contract.Props, ok bool) {
	f, l := &s.Nodes[follower], &s.Nodes[leader]
	if follower == leader || !s.Leading.has(leader) || !f.running() || f.Epoch > l.Epoch {
		return 0, false
	}
	before := *f
	violated = OneLeaderPerEpoch.If(f.Epoch == l.Epoch && f.Leader != 0 && f.Leader != l.Leader)
	f.Epoch, f.Leader = l.Epoch, l.Leader
	s.Leading &^= 1 << follower

	shared := l.Log.upToEpoch(f.Log.lastEpoch())
	if shared.lastEpoch() == f.Log.lastEpoch() && shared.End >= f.Log.End {
		if f.Log.End < l.Log.End {
			f.Log.append(l.Log.Records[f.Log.End])
		}
		f.Committed = max(f.Committed, min(l.Committed, f.Log.End))
		return violated, *f != before
	}
	kept := f.Log.upToEpoch(shared.lastEpoch()).prefix(shared.End)
	if kept.End < f.Committed {
		// The node exits, which the plan allows only for a voter that should have stayed down.
		violated |= NoCommittedCut.If(f.Phase != Returned)
		f.Phase = Gone
		return violated, true
	}
	f.Log = kept
	return violated, true
}

func (l Log) upToEpoch(epoch uint8) Log {
	for l.lastEpoch() > epoch {
		l = l.prefix(l.End - 1)
	}
	return l
}

// commit advances a leader's high watermark to the last record of its epoch that a majority has.
func commit(s *State, leader int) (violated contract.Props, ok bool) {
	l := &s.Nodes[leader]
	for end := l.Log.End; s.Leading.has(leader) && end > l.Committed && l.Log.Records[end-1].Epoch() == l.Epoch; end-- {
		var have Set
		for v := range allVoters.members {
			if n := &s.Nodes[v]; n.running() && n.Epoch == l.Epoch && n.Leader == l.Leader && n.Log.End >= end && n.Log.Records[end-1].Epoch() == l.Epoch {
				have |= 1 << v
			}
		}
		if !have.majorityOf(l.Log.voters()) {
			continue
		}
		l.Committed = end
		committed := l.Log.prefix(end)
		if s.Committed.contains(committed) {
			return 0, true
		}
		violated = OneHistory.If(!committed.contains(s.Committed))
		s.Committed = committed
		return violated, true
	}
	return 0, false
}
