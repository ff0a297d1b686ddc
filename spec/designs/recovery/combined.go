package recovery

import "github.com/quorate/quorate/checker/contract"

// In a combined model every voter is a broker too, and a client's record creates a topic. A node has a partition of
// each topic that it knows to be committed. Partitions are next to the metadata log and may outlive it, so the plan
// sees the partitions of all nodes, but only the logs of some.

// hasTopic reports whether the log has a client's record at or after an offset.
func (l Log) hasTopic(from uint8) bool {
	for _, r := range l.Records[from:l.End] {
		if r&3 == data {
			return true
		}
	}
	return false
}

// partitions returns the nodes with a partition that the chosen log has, and those with one that it lacks.
func (m *machine) partitions(s *State, chosen Log) (kept, lost Set) {
	for i := 0; i < numVoters && m.model.Combined; i++ {
		applied := s.Nodes[i].Log.prefix(s.Nodes[i].Committed)
		shared := applied.common(chosen)
		if applied.prefix(shared).hasTopic(0) {
			kept |= 1 << i
		}
		if applied.hasTopic(shared) {
			lost |= 1 << i
		}
	}
	return kept, lost
}

// demote prepares a combined node that is no longer a voter. It must run again to serve its partitions, so the
// operator replaces its metadata log with the recovered one, in which it does not vote.
func (m *machine) demote(s *State, i int) (violated contract.Props, ok bool) {
	n := &s.Nodes[i]
	if n.Phase != Demoted {
		return 0, false
	}
	switch {
	case m.rules.WipeDirectory:
		violated = PartitionsKept.If(s.Partitions.has(i))
		*n, s.Partitions = Node{}, s.Partitions&^(1<<i)
	case m.rules.CombinedAsBroker && s.Result.contains(n.Log):
	default:
		*n = Node{Log: s.Result, Epoch: s.Result.lastEpoch()}
	}
	n.Phase = Ready
	return violated, true
}
