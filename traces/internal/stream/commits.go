package stream

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/commits"
	"github.com/quorate/quorate/traces/internal/step"
)

// This file passes every event to its cluster's ledger of commits, which nothing suspends.

// noteFile keeps track of whether a node's files continue each other.
func (d *node) noteFile(s *event.Segment) {
	d.otherFiles = d.otherFiles || s.File != d.file && s.Previous != d.file
	d.file = s.File
}

// resumeCommits notes that replica n is about to restart, or to continue after a gap.
func (s *Engine) resumeCommits(n int, restarts, sameDisk bool) {
	d := &s.nodes[n]
	if d.otherFiles && !sameDisk { // another computer with this id, which may have run at the same time
		d.group.ledger.Unlink(n)
	}
	d.otherFiles = false
	d.group.ledger.Resume(n, restarts, kraft.Offset(d.next.Committed))
}

// checkCommits compares the event that replica n has just taken with all commits so far.
func (s *Engine) checkCommits(n int, e *event.Event) *Failure {
	if s.Budget.NoInvariants {
		return nil
	}
	d := &s.nodes[n]
	ledger, at := &d.group.ledger, commits.Place{Node: e.Node.ID, Line: d.source.Line()}
	c := ledger.Observe(n, &commits.Observation{Replica: &s.w.Replicas[n], At: at, Process: d.config.Conns})
	if c == nil && step.Receives(e) && e.Recv.Conn.Inc == e.Inc {
		c = ledger.Received(n, e.Recv, at)
	}
	if c == nil && d.meetsLeader(e) {
		conn := e.Recv.Conn
		c = ledger.Led(kraft.Epoch(e.Recv.Epoch), commits.Process{Node: conn.From, Number: processOf(conn)}, at)
	}
	if c != nil {
		return &Failure{Node: n, Conflict: c}
	}
	if s.lastSent != nil {
		s.lastSent.After = ledger.Past(n)
	}
	return nil
}

// meetsLeader reports whether an event accepts a leader's announcement, on a connection that identifies its process.
func (d *node) meetsLeader(e *event.Event) bool {
	if !step.Receives(e) || e.Recv.Response || e.Recv.Kind != event.BeginQuorumEpoch {
		return false
	}
	accepts := e.State.Epoch == e.Recv.Epoch && e.State.Leader == e.Recv.Conn.From
	return accepts && !d.outside && processOf(e.Recv.Conn) != 0
}

// Committed returns the end of the records that any replica has known to be committed.
func (s *Engine) Committed() (end kraft.Offset) {
	for _, g := range s.groups {
		end = max(end, g.ledger.End())
	}
	return end
}
