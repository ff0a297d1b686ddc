package report

// This file reports what a verdict does not cover.

import (
	"fmt"
	"strings"
)

// Explanation describes the scope of a verdict: the behaviour that was not covered, and why.
type Explanation struct {
	// Complete reports that every reachable state was visited.
	Complete bool `json:"complete"`
	// Cuts lists every bound of the model, with the actions that it disabled.
	Cuts []Cut `json:"cuts"`
	// Counted reports that Cut.Actions is valid. That needs a breadth-first run of a specification that names its
	// failing guards.
	Counted bool `json:"counted"`
	// Never lists the actions that were never taken.
	Never []NeverTaken `json:"never,omitempty"`
	// Hides is Info.Hides: behaviours that the model leaves out silently.
	Hides []string `json:"hides,omitempty"`
	// Notes describe the limits of the verdict.
	Notes []string `json:"notes"`
}

// Cut is a limit of the model and the actions that it cut.
type Cut struct {
	BoundCount
	Actions []ActionCut `json:"actions,omitempty"`
}

// ActionCut counts the states in which only a bound disabled an instance of an action.
type ActionCut struct {
	Name   string `json:"name"`
	States uint64 `json:"states"`
}

// NeverTaken is an action that was never taken, with the reason if it is known.
type NeverTaken struct {
	Name string `json:"name"`
	Why  string `json:"why,omitempty"`
}

// OneShort is a step that only one guard of the protocol refuses.
type OneShort struct {
	Actor   string `json:"actor"`
	Step    string `json:"step"`
	Message string `json:"message,omitempty"`
	Guard   string `json:"guard"`
}

// explanation writes the scope of a verdict.
func (p *Printer) explanation(x *Explanation) {
	p.Line("")
	p.Line("  scope of the verdict")
	for _, note := range x.Notes {
		p.paragraph("    - ", note)
	}
	var absent []string
	for _, c := range x.Cuts {
		if c.Kind == "budget" && c.Limit == 0 {
			absent = append(absent, c.Name)
			continue
		}
		p.paragraph("    - ", c.text(x))
	}
	if len(absent) > 0 {
		p.paragraph("    - ", fmt.Sprintf("The model has no %s.", strings.Join(absent, ", no ")))
	}
	if !x.Counted && len(x.Cuts) > 0 {
		p.paragraph("    - ", "The actions that bounds disabled were not counted: that needs a breadth-first run of a specification with named guards.")
	}
	var unknown, reasons []string
	because := map[string][]string{}
	for _, n := range x.Never {
		switch {
		case n.Why == "":
			unknown = append(unknown, n.Name)
			continue
		case because[n.Why] == nil:
			reasons = append(reasons, n.Why)
		}
		because[n.Why] = append(because[n.Why], n.Name)
	}
	for _, why := range reasons {
		p.paragraph("    - ", fmt.Sprintf("Never taken, since %s: %s.", why, strings.Join(because[why], ", ")))
	}
	if len(unknown) > 0 {
		p.paragraph("    - ", fmt.Sprintf("Never taken: %s. Run quorate why to see the conditions that disable an action.", strings.Join(unknown, ", ")))
	}
	for _, h := range x.Hides {
		p.paragraph("    - ", h)
	}
}

// text describes the limit in a sentence.
func (c *Cut) text(x *Explanation) string {
	name := fmt.Sprintf("bound %q", c.Name)
	switch c.Kind {
	case "budget":
		name = fmt.Sprintf("budget of %d %s", c.Limit, c.Name)
	case "in flight":
		name = fmt.Sprintf("limit of %d messages in flight", c.Limit)
	}
	switch {
	case c.States == 0 && !x.Complete:
		return fmt.Sprintf("The %s was not reached in the explored states.", name)
	case c.States == 0:
		return fmt.Sprintf("The %s was never reached: raising it would show nothing new.", name)
	}
	met := "blocked a step"
	if c.Kind == "budget" {
		met = "was used up"
	}
	text := fmt.Sprintf("The %s %s in %s states", name, met, Thousands(c.States))
	var cuts []string
	for _, a := range c.Actions {
		cuts = append(cuts, fmt.Sprintf("%s in %s", a.Name, Thousands(a.States)))
	}
	switch {
	case len(cuts) > 0:
		text += "; it alone disabled " + strings.Join(cuts, ", ")
	case x.Counted && c.Kind == "budget":
		text += ", but no step there would have used more of it"
	}
	return text + "."
}

// paragraph wraps text to fit a terminal. The first line starts with prefix, and the others are indented to match.
func (p *Printer) paragraph(prefix, text string) {
	const width = 92
	indent := strings.Repeat(" ", len(prefix))
	p.Line("%s%s", prefix, strings.Join(Fold(text, width-len(prefix)), "\n"+indent))
}

// Witness is a shortest behaviour that reaches a Sometimes property.
type Witness struct {
	Property string      `json:"property"`
	Doc      string      `json:"doc,omitempty"`
	Trace    []TraceStep `json:"trace"`
}

// witnesses writes the behaviours that satisfy reachability properties.
func (p *Printer) witnesses(r *Result) {
	for _, w := range r.Witnesses {
		p.Line("")
		p.Line("  a shortest path to %s, %s%s", w.Property, StepsText(len(w.Trace)-1), Prefixed(": ", w.Doc))
		p.Way(w.Trace)
	}
	if len(r.Witnesses) > 0 {
		for _, name := range r.Never() {
			p.Line("")
			p.Line("  %s is never reached", name)
		}
	}
}
