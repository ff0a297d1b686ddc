package modeltest

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/checker/model"
)

// maxEdges limits the state graph that Drive covers. pathLength limits how far a path continues after its target
// edge.
const (
	maxEdges   = 2_000_000
	pathLength = 100
)

// Options configure [DriveWith] and [ReplayWith].
type Options struct {
	// Bubble runs each path in a bubble of package testing/synctest, and needs a *testing.T. After setup and each
	// step, all goroutines run until they block. A handler advances the clock with time.Sleep, and starts a call
	// that may block with a go statement.
	Bubble bool
	// Refused lists actions that are also tried where the model disables them. The handler must then return an
	// error, and the compared values must not change. Such a step is printed as !Take.
	Refused []string
	// Chosen lists actions whose argument the implementation chooses. The handler takes no argument and returns its
	// choice, which the model must allow.
	Chosen []string
	// PairSteps limits the steps that are spent on pairs of consecutive edges. 0 means 50,000, and -1 none.
	PairSteps int
	// Timeout is the real time after which a step counts as hung. 0 means 30 seconds.
	Timeout time.Duration
}

// Drive runs an implementation along every edge of the model's state graph, and then along pairs of consecutive
// edges, which show damage that takes another step to appear. For each path it calls
// setup, which makes a fresh implementation and connects it with [Run.On] and [Compare]. On a difference, panic,
// hang or t.Fatal it fails the test, and prints the shortest failing path that it finds as a Go test.
// A model of more than two million edges needs [DriveRandom].
//
// A FIFO network loses only the head of a queue here, so that the handler's argument identifies the message.
func Drive[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S])) {
	t.Helper()
	DriveWith(t, m, setup, Options{})
}

// DriveWith is like [Drive], with options.
func DriveWith[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), o Options) {
	t.Helper()
	newDriver(t, m, setup, o).drive()
}

func (v *driver) drive() {
	t := v.t
	t.Helper()
	var paths, covered, pairs int
	for known := -1; known < len(v.chosen); { // Start again whenever the implementation's choices have changed the graph.
		known, v.diverted = len(v.chosen), 0
		if !v.explore(-1) {
			t.Fatalf("model %s has more than %d edges: use smaller constants, or modeltest.DriveRandom", v.d.Name(), maxEdges)
		}
		if v.size == 0 {
			t.Fatalf("model %s has no step, so nothing was checked", v.d.Name())
		}
		if paths = v.coverEdges(); known == len(v.chosen) {
			covered, pairs = v.coverPairs()
		}
	}
	if v.diverted > 0 {
		t.Logf("%s: the implementation agrees on the steps that it took, but its choices vary and cut %d paths short, so the coverage of the %d edges is unknown", v.d.Name(), v.diverted, v.size)
		return
	}
	t.Logf("%s: the implementation agrees on all %d edges of %d states, in %d paths, and on %d of %d pairs of edges (%d%%)",
		v.d.Name(), v.size, len(v.states), paths, covered, pairs, percent(covered, pairs))
}

func percent(part, whole int) int {
	if whole == 0 {
		return 100
	}
	return 100 * part / whole
}

func (v *driver) coverEdges() (paths int) {
	v.t.Helper()
	covered := map[string]int{} // A state's edges are covered in order.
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
	return paths
}

// coverPairs covers pairs of consecutive edges, nearest first, until the budget is spent.
func (v *driver) coverPairs() (covered, all int) {
	v.t.Helper()
	budget, followers := cmp.Or(v.options.PairSteps, 50_000), map[edge]int{} // An edge's followers are covered in order.
	for _, state := range v.states {
		for _, s := range v.edges[state] {
			all += len(v.edges[s.to])
			for budget > 0 && followers[edge{state, s}] < len(v.edges[s.to]) {
				p := v.pathTo(state).with(s)
				for e, n := (edge{state, s}), 0; followers[e] < len(v.edges[e.to]) && n < pathLength; n++ {
					next := v.edges[e.to][followers[e]]
					followers[e]++
					covered++
					p.steps, e = append(p.steps, next), edge{e.to, next}
				}
				budget -= len(p.steps)
				v.try(p)
			}
		}
	}
	return covered, all
}

// Random configures [DriveRandom]. The defaults are 1,000 paths of up to 100 steps.
type Random struct {
	Paths, Steps int
	Seed         uint64
	// Options may be nil.
	Options *Options
}

// DriveRandom is like [Drive], but follows seeded random paths. It suits large models, and finds
// bugs that depend on a history which the model's state does not record. It fails if an action is never taken.
func DriveRandom[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), o Random) {
	t.Helper()
	newDriver(t, m, setup, *cmp.Or(o.Options, &Options{})).driveRandom(o)
}

func (v *driver) driveRandom(o Random) {
	t, random, total := v.t, rand.New(rand.NewPCG(o.Seed, 0)), 0
	t.Helper()
	untaken := slices.Clone(v.d.Info().Actions)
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
		for _, s := range v.try(p).steps {
			if total++; !s.refused {
				untaken[s.Action] = ""
			}
		}
	}
	if total == 0 {
		t.Fatalf("model %s: no step was taken, so nothing was checked", v.d.Name())
	}
	if untaken = slices.DeleteFunc(untaken, func(name string) bool { return name == "" }); len(untaken) > 0 {
		t.Fatalf("model %s: no path takes %s: check the guards, or raise Paths or Steps", v.d.Name(), strings.Join(untaken, ", "))
	}
	t.Logf("%s: the implementation agrees on %d random steps", v.d.Name(), total)
}

// Replay runs an implementation along one path, given by the names of its steps as [Drive] prints
// them. If the model has several initial states, the path begins with one such as "Init(2)".
func Replay[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), steps ...string) {
	t.Helper()
	ReplayWith(t, m, setup, Options{}, steps...)
}

// ReplayWith is like [Replay], with options.
func ReplayWith[S any](t testing.TB, m *model.Model[S], setup func(r *Run[S]), o Options, steps ...string) {
	t.Helper()
	newDriver(t, m, setup, o).replay(steps)
}

func (v *driver) replay(steps []string) {
	t := v.t
	t.Helper()
	at, steps := start(t, v.d, steps)
	p := path{start: at}
	for i, name := range steps {
		enabled := v.steps(at)
		j := slices.Index(v.labels(enabled), name)
		if j < 0 {
			t.Fatalf("step %d, %s, is not enabled in the model; these are: %q", i+1, name, v.labels(enabled))
		}
		p, at = p.with(enabled[j]), enabled[j].to
	}
	if taken, f := v.execute(p); f != nil {
		t.Fatal(v.describe(f))
	} else if !slices.Equal(taken.steps, p.steps) {
		t.Fatalf("the implementation chose another path: %q", v.labels(taken.steps))
	}
}
