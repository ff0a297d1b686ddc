// Package guards says why each guard of the specification is there. A [Row] names a counterexample that the guard
// prevents, or gives a reason why there is none.
//
// The pages under docs/protocol show the rows under their actions, and docs/without.md has the counterexamples. Package audit
// requires a row for each guard, finds each counterexample again, and tries to refute each reason. The rows of the replica are
// written in the comments of its actions.
package guards

import (
	"slices"
	"strings"
)

// Row explains one guard.
type Row struct {
	// Guard is named as Action.Guard.
	Guard string
	// Text describes what happens if the guard is treated as true. It is a clause without a final period.
	Text string
	// Model and Property are set if that violates an outcome, which is a property whose violation a user would notice.
	// Settings may follow the model's name, as in "single records=2".
	Model, Property string
	// Progress is set if no safety property needs the guard, but a cluster may never settle without it.
	Progress bool
	// Unmodelled is set if the guard may well be needed, but no model has the case that would show it.
	Unmodelled bool
	// Shared is set if the row claims nothing, and refers to another action.
	Shared bool
}

// HasStory reports whether the row names a counterexample. Otherwise its text is a reason.
func (r Row) HasStory() bool { return r.Model != "" }

// HasReason reports whether the row claims that no outcome needs the guard.
func (r Row) HasReason() bool { return !r.HasStory() && !r.Shared }

// VerdictIn is Verdict for the pages, which claim nothing of a reason that the checker has not tried.
func (r Row) VerdictIn(module string) string {
	switch {
	case r.Shared:
		return "see there"
	case !r.IsSearched(module):
		return "not searched yet"
	case strings.HasSuffix(searched[module+" "+r.Guard], untaken):
		return "not modelled"
	}
	return r.Verdict()
}

// Verdict says in a few words what breaks without a guard that has only a reason.
func (r Row) Verdict() string {
	switch {
	case r.Progress:
		return "progress"
	case r.Unmodelled:
		return "not modelled"
	}
	return "no outcome"
}

// ChangesNoStep reports whether the reason claims that the same steps are enabled without the guard, with the same effects.
func (r Row) ChangesNoStep() bool { return strings.HasPrefix(r.Text, "no step changes") }

// breaks returns the row of a guard that prevents a counterexample.
func breaks(guard, property, model, text string) Row {
	return Row{Guard: guard, Text: text, Model: model, Property: property}
}

// stalls returns the row of a guard that only progress needs.
func stalls(guard, reason string) Row { return Row{Guard: guard, Text: reason, Progress: true} }

// unmodelled returns the row of a guard whose purpose the models cannot show.
func unmodelled(guard, reason string) Row { return Row{Guard: guard, Text: reason, Unmodelled: true} }

// spares returns the row of a guard that no outcome needs.
func spares(guard, reason string) Row { return Row{Guard: guard, Text: reason} }

// shared returns the row of a guard that an action has from a helper, and that another action explains.
func shared(guard, helper, action string) Row {
	return Row{Guard: guard, Text: "it belongs to `" + helper + "`, as in `" + action + "`", Shared: true}
}

// Table has the rows of each module, by the module's name. Those of the five subjects have a row for every guard.
var Table = map[string][]Row{
	"election": replica, "bootstrap": controller, "clusterid": node, "composed": process, "kafkasql": registry,
}

// Named returns the row of a guard of a module.
func Named(module, guard string) (Row, bool) {
	rows := Table[module]
	if i := slices.IndexFunc(rows, func(r Row) bool { return r.Guard == guard }); i >= 0 {
		return rows[i], true
	}
	return Row{}, false
}

// Heading returns the heading of a guard's counterexample in docs/without.md.
func Heading(module, guard string) string {
	return guard + map[string]string{"bootstrap": " (controller)", "clusterid": " (node)", "composed": " (process)"}[module]
}
