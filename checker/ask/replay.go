package ask

// This file decides whether a trace of another checker is a behaviour of a model.

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Replayed reports whether a recorded behaviour is a behaviour of a specification.
type Replayed struct {
	Spec      string   `json:"spec"`
	Processes []string `json:"processes,omitempty"`
	Legend    string   `json:"legend,omitempty"`
	Accepted  bool     `json:"accepted"`
	// Fitting has, for each recorded state, the number of specification states that match it.
	Fitting []int `json:"fitting"`
	// Trace is a behaviour of the specification that matches the recorded one, or its longest matching prefix. Loop
	// has the same meaning as in Behaviour.
	Trace []report.TraceStep `json:"trace"`
	Loop  *int               `json:"loop,omitempty"`
	// Violated lists the properties that Trace violates, each with its first violating state.
	Violated []ReplayViolation `json:"violated,omitempty"`
	// UnknownActions lists the step names in the trace that are not actions of the specification. They were not
	// compared.
	UnknownActions []string `json:"unknown_actions,omitempty"`
	// Rejection explains why the behaviour was rejected.
	Rejection *Rejection `json:"rejection,omitempty"`
}

// ReplayViolation is a property and the first state, or step to a state, that
// violates it.
type ReplayViolation struct {
	Property string `json:"property"`
	State    int    `json:"state"`
}

// Rejection describes the first recorded state that the specification cannot reach.
type Rejection struct {
	// State is the first recorded state that cannot follow its predecessors. If Loop is set, all states are
	// reachable, but the last one, State, has no step that closes the loop.
	State int  `json:"state"`
	Loop  bool `json:"loop,omitempty"`
	// Nearest lists the steps, or initial states, that differ least from the recorded state.
	Nearest []NearStep `json:"nearest"`
}

// NearStep is a step of the specification, with the differences between its successor and the recorded state.
type NearStep struct {
	Actor   string     `json:"actor,omitempty"`
	Step    string     `json:"step"`
	Message string     `json:"message,omitempty"`
	Differs []Mismatch `json:"differs"`
}

// Mismatch pairs a recorded value with the specification's value. An absent value is empty.
type Mismatch struct {
	Path string `json:"path"`
	Want string `json:"want"`
	Got  string `json:"got"`
}

func (m Mismatch) String() string {
	switch {
	case m.Got == "":
		return m.Path + ": the trace has " + m.Want + ", the model has no value"
	case m.Want == "":
		return m.Path + ": the model has " + m.Got + ", the trace has no value"
	}
	return m.Path + ": the trace has " + m.Want + ", the model " + m.Got
}

// nearest is the number of near steps that a rejection lists.
const nearest = 3

// Replay searches, step by step, for a behaviour of spec whose states match f. A variable that f omits may have any
// value. A step that f labels with an action of spec must be that action; any other step may also be a stuttering
// step. Replay returns an error for unknown variables, for a trace with nothing to compare, and if more than limit
// states match one state of f.
func Replay[S any](ctx context.Context, spec explore.Spec[S], f *report.ITF, limit int) (*Replayed, error) {
	return replayTrace(ctx, explore.Erase(spec), f, limit)
}

func replayTrace(ctx context.Context, spec *explore.Erased, f *report.ITF, limit int) (_ *Replayed, err error) {
	defer explore.Recover(&err)
	if err := explore.CheckSpec(spec); err != nil {
		return nil, err
	}
	r := &replay{ctx: ctx, spec: spec, finger: explore.FingerprintOf(spec), info: spec.Info(), f: f, limit: limit}
	r.valid = explore.NewValidator(spec, &explore.Options{})
	return r.run()
}

// replay is one such search in progress.
type replay struct {
	ctx       context.Context
	spec      *explore.Erased
	finger    func(explore.State) uint64
	info      *contract.Info
	f         *report.ITF
	limit     int
	valid     *explore.Validator
	variables map[string]bool // see describesLater
	steps     []namedStep     // steps[i] leads to state i
	layers    [][]replayNode  // layers[i] holds the specification's states that match recorded state i
}

// replayNode is a state that fits the trace so far, with the ways to it.
type replayNode struct {
	state   explore.State
	fp      uint64
	parents []replayParent
}

// replayParent identifies a state's parent in the previous layer, and the state's index among that parent's
// successors.
type replayParent struct {
	index int
	edge  uint32 // or stutterEdge
}

const stutterEdge = ^uint32(0)

// resolveSteps looks up the names of the trace's steps, and fails if nothing can be compared.
func (r *replay) resolveSteps(out *Replayed) error {
	checkComparison := false
	for i := range r.f.States {
		step := namedStep{action: -1}
		if i > 0 && i < len(r.f.Steps) {
			step = resolveStep(r.info, r.f.Steps[i])
		}
		if name, _ := splitStep(step.Step); step.action < 0 && name != "" && !slices.Contains(out.UnknownActions, name) && len(out.UnknownActions) < 20 {
			out.UnknownActions = append(out.UnknownActions, name)
		}
		r.steps = append(r.steps, step)
		checkComparison = checkComparison || step.action >= 0 || len(r.f.States[i]) > 0 || r.f.Network[i] != nil
	}
	if !checkComparison {
		return fmt.Errorf("the trace has nothing to compare: it names no variable value and no action of %s (%s)", r.info.Name, strings.Join(r.info.Actions, ", "))
	}
	return nil
}

// retrace is explore.Retrace for a path that may stutter. It verifies the path against the trace.
func (r *replay) retrace(edges []uint32) (trace []report.TraceStep, err error) {
	real, err := explore.Retrace(r.spec, r.info, withoutStuttering(edges))
	if err != nil {
		return nil, err
	}
	for i, edge := range edges {
		if edge == stutterEdge {
			trace = append(trace, report.TraceStep{Process: -1, Step: stuttering, State: trace[i-1].State, Fields: trace[i-1].Fields})
		} else {
			trace, real = append(trace, real[0]), real[1:]
		}
		if t := &trace[i]; i < len(r.steps) && len(r.mismatches(i, t.Fields))+len(r.steps[i].mismatches(r.info, t.Process, t.Instance)) > 0 {
			return nil, explore.NotRepeatable(r.info, "replaying a path no longer matches the trace")
		}
	}
	return trace, nil
}

func withoutStuttering(edges []uint32) []uint32 {
	return slices.DeleteFunc(slices.Clone(edges), func(e uint32) bool { return e == stutterEdge })
}

func (r *replay) run() (*Replayed, error) {
	out := &Replayed{Spec: r.info.Name, Processes: r.info.Processes, Legend: r.info.Legend}
	if err := r.resolveSteps(out); err != nil {
		return nil, err
	}
	for i := range r.f.States {
		if err := r.ctx.Err(); err != nil {
			return nil, err
		}
		near, err := r.layer(i)
		if err != nil {
			return nil, err
		}
		out.Fitting = append(out.Fitting, len(r.layers[i]))
		if len(r.layers[i]) == 0 {
			out.Rejection = &Rejection{State: i, Nearest: near}
			r.layers = r.layers[:i]
			break
		}
	}
	r.valid.Finish()
	last := len(r.layers) - 1
	edges := r.edges(last, 0)
	if l := r.f.Loop; l != nil && out.Rejection == nil {
		if closing, ok := r.close(*l); ok {
			edges, out.Loop = closing, l
		} else {
			out.Rejection = &Rejection{State: last, Loop: true}
		}
	}
	var err error
	if out.Trace, err = r.retrace(edges); err != nil {
		return nil, err
	}
	if out.Rejection == nil {
		out.Accepted, out.Violated = true, r.violated(edges)
	}
	return out, nil
}

// layer computes the states that match recorded state i. If there are none, it returns the nearest steps.
func (r *replay) layer(i int) (near []NearStep, err error) {
	var layer []replayNode
	index := map[uint64]int{} // -1 for states that do not fit
	parent := 0
	take := func(c explore.Successor) {
		if differs := r.steps[i].mismatches(r.info, c.Process, c.Instance); len(differs) > 0 {
			if len(layer) == 0 {
				near = keepNearest(near, r.nearStep(i, &c, append(differs, r.mismatches(i, r.spec.Describe(c.State))...)))
			}
			return
		}
		fp := r.finger(c.State)
		at, seen := index[fp]
		if !seen {
			fields := r.spec.Describe(c.State)
			if i == 0 && len(index) == 0 {
				err = r.unknown(fields)
			}
			at = len(layer)
			if differs := r.mismatches(i, fields); len(differs) > 0 {
				at = -1
				if c.Edge != stutterEdge {
					near = keepNearest(near, r.nearStep(i, &c, differs))
				}
			} else if len(layer) < r.limit {
				layer = append(layer, replayNode{state: r.spec.Type.Clone(c.State), fp: fp})
			} else if err == nil {
				err = fmt.Errorf("more than %d states of %s match state %d of the trace: %w", r.limit, r.info.Name, i, ErrTooManyStates)
			}
			index[fp] = at
		}
		if at >= 0 && at < len(layer) {
			layer[at].parents = append(layer[at].parents, replayParent{parent, c.Edge})
		}
	}
	if i == 0 {
		r.valid.Init(r.spec.NewSink(take))
	} else {
		for parent = range r.layers[i-1] {
			state := r.spec.Type.Clone(r.layers[i-1][parent].state)
			path := func() []uint32 { return withoutStuttering(r.edges(i-1, parent)) }
			explore.Expand(r.spec, state, path, func() { r.valid.Next(state, r.spec.NewSink(take)) })
			if err != nil || r.ctx.Err() != nil {
				break
			}
		}
		if r.steps[i].action < 0 && r.steps[i].process == nil {
			for parent = range r.layers[i-1] {
				take(explore.Successor{State: r.layers[i-1][parent].state, Process: -1, Edge: stutterEdge})
			}
		}
		err = cmp.Or(r.ctx.Err(), err)
	}
	r.layers = append(r.layers, layer)
	return near, err
}

func (r *replay) nearStep(i int, c *explore.Successor, differs []Mismatch) NearStep {
	step := NearStep{Step: "initial state", Message: c.Detail.Message, Differs: differs}
	if i > 0 {
		step.Actor, step.Step = r.info.ProcessName(c.Process), r.info.StepText(c.Process, c.Instance)
	}
	return step
}

// keepNearest inserts s into the list of nearest steps, which is sorted by the number of differences.
func keepNearest(list []NearStep, s NearStep) []NearStep {
	list = append(list, s)
	explore.SortStable(list, func(a, b NearStep) int { return len(a.Differs) - len(b.Differs) })
	return list[:min(len(list), nearest)]
}

// unknown returns an error if the trace uses a variable that the specification lacks. fields describes one of the
// specification's states.
func (r *replay) unknown(fields []contract.Field) error {
	var known []string
	add := func(path string) {
		if part := variableOf(path); !slices.Contains(known, part) {
			known = append(known, part)
		}
	}
	for _, f := range fields {
		add(f.Path)
	}
	if r.info.MaxInFlight > 0 {
		add(report.NetworkPart)
	}
	for i, state := range r.f.States {
		for _, f := range state {
			if part := variableOf(f.Path); !slices.Contains(known, part) && !r.describesLater(part) {
				return fmt.Errorf("state %d of the trace has variable %q; %s has %s", i, part, r.info.Name, strings.Join(known, ", "))
			}
		}
	}
	return nil
}

func variableOf(path string) string { return path[:strings.IndexAny(path+".", ".[")] }

// describesLater reports whether one of the first states of the model has a variable. A list that
// is described element by element has no field while it is empty.
func (r *replay) describesLater(variable string) bool {
	if r.variables == nil {
		r.variables = map[string]bool{}
		side := newSide(r.spec, &explore.Options{SkipValidation: true})
		if side.Observe(newProjection(nil, nil)) == nil {
			for i := range min(side.states.Len(), sampleStates) {
				for _, f := range r.spec.Describe(side.states.At(i)) {
					r.variables[variableOf(f.Path)] = true
				}
			}
		}
	}
	return r.variables[variable]
}

// mismatches returns the values of recorded state i that differ from fields.
func (r *replay) mismatches(i int, fields []contract.Field) []Mismatch {
	list := r.differences(i, fields)
	if !slices.ContainsFunc(list, func(m Mismatch) bool { return strings.Contains(fmt.Sprint(m), value.NobodyNumbered) }) {
		return list
	}
	earlier := slices.Clone(fields) // as an earlier version has written them
	for j := range earlier {
		earlier[j].Value = strings.ReplaceAll(earlier[j].Value, value.NobodyName, value.NobodyNumbered)
	}
	return r.differences(i, earlier)
}

func (r *replay) differences(i int, fields []contract.Field) []Mismatch {
	var list []Mismatch
	for _, c := range r.f.Differences(i, fields) {
		list = append(list, Mismatch{c.Path, c.Old, c.New})
	}
	if network := r.f.Network[i]; network != nil {
		list = append(list, bagMismatches(network, fields)...)
	}
	return list
}

func bagMismatches(want, fields []contract.Field) []Mismatch {
	got, ok := report.MessagesOf(report.NetworkPart, fields)
	if !ok {
		return []Mismatch{{report.NetworkPart, "messages in flight", "something else"}}
	}
	copies := map[string]int{}
	for _, f := range got {
		copies[f.Path], _ = strconv.Atoi(f.Value)
	}
	text := func(n int) string {
		if n == 0 {
			return ""
		}
		return fmt.Sprintf("%d in flight", n)
	}
	var list []Mismatch
	for _, f := range want {
		n, _ := strconv.Atoi(f.Value)
		if copies[f.Path] != n {
			list = append(list, Mismatch{report.NetworkPart + "." + f.Path, text(n), text(copies[f.Path])})
		}
		delete(copies, f.Path)
	}
	for _, f := range got {
		if n := copies[f.Path]; n > 0 {
			list = append(list, Mismatch{report.NetworkPart + "." + f.Path, "", text(n)})
		}
	}
	return list
}

// edges returns a path to a state of a layer: the index of an initial state, followed by successor indexes.
func (r *replay) edges(layer, at int) []uint32 {
	var list []uint32
	for i := layer; i >= 0; i-- {
		p := r.layers[i][at].parents[0]
		list = append(list, p.edge)
		at = p.index
	}
	slices.Reverse(list)
	return list
}

// close finds a matching behaviour whose last state has a step back to state l of the same behaviour.
func (r *replay) close(l int) ([]uint32, bool) {
	last := len(r.layers) - 1
	for start := range r.layers[l] {
		// from[i][n] is a parent of state n of layer i through which start reaches it.
		from := make([]map[int]replayParent, last+1)
		from[l] = map[int]replayParent{start: {}}
		for i := l + 1; i <= last; i++ {
			from[i] = map[int]replayParent{}
			for n := range r.layers[i] {
				for _, p := range r.layers[i][n].parents {
					if _, ok := from[i-1][p.index]; ok {
						from[i][n] = p
						break
					}
				}
			}
		}
		for n := range r.layers[last] {
			if _, ok := from[last][n]; !ok {
				continue
			}
			edge := slices.IndexFunc(explore.Successors(r.spec, r.layers[last][n].state), func(c explore.Successor) bool {
				return r.finger(c.State) == r.layers[l][start].fp
			})
			tail := []uint32{uint32(edge)}
			if edge < 0 {
				if r.layers[last][n].fp != r.layers[l][start].fp {
					continue
				}
				tail[0] = stutterEdge
			}
			for i, at := last, n; i > l; i-- {
				p := from[i][at]
				tail = append(tail, p.edge)
				at = p.index
			}
			slices.Reverse(tail)
			return append(r.edges(l, start), tail...), true
		}
	}
	return nil, false
}

// violated lists the properties that the behaviour along these edges violates.
func (r *replay) violated(edges []uint32) []ReplayViolation {
	var list []ReplayViolation
	var all contract.PropSet
	var state explore.State
	for i, edge := range edges {
		if edge == stutterEdge {
			continue
		}
		c := explore.Successors(r.spec, state)[edge]
		state = c.State
		now, _ := explore.CheckAll(r.spec, state)
		now = now.Or(c.Violated)
		for _, name := range namesIn(r.info, now.Without(all)) {
			list = append(list, ReplayViolation{name, i})
		}
		all = all.Or(now)
	}
	return list
}

// WriteText writes the result as human-readable text.
func (r *Replayed) WriteText(w io.Writer) error {
	p := &report.Printer{W: w}
	switch {
	case r.Accepted && r.Loop != nil:
		p.Line("%s: accepted, %s, then a loop back to state %d", r.Spec, report.StepsText(len(r.Fitting)-1), *r.Loop)
	case r.Accepted:
		p.Line("%s: accepted, %s", r.Spec, report.StepsText(len(r.Fitting)-1))
	default:
		p.Line("%s: rejected at %s", r.Spec, r.Rejection.where())
	}
	p.Line("")
	if len(r.Trace) > 0 {
		p.Behaviour(r.Trace, r.Loop)
		p.Line("")
	}
	if most := slices.Max(r.Fitting); most > 1 {
		p.Line("  the trace omits some values: up to %d states of the model match one state of the trace", most)
	}
	if len(r.UnknownActions) > 0 {
		p.Line("  not compared, since the model has no such action: %s", strings.Join(r.UnknownActions, ", "))
	}
	for _, v := range r.Violated {
		p.Line("  state %d violates %s", v.State, v.Property)
	}
	if x := r.Rejection; x != nil {
		p.Line("  %s", x.why())
		for _, near := range x.Nearest {
			p.Line("    nearest: %s", report.Taken(near.Actor, near.Step, near.Message))
			for _, m := range near.Differs {
				p.Line("      %s", m)
			}
		}
	}
	return p.Err
}

func (x *Rejection) where() string {
	if x.Loop {
		return fmt.Sprintf("the loop from state %d", x.State)
	}
	return fmt.Sprintf("state %d", x.State)
}

func (x *Rejection) why() string {
	switch {
	case x.Loop:
		return "no behaviour of the model both matches the trace and closes its loop"
	case x.State == 0:
		return "no initial state of the model matches the trace"
	case len(x.Nearest) == 0:
		return fmt.Sprintf("the model has no step from state %d", x.State-1)
	}
	return fmt.Sprintf("no step of the model leads from state %d to a state that matches state %d of the trace", x.State-1, x.State)
}

// Behaviour returns the trace for drawing.
func (r *Replayed) Behaviour() report.Behaviour {
	b := report.Behaviour{Legend: r.Legend, Processes: r.Processes, Trace: r.Trace, Loop: r.Loop, Bad: !r.Accepted}
	if r.Accepted {
		b.Title = r.Spec + ": a trace that is a behaviour of the model"
	} else {
		b.Title = fmt.Sprintf("%s: a trace, rejected at %s", r.Spec, r.Rejection.where())
		b.Verdict = append(b.Verdict, r.Rejection.why())
	}
	for _, v := range r.Violated {
		b.Bad = true
		b.Verdict = append(b.Verdict, fmt.Sprintf("state %d violates %s", v.State, v.Property))
	}
	return b
}
