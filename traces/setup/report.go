package setup

// This file describes a rejected setup event.

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
)

// Rejection identifies the event that the specification does not allow, and the reason.
type Rejection struct {
	File    string `json:"file"`
	Line    int64  `json:"line"`
	Node    int32  `json:"node"`
	Process int32  `json:"process"`
	Seq     int64  `json:"seq"`
	Concern string `json:"concern"`
	Action  string `json:"action"`
	// Why states the reason in one sentence.
	Why string `json:"why"`
	// Guard is the guard that disabled the action, if any.
	Guard string `json:"guard,omitempty"`
	// Properties lists the violated properties.
	Properties []string `json:"properties,omitempty"`
	// Differences lists the fields in which the step and the event differ.
	Differences []Difference `json:"differences,omitempty"`
	// Before is the node's state in the specification before the event.
	Before string `json:"before,omitempty"`
	// Past lists the node's preceding events, latest first.
	Past []string `json:"past,omitempty"`

	earlier []string // the same events for a diagram, oldest first
}

// Difference is a field in which the specification and the event differ.
type Difference struct {
	Field    string `json:"field"`
	Spec     string `json:"spec"`
	Recorded string `json:"recorded"`
}

// refusal is the reason why an event is not a step of the specification.
type refusal struct {
	why, guard, before string
	properties         []string
	differences        []Difference
}

func because(format string, args ...any) *refusal {
	return &refusal{why: fmt.Sprintf(format, args...)}
}

// raise aborts the step with r, and records the violated properties. It does nothing if r is nil.
func (r *refusal) raise(properties ...string) {
	if r != nil {
		r.properties = properties
		panic(r)
	}
}

func violated(properties ...string) *refusal {
	r := because("%s does not hold after it", strings.Join(properties, " and "))
	r.properties = properties
	return r
}

// past is the number of preceding events in a report.
const past = 4

func (v *validator) reject(n *node, i int, r *refusal) *Rejection {
	e := &n.lines[i]
	out := &Rejection{
		File: n.name, Line: e.number, Node: n.id, Process: e.Process, Seq: e.Seq, Concern: e.Concern, Action: e.Action,
		Why: r.why, Guard: r.guard, Properties: r.properties, Differences: r.differences, Before: r.before,
	}
	for j := i - 1; j >= 0 && j >= i-past; j-- {
		p := &n.lines[j]
		out.earlier = slices.Insert(out.earlier, 0, stepText(p.Action, p.Concern, p.number))
		out.Past = append(out.Past, fmt.Sprintf("process %d event %d %s (%s) (%s:%d)", p.Process, p.Seq, p.Action, p.Concern, n.name, p.number))
	}
	return out
}

// Text formats the rejection on several lines.
func (r *Rejection) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s:%d: node %d, process %d, event %d: %s (%s)\n", r.File, r.Line, r.Node, r.Process, r.Seq, r.Action, r.Concern)
	fmt.Fprintf(&b, "  why: %s\n", r.Why)
	for _, d := range r.Differences {
		fmt.Fprintf(&b, "    %s: specification %s, recorded %s\n", d.Field, d.Spec, d.Recorded)
	}
	if len(r.Properties) > 0 {
		fmt.Fprintf(&b, "  properties: %s\n", strings.Join(r.Properties, ", "))
	}
	if r.Before != "" {
		fmt.Fprintf(&b, "  before: %s\n", r.Before)
	}
	for i, p := range r.Past {
		head := "after: "
		if i > 0 {
			head = "       "
		}
		fmt.Fprintf(&b, "  %s%s\n", head, p)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// Behaviour returns the rejected event and those before it as a diagram. Setup has no messages, so it has one lifeline.
func (r *Rejection) Behaviour(title string) report.Behaviour {
	node := fmt.Sprint("node ", r.Node)
	b := report.Behaviour{
		Title: fmt.Sprintf("%s: %s:%d is not a step of the specification", title, filepath.Base(r.File), r.Line), Bad: true,
		Processes: []string{node}, Trace: []report.TraceStep{{Process: -1}}, Verdict: []string{r.Why},
	}
	for _, step := range append(slices.Clone(r.earlier), stepText(r.Action, r.Concern, r.Line)) {
		b.Trace = append(b.Trace, report.TraceStep{Actor: node, Step: step})
	}
	for _, d := range r.Differences {
		b.Verdict = append(b.Verdict, fmt.Sprintf("%s: specification %s, recorded %s", d.Field, d.Spec, d.Recorded))
	}
	if len(r.Properties) > 0 {
		b.Verdict = append(b.Verdict, "violates "+strings.Join(r.Properties, ", "))
	}
	if r.Before != "" {
		b.Verdict = append(b.Verdict, "before it: "+r.Before)
	}
	return b
}

func stepText(action, concern string, line int64) string {
	return fmt.Sprintf("%s (%s), line %d", action, concern, line)
}

var stages = [...]string{clusterid.Down: "down", clusterid.Writing: "writing", clusterid.Unknown: "looking for its cluster id", clusterid.Known: "knowing its cluster id", clusterid.Exited: "ended"}

// describe formats a node's state.
func (v *validator) describe(s *state) string {
	parts := []string{stages[s.n.Stage]}
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	if s.n.Mem != clusterid.NoID {
		add("cluster id %s", v.clusterName(s.n.Mem))
	}
	if s.n.Stage == clusterid.Writing {
		add("cluster id to be written %s", show(v.clusterName(s.n.Target)))
	}
	for i, d := range s.dirs {
		text := v.metaText(s, d.now)
		if !d.known {
			text = "not known"
		}
		if d.now != d.disk {
			text += " (not flushed)"
		}
		if d.offline {
			text += " (offline)"
		}
		add("directory %d %s", i, text)
	}
	if s.c.FormatStep > 0 {
		add("format is to %s", v.rules.Bootstrap.FormatSteps()[s.c.FormatStep-1])
	}
	if s.c.Up == 1 {
		add("%s", s.c.Phase)
		m, _ := s.applied()
		image := fmt.Sprintf("metadata.version %d", v.file(m.Stable().Version).Level)
		if m.Tx != 0 {
			image += ", in a transaction"
		}
		add("applied up to %d, %s", s.loaded, image)
	}
	switch {
	case s.c.Zero == bootstrap.ControlOnly:
		add("zero checkpoint without metadata records")
	case s.c.Zero != bootstrap.NoZero:
		add("zero checkpoint")
	}
	if s.snapshot > 0 {
		add("snapshot %d", s.snapshot)
	}
	return strings.Join(parts, ", ")
}
