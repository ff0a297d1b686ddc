package traces

// This file compares each event of a trace with the commits of all nodes so far.

import (
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/commits"
	"github.com/quorate/quorate/traces/internal/step"
)

// checkCommits compares the event of a trace that node n has just taken with all commits so far. The ledger decides only if
// part of the run is missing, since the specification's properties cover a whole one. But any trace may yet end early.
func (v *validator) checkCommits(n int) *Rejection {
	if v.budget.NoInvariants || v.perNode != nil {
		return nil
	}
	d := &v.queue.Nodes[n]
	e, r := &d.Event, v.agreedState(n)
	if restarts := v.queue.NewInc(n); restarts || r == nil {
		v.ledger.Resume(n, restarts, 0)
	}
	if r == nil {
		return nil
	}
	at := commits.Place{Node: e.Node.ID, Line: d.Source.Line()}
	c := v.ledger.Observe(n, &commits.Observation{
		Replica: r, At: at, Process: int64(e.Inc), Guessed: v.global.GuessesRecords(), AfterHidden: v.budget.Each[n] > 0,
	})
	if c == nil && step.Receives(e) && e.Recv.Conn.Inc == e.Inc {
		c = v.ledger.Received(n, e.Recv, at)
	}
	if c == nil {
		c = v.checkLeaderOf(r, e, at)
	}
	if c == nil || !v.global.Cut.Partial {
		return nil
	}
	return v.contradicts(n, c)
}

// checkLeaderOf adds the leader that a replica follows after an event. That leader needs no trace.
func (v *validator) checkLeaderOf(r *kraft.Replica, e *event.Event, at commits.Place) *commits.Conflict {
	// Kafka's logs do not show which process, or which disk of a node, has sent a message.
	if r.Role != kraft.Follower || v.step.Kafka != nil {
		return nil
	}
	leader := commits.Process{Node: v.members.Node(r.Election.Leader), Number: commits.SomeProcess}
	m := e.Recv
	isAnnouncement := step.Receives(e) && m.Kind == event.BeginQuorumEpoch && !m.Response
	if isAnnouncement && m.Conn.From == leader.Node && kraft.Epoch(m.Epoch) == r.Election.Epoch {
		leader.Number = int64(m.Conn.Inc)
	}
	return v.ledger.Led(r.Election.Epoch, leader, at)
}

// agreedState returns replica n, or nil if the explanations of the run differ in what the ledger reads.
func (v *validator) agreedState(n int) *kraft.Replica {
	r := &v.global.List[0].Replicas[n]
	for _, w := range v.global.List[1:] {
		o := &w.Replicas[n]
		sameRole := o.Role == r.Role && o.Election.Epoch == r.Election.Epoch && o.Election.Leader == r.Election.Leader
		sameRecords := o.HighWatermark == r.HighWatermark && o.Log.SameAs(&r.Log) && o.Snapshots.Same(&r.Snapshots)
		if !sameRole || !sameRecords {
			return nil
		}
	}
	return r
}

// contradicts reports an event of node n that cannot be true together with another one.
func (v *validator) contradicts(n int, c *commits.Conflict) *Rejection {
	r := v.newRejection(n)
	r.Properties, r.Before = []string{c.Property}, ""
	r.Why = fmt.Sprintf("%s is violated: %s", c.Property, c.Meaning())
	for _, f := range c.Facts {
		r.Evidence = append(r.Evidence, fmt.Sprintf("node %d%s: %s", f.At.Node, v.place(f.At.Node, f.At.Line), f.Text))
	}
	return v.withPast(n, r)
}
