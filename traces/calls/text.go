package calls

// This file describes a result in one line.

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	diagram "github.com/quorate/quorate/checker/report"
	event "github.com/quorate/quorate/traces/event/calls"
)

// Text describes the violation in one line.
func (v *Violation) Text() string {
	return fmt.Sprintf("%s:%d violates %s: %s", v.File, v.Line, v.Property, v.Reason)
}

// Text describes the result in one line. Package judge gives the verdict on a whole run.
func (r *Result) Text() string {
	switch {
	case r.Violation != nil:
		return "rejected: " + r.Violation.Text()
	case r.State != nil && r.State.Undecided != "":
		return "no verdict: " + r.State.Undecided
	}
	return "accepted: " + strings.Join(r.Coverage(), "; ")
}

// Coverage describes what was compared, and what was not.
func (r *Result) Coverage() []string {
	lines := []string{fmt.Sprintf("%d calls of state machines and clients", r.Events)}
	s := r.State
	if s == nil {
		return lines
	}
	lines[0] += fmt.Sprintf("; compared between processes: %d batches, %d states, %d of %d loaded snapshots",
		s.Batches, s.States, s.LoadsCompared, s.Loads)
	if k := s.OtherKey; k != (Uncompared{}) {
		lines = append(lines, fmt.Sprintf("not compared, for lack of a shared key or version: %d batches, %d states, %d loaded snapshots",
			k.Batches, k.States, k.Loads))
	}
	if s.States+s.LoadsCompared+s.OtherKey.States+s.OtherKey.Loads == 0 && r.shown == nil {
		lines = append(lines, "no two processes have a digest of their state at one offset, so states may differ")
	}
	return lines
}

// shown holds the calls of a finding, for its diagram.
type shown struct{ calls []shownCall }

type shownCall struct {
	at   position
	text string
}

// differingStates returns a call, and the earlier one with another state at its offset.
func differingStates(e *event.Event, at position, first report) *shown {
	text := func(digest uint64) string { return fmt.Sprintf("state %d at offset %d", digest, e.End) }
	return &shown{[]shownCall{{first.at, text(first.digest)}, {at, text(e.State)}}}
}

// Behaviour returns the violation, or else the undecided difference, as a diagram with a lifeline for each file.
func (r *Result) Behaviour(title string) diagram.Behaviour {
	b := diagram.Behaviour{Title: title, Trace: []diagram.TraceStep{{Process: -1}}}
	if r.shown == nil {
		return b
	}
	if v := r.Violation; v != nil {
		b.Title += fmt.Sprintf(": %s:%d violates %s", filepath.Base(v.File), v.Line, v.Property)
		b.Bad, b.Verdict = true, []string{v.Reason}
	} else {
		b.Verdict = []string{r.State.Undecided}
	}
	var files []string
	for _, c := range r.shown.calls {
		name := filepath.Base(c.at.file)
		if !slices.Contains(files, c.at.file) {
			files, b.Processes = append(files, c.at.file), append(b.Processes, name)
		}
		b.Trace = append(b.Trace, diagram.TraceStep{
			Process: slices.Index(files, c.at.file), Actor: name, Step: fmt.Sprintf("line %d: %s", c.at.line, c.text),
		})
	}
	return b
}
