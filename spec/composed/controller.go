package composed

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions of the state machine on top of a replica.

// control lists the steps of a process's controller.
func (s *System) control(p *Process, out *stepList) {
	by := func(a Action, step func(c *bootstrap.Controller) bool) {
		next, c := *p, p.controller()
		if step(&c) {
			next.takeController(c)
			s.add(p, &next, a, 0, out)
		}
	}
	if !s.model.LazyStandbys || p.Role == kraft.Leader && s.model.Snapshots > 0 {
		by(Replay, func(c *bootstrap.Controller) bool { return s.boot.Replay(c, p.known()) })
	}
	s.claim(p, out)
	by(StepDown, func(c *bootstrap.Controller) bool {
		if c.Phase == bootstrap.Standby || c.Phase == bootstrap.Fatal || p.Role == kraft.Leader && p.Claimed == uint8(p.Election.Epoch) {
			return false
		}
		c.Leading = 1 // the controller's own belief, which may be stale
		s.boot.StepDown(c)
		return true
	})
	s.activate(p, out)
	s.appendChunk(p, out)
	if s.model.Snapshots > 0 {
		by(DeleteZero, s.boot.DeleteZero)
	}
}

// claim notifies the state machine of its leadership once it has caught up.
func (s *System) claim(p *Process, out *stepList) {
	next, c := *p, p.controller()
	if !s.boot.Claim(&c, p.known()) {
		return
	}
	next.takeController(c)
	next.Claimed = uint8(p.Election.Epoch)
	s.add(p, &next, Claim, 0, out)
}

// activate decides which records to write. The process exits if the bootstrap's metadata.version supports cluster
// ids but the bootstrap has none, unless it may draw one (R2).
func (s *System) activate(p *Process, out *stepList) {
	next, c := *p, p.controller()
	if !s.boot.Activate(&c) {
		return
	}
	lacksID := s.model.ClusterID && knowsIDs(c.Source) && idIn(c.Source) == clusterid.NoID
	if c.Writes == 1 && lacksID && s.rules.NeedsID && !s.ids.VotesWithoutID(&p.Node) {
		s.boot.Fail(&c)
		s.end(&next)
	}
	next.takeController(c)
	s.add(p, &next, Activate, 0, out)
}

// end stops a replica's process.
func (s *System) end(p *Process) {
	r := kraft.NewReplica(p.ID, p.Version)
	r.Log, r.Disk, r.LogStart, r.Snapshots, r.Voters = p.Log, p.Disk, p.LogStart, p.Snapshots, p.Voters
	r.Stored, r.Election, r.Role = p.Stored, p.Stored, kraft.Down
	p.Replica, p.Receiving, p.Claimed = r, Contents{}, 0
}

// appendChunk submits the next batch of activation records to the replica. A replica that is not the leader rejects
// it.
func (s *System) appendChunk(p *Process, out *stepList) {
	c := p.controller()
	if !s.rules.MayAppend(p) || !s.boot.AppendChunk(&c) {
		return
	}
	r := c.Log[p.Log.End()]
	kind := kraft.RecordKind(slices.Index(metadataKinds[:], r.Kind()))
	switch draws := s.ids.VotesWithoutID(&p.Node); {
	case draws && kind == restRecord:
		kind = drawnRestRecord
	case draws && kind == wholeRecord:
		kind = drawnWholeRecord
	}
	s.append(p, AppendChunk, recordOf(kind, uint8(r.Content())), func(next *Process) { next.takeController(c) }, out)
}

// servesClients reports whether a process's controller is active, in a model that has controllers.
func (s *System) servesClients(p *Process) bool {
	return !s.model.Bootstraps || p.Controller.Phase == bootstrap.Active && s.rules.MayAppend(p)
}

// upgrade models UpdateFeatures in a cluster whose bootstrap wrote no cluster id. It writes a metadata.version that
// supports ids, followed by the leader's id, or by one that it draws (R2).
func (s *System) upgrade(p *Process, out *stepList) {
	const supportsIDs = 2
	if !s.model.ClusterID || !s.servesClients(p) || p.contents(uint8(p.Log.End())).KnowsID == supportsIDs {
		return
	}
	id := cmp.Or(p.Node.Mem, drawnIn(p.Election.Epoch))
	s.append(p, UpgradeFeatures, recordOf(upgradeRecord, uint8(id)), func(*Process) {}, out)
}

// append emits a step in which the replica appends a record, if the replica leads.
func (s *System) append(p *Process, a Action, kind kraft.RecordKind, then func(*Process), out *stepList) {
	s.list = replicaSteps{List: s.list.List[:0]}
	if !s.systemOf(p).Offer(&p.Replica, kraft.ActionAppend, kraft.Args{Count: 1, Kind: kind}, &s.list) {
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

// snapshot emits a snapshot step. A state machine's snapshot holds its current state and is named after its end
// offset.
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
	next.hold(c)
	s.pass(p, &next, from, out)
}
