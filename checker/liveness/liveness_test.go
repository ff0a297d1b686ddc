package liveness

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// circle is a cycle of states, by process 0 and action 0; atom i holds in state i.
func circle(n int) *labelled {
	g := &labelled{states: n, initials: []int{0}, bounds: map[int]contract.Bound{}}
	g.info = contract.Info{Name: "ring", Actions: []string{"go", "stop"}, Processes: []string{"p"}, Bounds: []string{"length", "width"}}
	for s := range n {
		g.edges = append(g.edges, labelledEdge{from: s, to: (s + 1) % n})
		g.atoms = append(g.atoms, 1<<s)
		g.live.Atoms = append(g.live.Atoms, string(rune('a'+s)))
	}
	g.live.Fair = []contract.Fairness{{Name: "go", Steps: []contract.StepSet{{Actions: []contract.ActionID{0}}}}}
	g.live.Properties = []contract.LivenessProperty{{Name: "comes round", Form: contract.AlwaysEventually, Q: 1}}
	return g
}

func TestLivenessRefuses(t *testing.T) {
	for name, row := range map[string]struct {
		change func(g *labelled, o *explore.Options)
		want   string
	}{
		"states":    {func(_ *labelled, o *explore.Options) { o.MaxDistinct = 2 }, "leaves the state graph incomplete"},
		"depth":     {func(_ *labelled, o *explore.Options) { o.MaxDepth = 1 }, "leaves the state graph incomplete"},
		"symmetry":  {func(_ *labelled, o *explore.Options) { o.Symmetry = true }, "a cycle of orbits need not be a cycle of states"},
		"projected": {func(_ *labelled, o *explore.Options) { o.Projected = true }, "states that differ only in budget counters"},
		"bound": {func(g *labelled, _ *explore.Options) { g.bounds[2] = 0 },
			`no verdict: the bound "length" blocks steps in 1 states after which the assumptions hold`},
		"bound, excused by half": {func(g *labelled, _ *explore.Options) {
			g.bounds[2] = 0
			g.live.Limits = []contract.StepLimit{{Bound: "length", Steps: contract.StepSet{Actions: []contract.ActionID{1}}}}
			g.live.Finally.Never = []contract.StepSet{{Actions: []contract.ActionID{1}, When: 1}}
		}, "no verdict"},
		"unknown property": {func(_ *labelled, o *explore.Options) { o.Properties = []string{"x"} }, `unknown property "x"; known: comes round`},
		"unknown bound":    {func(g *labelled, _ *explore.Options) { g.live.Limits = []contract.StepLimit{{Bound: "x"}} }, `Limits names bound "x"`},
		"unknown action": {func(g *labelled, _ *explore.Options) {
			g.live.Finally.Never = []contract.StepSet{{Actions: []contract.ActionID{2}}}
		},
			"Finally.Never names action 2 of 2"},
		"unknown process": {func(g *labelled, _ *explore.Options) { g.live.Fair[0].Steps[0].Processes = []int{1} }, "fairness go names process 1 of 1"},
		"unknown atom":    {func(g *labelled, _ *explore.Options) { g.live.Properties[0].Q = 64 }, "property comes round uses an atom that has no name"},
		"empty mask":      {func(g *labelled, _ *explore.Options) { g.live.Fair[0].Steps[0].Args = 1 }, "no parameters p have p&0x0 == 0x1"},
		"no property":     {func(g *labelled, _ *explore.Options) { g.live.Properties = nil }, "no property"},
		"steps of a state property": {func(g *labelled, _ *explore.Options) {
			g.live.Properties[0].Form, g.live.Properties[0].Steps = contract.EventuallyAlways, []contract.StepSet{{}}
		}, "EventuallyAlways applies to states"},
		"form": {func(g *labelled, _ *explore.Options) { g.live.Properties[0].Form = 9 }, "unknown form 9"},
		"fairness": {func(g *labelled, _ *explore.Options) {
			for range 256 {
				g.live.Fair = append(g.live.Fair, g.live.Fair[0])
			}
		}, "257 fairness conditions, the limit is 256"},
		"no initial state": {func(g *labelled, _ *explore.Options) { g.initials = nil }, "has no initial state"},
	} {
		g, o := circle(3), explore.Options{}
		row.change(g, &o)
		_, err := Run[uint64](g, o)
		assert.ErrorContains(t, err, row.want, name)
	}
}

func TestLivenessBounds(t *testing.T) {
	stops := contract.StepLimit{Bound: "length", Steps: contract.StepSet{Actions: []contract.ActionID{1}}}
	g := circle(3)
	g.bounds[2] = 0
	g.live.Limits = []contract.StepLimit{stops}
	g.live.Finally.Never = []contract.StepSet{{Actions: []contract.ActionID{1}}}
	r, err := Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Holds, r.Status, "the bound stops only what the assumptions rule out")

	g = circle(4)
	g.edges = append(g.edges, labelledEdge{from: 3, to: 3})
	g.edges[3] = labelledEdge{from: 2, to: 2} // a path to a cycle that does not reach the bound
	g.edges[2] = labelledEdge{from: 2, to: 3}
	g.bounds[0] = 0
	g.live.Finally.From = 8
	g.live.Properties[0].Q = 8
	r, err = Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Holds, r.Status, "the bound is met before the assumptions hold")

	g = circle(3)
	g.bounds[2] = 0
	_, err = Run[uint64](g, explore.Options{})
	var limit *LimitError
	require.ErrorAs(t, err, &limit)
	assert.Len(t, limit.Trace, 3)
	assert.EqualValues(t, 1, limit.States)
}

func TestLivenessVacuous(t *testing.T) {
	g := circle(3)
	g.live.Finally.Always = 1 // and fairness forces the behaviour to leave it
	r, err := Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Vacuous, r.Status)
	assert.Equal(t, 1, r.Status.ExitCode())
	assert.Zero(t, r.Fair)
	assert.EqualValues(t, 1, r.Hopeless)
	assert.Equal(t, "vacuous", r.Properties[0].Verdict)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "no behaviour satisfies the assumptions")

	g = circle(3)
	g.live.Properties = []contract.LivenessProperty{{Name: "never asked", Form: contract.LeadsTo, P: 3, Q: 4}}
	r, err = Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Vacuous, r.Status)
	assert.NotZero(t, r.Fair)
	text.Reset()
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "its premise is true in no behaviour")
}

// A behaviour stutters forever if it terminates, or if no fairness condition forces a step.
func TestLivenessStuttering(t *testing.T) {
	g := circle(3)
	g.edges = g.edges[:2]
	g.live.Properties = []contract.LivenessProperty{{Name: "back", Form: contract.AlwaysEventually, Q: 1}, {Name: "end", Form: contract.EventuallyAlways, Q: 4}}
	r, err := Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	require.Len(t, r.Violations, 1)
	assert.Equal(t, PropertyResult{Name: "back", Form: "always eventually", Verdict: "violated", Stem: 2}, r.Properties[0])
	assert.Equal(t, "holds", r.Properties[1].Verdict)
	assert.EqualValues(t, 1, r.FairEnds)
	assert.Zero(t, r.NonTrivial)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	assert.Contains(t, text.String(), "stutters for ever")

	g = circle(3)
	g.live.Fair = nil
	g.live.Properties[0] = contract.LivenessProperty{Name: "goes on", Form: contract.Eventually, Q: 2}
	r, err = Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, 0, r.Properties[0].Stem)
	assert.Equal(t, 0, r.Properties[0].Cycle)
	assert.Equal(t, report.Violated, r.Status)
}

func TestLivenessText(t *testing.T) {
	g := circle(3)
	g.live.Assumes = "that it goes on"
	g.live.Fair = append(g.live.Fair, contract.Fairness{Name: "stop", Steps: []contract.StepSet{{Actions: []contract.ActionID{1}}}})
	g.live.Properties = []contract.LivenessProperty{{Name: "rests", Form: contract.EventuallyAlways, Q: 2, Doc: "it rests in b"}}
	r, err := Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	var text bytes.Buffer
	require.NoError(t, r.WriteText(&text))
	for _, want := range []string{
		"ring: violated", "counterexample to rests, 3 steps, of which the last 3 repeat for ever",
		"repeats from step 1: state 3 is state 0 again", "violates rests (eventually always): it rests in b",
		"3 states, 3 steps; the assumptions may hold in 3 states, of which 0 have no fair continuation that keeps them",
		"1 components among those states, 1 with an internal step; 1 fair, of which 0 are terminal",
		"assumes: that it goes on", "fairness has no effect, because these steps are never enabled in those states: stop",
	} {
		assert.Contains(t, text.String(), want)
	}
}

func TestLivenessCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r, err := Run[uint64](circle(3), explore.Options{Context: ctx})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)
	assert.Empty(t, r.Properties)
}

// A long path does not overflow the stack.
func TestLivenessDeep(t *testing.T) {
	const n = 1_000_000
	g := &longRing{labelled: circle(1), n: n}
	g.live.Properties[0] = contract.LivenessProperty{Name: "back", Form: contract.AlwaysEventually, Q: 1}
	r, err := Run[uint64](g, explore.Options{})
	require.NoError(t, err)
	assert.Equal(t, report.Holds, r.Status)
	assert.EqualValues(t, n, r.Distinct)
	assert.EqualValues(t, 1, r.Fair)
}

type longRing struct {
	*labelled
	n uint64
}

func (g *longRing) Next(s *uint64, out *explore.Sink[uint64]) {
	*out.Slot() = (*s + 1) % g.n
	out.Commit(0, contract.Instance{}, 0, 0)
}

func (g *longRing) Atoms(s *uint64) contract.Atoms {
	if *s == 0 {
		return 1
	}
	return 0
}
