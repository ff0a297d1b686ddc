package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions of a replica that also concern its controller or its node.

// install makes a follower replace its log with the snapshot that it has received. Its state machine loads that
// snapshot, because the records that it has not replayed are gone. See KIP-630.
func (s *System) install(p *Process) {
	got := p.Receiving
	p.Held = [maxHeld]Contents{}
	p.hold(got)
	if !p.controls() {
		return
	}
	c := p.controller()
	if c.Phase != bootstrap.Standby && !s.rules.uncorrected {
		c.Leading = bootstrap.Yes // the controller's own belief, which is stale
	}
	s.boot.LoadSnapshot(&c)
	p.takeController(c)
}

// loseRecords makes a process restart without the end of its log, and with a floor. Below its log start, only an older
// snapshot can remain. Its other files stay, or stay deleted. See docs/repair.md.
func (s *System) loseRecords(p *Process, from *contract.Step[kraft.Replica, kraft.Msg], out *stepList) {
	if start := from.Next.LogStart; s.model.Bootstraps && 0 < start && start < p.LogStart {
		log := metadata(&p.Log)
		if !s.rules.Bootstrap.MaySnapshot(bootstrap.EffectOf(&log, uint8(start)).Image) {
			return
		}
	}
	s.crash(p, from, out)
}

// crash models a power loss, in which the replica, the controller and the node may each lose unflushed data. Like
// the replica's crash, it ends in a restart.
func (s *System) crash(p *Process, from *contract.Step[kraft.Replica, kraft.Msg], out *stepList) {
	for way := range bootstrap.Survivors {
		for keep := range 1 << clusterid.MaxDirs {
			next := *p
			next.Replica, next.Receiving, next.Claimed = from.Next, Contents{}, 0
			if next.Losses != p.Losses {
				next.hold(next.contents(uint8(next.LogStart)))
			}
			if s.model.Bootstraps && p.controls() {
				c := p.controller()
				if !s.boot.Crash(&c, way) {
					continue
				}
				next.takeController(c)
			} else if way > 0 {
				continue
			}
			if s.model.ClusterID {
				n := p.node()
				if !s.ids.Crash(&n, keep) {
					continue
				}
				next.takeNode(n)
			} else if keep > 0 {
				continue
			}
			if next.Role != kraft.Down {
				s.restart(&next)
			}
			s.pass(p, &next, from, out)
		}
	}
}

// deliverRequest lets the replica answer a request, over the connection that it came on.
func (s *System) deliverRequest(p *Process, m Msg, out *stepList) {
	if m.Purpose == ForScan {
		m.Epoch = p.Election.Epoch
	}
	first, sender := len(out.List), m.Src
	if !m.Anonymous {
		m.Src = s.model.nodeID(sender)
	}
	s.handle(p, &m, out)
	for i := first; i < len(out.List); i++ {
		if step := &out.List[i]; step.SendN > 0 {
			step.Sends[0].Purpose, step.Sends[0].Elsewhere = m.Purpose, m.Elsewhere
			step.Sends[0].Dst = sender
		}
	}
}

// handle makes a running replica handle a message. It first compares a request's cluster id with its own, so that a
// node of another cluster gets no vote and counts towards no majority. See KafkaRaftClient.hasValidClusterId.
func (s *System) handle(p *Process, m *Msg, out *stepList) {
	if s.model.LateObservers && m.Src.Index() >= s.model.Voters && p.latest().End == 0 {
		return
	}
	refused := s.model.ClusterID && !m.Response && s.rules.Refuses(p.Node.Mem, m)
	if refused && !s.rules.CountsRefused {
		next := *p
		if s.rules.ExitsOnRefusal {
			s.end(&next)
		}
		s.add(p, &next, Refuse, 0, out)
		return
	}
	list := s.emptyList()
	s.systemOf(p).Deliver(&p.Replica, &m.Msg, list)
	out.Bounded |= list.Bounded
	for i := range list.List {
		from := &list.List[i]
		if s.model.WholeFetches && from.SendN > 0 && isPartial(&from.Sends[0], &p.Log) {
			continue
		}
		next := *p
		if !m.Anonymous && !p.Other { // a leader keeps no progress of replica -1
			next.Replica = from.Next
		}
		if refused { // the counters advance before the step is refused
			from.SendN, from.Keep = 0, false
			from.Instance = contract.Instance{Action: contract.ActionID(Refuse)}
			if next.Log != p.Log || next.Election != p.Election {
				next = *p
			}
			s.pass(p, &next, from, out)
			return
		}
		f := &next.Fetching
		switch {
		case f.Snapshot.End == 0:
			next.Receiving = Contents{}
		case m.Response && m.Kind == kraft.FetchSnapshot && f.Contents.End() > 0 && p.Fetching.Contents.End() == 0:
			next.Receiving = m.Contents
		case f.Contents.End() == 0:
			next.Receiving = Contents{}
		}
		s.pass(p, &next, from, out)
	}
}

// isPartial reports whether m is a Fetch response with some, but not all, of the following records of a log.
func isPartial(m *kraft.Msg, l *kraft.Log) bool {
	return m.Kind == kraft.Fetch && m.Records.End() > 0 && m.Offset+m.Records.End() < l.End()
}
