package gate

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// MovedPin has the new counts of a model whose pin differs from them.
type MovedPin struct {
	// File holds the pins of the model's module. The pin of a derived model may be in another file of that directory.
	File, Model string
	// Counts has the values by the names of the pin's fields. A pin that is a single number has the name "".
	Counts map[string]uint64
}

// noteMoved adds a model to Moved if a complete run differs from its pin.
func (g *Gate) noteMoved(m *module.Module, model *module.Model, res *checker.Result, budgets bool) {
	got := module.Pin{Distinct: res.Distinct, Depth: res.Depth}
	counts := map[string]uint64{"Distinct": res.Distinct, "Depth": uint64(res.Depth)}
	if budgets {
		got.Projected, counts["Projected"] = res.Projected, res.Projected
	}
	if got != model.Pin && res.LimitedBy == "" {
		g.Moved = append(g.Moved, MovedPin{File: m.Pinned, Model: model.Name, Counts: counts})
	}
}

// OnlyMoved reports whether all checks pass, except that some counts differ from their pins. Unlike with OnlyChanged, no
// check outside the tables of models has failed.
func (g *Gate) OnlyMoved() bool { return g.OnlyChanged() && g.Wrong == g.movedFailures }

// writeMoved writes the verdict for that case.
func (g *Gate) writeMoved() {
	fmt.Fprintf(g.Out, "\nNo model violates a property unexpectedly: the change is safe in %s.\n", report.Plural(g.explored, "model"))
	fmt.Fprintf(g.Out, "It has altered their reachable states, so %s moved. If you did not intend to change\n", report.Plural(len(g.Moved), "pin"))
	fmt.Fprintln(g.Out, "the behaviour, that is a mistake. Otherwise pin the new counts.")
}
