package modeltest

// This file runs an implementation along the edges of its model's state graph.

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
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
	// choice, which the model must allow. Each step is planned after the last result, and a choice that varies is tried
	// until it yields nothing new.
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
// It also fails if an action is never taken. A model of more than two million edges needs [DriveRandom].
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
	v.refusalsCount = true
	var paths, covered, pairs int
	for known, paired := -1, false; known < v.learned; { // Go on for as long as the implementation's choices extend the graph.
		known = v.learned
		if !v.explore(-1) {
			t.Fatalf("model %s has more than %d edges: use smaller constants, or modeltest.DriveRandom", v.d.Name(), maxEdges)
		}
		if !slices.ContainsFunc(v.states, func(state string) bool { return len(v.stepsOf(state)) > 0 }) {
			break
		}
		paths += v.coverEdges()
		if known == v.learned && !paired {
			covered, pairs = v.coverPairs()
			paired = true
		}
	}
	tried, edges := 0, 0
	for _, state := range v.states {
		tried, edges = tried+v.moves[state], edges+len(v.movesOf(state))
	}
	share, states := "all", "states"
	if tried < edges {
		share = fmt.Sprint(tried, " of")
	}
	if len(v.options.Chosen) > 0 {
		states = "states that its choices led to"
	}
	v.conclude(tried, edges, "check the guards and bounds, or define an action only for the constants that enable it",
		fmt.Sprintf("%s %d edges of %d %s, in %d paths, and on %d of %d pairs of edges (%d%%)", share, edges, len(v.states), states, paths, covered, pairs, percent(covered, pairs)))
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
	v.t.Helper()
	random := rand.New(rand.NewPCG(o.Seed, 0))
	for range cmp.Or(o.Paths, 1000) {
		v.try(v.d.Initial()[random.IntN(len(v.d.Initial()))], v.randomPlanner(random, cmp.Or(o.Steps, 100)))
	}
	v.conclude(0, 0, "check the guards, or raise Paths or Steps", fmt.Sprint(v.total, " random steps"))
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
	if taken, f := v.execute(p.start, p.planner()); f != nil {
		t.Fatal(v.describe(f))
	} else if !slices.Equal(taken.steps, p.steps) {
		t.Fatalf("the implementation chose another path: %q", v.labels(taken.steps))
	}
}
