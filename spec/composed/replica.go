package composed

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the parts that a process adds to the actions of its replica. Each runs in the same step, after the replica's
// part, and the step is taken only if both are enabled.

// stand lets a replica take BecomeProspective or BecomeCandidate, which is a, only if its node has a cluster id. With that
// id, a leader refuses the nodes of other clusters. In revision 2, the static voters must elect a leader before there is an id.
func (s *System) stand(p *Process, a Action) bool {
	return s.require(a, knowsID, !s.model.ClusterID || s.ids.Rules.MayStand(&p.Node) || s.ids.VotesWithoutID(&p.Node))
}

// append lets a replica take a client's record only once its controller is active, so that the record follows the bootstrap.
func (s *System) append(p *Process) bool {
	return s.require(actionAppend, servesClients, s.isActive(p))
}

// addVoter lets a leader add only a controller that has fetched from it. Kafka's leader does not ask whether that has a
// cluster id.
func (s *System) addVoter(p *Process, voter kraft.ID) bool {
	return s.require(actionAddVoter, hasFetched, voter == p.ID || p.End[voter.Index()] != kraft.Unknown) &&
		s.require(actionAddVoter, isController, s.model.isController(voter))
}

// takeSnapshot gives the replica's new snapshot its contents, including the cluster id. A controller writes one only of
// the records that it has replayed, after the bootstrap and outside a transaction, because a snapshot cannot be aborted.
// See KIP-630 and KIP-868.
func (s *System) takeSnapshot(p *Process, end uint8) bool {
	if !s.model.Bootstraps {
		p.hold(s.snapshotOf(p, end, end))
		return true
	}
	c := p.controller()
	image := c.ImageAt(c.Loaded)
	if !s.require(actionTakeSnapshot, controllerRuns, p.controls()) ||
		!s.require(actionTakeSnapshot, endsAtLoaded, end == s.rules.SnapshotEnd(p)) ||
		!s.require(actionTakeSnapshot, stateIsStable, s.rules.Bootstrap.MaySnapshot(image)) {
		return false
	}
	p.hold(s.snapshotOf(p, end, c.Loaded))
	return true
}

// snapshotOf returns a snapshot that is named after the offset end, and has the effect of the records below replayed.
func (s *System) snapshotOf(p *Process, end, replayed uint8) Contents {
	contents, records := p.contents(replayed), ids(&p.Log)
	contents.End = end
	contents.ID = s.rules.ClusterID.SnapshotID(clusterid.ImageOf(&records, 0, replayed, clusterid.Image{}))
	return contents
}

// installSnapshot makes a follower's state machine load the snapshot that has replaced its log, because the records that
// it has not replayed are gone. See KIP-630.
func (s *System) installSnapshot(p *Process) bool {
	p.Held = [maxHeld]Contents{}
	p.hold(p.Receiving)
	if !p.controls() {
		return true
	}
	c := p.controller()
	if c.Phase != bootstrap.Standby {
		c.Leading = bootstrap.Yes // the controller's own belief, which is stale
	}
	s.boot.LoadSnapshot(&c)
	p.takeController(c)
	return true
}

// crash is a power loss, in which the replica, the controller and the node may each lose unflushed data. way and undone
// select the losses of the last two.
func (s *System) crash(p *Process, way, undone int) bool {
	p.Receiving, p.Claimed = Contents{}, 0
	if s.model.Bootstraps && p.controls() {
		c := p.controller()
		if !s.boot.Crash(&c, way) {
			return false
		}
		p.takeController(c)
	}
	if s.model.ClusterID {
		n := p.node()
		if !s.ids.Crash(&n, undone) {
			return false
		}
		p.takeNode(n)
	}
	return true
}

// restart starts the node and the controller of a process that has crashed. The high watermark is not stored, so the
// state machine has only its snapshot.
func (s *System) restart(p *Process) bool {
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
	return true
}

// accepts reports whether a replica handles the message m in its action a. It compares a request's cluster id with its own,
// so that a node of another cluster gets no vote and counts towards no majority. See KafkaRaftClient.hasValidClusterId.
func (s *System) accepts(p *Process, m *Msg, a Action) bool {
	return !s.model.ClusterID || m.Response || s.require(a, sameCluster, !s.rules.Refuses(p.Node.Mem, m))
}

// refuse answers a request that the replica does not accept with INCONSISTENT_CLUSTER_ID. The receiver changes nothing and
// keeps running. The sender only tries again, so the response is not modelled.
func (s *System) refuse(p *Process) bool {
	if s.rules.ExitsOnRefusal {
		s.end(p)
	}
	return true
}

// complete adds the cluster id to a request that the replica sends, and the contents to the last part of a snapshot.
func (s *System) complete(p *Process, m *Msg) {
	if !m.Response && s.model.ClusterID {
		n := p.node()
		m.ID = s.rules.ClusterID.RequestID(&n)
		if s.rules.ReplicatesAnonymously {
			m.Anonymous = m.ID == clusterid.NoID
		}
	}
	if m.Kind == kraft.FetchSnapshot && m.Response && m.Records.End() > 0 {
		for _, c := range p.Held {
			if c.End != 0 && kraft.Offset(c.End) == m.Snapshot.End {
				m.Contents = c
			}
		}
	}
}

// receive keeps the contents of a snapshot whose last part the replica has just handled. hadAll is set if it had that part before.
func (p *Process) receive(m *Msg, hadAll bool) {
	switch f := &p.Fetching; {
	case f.Snapshot.End == 0 || f.Contents.End() == 0:
		p.Receiving = Contents{}
	case m.Response && m.Kind == kraft.FetchSnapshot && !hadAll:
		p.Receiving = m.Contents
	}
}
