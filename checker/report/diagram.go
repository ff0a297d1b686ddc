package report

// This file draws a behaviour as a sequence diagram.

import (
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
)

// Behaviour is a counterexample or witness to draw as a sequence diagram. Each process has a lifeline, and time
// runs downwards. An arrow leads from the step that sends a message to the step that receives it. The changes of
// each step appear next to the lifelines.
type Behaviour struct {
	// Title names the behaviour. Legend explains its notation.
	Title, Legend string
	// Processes names the lifelines, as Result.Processes.
	Processes []string
	Trace     []TraceStep
	// Loop, if not nil, is the state from which the behaviour repeats for ever.
	Loop *int
	// Verdict is the conclusion. Bad marks a violation.
	Verdict []string
	Bad     bool
	// Timeline, if not nil, follows the diagram on a page.
	Timeline *Timeline
}

// Behaviours returns one Behaviour for each counterexample, or one for the witness. The title names the model and
// variant; it may be empty.
func (r *Result) Behaviours(title string) []Behaviour {
	title = cmp.Or(title, r.Spec)
	list := Counterexamples(title, r.Legend, r.Processes, r.Violations)
	add := func(what string, trace []TraceStep, verdict string) {
		if len(trace) > 0 {
			list = append(list, Behaviour{
				Title: fmt.Sprintf("%s: %s %s", title, what, StepsText(len(trace)-1)), Legend: r.Legend, Processes: r.Processes,
				Trace: trace, Verdict: []string{verdict},
			})
		}
	}
	add("found in", r.Witness, "the matching state")
	for _, w := range r.Witnesses {
		add(w.Property+" reached in", w.Trace, "reaches "+w.Property+Prefixed(": ", w.Doc))
	}
	add("stuck after", r.StuckTrace, "no further step is possible")
	return list
}

// Counterexamples converts violations to behaviours for drawing.
func Counterexamples(title, legend string, processes []string, violations []Violation) []Behaviour {
	var list []Behaviour
	for _, v := range violations {
		d := Behaviour{Legend: legend, Processes: processes}
		d.Title = fmt.Sprintf("%s: counterexample to %s, %s", title, v.Name(), StepsText(len(v.Trace)-1))
		d.Trace, d.Bad, d.Loop, d.Timeline = v.Trace, true, v.Loop, v.Timeline
		d.Verdict = append([]string{fmt.Sprintf("violates %s (%s)%s", v.Name(), v.Kind, Prefixed(": ", v.Doc))}, v.Because...)
		list = append(list, d)
	}
	return list
}

func StepsText(n int) string {
	if n == 1 {
		return "1 step"
	}
	return fmt.Sprintf("%d steps", n)
}

// Plural returns a count with its noun, such as "1 mutation" or "2 mutations".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%s %ss", Thousands(uint64(n)), noun)
}

// CollisionText describes the risk that a search skipped a state because another had the same fingerprint. omissions
// is the expected number of such states, which is an upper bound of the probability that there is one.
func CollisionText(omissions float64) string {
	return fmt.Sprintf("chance that a hash collision hid a state: %.2g", min(omissions, 1))
}

//go:embed diagram.svg.tmpl diagram.html.tmpl
var diagramFiles embed.FS

var diagramTemplates = template.Must(template.ParseFS(diagramFiles, "*.tmpl"))

// WriteSVG writes the diagram as a self-contained SVG image, without fonts or scripts. Hovering over a step shows
// the whole state after it. The image follows the viewer's light or dark theme.
func (d *Behaviour) WriteSVG(w io.Writer) error {
	return diagramTemplates.ExecuteTemplate(w, "diagram.svg.tmpl", draw(d, imageWidth))
}

// WritePage writes the diagrams as one self-contained HTML page. The arrow keys move through the steps, and a side
// panel shows the state after the current step. A violation opens at its last step.
func WritePage(w io.Writer, title string, list []Behaviour) error {
	page := struct {
		Title     string
		Drawings  []*drawing
		Timelines []string
	}{Title: title}
	for i := range list {
		page.Drawings = append(page.Drawings, draw(&list[i], pageWidth))
		if t := list[i].Timeline; t != nil && t.Page != "" {
			page.Timelines = append(page.Timelines, t.Page)
		}
	}
	return diagramTemplates.ExecuteTemplate(w, "diagram.html.tmpl", page)
}
