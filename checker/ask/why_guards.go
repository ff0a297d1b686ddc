package ask

// This file lists the guards that refuse each instance of an action.

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
)

// attempter lists the instances of an action in a state, with the conditions that disable each.
type attempter interface {
	Unoffered(a contract.ActionID) string
	Attempts(s explore.State, a contract.ActionID, yield func(process int, message string, at *contract.Attempt))
}

// WithDroppedGuards lets Why explain a specification that does not implement contract.Explainer but can drop its
// guards. For an action, the function without returns one variant of the specification for each dropped guard,
// keyed by guard name. It returns nil if a guard is already dropped.
func (e erased) WithDroppedGuards(without func(contract.ActionID) map[string]Runnable) Runnable {
	e.without = &without
	return e
}

// guardRemover is a specification whose variants, if they are built separately, may encode states differently.
type guardRemover interface {
	WithoutGuard(a contract.ActionID, name string) *explore.Erased
}

// guardDropper finds the steps that one guard refuses: those that appear when it is dropped.
type guardDropper struct {
	spec    *explore.Erased
	guards  []string
	without []*explore.Erased
}

func newGuardDropper(spec *explore.Erased, a contract.ActionID, without map[string]Runnable) *guardDropper {
	d := &guardDropper{spec: spec, guards: slices.Sorted(maps.Keys(without))}
	for _, name := range d.guards {
		if own, ok := spec.Original.(guardRemover); ok {
			d.without = append(d.without, own.WithoutGuard(a, name))
		} else {
			variant := without[name].(erased).spec
			if variant.Type.Reflect != spec.Type.Reflect {
				panic(explore.ModelErrorf("%s: dropping the guard %s changes the type of the states", spec.Info().Name, name))
			}
			d.without = append(d.without, variant)
		}
	}
	return d
}

func (d *guardDropper) Unoffered(contract.ActionID) string { return "" }

func (d *guardDropper) Attempts(s explore.State, a contract.ActionID, yield func(process int, message string, at *contract.Attempt)) {
	type step struct {
		process  int
		instance contract.Instance
	}
	var enabled []step
	var refused []contract.Refusal
	sink := d.spec.NewSink(func(c explore.Successor) {
		this := step{c.Process, c.Instance}
		if c.Instance.Action != a || slices.Contains(enabled, this) {
			return
		}
		if refused == nil {
			enabled = append(enabled, this)
		}
		yield(c.Process, "", &contract.Attempt{Instance: c.Instance, Refused: refused})
	})
	sink.Plain = true
	d.spec.Next(d.spec.Type.Clone(s), sink)
	for i, spec := range d.without {
		refused = []contract.Refusal{{Name: d.guards[i]}}
		func() {
			defer func() { _ = recover() }() // an action may rely on the guard that was dropped
			spec.Next(d.spec.Type.Clone(s), sink)
		}()
	}
}
