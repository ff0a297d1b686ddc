package modeltest

// This file chooses the paths along which an implementation is run.

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
)

// step is an edge of the state graph, or, if refused is set, an attempt at a disabled step.
type step struct {
	contract.Instance
	refused bool
	to      string
}

// path is an initial state, and steps from it.
type path struct {
	start string
	steps []step
}

func (p path) with(s step) path { return path{p.start, append(slices.Clip(p.steps), s)} }

// after returns the state after the first n steps.
func (p path) after(n int) string {
	if n == 0 {
		return p.start
	}
	return p.steps[n-1].to
}

// planner returns the step to take after the given ones, or false to end the path.
type planner func(taken path) (step, bool)

// planner follows the path until the implementation chooses another step.
func (p path) planner() planner {
	return func(taken path) (step, bool) {
		n := len(taken.steps)
		if n == len(p.steps) || n > 0 && taken.steps[n-1] != p.steps[n-1] {
			return step{}, false
		}
		return p.steps[n], true
	}
}

// choice is an action in a state, whose argument the implementation chooses.
type choice struct {
	state  string
	action contract.ActionID
}

type driver struct {
	t      testing.TB
	d      *machine.Definition
	worker *machine.Worker
	setup  func(r *run, initial machine.State)
	given  any // the function that setup calls

	options Options
	bubble  *testing.T // the parent of the bubbles, if there are any
	timeout time.Duration
	hangs   int
	chosen  []bool // by action
	random  *rand.Rand
	coverage
	// refusalsCount makes an action count as taken if it was only refused.
	refusalsCount bool
	comparesSends bool

	// The explored part of the state graph: its states in breadth-first order, and a shortest path to each.
	states []string
	parent map[string]edge
	depth  map[string]int
	// sources holds the predecessors of each state, if the implementation makes choices.
	sources map[string][]string
	// modelSteps caches the results of steps.
	modelSteps map[string][]step
}

// edge is a step with the state that it leaves.
type edge struct {
	from string
	step
}

func newDriver[S any](t testing.TB, m *model.Model[S], setup func(*Run[S]), o Options) *driver {
	t.Helper()
	v := driverOf(t, definition(t, m), o)
	v.given, v.setup = setup, func(r *run, initial machine.State) { setup(&Run[S]{Initial: (*S)(initial), run: r}) }
	return v
}

func driverOf(t testing.TB, d *machine.Definition, o Options) *driver {
	t.Helper()
	v := &driver{t: t, d: d, worker: d.NewWorker(), options: o, timeout: cmp.Or(o.Timeout, 30*time.Second), random: rand.New(rand.NewPCG(1, 1))}
	for _, assumption := range d.SourceAssumptions() {
		t.Logf("assumes: %s", assumption)
	}
	actions := len(d.Rules())
	v.coverage = coverage{actions: make([]bool, actions), moves: map[string]int{}, choices: map[choice]*outcomes{}, history: map[string]path{}}
	v.chosen, v.modelSteps = make([]bool, actions), map[string][]step{}
	v.worker.HeadsOnly = true
	for _, name := range slices.Concat(o.Refused, o.Chosen) {
		i := slices.Index(d.Info().Actions, name)
		switch refused, chosen := slices.Contains(o.Refused, name), slices.Contains(o.Chosen, name); {
		case i < 0:
			t.Fatalf("Options: the model has no action %q; it has %q", name, d.Info().Actions)
		case refused && (chosen || d.Rules()[i].Listed() < 0):
			t.Fatalf("Options.Refused: %s has no fixed list of arguments to try", name)
		case chosen && d.Rules()[i].Type() == nil:
			t.Fatalf("Options.Chosen: %s has no argument to choose", name)
		default:
			v.chosen[i] = chosen
		}
	}
	end, inBubble := deadline(t)
	if inBubble {
		v.timeout = 0 // The clock is not real.
	} else if !end.IsZero() && o.Timeout == 0 {
		v.timeout = min(v.timeout, max(time.Until(end)/2, time.Second))
	}
	if o.Bubble {
		v.bubble, _ = t.(*testing.T)
		if v.bubble == nil || inBubble {
			t.Fatal("Options.Bubble needs a *testing.T that is not in a bubble itself")
		}
	}
	return v
}

// steps returns the steps to try in a state, ordered by action.
func (v *driver) steps(state string) (all []step) {
	var enabled []contract.Instance
	v.worker.Next([]byte(state), func(s *machine.Step) {
		enabled = append(enabled, s.Instance)
		if s.Bound == 0 {
			all = append(all, step{Instance: s.Instance, to: string(s.State)})
		}
	})
	for _, name := range v.options.Refused {
		action := slices.Index(v.d.Info().Actions, name)
		for args := range uint32(v.d.Rules()[action].Listed()) {
			if i := (contract.Instance{Action: contract.ActionID(action), Args: args}); !slices.Contains(enabled, i) {
				all = append(all, step{i, true, state})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b step) int { return cmp.Compare(a.Action, b.Action) })
	return all
}

func (v *driver) labels(steps []step) (all []string) {
	for _, s := range steps {
		label := v.d.Rules()[s.Action].Label(s.Args)
		if s.refused {
			label = "!" + label
		}
		all = append(all, label)
	}
	return all
}

func (v *driver) stepsOf(state string) []step {
	steps, known := v.modelSteps[state]
	if !known {
		steps = v.steps(state)
		v.modelSteps[state] = steps
	}
	return steps
}

// explore builds the graph up to a depth, or all of it for -1. It returns false at maxEdges.
func (v *driver) explore(depth int) bool {
	v.states, v.parent, v.depth, v.sources = slices.Clone(v.d.Initial()), map[string]edge{}, map[string]int{}, map[string][]string{}
	for _, state := range v.states {
		v.depth[state] = 0
	}
	for i, size := 0, 0; i < len(v.states) && v.depth[v.states[i]] != depth; i++ {
		state := v.states[i]
		for _, s := range v.stepsOf(state) {
			if !v.isEdge(state, s) {
				continue
			}
			size++
			if size > maxEdges {
				return false
			}
			if len(v.options.Chosen) > 0 {
				v.sources[s.to] = append(v.sources[s.to], state)
			}
			if _, seen := v.depth[s.to]; !seen {
				v.states, v.depth[s.to], v.parent[s.to] = append(v.states, s.to), v.depth[state]+1, edge{state, s}
			}
		}
	}
	return true
}

func (v *driver) pathTo(state string) (p path) {
	for v.depth[state] > 0 {
		p.steps, state = append(p.steps, v.parent[state].step), v.parent[state].from
	}
	p.start = state
	slices.Reverse(p.steps)
	return p
}

// try runs a path and returns the steps that were taken, or fails the test.
func (v *driver) try(start string, next planner) path {
	v.t.Helper()
	taken, f := v.execute(start, next)
	if f != nil {
		f = v.shrink(v.shortest(v.shrink(f)))
		v.t.Fatal(v.describe(f) + v.asTest(f))
	}
	v.record(taken)
	return taken
}

// retry runs a path during shrinking. Since each hang takes a timeout, it gives up after a few.
func (v *driver) retry(p path) *failure {
	const maxHangs = 8
	if v.hangs >= maxHangs {
		return nil
	}
	_, f := v.execute(p.start, p.planner())
	return f
}

// shortest tries the edges in breadth-first order, each on a shortest path to it.
func (v *driver) shortest(f *failure) *failure {
	const attempts = 20_000
	if v.states == nil {
		v.explore(len(f.steps) - 1)
	}
	tried := 0
	for _, state := range v.states {
		for _, s := range v.movesOf(state) {
			tried++
			if v.depth[state]+1 >= len(f.steps) || tried > attempts {
				return f
			}
			if shorter := v.retry(v.pathTo(state).with(s)); shorter != nil {
				return shorter
			}
		}
	}
	return f
}

// shrink removes sequences of steps as long as the remainder is a path of the model and still fails.
func (v *driver) shrink(f *failure) *failure {
	for length := len(f.steps) - 1; length > 0; length-- {
		for from := 0; from+length < len(f.steps); from++ {
			if p, ok := v.follow(f.start, slices.Concat(f.steps[:from], f.steps[from+length:])); ok {
				if shorter := v.retry(p); shorter != nil {
					return v.shrink(shorter)
				}
			}
		}
	}
	return f
}

func (v *driver) follow(start string, steps []step) (path, bool) {
	at := start
	for i, want := range steps {
		enabled, known := v.modelSteps[at]
		if !known {
			enabled = v.steps(at)
		}
		j := slices.IndexFunc(enabled, func(s step) bool { return s.Instance == want.Instance })
		if j < 0 {
			return path{}, false
		}
		steps[i], at = enabled[j], enabled[j].to
	}
	return path{start, steps}, true
}

func (v *driver) describe(f *failure) string {
	var b strings.Builder
	fmt.Fprintf(&b, "the implementation differs from model %s after %d steps:\n\n", v.d.Name(), len(f.steps))
	last := f.start
	for i, label := range v.labels(f.steps) {
		fmt.Fprintf(&b, "  %3d  %s\n", i+1, label)
		last = f.steps[i].to
	}
	fmt.Fprintf(&b, "\n%v\n\nThe model's state:\n", f.err)
	for _, field := range v.d.Describe([]byte(last)) {
		fmt.Fprintf(&b, "  %s: %s\n", field.Path, field.Value)
	}
	return b.String()
}

func (v *driver) asTest(f *failure) string {
	labels := v.labels(f.steps)
	if starts := v.d.Initial(); len(starts) > 1 {
		labels = slices.Insert(labels, 0, fmt.Sprintf("Init(%d)", slices.Index(starts, f.start)))
	}
	name := runtime.FuncForPC(reflect.ValueOf(v.given).Pointer()).Name()
	name = name[strings.LastIndexByte(name, '.')+1:]
	if strings.HasPrefix(name, "func") || strings.HasSuffix(name, "-fm") || name[0] <= '9' {
		name = "setup"
	}
	replay, options := "Replay", ""
	if o := v.options; o.Bubble || len(o.Refused)+len(o.Chosen) > 0 {
		replay, options = "ReplayWith", fmt.Sprintf(" modeltest.Options{Bubble: %t, Refused: %#v, Chosen: %#v},", o.Bubble, o.Refused, o.Chosen)
		options = strings.ReplaceAll(options, "[]string(nil)", "nil")
	}
	text := "\nAs a test, where m is your model and " + name + " the function that you gave to Drive:\n\nfunc TestRegression(t *testing.T) {\n\tmodeltest." + replay + "(t, m, " + name + "," + options + "\n"
	for _, label := range labels {
		text += fmt.Sprintf("\t\t%q,\n", label)
	}
	return text + "\t)\n}"
}
