package machine

import (
	"fmt"
	"slices"
)

// Sets, Maps and Networks promise no order, but a search always loops over them in the same one. A function that
// depends on it would have several results in a program with Go's maps. So the repeats of a call also reorder its loops.

// The first repeat reverses each loop. One reversal can undo another, so a call that would get no other repeat gets one
// in a random order, up to this many times in an audit.
const extraRepeats = 1000

// With fewer than manyRepeats, a call is one of thousands. Reordering is slow, so it then gets only two other orders.
const manyRepeats = 8

// repeat makes a call n more times. again makes it once, and names the functions whose results differ from their first.
// repeat returns one that is not deterministic, or "", and raises a warning about those that only depend on an order.
func (x *auditor) repeat(n int, state string, again func() (differing []string)) (impure string) {
	for round := 1; round <= n; round++ {
		order := round
		if round > 2 && n < manyRepeats {
			order = 0
		}
		differing, loops := x.inRound(order, again)
		if n == 1 && loops > 1 && x.extraRepeats < extraRepeats {
			n, x.extraRepeats = 2, x.extraRepeats+1
		}
		switch {
		case differing == nil:
			continue
		case loops == 0:
			return differing[0]
		}
		// The cause may still be a Go map, which shows only in some calls.
		isNew := slices.ContainsFunc(differing, func(name string) bool { return !x.ordered[name] })
		plainRepeats := 1
		if isNew {
			plainRepeats = maxRepeats
		}
		for range plainRepeats {
			if still := again(); still != nil {
				return still[0]
			}
		}
		for _, name := range differing {
			x.warnOfOrder(name, state)
		}
	}
	return ""
}

// inRound calls again with the order of a round of value.Reordering.
func (x *auditor) inRound(round int, again func() []string) (differing []string, loops int) {
	x.order.SetRound(round)
	x.caller.reordered = true
	defer func() {
		x.caller.reordered = false
		loops = x.order.SetRound(0)
		if loops > 0 && recover() != nil {
			differing = []string{"a function that panics"}
		}
	}()
	return again(), 0
}

func (x *auditor) warnOfOrder(function, state string) {
	if x.ordered[function] {
		return
	}
	x.ordered[function] = true
	placed := function
	if i := slices.IndexFunc(x.d.rules, func(r *Rule) bool { return "action "+r.name == function }); i >= 0 {
		placed = "action " + x.d.rules[i].placed()
	}
	x.d.Raise(Warning{
		Name: "order in " + function,
		Finding: fmt.Sprintf("%s depends on the order of a loop over a Set, Map or Network, and the search tried only one order. The state: %s",
			placed, x.text(state)),
		Remedy: "break the tie as your program does, and if it does not, make the chosen item an argument of the step",
	})
}

// sampledOrder warns of the uncached actions that have such loops in some of the states, which are only a sample.
func (x *auditor) sampledOrder(states []string) []Warning {
	defer x.order.Attach()()
	x.order.SkipsSearches = true // They depend on the order only through a side effect.
	defer func() { x.order.SkipsSearches = false }()
	w, loops := x.caller, map[*Rule]bool{}
	for _, state := range states {
		w.load(stringBytes(state))
		w.emit = func(*Step) {}
		for i, r := range x.d.rules {
			if r.cached() || loops[r.main] {
				continue
			}
			_, n := x.inRound(1, func() []string { w.rules[i](); return nil })
			loops[r.main] = n > 0
		}
	}
	names := namesOf(x.d.rules, func(r *Rule) bool { return loops[r] })
	if names == "" {
		return nil
	}
	return []Warning{{
		Name:    "sampled order",
		Finding: "the loops of " + names + " over a Set, Map or Network were tried in other orders only in a sample of the states",
		Remedy:  fmt.Sprintf("write them as steps of actors, or check at most %d states", smallModel),
	}}
}
