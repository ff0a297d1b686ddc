package report

// This file writes the short report, with one line for each step.

import "strings"

// Legend ends the heading of a counterexample with the explanation of step and field names.
func (p *Printer) Legend(v *Violation, legend string) {
	if told := p.Brief && len(v.Trace) > 1 && v.Trace[1].Sentence != "" && len(v.Because) > 0; !told && legend != "" {
		p.paragraph("  ", "("+legend+")")
	}
	p.Line("")
}

// Way writes a behaviour under a heading, followed by its last state.
func (p *Printer) Way(trace []TraceStep) {
	p.Line("")
	p.Trace(trace)
	if p.Brief {
		p.end(trace)
	}
}

// Violates writes why the last state violates the property. If the specification gives no explanation, it writes
// the state.
func (p *Printer) Violates(v *Violation) {
	if !p.Brief {
		p.timeline(v.Timeline)
		p.Line("\n  violates %s (%s)%s", v.Name(), v.Kind, Prefixed(": ", v.Doc))
		return
	}
	if len(v.Because) == 0 || v.Timeline != nil {
		p.end(v.Trace)
	}
	p.timeline(v.Timeline)
	p.Line("")
	for _, why := range v.Because {
		p.paragraph("  ", why)
	}
	p.paragraph("  ", "violates "+v.Name()+Prefixed(": ", v.Doc))
}

func (p *Printer) timeline(t *Timeline) {
	if t == nil {
		return
	}
	p.Line("\n  the operations, from call to return:")
	for _, row := range t.Lines {
		p.Line("    %s", row)
	}
}

// brief returns the specification's sentence for the step, or else the step's name.
func (t *TraceStep) brief() string {
	if t.Sentence != "" {
		return t.Sentence
	}
	text := []string{Taken(t.Actor, t.Step, t.Message)}
	for _, in := range t.Inner {
		if in.Lost {
			text = append(text, "lost: "+in.Message)
		}
	}
	return strings.Join(text, "; ")
}

// end writes the last state of a behaviour.
func (p *Printer) end(trace []TraceStep) {
	p.Line("       then")
	p.Whole(shown(trace)[len(trace)-1].Fields)
}
