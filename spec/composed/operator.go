package composed

import (
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the steps of an operator who follows the advice of a node without a cluster id.

// operate runs an action of the operator at a node. One that looks for its id may be formatted. One that has exited has a log but
// no id, so the operator sets that log aside, or asks a peer whether the node is a voter.
func (x *Ctx) operate(a Action, p *Process, peer int, out *Outbox) bool {
	hasExited := p.Node.Stage == clusterid.Exited
	switch {
	case a == Format:
		return p.Node.Stage == clusterid.Unknown && p.Earlier == NotEarlier && x.format(p)
	case a == SetAside:
		return hasExited && x.setAside(p)
	case hasExited:
		request := kraft.Msg{Src: p.ID, Dst: kraft.ID(peer + 1)}
		out.send(Msg{Msg: request, Purpose: ForOperator})
	}
	return hasExited
}

// listVoter makes a leader answer that question, if it lists the node as a voter. The operator then formats the node.
func (x *Ctx) listVoter(p *Process, m *Msg, out *Outbox) bool {
	if p.Role != kraft.Leader || !p.Voters.Has(m.Src) && !x.Rules.FormatsAnyLog {
		return false
	}
	response := kraft.Msg{Src: p.ID, Dst: m.Src, Response: true}
	out.send(Msg{Msg: response, Purpose: ForOperator})
	return true
}

// formatsAnyLog lets an operator format a node with a log, although the quorum does not list it as a voter.
//
//spec:rule
const formatsAnyLog = false

// format gives a node the id of this cluster, and starts it again. It keeps its directory ids and any log.
func (x *Ctx) format(p *Process) bool {
	was := p.Node.Meta
	x.Node.Crash(&p.Node, 0)
	for d := range clusterid.MaxDirs {
		meta := clusterid.Meta{Form: clusterid.ByFormat, ID: clusterid.OfA, Dir: was[d].Dir}
		p.Node.Meta[d], p.Node.Disk[d] = meta, meta
	}
	x.restartNode(p)
	return true
}

// setAside empties the metadata directory, and starts the node again. It gets a new directory id, so this is safe even
// if the operator has asked a stale leader, and the node is a voter after all.
func (x *Ctx) setAside(p *Process) bool {
	x.discard(p)
	p.NewDirectory = x.Replica.Dynamic
	x.Node.LoseDirectory(&p.Node, 0)
	x.restartNode(p)
	return true
}
