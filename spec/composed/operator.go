package composed

import (
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the steps of an operator who follows the advice of a node without a cluster id.

// operate emits the operator's steps at a node.
func (s *System) operate(p *Process, out *stepList) {
	switch {
	case p.Node.Stage == clusterid.Unknown && p.Earlier == NotEarlier:
		s.format(p, out)
	case p.Node.Stage == clusterid.Exited: // it has a log but no id
		s.setAside(p, out)
		for peer := range s.model.Size() {
			if peer != p.ID.Index() && s.model.answersAtAddress(peer) {
				question := kraft.Msg{Src: p.ID, Dst: kraft.ID(peer + 1)}
				s.send(p, DescribeQuorum, peer, &Msg{Msg: question, Purpose: ForOperator}, out)
			}
		}
	}
}

// describeQuorum handles the operator's question. If a leader lists the node as a voter, the operator formats it.
func (s *System) describeQuorum(p *Process, m *Msg, out *stepList) {
	switch {
	case m.Response:
		s.format(p, out)
	case p.Role == kraft.Leader && (p.Voters.Has(m.Src) || s.rules.FormatsAnyLog):
		answer := kraft.Msg{Src: p.ID, Dst: m.Src, Response: true}
		s.send(p, DescribeQuorum, m.Src.Index(), &Msg{Msg: answer, Purpose: ForOperator}, out)
	}
}

// format gives a node the id of this cluster, and starts it again. It keeps its directory ids and any log.
func (s *System) format(p *Process, out *stepList) {
	next := *p
	s.ids.Crash(&next.Node, 0)
	for d := range clusterid.MaxDirs {
		meta := clusterid.Meta{Form: clusterid.ByFormat, ID: clusterid.OfA, Dir: p.Node.Meta[d].Dir}
		next.Node.Meta[d], next.Node.Disk[d] = meta, meta
	}
	s.restartNode(&next)
	s.add(p, &next, Format, 0, out)
}

// setAside empties the metadata directory, and starts the node again. It gets a new directory id, so this is safe even
// if the operator has asked a stale leader, and the node is a voter after all.
func (s *System) setAside(p *Process, out *stepList) {
	next := *p
	s.discard(&next)
	next.NewDirectory = s.model.Dynamic()
	s.ids.LoseDirectory(&next.Node, 0)
	s.restartNode(&next)
	s.add(p, &next, SetAside, 0, out)
}
