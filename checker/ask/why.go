package ask

// This file explains which guards disable an action.

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/report"
)

// WhyResult lists the guards that disable an action.
type WhyResult struct {
	Spec   string `json:"spec"`
	Action string `json:"action"`
	// Status is Found if the action is enabled in one of the examined states, Absent if it is enabled in none, and
	// Limit if a limit ended the search.
	Status    report.Status `json:"status"`
	LimitedBy string        `json:"limited_by,omitempty"`
	// Unoffered is the reason why the model never offers the action.
	Unoffered string `json:"unoffered,omitempty"`
	// SingleGuards means that refusals were found by dropping one guard at a time, so a step
	// that several conditions refuse is not counted.
	SingleGuards bool `json:"single_guards,omitempty"`
	// Distinct counts the examined states, Considered those in which the model offers an instance of the action,
	// and Enabled those in which an instance is enabled.
	Distinct   uint64 `json:"distinct"`
	Considered uint64 `json:"considered"`
	Enabled    uint64 `json:"enabled"`
	// Nearest is the path to the nearest state in which the action is enabled.
	Nearest []report.TraceStep `json:"nearest,omitempty"`
	// Conditions lists the conditions that disable the action, sorted by how often each is the only cause.
	Conditions []WhyCondition `json:"conditions,omitempty"`
	// Property is set if a state of a counterexample was examined. Trace is then a prefix of that property's
	// counterexample.
	Property string `json:"property,omitempty"`
	// At lists every instance of the action when a single state was examined. Trace is the path to that state.
	At    []WhyAttempt       `json:"at,omitempty"`
	Trace []report.TraceStep `json:"trace,omitempty"`
}

// WhyCondition is a condition that refuses an action in some states.
type WhyCondition struct {
	contract.Refusal
	// States counts the states in which the condition disables an instance. Alone counts the states in which it is
	// the only cause, and Instances the instances that it alone disables.
	States    uint64 `json:"states"`
	Alone     uint64 `json:"alone"`
	Instances uint64 `json:"instances"`
	// Nearest is the path to the nearest of the states that Alone counts.
	Nearest []report.TraceStep `json:"nearest,omitempty"`
}

// WhyAttempt is an instance of the action in one state.
type WhyAttempt struct {
	Actor   string             `json:"actor"`
	Step    string             `json:"step"`
	Message string             `json:"message,omitempty"`
	Refused []contract.Refusal `json:"refused,omitempty"`
}

func (at *WhyAttempt) text() string {
	step := report.Taken(at.Actor, at.Step, at.Message)
	if len(at.Refused) == 0 {
		return step + " is enabled"
	}
	return step + ": refused by " + refusalText(at.Refused)
}

// Why explores a specification and reports the guards that disable an action. If at is a query, as for Find,
// only the nearest state that answers it is examined.
func Why[S any](spec explore.Spec[S], action, at string, opt explore.Options) (*WhyResult, error) {
	return erased{spec: explore.Erase(spec)}.why(action, at, opt)
}

func (e erased) why(action, at string, opt explore.Options) (*WhyResult, error) {
	spec := e.spec
	w, tries, a, err := e.askWhy(action)
	switch {
	case err != nil:
		return nil, err
	case at != "":
		return w, examineMatch(w, spec, tries, a, at, opt)
	case w.Unoffered != "":
		return w, nil
	}
	return w, examineAll(w, spec, tries, a, opt)
}

// WhyStep reports the guards that disable an action in one state of the counterexample that Run finds with these
// options. States are numbered from 0. It returns an error if no property is violated.
func WhyStep[S any](spec explore.Spec[S], action string, step int, opt explore.Options) (*WhyResult, error) {
	return erased{spec: explore.Erase(spec)}.whyStep(action, step, opt)
}

func (e erased) whyStep(action string, step int, opt explore.Options) (*WhyResult, error) {
	spec := e.spec
	w, tries, a, err := e.askWhy(action)
	if err != nil {
		return nil, err
	}
	if opt.Symmetry {
		return nil, fmt.Errorf("%s: symmetry cannot be used with a query, because a query may distinguish processes", w.Spec)
	}
	r, err := explore.RunErased(spec, opt)
	switch {
	case err != nil:
		return nil, err
	case len(r.Violations) == 0:
		return nil, fmt.Errorf("no property of %s is violated in the %s explored states, so there is no counterexample with a state %d", w.Spec, report.Thousands(r.Distinct), step)
	}
	v := &r.Violations[0]
	if step < 0 || step >= len(v.Trace) {
		return nil, fmt.Errorf("the counterexample to %s has states 0 to %d, and no state %d", v.Property, len(v.Trace)-1, step)
	}
	w.Distinct, w.Property, w.Trace = r.Distinct, v.Property, v.Trace[:step+1]
	examineLast(w, spec, tries, a)
	return w, nil
}

func actionNamed(info *contract.Info, name string) (contract.ActionID, error) {
	i := slices.Index(info.Actions, name)
	if i < 0 {
		return 0, fmt.Errorf("%s has no action %q; it has %s", info.Name, name, strings.Join(info.Actions, ", "))
	}
	return contract.ActionID(i), nil
}

func (e erased) askWhy(action string) (*WhyResult, attempter, contract.ActionID, error) {
	spec := e.spec
	info := spec.Info()
	a, err := actionNamed(info, action)
	if err != nil {
		return nil, nil, 0, err
	}
	tries, ok := spec.Original.(explore.Attempter)
	if !ok || !tries.CanExplain() {
		if e.without == nil {
			return nil, nil, 0, fmt.Errorf("%s cannot report why steps are disabled: its actions have no named guards; name them in module.Listing, or implement contract.Explainer", info.Name)
		}
		without := (*e.without)(a)
		if without == nil {
			return nil, nil, 0, fmt.Errorf("%s is explained by dropping each guard in turn, so the why command cannot be combined with -drop-guard", info.Name)
		}
		return &WhyResult{Spec: info.Name, Action: action, Status: report.Absent, SingleGuards: true}, newGuardDropper(spec, a, without), a, nil
	}
	return &WhyResult{Spec: info.Name, Action: action, Status: report.Absent, Unoffered: tries.Unoffered(a)}, tries, a, nil
}

// examineMatch examines the nearest state that matches a query.
func examineMatch(w *WhyResult, spec *explore.Erased, e attempter, a contract.ActionID, at string, opt explore.Options) error {
	r, err := find(spec, at, opt)
	if err != nil {
		return err
	}
	w.Distinct, w.LimitedBy, w.Trace = r.Distinct, r.LimitedBy, r.Witness
	if r.Status != report.Found {
		w.Status = r.Status
		if r.Status == report.Absent {
			return fmt.Errorf("no state of %s matches %q", w.Spec, at)
		}
		return nil
	}
	examineLast(w, spec, e, a)
	return nil
}

// examineLast examines the last state of w.Trace.
func examineLast(w *WhyResult, spec *explore.Erased, e attempter, a contract.ActionID) {
	if w.Unoffered != "" {
		return
	}
	state := spec.Type.Unbox(w.Trace[len(w.Trace)-1].State)
	e.Attempts(state, a, func(process int, message string, at *contract.Attempt) {
		w.At = append(w.At, WhyAttempt{
			Actor: spec.Info().ProcessName(process), Step: spec.Info().StepText(process, at.Instance), Message: message, Refused: at.Refused,
		})
		if len(at.Refused) == 0 {
			w.Status, w.Enabled = report.Found, 1
		}
	})
	explore.SortStable(w.At, func(a, b WhyAttempt) int { return len(a.Refused) - len(b.Refused) })
}

// examineAll counts the disabling conditions over all states.
func examineAll(w *WhyResult, spec *explore.Erased, e attempter, a contract.ActionID, opt explore.Options) error {
	opt.KeepGoing, opt.Properties = true, nil
	t := &tally{names: map[string]int{}}
	r, err := explore.Search(spec, opt, func(s explore.State) contract.Props {
		var list []*contract.Attempt
		e.Attempts(s, a, func(_ int, _ string, at *contract.Attempt) { list = append(list, at) })
		return t.add(list)
	})
	if err != nil {
		return err
	}
	w.Distinct, w.LimitedBy = r.Distinct, r.LimitedBy
	w.Considered, w.Enabled, w.Nearest = t.considered, t.enabled, r.Nearest[0]
	for i := range t.conditions {
		t.conditions[i].Nearest = r.Nearest[i+1]
	}
	w.Conditions = t.conditions
	explore.SortStable(w.Conditions, func(a, b WhyCondition) int {
		return cmp.Or(cmp.Compare(b.Alone, a.Alone), cmp.Compare(a.Name, b.Name))
	})
	switch {
	case w.Enabled > 0:
		w.Status = report.Found
	case r.LimitedBy != "":
		w.Status = report.Limit
	}
	return nil
}

// tally counts the guards that disable an action, over all states.
type tally struct {
	sync.Mutex
	considered, enabled uint64
	names               map[string]int
	conditions          []WhyCondition
}

// maxConditions is the number of conditions that are distinguished. Each uses one property bit of the search, and
// one more bit marks the states in which the action is enabled.
const maxConditions = 63

// add counts one state and returns the bits of the conditions for which it is a witness.
func (t *tally) add(attempts []*contract.Attempt) contract.Props {
	if len(attempts) == 0 {
		return 0
	}
	t.Lock()
	defer t.Unlock()
	t.considered++
	enabled := false
	var answers, refusing contract.Props
	for _, at := range attempts {
		enabled = enabled || len(at.Refused) == 0
		for _, r := range at.Refused {
			i, ok := t.names[r.Name]
			if !ok {
				if len(t.conditions) == maxConditions {
					panic(&formula.PredicateError{Cause: fmt.Errorf("more than %d conditions disable the action", maxConditions)})
				}
				i = len(t.conditions)
				t.names[r.Name] = i
				t.conditions = append(t.conditions, WhyCondition{Refusal: r})
			}
			c := &t.conditions[i]
			if refusing>>i&1 == 0 {
				refusing |= 1 << i
				c.States++
			}
			if len(at.Refused) > 1 {
				continue
			}
			c.Instances++
			if answers>>(i+1)&1 == 0 {
				answers |= 2 << i
				c.Alone++
			}
		}
	}
	if enabled {
		t.enabled++
		answers |= 1
	}
	return answers
}

// WriteText writes the result as human-readable text.
func (w *WhyResult) WriteText(out io.Writer) error { return w.write(&report.Printer{W: out}) }

// WriteBrief is WriteText with a line for each step of a behaviour.
func (w *WhyResult) WriteBrief(out io.Writer) error {
	return w.write(&report.Printer{W: out, Brief: true})
}

const singleGuardsNote = "  guards were dropped one at a time, so a step that several guards or a bound disable is not listed"

func (w *WhyResult) write(p *report.Printer) error {
	if w.Trace != nil {
		if w.Property != "" {
			p.Line("%s of %s in state %d of the counterexample to %s", w.Action, w.Spec, len(w.Trace)-1, w.Property)
		} else {
			p.Line("%s of %s in the state", w.Action, w.Spec)
		}
		p.Way(w.Trace)
		p.Line("")
	}
	switch {
	case w.Unoffered != "":
		p.Line("%s is never enabled in %s: %s", w.Action, w.Spec, w.Unoffered)
		return p.Err
	case w.Trace != nil:
		if w.SingleGuards {
			p.Line(singleGuardsNote)
		} else if len(w.At) == 0 {
			p.Line("  no process can take it there: the model does not offer it, or there is no message to handle")
		}
		for _, at := range w.At {
			p.Line("  %s", at.text())
		}
		return p.Err
	case w.Status == report.Found:
		p.Line("%s is enabled in %s of %s states of %s, first after %s", w.Action, report.Thousands(w.Enabled), report.Thousands(w.Distinct), w.Spec, report.Plural(len(w.Nearest)-1, "step"))
	case w.Status == report.Limit:
		p.Line("%s is not enabled in any of the %s explored states of %s (%s)", w.Action, report.Thousands(w.Distinct), w.Spec, w.LimitedBy)
	default:
		p.Line("%s is never enabled in the %s states of %s", w.Action, report.Thousands(w.Distinct), w.Spec)
	}
	if w.SingleGuards {
		p.Line(singleGuardsNote)
	} else if w.Considered == 0 {
		p.Line("  no process can take it: no message that it handles is ever in flight, or the model does not offer it")
		p.Line("  (an exchange that the model performs in one step has no message in flight)")
		return p.Err
	}
	p.Line("")
	report.Table(p, "conditions that disable it", w.Conditions, func(c WhyCondition) string {
		row := fmt.Sprintf("%s\tin %s states\talone in %s", c.Name, report.Thousands(c.States), report.Thousands(c.Alone))
		if c.Bound {
			row += "\ta bound of the model"
		}
		return row
	})
	if w.Status == report.Found {
		return p.Err
	}
	for _, c := range w.Conditions {
		if c.Nearest == nil {
			continue
		}
		p.Line("")
		p.Line("  the nearest state in which only %s disables it, after %s", c.Name, report.Plural(len(c.Nearest)-1, "step"))
		p.Way(c.Nearest)
		return p.Err // the remaining conditions are less often the only cause
	}
	p.Line("  in no state does a single condition disable it")
	return p.Err
}

// Behaviours returns a path for drawing. It leads to the examined state, or else to the nearest state in which the
// action is enabled, or else to the nearest in which a single condition disables it.
func (w *WhyResult) Behaviours(title, legend string, processes []string) []report.Behaviour {
	add := func(trace []report.TraceStep, what string, verdict ...string) []report.Behaviour {
		return []report.Behaviour{{
			Title: fmt.Sprintf("%s: %s, %s", title, what, report.StepsText(len(trace)-1)), Legend: legend, Processes: processes,
			Trace: trace, Verdict: verdict,
		}}
	}
	if w.Trace != nil {
		var lines []string
		for _, at := range w.At {
			lines = append(lines, at.text())
		}
		if w.Unoffered != "" {
			lines = append(lines, w.Action+" is never enabled: "+w.Unoffered)
		}
		return add(w.Trace, "may "+w.Action+" be taken here?", lines...)
	}
	if w.Nearest != nil {
		return add(w.Nearest, w.Action+" is enabled", w.Action+" is enabled in this state")
	}
	for _, c := range w.Conditions {
		if c.Nearest != nil {
			return add(c.Nearest, w.Action+" is disabled by a single condition", fmt.Sprintf("only %s disables %s in this state", c.Name, w.Action))
		}
	}
	return nil
}
