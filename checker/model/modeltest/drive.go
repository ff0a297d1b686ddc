package modeltest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
)

// maxEdges limits the state graph that Drive covers. pathLength limits how far a path continues after its target
// edge.
const (
	maxEdges   = 2_000_000
	pathLength = 100
)

type step struct {
	contract.Instance
	to string
}

type path struct {
	start string
	steps []step
}

func (p path) with(s step) path { return path{p.start, append(slices.Clip(p.steps), s)} }

// Drive runs an implementation along every edge of the model's state graph. For each path it calls
// setup, which makes a fresh implementation and connects it with [Run.On] and [Compare]. On a
// difference it fails the test, and prints the shortest failing path that it finds as a Go test.
// A model of more than two million edges needs [DriveRandom].
func Drive[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S])) {
	t.Helper()
	v := newDriver(t, m, setup)
	if !v.explore(-1) {
		t.Fatalf("model %s has more than %d edges: use smaller constants, or modeltest.DriveRandom", v.d.Name(), maxEdges)
	}
	covered, paths := map[string]int{}, 0 // A state's edges are covered in order.
	for _, state := range v.states {
		for first := len(v.edges[state]) == 0 && v.depth[state] == 0; first || covered[state] < len(v.edges[state]); first = false {
			p := v.pathTo(state)
			for at, n := state, 0; covered[at] < len(v.edges[at]) && n < pathLength; n++ {
				s := v.edges[at][covered[at]]
				covered[at]++
				p.steps, at = append(p.steps, s), s.to
			}
			paths++
			v.try(p)
		}
	}
	t.Logf("%s: the implementation agrees on all %d edges of %d states, in %d paths", v.d.Name(), v.size, len(v.states), paths)
}

// Random configures [DriveRandom]. The defaults are 1,000 paths of up to 100 steps.
type Random struct {
	Paths, Steps int
	Seed         uint64
}

// DriveRandom is like [Drive], but follows seeded random paths. It suits large models, and finds
// bugs that depend on a history which the model's state does not record.
func DriveRandom[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), o Random) {
	t.Helper()
	v, random, total := newDriver(t, m, setup), rand.New(rand.NewPCG(o.Seed, 0)), 0
	for range cmp.Or(o.Paths, 1000) {
		p := path{start: v.d.Initial()[random.IntN(len(v.d.Initial()))]}
		for at := p.start; len(p.steps) < cmp.Or(o.Steps, 100); {
			steps := v.steps(at)
			if len(steps) == 0 {
				break
			}
			// An action is drawn first, so that one with many arguments does not crowd out the others.
			actions := slices.CompactFunc(slices.Clone(steps), func(a, b step) bool { return a.Action == b.Action })
			action := actions[random.IntN(len(actions))].Action
			steps = slices.DeleteFunc(steps, func(s step) bool { return s.Action != action })
			p.steps = append(p.steps, steps[random.IntN(len(steps))])
			at = p.steps[len(p.steps)-1].to
		}
		total += len(p.steps)
		v.try(p)
	}
	if total == 0 {
		t.Fatalf("model %s: no step was taken, so nothing was checked", v.d.Name())
	}
	t.Logf("%s: the implementation agrees on %d random steps", v.d.Name(), total)
}

// Replay runs an implementation along one path, given by the names of its steps as [Drive] prints
// them. If the model has several initial states, the path begins with one such as "Init(2)".
func Replay[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), steps ...string) {
	t.Helper()
	v, initial := newDriver(t, m, setup), 0
	if starts := v.d.Initial(); len(starts) > 1 {
		if _, err := fmt.Sscanf(strings.Join(steps, " "), "Init(%d)", &initial); err != nil || initial < 0 || initial >= len(starts) {
			t.Fatalf("the path must begin with Init(0) to Init(%d)", len(starts)-1)
		}
		steps = steps[1:]
	}
	p := path{start: v.d.Initial()[initial]}
	at := p.start
	for i, name := range steps {
		enabled := v.steps(at)
		j := slices.Index(v.labels(enabled), name)
		if j < 0 {
			t.Fatalf("step %d, %s, is not enabled in the model; these are: %q", i+1, name, v.labels(enabled))
		}
		p, at = p.with(enabled[j]), enabled[j].to
	}
	if f := v.execute(p); f != nil {
		t.Fatal(v.describe(f))
	}
}

type driver[S any] struct {
	t      testing.TB
	d      *machine.Definition[S]
	worker *machine.Worker[S]
	setup  func(*Run[S])

	// The explored part of the state graph: its states in breadth-first order, and a shortest path to each.
	states []string
	edges  map[string][]step
	parent map[string]edge
	depth  map[string]int
	size   int
}

type edge struct {
	from string
	step
}

func newDriver[S any](t testing.TB, m *model.Model[S], setup func(*Run[S])) *driver[S] {
	t.Helper()
	d := definition(t, m)
	return &driver[S]{t: t, d: d, worker: d.NewWorker(), setup: setup}
}

func (v *driver[S]) steps(state string) (all []step) {
	v.worker.Next([]byte(state), func(s *machine.Step) {
		if s.Bound == 0 {
			all = append(all, step{s.Instance, string(s.State)})
		}
	})
	return all
}

func (v *driver[S]) labels(steps []step) (all []string) {
	for _, s := range steps {
		all = append(all, v.d.Rules()[s.Action].Label(s.Args))
	}
	return all
}

// explore builds the graph up to a depth, or all of it for -1. It returns false at maxEdges.
func (v *driver[S]) explore(depth int) bool {
	v.states, v.edges, v.parent, v.depth, v.size = slices.Clone(v.d.Initial()), map[string][]step{}, map[string]edge{}, map[string]int{}, 0
	for _, state := range v.states {
		v.depth[state] = 0
	}
	for i := 0; i < len(v.states) && v.depth[v.states[i]] != depth; i++ {
		state := v.states[i]
		v.edges[state] = v.steps(state)
		if v.size += len(v.edges[state]); v.size > maxEdges {
			return false
		}
		for _, s := range v.edges[state] {
			if _, seen := v.depth[s.to]; !seen {
				v.states, v.depth[s.to], v.parent[s.to] = append(v.states, s.to), v.depth[state]+1, edge{state, s}
			}
		}
	}
	return true
}

func (v *driver[S]) pathTo(state string) (p path) {
	for v.depth[state] > 0 {
		p.steps, state = append(p.steps, v.parent[state].step), v.parent[state].from
	}
	p.start = state
	slices.Reverse(p.steps)
	return p
}

func (v *driver[S]) execute(p path) *failure {
	v.t.Helper()
	f, err := execute(v.d, v.setup, p)
	if err != nil {
		v.t.Fatal(err)
	}
	return f
}

func (v *driver[S]) try(p path) {
	v.t.Helper()
	if f := v.execute(p); f != nil {
		f = v.shrink(v.shortest(v.shrink(f)))
		v.t.Fatal(v.describe(f) + v.asTest(f))
	}
}

// shortest tries the edges in breadth-first order, each on a shortest path to it.
func (v *driver[S]) shortest(f *failure) *failure {
	const attempts = 20_000
	if v.edges == nil {
		v.explore(len(f.steps) - 1)
	}
	tried := 0
	for _, state := range v.states {
		for _, s := range v.edges[state] {
			if tried++; v.depth[state]+1 >= len(f.steps) || tried > attempts {
				return f
			}
			if shorter := v.execute(v.pathTo(state).with(s)); shorter != nil {
				return shorter
			}
		}
	}
	return f
}

// shrink removes sequences of steps as long as the remainder is a path of the model and still fails.
func (v *driver[S]) shrink(f *failure) *failure {
	for length := len(f.steps) - 1; length > 0; length-- {
		for from := 0; from+length < len(f.steps); from++ {
			if p, ok := v.follow(f.start, slices.Concat(f.steps[:from], f.steps[from+length:])); ok {
				if shorter := v.execute(p); shorter != nil {
					return v.shrink(shorter)
				}
			}
		}
	}
	return f
}

func (v *driver[S]) follow(start string, steps []step) (path, bool) {
	at := start
	for i, want := range steps {
		enabled, known := v.edges[at]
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

func (v *driver[S]) describe(f *failure) string {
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

func (v *driver[S]) asTest(f *failure) string {
	labels := v.labels(f.steps)
	if starts := v.d.Initial(); len(starts) > 1 {
		labels = slices.Insert(labels, 0, fmt.Sprintf("Init(%d)", slices.Index(starts, f.start)))
	}
	name := runtime.FuncForPC(reflect.ValueOf(v.setup).Pointer()).Name()
	if name = name[strings.LastIndexByte(name, '.')+1:]; strings.HasPrefix(name, "func") || strings.HasSuffix(name, "-fm") || name[0] <= '9' {
		name = "setup"
	}
	text := "\nAs a test, where m is your model and " + name + " the function that you gave to Drive:\n\nfunc TestRegression(t *testing.T) {\n\tmodeltest.Replay(t, m, " + name + ",\n"
	for _, label := range labels {
		text += fmt.Sprintf("\t\t%q,\n", label)
	}
	return text + "\t)\n}"
}
