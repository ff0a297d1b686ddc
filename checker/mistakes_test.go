package checker_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/checker/examples/mutex"
	"github.com/quorate/quorate/checker/examples/twophase"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

// These tests put ordinary mistakes into the example specifications, one at a time.

type (
	leaseState = lease.State
	leaseSink  = checker.Sink[lease.State]
)

// faultyLease is the lease example with an extra action, Renew, or with one method changed.
type faultyLease struct {
	*lease.Spec
	renew func(s *leaseState, out *leaseSink) // called when the lock is held
	init  func(out *leaseSink)
	check func(s *leaseState, violated, reached checker.Props) (checker.Props, checker.Props)
	info  func(info *checker.Info)
}

var renew = checker.Instance{Action: lease.Release + 1}

func (m faultyLease) Info() *checker.Info {
	info := m.Spec.Info()
	info.Name, info.FormatStep = "m", nil
	if m.renew != nil {
		info.Actions = append(info.Actions, "Renew")
	}
	if m.info != nil {
		m.info(info)
	}
	return info
}

func (m faultyLease) Init(out *leaseSink) {
	if m.init != nil {
		m.init(out)
		return
	}
	m.Spec.Init(out)
}

func (m faultyLease) Next(s *leaseState, out *leaseSink) {
	m.Spec.Next(s, out)
	if m.renew != nil && s.Holder != 0 {
		m.renew(s, out)
	}
}

func (m faultyLease) Check(s *leaseState) (violated, reached checker.Props) {
	if violated, reached = m.Spec.Check(s); m.check != nil {
		return m.check(s, violated, reached)
	}
	return violated, reached
}

func (m faultyLease) module() *module.Module {
	if m.Spec == nil {
		m.Spec = &lease.Spec{Clients: 2, Tokens: 3}
	}
	return module.One(m)
}

func emit[S any](out *checker.Sink[S], i checker.Instance, t S) {
	*out.Slot() = t
	out.Commit(-1, i, 0, 0)
}

func renewing(f func(s *leaseState, out *leaseSink)) *module.Module {
	return faultyLease{renew: f}.module()
}

func checking(f func(s *leaseState, violated, reached checker.Props) (checker.Props, checker.Props)) *module.Module {
	return faultyLease{check: f}.module()
}

// run runs a command of a program around a module, and returns its output on one line.
func run(m *module.Module, args string) (code int, text string) {
	var out strings.Builder
	code = (&command.Program{Name: "mine", Modules: []*module.Module{m}}).Run(context.Background(), strings.Fields(args), &out, &out)
	return code, strings.Join(strings.Fields(out.String()), " ")
}

type fault struct {
	name   string
	module func() *module.Module
	code   int
	want   string // parts of the output, separated by …
}

func (s *fault) try(t *testing.T, args string) {
	code, text := run(s.module(), args)
	assert.Equal(t, s.code, code, "%s: %s: %s", s.name, args, text)
	for part := range strings.SplitSeq(s.want, "…") {
		assert.Contains(t, text, part, "%s: %s", s.name, args)
	}
}

func with(f func(s *leaseState, out *leaseSink)) func() *module.Module {
	return func() *module.Module { return renewing(f) }
}

func stepMistakes() []fault {
	const differs = "two calls of Next give different steps for the same state, first at action Renew"
	return []fault{
		{"t := s for t := *s", with(func(s *leaseState, out *leaseSink) {
			t := s
			t.Holder = 0
			emit(out, renew, *t)
		}), 2, "action Renew modifies the state that it was given…after 1 step…lock.token: 0 -> 1"},
		{"a guard writes to the state", with(func(s *leaseState, _ *leaseSink) { s.Stored = s.Token }), 2, "Next modifies the state"},
		{"range over a map", with(func(s *leaseState, out *leaseSink) {
			for c := range map[uint32]bool{0: true, 1: true, 2: true, 3: true, 4: true, 5: true, 6: true, 7: true, 8: true} {
				emit(out, checker.Instance{Action: renew.Action, Args: c}, *s)
			}
		}), 2, differs + "…do not range over a map"},
		{"a random choice", func() *module.Module {
			random := rand.New(rand.NewPCG(1, 2))
			return renewing(func(s *leaseState, out *leaseSink) {
				if random.IntN(2) == 0 {
					emit(out, renew, *s)
				}
			})
		}, 2, differs},
		{"a budget counted outside the state", func() *module.Module {
			used := 0
			return renewing(func(s *leaseState, out *leaseSink) {
				if used++; used <= 2 {
					emit(out, renew, *s)
				}
			})
		}, 2, differs},
		{"*t = *s is missing", with(func(_ *leaseState, out *leaseSink) {
			out.Slot().Holder = 0
			out.Commit(-1, renew, 0, 0)
		}), 2, "the successor by action Renew depends on what out.Slot() held before"},
		{"Commit without Slot", with(func(_ *leaseState, out *leaseSink) { out.Commit(-1, renew, 0, 0) }), 2, "action Renew depends on what out.Slot() held"},
		{"one Slot for two steps", with(func(s *leaseState, out *leaseSink) {
			t := out.Slot()
			for range 2 {
				*t = *s
				out.Commit(-1, renew, 0, 0)
			}
		}), 2, "action Renew…call out.Slot() once for each step"},
		{"a change after Commit", with(func(s *leaseState, out *leaseSink) {
			t := out.Slot()
			*t = *s
			out.Commit(-1, renew, 0, 0)
			t.Holder = 0
		}), 2, "the successor by action Renew is modified after out.Commit"},
		{"an action without a name", with(func(s *leaseState, out *leaseSink) { emit(out, checker.Instance{Action: 9}, *s) }), 2, "action number 9, but Info.Actions has only 5 names"},
		{"an index out of range", with(Renew), 2, "index out of range…panic in action Renew…mistakes_test.go:…after 1 step…lock.token: 0 -> 1"},
	}
}

// Renew panics as soon as any client holds the lock.
func Renew(s *leaseState, _ *leaseSink) { _ = make([]int, 1)[s.Holder] }

// Every command that takes steps detects a mistake in a step.
func TestMistakesInSteps(t *testing.T) {
	trace := filepath.Join(t.TempDir(), "trace.json")
	require.NoError(t, os.WriteFile(trace, []byte(`{"states":[{"lock":{"token":0}},{"lock":{"token":1}},{"lock":{"token":1}},{"lock":{"token":2}}]}`), 0o644))
	for _, s := range stepMistakes() {
		for _, args := range []string{
			"check", "check -model m", "check -model m -exact", "check -model m -order dfs", "check -model m -counterexamples 2", "check -model m -witness all",
			"simulate -behaviours 20 -workers 1", "simulate -swarm -behaviours 4 -workers 1", "find token==9", "find eventually(token==9)", "graph", "replay " + trace,
			"diff m m -fields token",
		} {
			s.try(t, args)
		}
	}
}

func TestMistakesInPropertiesAndInfo(t *testing.T) {
	type props = checker.Props
	check := func(f func(s *leaseState, violated, reached props) (props, props)) func() *module.Module {
		return func() *module.Module { return checking(f) }
	}
	info := func(f func(*checker.Info)) func() *module.Module { return faultyLease{info: f}.module }
	commit := func(violated, reached props) func() *module.Module {
		return with(func(s *leaseState, out *leaseSink) {
			*out.Slot() = *s
			out.Commit(-1, renew, violated, reached)
		})
	}
	for _, s := range []fault{
		{"Check swaps its results", check(func(_ *leaseState, v, r props) (props, props) { return r, v }), 2, "Check reports the Sometimes property TwoBelieve as violated"},
		{"an invariant is returned as reached", check(func(s *leaseState, _, r props) (props, props) { return 0, r | lease.NoStaleWrite.If(s.Token == 2) }), 2, "Check reports the invariant property NoStaleWrite as reached"},
		{"Commit swaps its arguments", commit(0, lease.NoStaleWrite), 2, "action Renew reports the invariant property NoStaleWrite as reached"},
		{"an invariant is reported by Commit", commit(lease.NoStaleWrite, 0), 1, "NoStaleWrite"},
		{"a property is not listed", check(func(s *leaseState, v, r props) (props, props) { return v | props(4).If(s.Token == 2), r }), 2, "property bit 2, which has no name"},
		{"a goal has no Kind", info(func(i *checker.Info) { i.Properties[1].Kind = 0 }), 2, "a goal needs Kind: Sometimes"},
		{"properties are listed in another order", info(func(i *checker.Info) { i.Properties[0], i.Properties[1] = i.Properties[1], i.Properties[0] }), 2, "bit i stands for Info.Properties[i]"},
		{"Check sorts the state in place", check(func(s *leaseState, v, r props) (props, props) {
			s.Believes[0], s.Believes[1] = min(s.Believes[0], s.Believes[1]), max(s.Believes[0], s.Believes[1])
			return v, r
		}), 2, "Check modifies the state"},
		{"Check divides by zero", check(func(s *leaseState, v, r props) (props, props) { return v.If(1/(2-int(s.Token)) > 0), r }), 2, "divide by zero…panic in a property of Check…mistakes_test.go:…lock.token: 1 -> 2"},
		{"Check remembers earlier states", func() *module.Module {
			calls := 0
			return checking(func(_ *leaseState, _, r props) (props, props) { calls++; return lease.NoStaleWrite.If(calls == 1), r })
		}, 2, "the counterexample to NoStaleWrite does not violate it"},
	} {
		for _, args := range []string{"check -model m", "check -model m -order dfs", "simulate -behaviours 20 -workers 1"} {
			if s.name == "Check remembers earlier states" && args[0] == 's' {
				s.want = "a counterexample violates no property"
			}
			s.try(t, args)
		}
	}
}

func TestVacuousRuns(t *testing.T) {
	lazy := faultyLease{Spec: &lease.Spec{Clients: 1, Tokens: 3}}.module
	noTokens := faultyLease{Spec: &lease.Spec{Clients: 2}, info: func(i *checker.Info) { i.Properties = i.Properties[:1] }}.module
	noProperties := faultyLease{Spec: &lease.Spec{Clients: 1, Tokens: 3}, info: func(i *checker.Info) { i.Properties = nil }}.module
	sound := faultyLease{}.module
	for args, slips := range map[string][]fault{
		"check -model m": {
			{"a goal is never reached", lazy, 1, "m: vacuous m never reaches TwoBelieve"},
			{"a bound is left at 0", noTokens, 1, "m: vacuous no step was taken…raise the bound tokens"},
			{"no property", noProperties, 1, "no property was checked"},
			{"no initial state", faultyLease{init: func(*leaseSink) {}}.module, 2, "has no initial state"},
			{"Init changes the slot without assigning it", faultyLease{init: func(out *leaseSink) {
				out.Slot().Token = 3
				out.Commit(-1, checker.Instance{}, 0, 0)
				out.Commit(-1, checker.Instance{}, 0, 0)
			}}.module, 0, "m: holds"},
			{"a bound has no name", faultyLease{info: func(i *checker.Info) { i.Bounds = nil }}.module, 0, "bound 0 bound - 28"},
		},
		"check": {
			{"a goal is never reached", lazy, 1, "Never reached in any model of m: TwoBelieve…Do not pin"},
			{"a bound is left at 0", noTokens, 1, "VACUOUS: no step was taken"},
			{"no property", noProperties, 1, "VACUOUS: no property"},
		},
		"check -model m -order dfs":                              {{"a goal is never reached", lazy, 1, "reaches TwoBelieve"}},
		"check -model m -json":                                   {{"a goal is never reached", lazy, 1, `"status":"vacuous"`}},
		"check -model lease -set clients=1":                      {{"another model reaches the goal", lease.Module, 0, "holds"}},
		"check -model lease -set clients=1 -property TwoBelieve": {{"only that goal is asked for", lease.Module, 1, "never reached: TwoBelieve"}},
		"check -model m -property=":                              {{"an empty variable", sound, 2, "-property is empty"}},
		"check -model m -larger 1s":                              {{"nothing to raise", sound, 2, "no numeric constant"}},
		"check -model m -counterexamples 2": {{"only a restated guard is violated", faultyLease{Spec: &lease.Spec{Clients: 2, Tokens: 3, NoFencing: true},
			info: func(i *checker.Info) { i.Properties[0].Restates = "Fenced" }}.module, 1, "counterexample to NoStaleWrite"}},
		"simulate -behaviours 5":                   {{"no property", noProperties, 1, "vacuous: no property"}, {"no step", noTokens, 1, "vacuous: no step"}},
		"simulate -behaviours 5 -weight Acquire=0": {{"the only step is off", sound, 1, "vacuous: no step"}},
		"live": {{"no liveness", sound, 2, "no liveness property to check"}},
		"bugs": {{"no mutations", sound, 2, "no bug to check"}},
	} {
		for _, s := range slips {
			s.try(t, args)
		}
	}
}

// Validation lists only the first initial states, and hashes the others.
func TestLateInitialStateDiffers(t *testing.T) {
	var calls atomic.Int32
	varying := faultyLease{init: func(out *leaseSink) {
		for i := range 3000 {
			*out.Slot() = leaseState{}
			if i == 2000 && calls.Add(1) == 1 {
				out.Slot().Token = 1
			}
			out.Commit(-1, checker.Instance{}, 0, 0)
		}
	}}
	(&fault{"only in the first call", varying.module, 2, "different initial states"}).try(t, "check -model m")
}

// A module's other models may be too large to search for a goal that one model misses.
func TestGoalInLargeModule(t *testing.T) {
	large := func() *module.Module {
		return module.Of(&module.Listing[string, struct{}]{
			Name: "m", Models: []string{"a", "b", "deep"}, Pins: map[string]module.Pin{"deep": {Distinct: 1e9}},
			About: func(name *string) module.Model { return module.Model{Name: *name, Deep: *name == "deep"} },
			New: func(*string, *struct{}, module.Drop) module.Subject {
				return module.Plain(&lease.Spec{Clients: 1, Tokens: 1})
			},
		})
	}
	(&fault{"one model", large, 0, "Goals that this model never reaches: 1. check -module m fails unless"}).try(t, "check -model a")
	(&fault{"all models", large, 1, "no model of m reaches TwoBelieve"}).try(t, "check -json")
}

// check -model fails for an action that no model of the module takes, as check does.
func TestActionThatIsNeverTaken(t *testing.T) {
	counters := func(limits ...int) func() *module.Module {
		return func() *module.Module {
			return model.Module(func(c *model.Config) *model.Model[int] {
				limit := c.Int("limit", 1)
				for i, limit := range limits {
					c.Named(fmt.Sprint("size", i), map[string]int{"limit": limit}, 0)
				}
				m := model.New("counter", 0)
				m.Action("Add", func(n *int) bool { *n++; return *n <= limit })
				m.Action("Reset", func(n *int) bool { was := *n; *n = 0; return was == 2 })
				m.Invariant("Small", func(n *int) bool { return *n <= limit })
				return m
			})
		}
	}
	(&fault{"no model takes it", counters(1, 1), 1, "no model of counter takes Reset"}).try(t, "check -model size0")
	(&fault{"another model takes it", counters(1, 2), 0, "holds"}).try(t, "check -model size0")
}

// A bound that blocks every step is legal if the user has set it.
func TestBoundSetToZeroIsLegal(t *testing.T) {
	listed := func(tokens int) func() *module.Module {
		return func() *module.Module {
			return module.Of(&module.Listing[int, struct{}]{
				Name: "m", Models: []int{tokens}, About: func(*int) module.Model { return module.Model{Name: "m"} },
				Constants: []module.Constant[int]{module.Number("tokens", 0, 3, func(n *int) *int { return n })},
				New: func(n *int, _ *struct{}, _ module.Drop) module.Subject {
					return module.Plain(faultyLease{Spec: &lease.Spec{Clients: 2, Tokens: *n}})
				},
			})
		}
	}
	(&fault{"set", listed(3), 0, "m: holds…tokens bound - 1"}).try(t, "check -model m -set tokens=0")
	(&fault{"listed", listed(0), 1, "raise the bound tokens"}).try(t, "check -model m -set tokens=0")
}

// faultyCommit is two-phase commit with a wrong Canonical, Next or Check.
type faultyCommit struct {
	*twophase.Spec
	fault string
}

func (m faultyCommit) Canonical(s *twophase.State) {
	prepared := s.Prepared
	if m.Spec.Canonical(s); m.fault == "field" {
		s.Prepared = prepared
	}
}

func (m faultyCommit) Next(s *twophase.State, out *checker.Sink[twophase.State]) {
	if m.Spec.Next(s, out); m.fault == "step" && s.RM[0] == twophase.Aborted && s.RM[1] == twophase.Working {
		t := *s
		t.RM[1] = twophase.Committed
		emit(out, checker.Instance{Action: twophase.RMChooseToAbort}, t)
	}
}

func (m faultyCommit) Check(s *twophase.State) (violated, reached checker.Props) {
	violated, reached = m.Spec.Check(s)
	return violated | twophase.Consistent.If(m.fault == "property" && s.RM[0] == twophase.Aborted && s.RM[1] == twophase.Working), reached
}

type shortFingerprint struct{ *lease.Spec }

func (shortFingerprint) Fingerprint(s *leaseState) uint64 {
	return 1 + uint64(s.Holder)<<8 + uint64(s.Token)<<16
}

func TestMistakesThatMergeStates(t *testing.T) {
	commit := func(fault string) func() *module.Module {
		return func() *module.Module { return module.One(faultyCommit{&twophase.Spec{Managers: 3}, fault}) }
	}
	for _, s := range []fault{
		{"no slip", commit(""), 0, "holds"},
		{"Canonical misses a field", commit("field"), 2, "invalid symmetry…field"},
		{"one process has a step of its own", commit("step"), 2, "invalid symmetry…has no counterpart in the other"},
		{"a property names a process", commit("property"), 2, "invalid symmetry…property Consistent distinguishes them"},
	} {
		s.try(t, "check -model 2pc3 -symmetry")
	}
	short := fault{"Fingerprint misses a field", func() *module.Module {
		return module.One(shortFingerprint{&lease.Spec{Clients: 2, Tokens: 3, NoFencing: true}})
	},
		2, "Fingerprint is the same for two states that differ"}
	short.try(t, "check -model all")
	short.try(t, "check -model all -order dfs")
}

// counter is a binary tree of 65,535 states, with a mistake in an action that only one leaf enables.
type counter struct {
	lateMistake bool
	scratch     *[2]uint32 // a buffer that Next wrongly shares between workers
}

func (counter) Info() *checker.Info {
	return &checker.Info{Name: "counter", Actions: []string{"Add", "Late"}}
}

func (counter) Init(out *checker.Sink[[2]uint32]) { emit(out, checker.Instance{}, [2]uint32{}) }

func (counter) Check(*[2]uint32) (violated, reached checker.Props) { return 0, 0 }

func (counter) Describe(*[2]uint32) []checker.Field { return nil }

func (c counter) Next(s *[2]uint32, out *checker.Sink[[2]uint32]) {
	for i := range uint32(2) {
		if s[0] < 15 {
			*c.scratch = [2]uint32{s[0] + 1, 2*s[1] + i}
			emit(out, checker.Instance{}, *c.scratch)
		}
	}
	if c.lateMistake && *s == [2]uint32{15, 12345} {
		out.Slot()[0] = 99
		out.Commit(-1, checker.Instance{Action: 1}, 0, 0)
	}
}

func TestMistakesInLargerModels(t *testing.T) {
	_, err := checker.Run(counter{true, new([2]uint32)}, checker.Options{Workers: 1})
	require.ErrorContains(t, err, "action Late depends on what out.Slot() held")
	var mistake *checker.ModelError
	require.ErrorAs(t, err, &mistake)
	assert.Len(t, mistake.Trace(), 16)

	_, err = checker.Run(counter{true, new([2]uint32)}, checker.Options{Workers: 1, SkipValidation: true})
	require.NoError(t, err)

	r, err := checker.Run(counter{false, new([2]uint32)}, checker.Options{Workers: 4})
	require.NoError(t, err)
	assert.EqualValues(t, 1<<16-1, r.Distinct)
	assert.Equal(t, 1, r.Workers, "workers would share the scratch state")
}

// faultyRing is the token ring with one mistake.
type faultyRing struct {
	*tokenRing
	fault string
	calls int
}

func (r *faultyRing) Info() *checker.Info {
	info := r.tokenRing.Info()
	switch r.fault {
	case "MaxInFlight":
		info.MaxInFlight = 0
	case "Budgets":
		info.Budgets = info.Budgets[1:]
	}
	return info
}

func (r *faultyRing) Local(m *member, b checker.Budget, out *checker.Steps[member, handover]) {
	if r.tokenRing.Local(m, b, out); len(out.List) == 0 {
		return
	}
	switch step := &out.List[0]; r.fault {
	case "modifies":
		m.HasToken = 0
	case "SendN":
		step.SendN = 0
	case "Reached":
		step.Reached = oneToken
	case "Dst":
		step.Sends[0].To = 3
	case "counts":
		if r.calls++; r.calls > 2 {
			out.List = nil
		}
	}
}

func (r *faultyRing) CheckOne(m *member, _ *nothing) checker.Props {
	if r.fault == "CheckOne" {
		m.HasToken = 0
	}
	return 0
}

type outlinedRing struct{ *tokenRing }

func (outlinedRing) Outline(m *member, _ contract.Sight) member { return member{ID: m.ID} }

// symmetricRing wrongly claims that its members are interchangeable, although each has a fixed neighbour.
type symmetricRing struct{ *tokenRing }

func (symmetricRing) Interchangeable() [][]uint8                   { return [][]uint8{{0, 1, 2}} }
func (symmetricRing) PermuteGhost(contract.Perm, *nothing) nothing { return nothing{} }
func (symmetricRing) PermuteProcess(p contract.Perm, m *member) member {
	return member{p[m.ID], m.HasToken}
}
func (symmetricRing) PermuteMessage(p contract.Perm, m *handover) handover {
	return handover{m.From, p[m.To]}
}

func TestMistakesInSystems(t *testing.T) {
	system := func(sys checker.System[member, handover, nothing]) func() *module.Module {
		return func() *module.Module {
			return module.Of(&module.Listing[struct{}, struct{}]{
				Name: "ring", Models: []struct{}{{}}, About: func(*struct{}) module.Model { return module.Model{Name: "ring"} },
				New: func(*struct{}, *struct{}, module.Drop) module.Subject { return module.Interned(sys) },
			})
		}
	}
	ring := func(fault string, copies uint8) func() *module.Module {
		return system(&faultyRing{tokenRing: &tokenRing{copies}, fault: fault})
	}
	for _, s := range []fault{
		{"a budget of 0 is legal", ring("", 0), 0, "holds"},
		{"MaxInFlight is not set", ring("MaxInFlight", 1), 1, "vacuous…Info.MaxInFlight is 0…messages in flight 0 1"},
		{"Budgets lacks entry 0", ring("Budgets", 1), 2, `budget "copies" is entry 0 of Info.Budgets`},
		{"Local writes to its process", ring("modifies", 1), 2, "Local, in action Pass, modifies the process"},
		{"SendN is not set", ring("SendN", 1), 2, "action Pass fills Step.Sends but never sets Step.SendN"},
		{"Reached for Violated", ring("Reached", 1), 2, "action Pass reports the invariant property OneToken as reached"},
		{"destinations count from 1", ring("Dst", 1), 2, "Route.Dst counts from 0"},
		{"Local counts its calls", ring("counts", 0), 2, "two calls of Local give different steps…action Pass"},
		{"CheckOne writes to its process", ring("CheckOne", 1), 2, "modifies a process or ghost"},
		{"Outline misses a field", system(outlinedRing{&tokenRing{1}}), 2, "CheckPair reads a field that Outline leaves out"},
	} {
		s.try(t, "check -model ring")
	}
	(&fault{"PermuteMessage misses a field", system(symmetricRing{&tokenRing{0}}), 2, "invalid symmetry"}).try(t, "check -model ring -symmetry")
}

// faultyMutex is the mutex example with a mistake, or with a bound.
type faultyMutex struct {
	*mutex.Spec
	fault string
	calls *int
}

func (m faultyMutex) Next(s *mutex.State, out *checker.Sink[mutex.State]) {
	if m.fault == "bounded" && s.At[0] == mutex.Waiting {
		out.Bounded(0)
		return
	}
	if m.Spec.Next(s, out); m.fault == "retries" && s.At[0] == mutex.Waiting {
		*out.Slot() = *s
		out.Commit(0, checker.Instance{Action: mutex.Enter}, 0, 0)
	}
	if m.fault == "modifies" {
		s.At[0] = mutex.Idle
	}
}

func (m faultyMutex) Atoms(s *mutex.State) contract.Atoms {
	if *m.calls++; m.fault == "remembers" && *m.calls > 8 { // once each of the 8 states has been seen
		return 0
	}
	if m.fault == "panics" {
		_ = make([]int, 2)[s.At[0]]
	}
	return m.Spec.Atoms(s)
}

func TestMistakesInLiveness(t *testing.T) {
	lock := func(strong bool, fault string) func() *module.Module {
		return func() *module.Module {
			return module.One(faultyMutex{&mutex.Spec{Processes: 2, Strong: strong}, fault, new(int)})
		}
	}
	for _, s := range []fault{
		{"weak fairness", lock(false, ""), 1, "EveryoneEnters"},
		{"strong fairness", lock(true, ""), 0, "hold"},
		{"a fair action may change nothing", lock(true, "retries"), 0, "hold"},
		{"Next writes to the state", lock(true, "modifies"), 2, "Next modifies the state"},
		{"Atoms panics", lock(true, "panics"), 2, "panic in a property of Atoms…p1.at: waiting -> critical"},
		{"Atoms remembers", lock(false, "remembers"), 2, "the counterexample to EveryoneEnters is not a fair loop that violates the property"},
		{"a bound is met", lock(true, "bounded"), 3, "no verdict…-within-bounds"},
	} {
		s.try(t, "live")
		s.try(t, "live -model mutex2")
		if s.code != 2 {
			s.try(t, "check")
		}
	}
	(&fault{"within the bound", lock(true, "bounded"), 1, `violated (within the bounds: bound 0)…the bound "bound 0" blocks a step at the end`}).try(t, "live -within-bounds")
	(&fault{"one model", lock(false, ""), 1, "counterexample to EveryoneEnters"}).try(t, "check -model mutex2")
	(&fault{"one model with a bound", lock(true, "bounded"), 3, "no verdict on liveness"}).try(t, "check -model mutex2")
}

func TestRunRefusesASystemThatCannotSend(t *testing.T) {
	_, err := checker.Run(checker.Interned(&faultyRing{tokenRing: &tokenRing{1}, fault: "MaxInFlight"}), checker.Options{Workers: 1})
	require.ErrorContains(t, err, "Info.MaxInFlight is 0")
}
