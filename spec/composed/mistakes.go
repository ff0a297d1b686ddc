package composed

import (
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// This file has the steps that only a mutation enables. With the rules below, none is taken.

// rewriteID makes an active controller replace the cluster id in its log.
func (x *Ctx) rewriteID(p *Process) bool {
	epoch := uint8(p.Election.Epoch)
	id := x.Rules.ClusterID.Rewrites(&clusterid.Cluster{Epoch: epoch, Drawn: epoch}, p.Node.Mem)
	if id == clusterid.NoID || !x.isActive(p) {
		return false
	}
	now := p.Contents(uint8(p.Log.End()))
	return now.KnowsID == clusterid.SupportsIDs && id != now.ID && x.submit(p, Record{Kind: UpgradeRecord, ID: id})
}

// adoptUncommitted makes a leader adopt the id in its log before that is committed.
func (x *Ctx) adoptUncommitted(p *Process) bool {
	n := p.NodeView()
	if !x.Rules.ClusterID.DrawsEarly || p.Role != kraft.Leader || !x.Node.Adopt(&n, &n.Log, uint8(p.Log.End()), clusterid.NoID) {
		return false
	}
	p.TakeNode(n)
	return true
}

// countRefused lets a request that is refused count as progress. It changes neither the log nor the election state.
func (x *Ctx) countRefused(p *Process, m *Msg, args Args) bool {
	seen, handled := x.AsHandled(p, m), p.Replica
	if !runner.Take(&x.Replica, runner.HandlerOf(&m.Msg), &handled, &seen.Msg, args.Args, new(kraft.Outbox)) {
		return false
	}
	if handled.Log == p.Log && handled.Election == p.Election {
		p.afterHandler(&seen, &handled)
	}
	return true
}

// countsRefused makes a fetch count as progress before its cluster id is checked.
//
//spec:rule
const countsRefused = false

// sourceOf identifies where the records of a response come from, for a replica without an id. It is 0 if nothing is tracked.
func (x *Ctx) sourceOf(p *Process, m *Msg) uint8 {
	hasRecords := m.Response && m.Kind == kraft.Fetch && m.Error == kraft.NoErrorCode
	if !hasRecords || p.Node.Stage != clusterid.Unknown || x.Node.VotesWithoutID(&p.Node) {
		return 0
	}
	return x.Rules.Source(m.Src, x.connectionOf(m))
}

// source returns such a number for a leader and a connection. It is an attempt to make a replica without an id safe.
//
//spec:rule
func source(leader kraft.ID, connection uint8) uint8 { return 0 }

// changesSource reports whether a response comes from another source than the records that the replica has.
func (x *Ctx) changesSource(p *Process, m *Msg) bool {
	now := x.sourceOf(p, m)
	return now != 0 && p.Peer != 0 && p.Peer != now
}

// leaveSource makes such a replica drop its log.
func (x *Ctx) leaveSource(p *Process, m *Msg) bool {
	if !x.changesSource(p, m) {
		return false
	}
	x.discard(p)
	return true
}
