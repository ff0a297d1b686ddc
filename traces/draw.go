package traces

// This file draws the causal past of a rejected event.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
)

// maxDrawn is the maximum number of earlier events in a diagram.
const maxDrawn = 24

// pastEntry is an event in the causal past of a rejected event, with the details that a diagram shows.
type pastEntry struct {
	order.Past
	line string // file:line
}

// Behaviour returns the rejected event and its causal past as a diagram, with a lifeline for each node and the
// observed values as its state.
func (r *Rejection) Behaviour(title string) report.Behaviour {
	b := report.Behaviour{
		Title: fmt.Sprintf("%s: %s:%d is not a step of the specification", title, short(r.File), r.Line), Bad: true,
		Verdict: append([]string{r.Why}, r.Evidence...),
		Legend:  "states are as recorded; only the events that the last event depends on are drawn",
	}
	if len(r.Properties) > 0 {
		b.Title = fmt.Sprintf("%s: %s:%d violates %s", title, short(r.File), r.Line, strings.Join(r.Properties, ", "))
	}
	for _, d := range r.Differences {
		b.Verdict = append(b.Verdict, textOf(&d))
	}
	lines := map[int32]int{}
	for _, id := range r.nodes {
		lines[id] = len(b.Processes)
		b.Processes = append(b.Processes, fmt.Sprint("node ", id))
	}
	seen := map[string]string{} // the last observed value of each field
	state := func(node int32, s event.State) (fields []checker.Field) {
		for _, id := range r.nodes {
			add := func(has event.StateFields, name string, value any) {
				path := fmt.Sprintf("node %d.%s", id, name)
				if id == node && s.Has&has != 0 {
					seen[path] = fmt.Sprint(value)
				}
				if text, ok := seen[path]; ok {
					fields = append(fields, checker.Field{Path: path, Value: text})
				}
			}
			add(event.HasRole, "role", s.Role)
			add(event.HasEpoch, "epoch", s.Epoch)
			add(event.HasLeader, "leader", s.Leader)
			add(event.HasVoted, "voted", s.Voted)
			add(event.HasLogEnd, "logEnd", s.LogEnd)
			add(event.HasFlushed, "flushed", s.Flushed)
			add(event.HasHighWatermark, "hw", s.HighWatermark)
		}
		return fields
	}
	b.Trace = append(b.Trace, report.TraceStep{Process: -1})
	for _, p := range r.drawn {
		step := report.TraceStep{Process: lines[p.Node], Actor: fmt.Sprint("node ", p.Node), Step: cmp.Or(p.Action, "(not logged)") + " " + p.line}
		if p.Recv {
			step.Message = p.GotID.Arrow(p.GotKind)
		}
		if p.Send != "" {
			step.Sends = []report.Sent{{Message: p.SentID.Arrow(p.Send), To: lines[p.To]}}
		}
		step.Fields = state(p.Node, p.State)
		b.Trace = append(b.Trace, step)
	}
	return b
}

// withPast adds to r the events that causally precede node n's rejected event, in a valid order. The text report
// gets a few of them, and a diagram gets more.
func (v *validator) withPast(n int, r *Rejection) *Rejection {
	r.nodes = v.members.IDs
	for _, p := range v.causes(n) {
		e := PastEvent{Node: p.Node, Inc: p.Inc, Seq: p.Seq, Action: p.Action}
		e.File, e.Line = v.queue.Nodes[v.members.Index(p.Node)].Input.At(p.Line)
		var what []string
		if p.Recv {
			what = append(what, fmt.Sprintf("received from %d", p.From))
		}
		if p.Send != "" {
			what = append(what, fmt.Sprintf("sent %s %s to %d", p.Send, step.Direction(p.Answers), p.To))
		}
		e.What = strings.Join(what, ", ")
		if len(r.Past) < maxPast {
			r.Past = append(r.Past, e)
		}
		r.drawn = append(r.drawn, pastEntry{p, fmt.Sprintf("%s:%d", short(e.File), e.Line)})
	}
	slices.SortFunc(r.drawn, func(a, b pastEntry) int { return cmp.Compare(a.Order, b.Order) })
	r.drawn = append(r.drawn, pastEntry{v.queue.PastOf(n, &v.queue.Nodes[n].Event), fmt.Sprintf("%s:%d", short(r.File), r.Line)})
	return r
}
