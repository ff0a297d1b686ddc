package composed

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the cluster-id actions on top of a replica.

// ready reports whether a process's replica runs.
func (s *System) ready(p *Process) bool {
	return !s.model.ClusterID || s.ids.Replicates(&p.Node) || p.Earlier != NotEarlier && p.Node.Stage == clusterid.Unknown
}

// scans reports whether a process looks for its id, and has no replica.
func (s *System) scans(p *Process) bool { return p.Earlier == NotEarlier && s.ids.Scans(&p.Node) }

// mayStand reports whether a process knows enough to become a candidate.
func (s *System) mayStand(p *Process) bool {
	return !s.model.ClusterID || s.ids.Rules.MayStand(&p.Node) || s.ids.VotesWithoutID(&p.Node)
}

// discover emits the steps in which a node gets its cluster id (KIP-1262). It finds a committed id (Adopt), stores it
// in each directory (WriteMeta, FlushMeta), and only then uses it (SetMemory). So no crash makes it forget an id that
// it has sent.
func (s *System) discover(p *Process, out *stepList) {
	if s.scans(p) {
		s.scan(p, out)
		return
	}
	if n := &p.Node; n.Stage == clusterid.Known && n.Meta == n.Disk {
		return // none of these steps is enabled, and each would convert the log
	}
	for d := range clusterid.MaxDirs {
		s.nodeStep(p, WriteMeta, d, func(n *clusterid.Node) bool { return s.writeMeta(n, d) }, out)
		s.nodeStep(p, FlushMeta, d, func(n *clusterid.Node) bool { return s.ids.FlushMeta(n, d) }, out)
	}
	s.nodeStep(p, SetMemory, 0, s.ids.SetMemory, out)
	s.nodeStep(p, Adopt, 0, s.adoptFromLog, out)
	if s.rules.ClusterID.DrawsEarly && p.Role == kraft.Leader {
		s.nodeStep(p, Adopt, 0, func(n *clusterid.Node) bool { return s.ids.Adopt(n, &n.Log, uint8(p.Log.End()), clusterid.NoID) }, out)
	}
}

// nodeStep emits a step that changes only the node, if the action is enabled.
func (s *System) nodeStep(p *Process, a Action, arg int, action func(*clusterid.Node) bool, out *stepList) {
	next, n := *p, p.node()
	if action(&n) {
		next.takeNode(n)
		s.add(p, &next, a, arg, out)
	}
}

// writeMeta makes a node write its id to the meta.properties of a directory. Only a crash shows whether that file was
// flushed, so a model without crashes flushes it in the same step.
func (s *System) writeMeta(n *clusterid.Node, d int) bool {
	if !s.ids.WriteMeta(n, d) {
		return false
	}
	if s.model.Crashes == 0 {
		s.ids.FlushMeta(n, d)
	}
	return true
}

// adoptFromLog makes a replica without an id take the one below its high watermark, which no later leader can replace.
func (s *System) adoptFromLog(n *clusterid.Node) bool {
	return s.ids.Adopt(n, &n.Log, n.HighWatermark, clusterid.NoID)
}

// restart starts the node and the controller of a process that has crashed.
func (s *System) restart(p *Process) {
	if s.model.ClusterID {
		s.restartNode(p)
	}
	if s.model.Bootstraps && p.Controller.Meta != 0 {
		c := p.controller()
		s.boot.Start(&c, bootstrap.No)
		if to := s.rules.LoadedAtStart(p); to > c.Loaded {
			c.Loaded, c.Image = to, c.ImageAt(to)
		}
		p.takeController(c)
	}
}

// restartNode makes a starting node read its directories, and then use its id, look for one, or exit. docs/kip-1262.md
// has the table of these cases. A node of an earlier release now runs today's software.
func (s *System) restartNode(p *Process) {
	p.Scan, p.Peer, p.Earlier = Scan{}, 0, NotEarlier
	n := p.node()
	if n.Log[0] == 0 && p.Stored.Epoch > 0 && !s.rules.uncorrected {
		n.Log[0] = clusterid.NewRecord(clusterid.LeaderChange, 1, 0, clusterid.NoID) // quorum-state counts as a log
	}
	hadLog := n.Log[0] != 0
	s.ids.Start(&n, 1)
	s.ids.SetMemory(&n)
	if hadLog && n.Log[0] == 0 {
		s.discard(p)
	}
	p.takeNode(n)
}

// discard makes a node drop its log, its snapshots and its vote, whose cluster it cannot know.
func (s *System) discard(p *Process) {
	empty := kraft.NewReplica(p.ID, p.Version)
	if s.rules.uncorrected {
		empty = p.Replica
		empty.LogStart, empty.HighWatermark, empty.Voters, empty.Snapshots = 0, kraft.Unknown, 0, kraft.Snapshots{}
	}
	empty.Log, empty.Disk = p.Log.Slice(0, 0), p.Log.Slice(0, 0) // a long walk's logs keep their capacity
	empty.NewDirectory = p.NewDirectory || s.rules.DiscardsDirectory
	if s.rules.DiscardsSnapshots {
		p.Held = [maxHeld]Contents{}
	} else {
		empty.LogStart, empty.Snapshots = p.LogStart, p.Snapshots
	}
	p.Replica, p.Receiving, p.Peer = empty, Contents{}, 0
	p.Controller.Loaded, p.Controller.Image = 0, bootstrap.Image{}
}

// deliverResponse lets the replica handle a response, unless it has no id and takes the sender for a new source.
func (s *System) deliverResponse(p *Process, m *Msg, out *stepList) {
	fromLeader := m.Kind == kraft.Fetch && m.Error == kraft.NoErrorCode
	if s.rules.Source == nil || !fromLeader || p.Node.Stage != clusterid.Unknown || s.ids.VotesWithoutID(&p.Node) {
		s.handle(p, m, out)
		return
	}
	next := *p
	next.Peer = s.rules.Source(m.Src, s.connectionOf(m))
	if p.Peer == 0 || p.Peer == next.Peer {
		s.handle(&next, m, out)
		return
	}
	s.discard(&next)
	s.add(p, &next, Disconnect, 0, out)
}

// requestID returns the cluster id that the process sends in its requests.
func (s *System) requestID(p *Process) clusterid.ID {
	n := p.node()
	return s.rules.ClusterID.RequestID(&n)
}
