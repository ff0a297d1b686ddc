package composed

import (
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the cluster-id actions on top of a replica.

// ready reports whether a process's replica runs: meta.properties must exist and not be in the middle of a write.
func (s *System) ready(p *Process) bool {
	return !s.model.ClusterID || p.Node.Stage == clusterid.Unknown || p.Node.Stage == clusterid.Known
}

// discover emits the cluster-id steps of a process.
func (s *System) discover(p *Process, out *stepList) {
	by := func(a Action, arg int, step func(n *clusterid.Node) bool) {
		next, n := *p, p.node()
		if step(&n) {
			next.takeNode(n)
			s.add(p, &next, a, arg, out)
		}
	}
	for d := range clusterid.MaxDirs {
		by(WriteMeta, d, func(n *clusterid.Node) bool {
			if !s.ids.WriteMeta(n, d) {
				return false
			}
			if s.model.Crashes == 0 {
				s.ids.FlushMeta(n, d) // no observable step can occur in between
			}
			return true
		})
		by(FlushMeta, d, func(n *clusterid.Node) bool { return s.ids.FlushMeta(n, d) })
	}
	by(SetMemory, 0, s.ids.SetMemory)
	by(Adopt, 0, func(n *clusterid.Node) bool {
		return s.ids.Adopt(n, &n.Log, n.HighWatermark, clusterid.NoID)
	})
}

// restart starts the node and the controller of a process that has crashed.
func (s *System) restart(p *Process) {
	if s.model.ClusterID {
		n := p.node()
		dropped := len(p.Log.Runs()) > 0
		s.ids.Start(&n, 1)
		s.ids.SetMemory(&n)
		if dropped = dropped && n.Log == (clusterid.Log{}); dropped {
			s.discard(p)
		}
		p.takeNode(n)
	}
	if s.model.Bootstraps && p.Controller.Meta != 0 {
		c := p.controller()
		s.boot.Start(&c, 0)
		if to := s.rules.LoadedAtStart(p); to > c.Loaded {
			c.Loaded, c.Image = to, c.ImageAt(to)
		}
		p.takeController(c)
	}
}

// discard makes a node without an id drop its log and snapshots, whose cluster it cannot know. It keeps its
// election state.
func (s *System) discard(p *Process) {
	start := p.LogStart
	p.Log, p.Disk, p.LogStart, p.HighWatermark, p.Voters = kraft.Log{}, kraft.Log{}, 0, kraft.Unknown, 0
	if s.rules.DiscardsSnapshots {
		p.Snapshots, p.Held = kraft.Snapshots{}, [maxHeld]Contents{}
	} else {
		p.LogStart = start
	}
}

// requestID returns the cluster id that the process sends in its requests.
func (s *System) requestID(p *Process) clusterid.ID {
	n := p.node()
	return s.rules.ClusterID.RequestID(&n)
}
