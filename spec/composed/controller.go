package composed

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions of the state machine on top of a replica.

// control lists the steps of a process's controller. Replay and the deletions are those of package bootstrap.
func (s *System) control(p *Process, out *stepList) {
	if !s.model.LazyStandbys || p.Role == kraft.Leader && s.model.Snapshots > 0 {
		s.controllerStep(p, Replay, func(c *bootstrap.Controller) bool { return s.boot.Replay(c, p.known()) }, out)
	}
	s.claim(p, out)
	s.stepDown(p, out)
	s.activate(p, out)
	s.appendChunk(p, out)
	if s.model.Snapshots > 0 {
		s.controllerStep(p, DeleteZero, s.boot.DeleteZero, out)
	}
	if s.model.Snapshots > 0 && p.Controller.Legacy != bootstrap.NoContent {
		s.controllerStep(p, DeleteLegacy, s.boot.DeleteLegacy, out)
	}
}

// controllerStep emits a step that changes only the controller, if the action is enabled.
func (s *System) controllerStep(p *Process, a Action, action func(*bootstrap.Controller) bool, out *stepList) {
	next, c := *p, p.controller()
	if action(&c) {
		next.takeController(c)
		s.add(p, &next, a, 0, out)
	}
}

// stepDown notifies the state machine that its leadership has ended, at any time after the replica has learned that.
// It drops the effect of its uncommitted records, which the next leader may lack. See QuorumController.renounce.
func (s *System) stepDown(p *Process, out *stepList) {
	hasClaimed := p.Controller.Phase != bootstrap.Standby && p.Controller.Phase != bootstrap.Fatal
	if !hasClaimed || p.leadsClaimedEpoch() {
		return
	}
	next, c := *p, p.controller()
	c.Leading = bootstrap.Yes // the controller's own belief, which is stale
	s.boot.StepDown(&c)
	next.takeController(c)
	s.add(p, &next, StepDown, 0, out)
}

// claim notifies a leader's state machine that it leads, once the first record of its epoch is committed. The state
// machine has then replayed every earlier record, so it knows whether there is a bootstrap. See QuorumController.claim.
func (s *System) claim(p *Process, out *stepList) {
	next, c := *p, p.controller()
	if !s.boot.Claim(&c, p.known()) {
		return
	}
	next.takeController(c)
	next.Claimed = uint8(p.Election.Epoch)
	s.add(p, &next, Claim, 0, out)
}

// activate makes a state machine that has claimed decide which records to write (KIP-1170). If the bootstrap's
// metadata.version supports cluster ids but the bootstrap has none, no node could ever learn the id. The process then
// exits, unless it may draw an id (revision 2 of KIP-1262).
func (s *System) activate(p *Process, out *stepList) {
	next, c := *p, p.controller()
	if !s.boot.Activate(&c) {
		return
	}
	lacksID := s.model.ClusterID && knowsIDs(c.Source) && idIn(c.Source) == clusterid.NoID
	needsID := s.rules.NeedsID && !s.ids.VotesWithoutID(&p.Node)
	if c.Writes == bootstrap.Yes && lacksID && needsID {
		s.boot.Fail(&c)
		s.end(&next)
	}
	next.takeController(c)
	s.add(p, &next, Activate, 0, out)
}

// end stops a replica's process. That is no power loss, so all its records reach the disk.
func (s *System) end(p *Process) {
	c := s.replicas.ContextOf(p.ID)
	p.Disk = p.Log
	c.Crash(&p.Replica, kraft.Args{}, nil) // it keeps all that is durable, such as a floor
	p.Receiving, p.Claimed = Contents{}, 0
}

// appendChunk makes an activating state machine submit its next batch. The replica accepts it only while it leads the
// claimed epoch, since another leader may have written a bootstrap after that. See RaftClient.prepareAppend.
func (s *System) appendChunk(p *Process, out *stepList) {
	c := p.controller()
	if !s.rules.MayAppend(p) || !s.boot.AppendChunk(&c) {
		return
	}
	written := c.Log[p.Log.End()]
	r := record{Kind: kraft.RecordKind(slices.Index(controllerKinds[:], written.Kind())), Source: written.Content()}
	if r.hasBootstrapRest() && s.ids.VotesWithoutID(&p.Node) { // otherwise it has its source's id: see idIn
		r.ID = drawnIn(p.Election.Epoch)
	}
	s.append(p, AppendChunk, r, func(next *Process) { next.takeController(c) }, out)
}

// servesClients reports whether a process's controller is active, in a model that has controllers.
func (s *System) servesClients(p *Process) bool {
	if !s.model.Bootstraps {
		return true
	}
	if p.Role != kraft.Leader {
		return false
	}
	c := p.controller()
	hasStaleClaim := c.Phase != bootstrap.Standby && !s.rules.MayAppend(p)
	return s.rules.Bootstrap.MayWrite(&c) && !hasStaleClaim
}

// upgrade makes the active controller handle UpdateFeatures, in a cluster whose bootstrap wrote no cluster id. It
// writes a metadata.version that supports ids, with its own id, or with one that it draws (revision 2). Both are in one
// batch, so that neither is committed without the other. See KIP-1262.
func (s *System) upgrade(p *Process, out *stepList) {
	if !s.model.ClusterID || !s.servesClients(p) {
		return
	}
	id, epoch := drawnIn(p.Election.Epoch), uint8(p.Election.Epoch)
	if p.Node.Mem != clusterid.NoID {
		id = s.rules.ClusterID.UpgradeID(int(p.Node.Mem - clusterid.OfA))
	}
	now := p.contents(uint8(p.Log.End()))
	if now.KnowsID == clusterid.SupportsIDs { // only a mutation writes another id
		id = s.rules.ClusterID.Rewrites(&clusterid.Cluster{Epoch: epoch, Drawn: epoch}, p.Node.Mem)
	}
	if id != clusterid.NoID && id != now.ID {
		s.append(p, UpgradeFeatures, record{Kind: upgradeRecord, ID: id}, func(*Process) {}, out)
	}
}

// downgrade makes the active controller return to a metadata.version without cluster ids, which drops the id from the
// metadata. Nodes keep theirs, so a later upgrade writes the same one. It counts as a client's record.
func (s *System) downgrade(p *Process, out *stepList) {
	if s.servesClients(p) && p.contents(uint8(p.Log.End())).ID != clusterid.NoID {
		s.append(p, DowngradeFeatures, record{Kind: downgradeRecord}, func(*Process) {}, out)
	}
}

// append emits a step in which the replica appends a record, if the replica leads.
func (s *System) append(p *Process, a Action, r record, then func(*Process), out *stepList) {
	s.list = replicaSteps{List: s.list.List[:0]}
	if !s.systemOf(p).Offer(&p.Replica, kraft.ActionAppend, kraft.Args{Count: 1, Kind: r.pack()}, &s.list) {
		return
	}
	step := s.list.List[0]
	next := *p
	next.Replica = step.Next
	then(&next)
	s.add(p, &next, a, 0, out)
	made := &out.List[len(out.List)-1]
	made.Violated |= inherit(contract.PropSet{First: step.Violated, More: step.MoreViolated})
	made.Observe = step.Observe
}

// snapshot makes a process write a snapshot of the committed records that it has replayed. A controller does so only
// after the bootstrap and outside a transaction, because a snapshot cannot be aborted. See KIP-630 and KIP-868.
func (s *System) snapshot(p *Process, from *contract.Step[kraft.Replica, kraft.Msg], out *stepList) {
	next := *p
	next.Replica = from.Next
	end := uint8(kraft.UnpackArgs(from.Instance).Count)
	c := p.contents(end)
	if s.model.Bootstraps {
		view := p.controller()
		if !p.controls() || end != s.rules.SnapshotEnd(p) || !s.rules.Bootstrap.MaySnapshot(view.ImageAt(view.Loaded)) {
			return
		}
		c = p.contents(p.Controller.Loaded)
		c.End = end
	}
	c.ID = s.rules.ClusterID.SnapshotID(clusterid.Image{Version: c.KnowsID, ID: c.ID})
	next.hold(c)
	s.pass(p, &next, from, out)
}
