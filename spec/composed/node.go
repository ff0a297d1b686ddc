package composed

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions in which a process's node uses its replica. steps.go offers them to the checker.

// ready reports whether a process's replica runs. Otherwise it only crashes, and handles no message.
func (s *System) ready(p *Process) bool {
	return !s.model.ClusterID || s.ids.Replicates(&p.Node) || p.Earlier != NotEarlier && p.Node.Stage == clusterid.Unknown
}

// scans reports whether a process looks for its id, and has no replica.
func (s *System) scans(p *Process) bool { return p.Earlier == NotEarlier && s.ids.Scans(&p.Node) }

// adopt makes a replica without an id take the one in its log, once that is committed and its transaction has ended. No later leader
// can then replace it. Only a static voter of revision 2 has a replica before it has an id.
func (s *System) adopt(p *Process) bool {
	n := p.node()
	if !s.ids.Adopt(&n, &n.Log, n.HighWatermark, clusterid.NoID) {
		return false
	}
	p.takeNode(n)
	return true
}

// restartNode makes a starting node read its directories, and then use its id, look for one, or exit. docs/protocol/cluster-id.md
// has the table of these cases.
func (s *System) restartNode(p *Process) {
	p.Scan, p.Peer = Scan{}, 0
	p.Earlier = NotEarlier // it now runs today's software
	n := p.node()
	if n.Log[0] == 0 && p.Stored.Epoch > 0 {
		n.Log[0] = clusterid.NewRecord(clusterid.LeaderChange, 1, 0, clusterid.NoID) // quorum-state counts as a log
	}
	hadLog := n.Log[0] != 0
	s.ids.Start(&n, 1)  // its addresses reach this cluster
	s.ids.SetMemory(&n) // at once, if no file has to be written
	if hadLog && n.Log[0] == 0 {
		s.discard(p)
	}
	p.takeNode(n)
}

// discard makes a node drop its log, its snapshots and its vote, whose cluster it cannot know.
func (s *System) discard(p *Process) {
	empty := kraft.NewReplica(p.ID, p.Version)
	empty.Log, empty.Disk = p.Log.Slice(0, 0), p.Log.Slice(0, 0)
	empty.NewDirectory = p.NewDirectory || s.rules.DiscardsDirectory
	if s.rules.DiscardsSnapshots {
		p.Held = [maxHeld]Contents{}
	} else {
		empty.LogStart, empty.Snapshots = p.LogStart, p.Snapshots
	}
	p.Replica, p.Receiving, p.Peer = empty, Contents{}, 0
	p.Controller.Loaded, p.Controller.Image = 0, bootstrap.Image{}
}
