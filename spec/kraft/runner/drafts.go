package runner

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// Draft is a file kip*.go, with the names that it declares.
type Draft struct {
	File string
	// Switches and Budgets enable it.
	Switches   kraft.Version
	Budgets    []contract.Budget
	Actions    []kraft.ActionID
	Properties contract.PropSet
}

// Enabling holds the switches that any replica of a model or a run has, and the budgets that it uses.
type Enabling struct {
	Switches kraft.Version
	// Budgets has a bit for each.
	Budgets uint64
}

// Enables reports whether one of a draft's switches or budgets is on. Nothing can turn off a draft that has none.
func (e Enabling) Enables(d *Draft) bool {
	if d.Switches == 0 && len(d.Budgets) == 0 {
		return true
	}
	return d.Switches&e.Switches != 0 || slices.ContainsFunc(d.Budgets, func(b contract.Budget) bool { return e.Budgets>>b&1 == 1 })
}

// Off returns the properties of the other drafts. They claim nothing there.
func (e Enabling) Off() (off contract.PropSet) {
	for i := range Drafts {
		if !e.Enables(&Drafts[i]) {
			off = off.Or(Drafts[i].Properties)
		}
	}
	return off
}

// Formulas evaluates some properties that read all replicas. replicas has each at the index of its id.
type Formulas struct {
	Properties contract.PropSet
	// InState gets the history of that state, and InStep the history before the step.
	InState func(q kraft.Quorum, replicas []*kraft.Replica, g *kraft.Ghost) contract.PropSet
	InStep  func(q kraft.Quorum, replicas []*kraft.Replica, old, now *kraft.Replica, g *kraft.Ghost) contract.PropSet
}
