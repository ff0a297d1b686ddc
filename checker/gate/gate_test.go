package gate_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// lampSpec models a lamp that turns on, and then turns off again unless it sticks.
type lampSpec struct{ sticks bool }

type lampState struct {
	On uint8
	_  [7]uint8
}

func (*lampSpec) Info() *checker.Info {
	return &checker.Info{Name: "lamp", Actions: []string{"SwitchOn", "SwitchOff"}, Properties: properties, Processes: []string{"lamp"}}
}

var properties = []checker.Property{{Name: "Lit", Kind: checker.Sometimes}}

func (*lampSpec) Init(out *checker.Sink[lampState]) {
	*out.Slot() = lampState{}
	out.Commit(-1, checker.Instance{}, 0, 0)
}

func (l *lampSpec) Next(s *lampState, out *checker.Sink[lampState]) {
	*out.Slot() = lampState{On: 1 - s.On}
	if s.On == 0 {
		out.Commit(0, checker.Instance{}, 0, 1)
	} else if !l.sticks {
		out.Commit(0, checker.Instance{Action: 1}, 0, 0)
	}
}

func (*lampSpec) Check(*lampState) (_, _ checker.Props) { return 0, 0 }
func (*lampSpec) Liveness() *contract.Liveness          { return nil }
func (*lampSpec) Describe(*lampState) []checker.Field   { return nil }
func (*lampSpec) Env(*lampState) map[string]any         { return nil }
func (*lampSpec) Atoms(s *lampState) contract.Atoms     { return contract.Atoms(1 - s.On) }

func lampModule() *module.Module {
	return module.Of(&module.Listing[struct{}, lampSpec]{
		Name: "lamp", Actions: []string{"SwitchOn", "SwitchOff"}, Properties: properties, Models: []struct{}{{}},
		About: func(*struct{}) module.Model { return module.Model{Name: "lamp"} },
		Pins:  map[string]module.Pin{"lamp": {Distinct: 2, Depth: 2}},
		Mutations: []module.Mutated[lampSpec]{{
			ID: "sticks", Model: "lamp", Harmless: "it is only never dark again",
			Override: func(l *lampSpec) { l.sticks = true },
		}},
		Lives: []module.Live{{
			Name: "live-lamp", Model: "lamp", Pin: module.LivePin{Distinct: 2, Suffix: 2, Fair: 1},
			Liveness: &contract.Liveness{
				Atoms: []string{"dark"}, Fair: module.Fair[action](1, 0, 1),
				Properties: []contract.LivenessProperty{{Name: "DarkAgain", Form: contract.AlwaysEventually, Q: 1}},
			},
			Mutations: []module.LiveMutation{{ID: "sticks", Property: "DarkAgain", Stem: 1}},
		}},
		New: func(_ *struct{}, l *lampSpec, _ module.Drop) module.Subject { return module.Plain[lampState](l) },
	})
}

type action uint8

func (a action) String() string { return []string{"SwitchOn", "SwitchOff"}[a] }

// run checks a module against its catalogue, and returns the verdict and the output.
func run(t *testing.T, m *module.Module) (gate.Verdict, string) {
	t.Helper()
	var out strings.Builder
	g := &gate.Gate{Out: &out, Options: checker.Options{Context: t.Context(), Workers: 1}}
	require.NoError(t, g.Modules([]*module.Module{m}))
	require.NoError(t, g.LiveBugs(m, false))
	return g.Verdict(), out.String()
}

// The gate accepts a correct catalogue, and detects every change to it.
func TestModules(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(*module.Module)
		verdict gate.Verdict
		text    string
	}{
		{"as listed", func(*module.Module) {}, gate.Holds, "1 liveness bug of lamp, 1 caught as pinned"},
		{"one mutation", func(*module.Module) {}, gate.Holds, " 1 mutation\n"},
		{"one property", func(*module.Module) {}, gate.Holds, " 1 holds "},
		{"states", func(m *module.Module) { m.Models[0].Distinct = 3 }, gate.Violated, "2* (pinned 3)"},
		{"what to do then", func(m *module.Module) { m.Models[0].Distinct = 3 }, gate.Violated, "pin the new counts"},
		{"a row counts once", func(m *module.Module) { m.Models[0].Pin = module.Pin{Distinct: 3, Depth: 3} }, gate.Violated, "so 1 pin moved"},
		{"a live row", func(m *module.Module) { m.Lives[0].Pin.Fair = 2 }, gate.Violated, "safe in 2 models.\nIt has altered their reachable states, so 1 pin moved"},
		{"a pin and an action", func(m *module.Module) { m.Models[0].Distinct, m.Actions = 3, append(m.Actions, "Break") }, gate.Violated, "\n  Models of lamp, 1 of 1: lamp\n"},
		{"depth", func(m *module.Module) { m.Models[0].Depth = 3 }, gate.Violated, "2* (pinned 3)"},
		{"an action", func(m *module.Module) { m.Actions = append(m.Actions, "Break") }, gate.Violated, "Never reached in any model of lamp: Break"},
		{"an action of a mutation", func(m *module.Module) { m.Actions, m.Mutants = append(m.Actions, "Break"), []string{"Break"} }, gate.Holds, ""},
		{"an assumption", func(m *module.Module) { m.Models[0].Unsafe = "Lit" }, gate.Violated, "Lit is expected to be violated"},
		{"where topics meet", func(m *module.Module) { m.Models[0].Meets = "Lit" }, gate.Holds, ""},
		{"a live pin", func(m *module.Module) { m.Lives[0].Pin.Fair = 2 }, gate.Violated, "1* (pinned 2, 2, 2)"},
		{"a lasso", func(m *module.Module) { m.Lives[0].Mutations[0].Cycle = 1 }, gate.Violated, "* (pinned 1 and 1) DarkAgain"},
	} {
		m := lampModule()
		c.change(m)
		verdict, out := run(t, m)
		assert.Equal(t, c.verdict, verdict, "%s\n%s", c.name, out)
		assert.Contains(t, out, c.text, c.name)
	}
}

// A violating model is listed once, with the command that shows the counterexample. The output then does not advise
// pinning new counts.
func TestCounterexamples(t *testing.T) {
	var out strings.Builder
	g := &gate.Gate{Out: &out, Options: checker.Options{Context: t.Context(), Workers: 1}}
	m := lampModule()
	m.Models[0].Distinct++
	m.Lives[0].Liveness.Properties[0].Form = contract.EventuallyAlways
	require.NoError(t, g.Modules([]*module.Module{m}))
	for range 2 {
		g.Judge(&m.Models[0], &checker.Result{Properties: []report.PropertyResult{{Name: "Lit", Verdict: "violated"}, {Name: "Dim", Verdict: "holds"}}})
	}
	require.Equal(t, gate.Violated, g.Verdict())
	require.NoError(t, g.Counterexamples("lamps"))
	assert.NotContains(t, out.String(), "pin the new counts")
	assert.NotContains(t, out.String(), "A run ended early")
	_, list, _ := strings.Cut(out.String(), "These commands show the counterexamples:\n")
	assert.Equal(t, "  lamps live -model live-lamp  # violates DarkAgain\n  lamps check -model lamp      # violates Lit\n", list)
}

// A correct change gets one line for each part and a short verdict, also if a list must follow it. Any other failure does not.
func TestOnlyMoved(t *testing.T) {
	for _, otherFailures := range []int{0, 1} {
		var out strings.Builder
		g := &gate.Gate{Out: &out, Brief: true, Options: checker.Options{Context: t.Context(), Workers: 1}}
		m := lampModule()
		m.Models[0].Distinct++
		require.NoError(t, g.Section("lamps", func(g *gate.Gate) error {
			g.Outdated("list the new switch")
			g.Wrong += otherFailures
			return g.Modules([]*module.Module{m})
		}))
		assert.Equal(t, gate.Violated, g.Verdict())
		assert.Contains(t, out.String(), "By hand: list the new switch")
		assert.Equal(t, otherFailures == 0, strings.Contains(out.String(), "the change is safe"), out.String())
		assert.Equal(t, otherFailures == 0, strings.Count(out.String(), "\n") < 8, out.String())
	}
}

// The output mentions that a run ended early, even if a failure was found before that.
func TestCutOff(t *testing.T) {
	var out strings.Builder
	g := &gate.Gate{Out: &out, Wrong: 1, Cut: true}
	g.Mark(&checker.Result{}, 2, 3)
	assert.Equal(t, gate.Violated, g.Verdict())
	assert.Contains(t, out.String(), "A run ended early")
	assert.Contains(t, out.String(), "Failed checks outside the model tables: 2")
	assert.NotContains(t, out.String(), "No model violates")
}

func TestTry(t *testing.T) {
	m := lease.Module()
	mu, ok := m.MutationNamed("no-fencing")
	require.True(t, ok)
	try := func() *gate.Attempt {
		a, err := gate.Try(m, mu, checker.Options{Workers: 1})
		require.NoError(t, err)
		return a
	}
	assert.True(t, try().AsPinned())
	assert.Equal(t, "NoStaleWrite", try().By())
	mu.Steps++
	assert.False(t, try().AsPinned())
	assert.Equal(t, "NoStaleWrite (NOT AS PINNED: 6 steps)", try().By())
	mu.Property = "TwoBelieve"
	assert.Equal(t, "NOT CAUGHT by TwoBelieve", try().By())
	mu.Harmless = "it is said to be"
	assert.Equal(t, "NOT HARMLESS: violates NoStaleWrite", try().By())
	assert.False(t, m.OnlyInTheEnd(mu))
}

// A run is compared with its expectation, unless flags have changed the model.
func TestJudge(t *testing.T) {
	c, err := gate.Find([]*module.Module{lease.Module()}, "lease")
	require.NoError(t, err)
	r, err := c.Explore(checker.Options{Workers: 1})
	require.NoError(t, err)
	for _, row := range []struct {
		expect  gate.Expectation
		pin     uint64
		verdict gate.Verdict
		note    string
	}{
		{gate.Expectation{}, 112, gate.Holds, ""},
		{gate.Expectation{}, 113, gate.Violated, "NOT AS PINNED: this run has 112 states and depth 8, but the pins are 113 and 8 (checker/examples/lease/listed.go)"},
		{gate.Expectation{Verdict: "holds"}, 112, gate.Holds, "as expected"},
		{gate.Expectation{Verdict: "violates", Property: "NoStaleWrite"}, 112, gate.Violated, "NOT AS EXPECTED: violates NoStaleWrite"},
		{gate.Expectation{Verdict: "never", Property: "TwoBelieve"}, 112, gate.Violated, "NOT AS EXPECTED: never TwoBelieve"},
	} {
		c.Expect, c.Pin.Distinct = row.expect, row.pin
		verdict, note := c.Judge(module.Variant{}, r)
		assert.Equal(t, row.verdict, verdict, "%+v", row)
		assert.Equal(t, row.note, note)
		verdict, _ = c.Judge(module.Variant{Mutation: "no-fencing"}, r)
		assert.Equal(t, gate.Holds, verdict)
	}
	c.Expect, c.Pin.Distinct = gate.Expectation{}, 112
	assert.Contains(t, c.Changed(), "check -module examples/lease for all its models (1, with 112 states")
	mu := &c.Module().Mutations[0]
	defer func(was module.Mutation) { *mu = was }(*mu)
	mu.Model, mu.Steps, mu.Property = c.Name, 0, "TwoBelieve"
	for i := range r.Properties {
		r.Properties[i].Verdict = "never"
	}
	_, note := c.Judge(module.Variant{}, r)
	assert.Equal(t, "NEVER REACHED: "+mu.Property+", as with the bug "+mu.ID, note)
}

// If a limit ends the run of a model with an expected violation, its pins are not checked.
func TestCutOffAfterAnExpectedViolation(t *testing.T) {
	g := &gate.Gate{}
	r := &checker.Result{Status: checker.Violated, LimitedBy: "states"}
	g.Mark(r, 2, 3)
	g.Judge(&module.Model{Unsafe: "Lit"}, r)
	assert.Equal(t, gate.Limit, g.Outcome())
}
