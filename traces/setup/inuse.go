package setup

import (
	"fmt"

	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/traces"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file compares what a replica does with the cluster id that its node has stored. The replica's own entries say
// which id its requests carry, whatever the setup events announce.

// started returns the state of a node whose current process has recorded its directories, or nil.
func (n *streamed) started() *state {
	if n.fresh || n.resumed || len(n.states) == 0 || n.states[0].n.Stage == clusterid.Down {
		return nil
	}
	return n.states[0]
}

// checkReplica checks the start of a replica.
func (s *Stream) checkReplica(n *streamed, it *traces.Item) {
	if now := n.started(); now != nil && now.awaitsID() {
		s.rejectEntry(it, "SetMemory", noReplicaYet, "PersistFirst")
	} else if now != nil && (now.scans || now.namesCauses) {
		s.checkIDInUse(n, it, it.Replica.Cluster)
	}
}

// checkIDInUse checks the id that a replica's requests carry from now on, which may be none.
func (s *Stream) checkIDInUse(n *streamed, it *traces.Item, id string) {
	now := n.started()
	if now == nil || now.stopped {
		return
	}
	if stored := s.v.clusterName(now.n.Mem); id != stored {
		why := fmt.Sprintf("the replica's requests carry the cluster id %s, but the node has stored %s", show(id), show(stored))
		s.rejectEntry(it, "SetMemory", why, "PersistFirst")
	}
}

// checkCandidate checks that a replica which stands for election knows its cluster, unless revision 2 excuses it.
func (s *Stream) checkCandidate(n *streamed, it *traces.Item) {
	now := n.started()
	if now == nil || now.stopped {
		return
	}
	excused := now.r2 && now.n.Role == clusterid.StaticVoter
	if now.namesCauses && !excused && !s.v.ids.Rules.MayStand(&now.n) {
		s.rejectEntry(it, "Stand", "the replica stands for election without a cluster id", "LeaderHasID")
	}
	s.v.res.Reached.ClusterID |= clusterid.VoterStands | clusterid.InitialVoterStands.If(now.n.Role == clusterid.DynamicVoter)
}

// rejectEntry rejects an entry of a replica.
func (s *Stream) rejectEntry(it *traces.Item, action, why, property string) {
	s.v.res.Verdict = traces.Rejected
	s.v.res.Rejection = &Rejection{
		File: it.File, Line: it.Line, Node: it.Node, Concern: event.ClusterID, Action: action, Why: why, Properties: []string{property},
	}
}
