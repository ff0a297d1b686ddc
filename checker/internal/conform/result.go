package conform

// This file has the result of a validation.

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Verdict is the outcome of a validation.
type Verdict string

// The verdicts.
const (
	Accepted  Verdict = "accepted"
	Rejected  Verdict = "rejected"
	NoVerdict Verdict = "no verdict"
)

// Result is the outcome of [Run].
type Result struct {
	Verdict Verdict `json:"verdict"`
	// Events counts the events that matched a step.
	Events int `json:"events"`
	// MostCandidates is the largest number of simultaneous candidate states.
	MostCandidates int `json:"most_candidates"`
	// Compared are the keys that were checked, and Ignored those that the specification has no value for.
	Compared []string `json:"compared"`
	Ignored  []string `json:"ignored,omitempty"`
	// Skipped counts, by message, the lines whose message is not an action.
	Skipped map[string]int `json:"skipped,omitempty"`
	// Warnings describe other parts of the logs that were not checked.
	Warnings    []string `json:"warnings,omitempty"`
	Explanation string   `json:"explanation,omitempty"`
}

func (r *Result) String() string {
	text := fmt.Sprintf("%s after %d events\n", r.Verdict, r.Events)
	if r.Verdict == Accepted {
		text = fmt.Sprintf("accepted: %d events\n", r.Events)
	}
	text += r.Explanation
	if len(r.Compared) > 0 {
		text += "  compared: " + strings.Join(r.Compared, ", ") + "\n"
	} else if r.Verdict == Accepted {
		text += "  no value was compared, only the order of the actions\n"
	}
	if len(r.Ignored) > 0 {
		text += fmt.Sprintf("  ignored, because the model has no such field, view or argument: %.20q\n", r.Ignored)
	}
	for _, warning := range r.Warnings {
		text += "  warning: " + warning + "\n"
	}
	if names := slices.Sorted(maps.Keys(r.Skipped)); len(names) > 0 {
		lines := 0
		for _, n := range r.Skipped {
			lines += n
		}
		text += fmt.Sprintf("  skipped %d lines whose message is not an action, such as %.40q\n", lines, names[:min(5, len(names))])
	}
	return text
}

func (r *run) finish(v Verdict) *Result {
	r.result.Verdict = v
	compared, ignored := map[string]bool{}, map[string][]string{}
	for _, u := range r.uses() {
		if r.keys[u].compared {
			compared[u.key] = true
		} else {
			ignored[u.key] = append(ignored[u.key], r.actionName(u.action))
		}
	}
	r.result.Compared = slices.Sorted(maps.Keys(compared))
	for _, key := range slices.Sorted(maps.Keys(ignored)) {
		if compared[key] {
			r.result.Warnings = append(r.result.Warnings, fmt.Sprintf("%q was not compared in %s", key, strings.Join(ignored[key], ", ")))
		} else {
			r.result.Ignored = append(r.result.Ignored, key)
		}
	}
	return r.result
}

func (r *run) uses() []use {
	return slices.SortedFunc(maps.Keys(r.keys), func(a, b use) int { return cmp.Or(cmp.Compare(a.key, b.key), a.action-b.action) })
}

func (r *run) actionName(action int) string {
	if action == Stutter {
		return "a stuttering message"
	}
	return r.Actions()[action]
}

// undecided says why the validation has stopped without a verdict.
func (r *run) undecided(ctx context.Context) string {
	if ctx.Err() != nil {
		return "  the validation was interrupted\n"
	}
	if r.ties.isOpen {
		return fmt.Sprintf("  %s\n", &r.ties)
	}
	return fmt.Sprintf("  the program may be in more than %d states: log more values, hide fewer actions, or raise the limit\n", r.options.MaxCandidates)
}

// miss is a step that nearly explains an event.
type miss struct {
	from        string
	label       string
	differences []string
}

// explain describes the events that no candidate can take, and the steps that come nearest.
func (r *run) explain(candidates []candidate) string {
	const nearest = 3
	var b strings.Builder
	misses, from := map[*event][]miss{}, map[*event]string{}
	for _, c := range candidates {
		for _, e := range r.due(c.consumed) {
			if _, ok := from[e]; !ok {
				from[e] = c.state
			}
			r.Steps(c.state, e.action, func(s Step) {
				r.event = e
				if !r.accept(s) {
					return
				}
				all := append(misses[e], miss{c.state, s.Label(), r.differences(s, e)})
				slices.SortStableFunc(all, func(x, y miss) int { return len(x.differences) - len(y.differences) })
				misses[e] = all[:min(nearest, len(all))]
			})
		}
	}
	for _, s := range r.streams {
		for _, e := range s.events {
			state, due := from[e]
			if !due {
				continue
			}
			fmt.Fprintln(&b)
			for _, before := range s.recent {
				fmt.Fprintf(&b, "  %s:%d  %.300s\n", s.name, before.line, before.text)
			}
			fmt.Fprintf(&b, "> %s:%d  %.1000s\n\n", s.name, e.line, e.text)
			for _, m := range misses[e] {
				fmt.Fprintf(&b, "  %s %s\n", m.label, strings.Join(m.differences, ", and "))
			}
			if len(misses[e]) > 0 {
				fmt.Fprintln(&b, "  No other enabled step is a closer match.")
				state = misses[e][0].from
			} else {
				fmt.Fprintf(&b, "  %s. These are: %s\n", r.disabled(state, e), r.enabled(state, e.action))
			}
			fmt.Fprintf(&b, "  The state before this event (possible states: %d):\n", len(candidates))
			for _, f := range r.Describe(state) {
				fmt.Fprintf(&b, "    %s: %s\n", f.Path, f.Value)
			}
		}
	}
	if r.hiddenViolation != "" {
		fmt.Fprintf(&b, "  Some hidden steps were excluded, such as %s.\n", r.hiddenViolation)
	}
	if len(r.streams) > 1 {
		fmt.Fprintf(&b, "  The logs were merged by time, assuming that timestamps are off by at most %s.\n", r.options.Skew)
	}
	return b.String() + "\n"
}

func (r *run) differences(s Step, e *event) (all []string) {
	r.compare(s, e.attributes, func(a attribute, known, equal bool) bool {
		if known && !equal {
			all = append(all, fmt.Sprintf("gives %s = %s, but the log has %s", a.key, s.Value(a.key), a.value.Raw))
		}
		return true
	})
	if all == nil {
		all = []string{"fits the log, but violates " + r.violated(s, s.State())}
	}
	return all
}

// disabled describes an event for which there is no step.
func (r *run) disabled(state string, e *event) string {
	text := r.Actions()[e.action] + " is not enabled"
	a, ok := r.Subject.(Arguments)
	if !ok {
		return text
	}
	var given []string
	for _, logged := range e.attributes {
		if a.IsArgument(e.action, logged.key) {
			given = append(given, fmt.Sprintf("%s = %.200s", logged.key, logged.value.Raw))
		}
	}
	if given != nil {
		text += " with " + strings.Join(given, ", ")
	}
	guard := ""
	a.Select(func(s Step) bool {
		r.event = e
		if guard == "" && r.accept(s) {
			guard = a.Disabled(s)
		}
		return false
	})
	r.Steps(state, e.action, func(Step) {})
	a.Select(nil)
	if guard != "" {
		text += ", because its guard " + guard + " is false"
	}
	return text
}

// enabled lists the enabled actions, and the first few steps of one of them.
func (r *run) enabled(state string, detailed int) string {
	const most = 5
	var names []string
	for action, name := range r.Actions() {
		n := 0
		r.Steps(state, action, func(s Step) {
			n++
			switch {
			case action == detailed && n <= most:
				names = append(names, s.Label())
			case n == 1:
				names = append(names, name)
			}
		})
	}
	if names == nil {
		return "none"
	}
	return strings.Join(names, ", ")
}
