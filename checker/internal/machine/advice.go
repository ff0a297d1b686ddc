package machine

// This file tells the author of a slow model what to change. It looks at a sample of the states after the search, and
// has no influence on the verdict.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// advise names what makes a long search slow, with the remedies.
func (a *audit) advise(r *checker.Result) (advice []string) {
	const manyStates, longSeconds = 10_000, 1
	if r.Distinct < manyStates && r.Seconds < longSeconds {
		return nil
	}
	defer func() { _ = recover() }() // After a violation, the model may panic in a state of the sample.
	s, states := a.setup, a.sample.list(examinedStates)
	w := s.newWorker()
	w.skipsArgs = true
	if s.parts != nil {
		advice = a.adviseActors(w, states, r)
	}
	if s.parts == nil || advice != nil { // Otherwise few states are ever decoded.
		advice = append(advice, a.adviseFields(w, states)...)
	}
	if large := slices.DeleteFunc(slices.Clone(states), func(state string) bool { return len(state) == s.size }); len(large) > len(states)/4 {
		advice = append(advice, fmt.Sprintf("%d %% of the states take more than %d bytes, and are stored apart: remove fields that nothing reads, "+
			"and prefer small numbers to strings", 100*len(large)/len(states), s.size-1))
	}
	if s.parts == nil && r.Seconds >= longSeconds {
		advice = append(advice, profile(w, states, r)...)
	}
	return advice
}

// adviseActors names the functions that keep a model with actors from using its cache.
func (a *audit) adviseActors(w *Worker, states []string, result *checker.Result) (advice []string) {
	add := func(names []string, format string) {
		if names != nil {
			advice = append(advice, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	var ordinary, guarded, ofSteps, reading []string
	for _, r := range w.d.rules {
		if r.role == uncached {
			ordinary = append(ordinary, r.name)
		} else if !r.cached() && r.main == r {
			guarded = append(guarded, r.name)
		}
	}
	functions := slices.Clone(w.d.bounds)
	for _, p := range w.d.properties {
		if isReached(result, p.Name) {
			continue
		} else if p.State == nil {
			ofSteps = append(ofSteps, p.Name)
		} else {
			functions = append(functions, predicate{p.Name, p.State})
		}
	}
	if bounds, properties := a.readMessages(); bounds || properties {
		for _, f := range functions {
			if slices.ContainsFunc(states, func(state string) bool { return w.cache.readsMessages(f, state) }) {
				reading = append(reading, f.name)
			}
		}
	}
	add(ordinary, "ordinary actions are not cached (%s): make each a step of an actor, with a role of its own if needed, and record histories with Monitor")
	add(guarded, "actions with a When guard are not cached (%s): test the condition in the handler")
	add(ofSteps, "properties of steps are not cached (%s): record a wrong step with Monitor, and test the record with an Invariant")
	add(reading, "functions that read the messages are not cached (%s): use Network.Len, or record what they need with Monitor")
	return advice
}

// isReached reports whether a property is a goal that the search has reached, and has then stopped evaluating.
func isReached(r *checker.Result, name string) bool {
	return slices.ContainsFunc(r.Properties, func(p report.PropertyResult) bool { return p.Name == name && p.Verdict == "reached" })
}

// readsMessages reports whether a function reads the messages of a state.
func (c *cache) readsMessages(f predicate, state string) bool {
	c.enter(stringBytes(state))
	return c.tryEvaluate(&verdictTable{evaluate: func() verdict { return verdict{safe: f.holds(c.copyForEvaluation())} }}, &c.current, readsLength).panics
}

// adviseFields names the fields of the state that are slow to copy or to encode.
func (a *audit) adviseFields(w *Worker, states []string) (advice []string) {
	d := w.d
	paths := value.CostlyFields(d.typ)
	if dictionaries := a.setup.dictionaries; dictionaries != nil {
		misses := map[string]int{}
		for _, state := range states {
			for _, path := range dictionaries.Unknown(w.plainOf(stringBytes(state))) {
				misses[path]++
			}
		}
		maps.DeleteFunc(misses, func(_ string, n int) bool { return n <= len(states)/4 })
		paths[value.RareItems] = slices.Sorted(maps.Keys(misses))
	}
	for cost, format := range [...]string{
		value.GoMap:       "Go maps are compared or copied for every call (%s): use a model.Map or a model.Set",
		value.NestedSlice: "slices of strings, sets or slices are slow to copy and to encode (%s): use an array of the largest length, or elements of numbers",
		value.NestedItems: "items that hold a slice, Set or Map are slow to encode (%s): use an array within the item, unless the order of a loop over it breaks a tie",
		value.RareItems: "many items are not among the 255 of their type that take one byte (%s): give each kind of item its own type and field, " +
			"or index an array by a part of it",
	} {
		if list := paths[value.Cost(cost)]; len(list) > 0 && (w.cache == nil || value.Cost(cost) == value.GoMap) {
			advice = append(advice, fmt.Sprintf(format, strings.Join(list, ", ")))
		}
	}
	return advice
}

// profile times the functions of a model without actors in some states, and describes those that take a large share.
func profile(w *Worker, states []string, result *checker.Result) (advice []string) {
	type cost struct {
		name           string
		run            func()
		took           time.Duration
		tried, enabled int
	}
	var costs []*cost
	for i, r := range w.d.rules {
		costs = append(costs, &cost{name: "action " + r.name, run: w.rules[i]})
	}
	for _, p := range w.d.properties {
		if p.State != nil && !isReached(result, p.Name) {
			costs = append(costs, &cost{name: "property " + p.Name, run: func() { p.State(w.resetWork()) }})
		}
	}
	const rounds = 3 // The shortest counts, since the others may have been interrupted.
	var total time.Duration
	for _, state := range states {
		for _, c := range costs {
			w.loadLasting(stringBytes(state))
			w.emit, w.accept = func(*Step) { c.enabled++ }, func(State) bool { c.tried++; return true }
			least := time.Hour
			for range rounds {
				began := time.Now()
				c.run()
				least = min(least, time.Since(began))
			}
			c.took, total = c.took+least, total+least
		}
	}
	slices.SortStableFunc(costs, func(a, b *cost) int { return cmp.Compare(b.took, a.took) })
	for _, c := range costs {
		if c.took*4 <= total {
			break
		}
		text := fmt.Sprintf("%s takes %d %% of the time in the model's functions", c.name, 100*c.took/total)
		tried := c.tried / rounds / len(states)
		if mostlyDisabled := tried >= 8 && c.enabled*4 < c.tried; mostlyDisabled {
			text += fmt.Sprintf(", and is disabled for most of its %d arguments in a state: list only the enabled ones with Choice", tried)
		} else if c.took < time.Duration(len(states))*time.Microsecond {
			continue // a step of the search itself takes as long
		} else {
			text += ": avoid allocations and nested loops in it"
		}
		advice = append(advice, text)
	}
	return advice
}
