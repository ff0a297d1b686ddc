package model_test

import (
	cryptorand "crypto/rand"
	"fmt"
	"go/version"
	"hash/maphash"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

const refusedLoop = "loops over a Go map"

type tally struct {
	Votes   map[int]int
	Winner  int
	Nodes   [2]int `model:"by=Actor"`
	Net     model.Network[mail]
	History model.History[int, int]
}

func newTally() *model.Model[tally] {
	m := model.New("tally", tally{Votes: map[int]int{1: 1, 2: 1}})
	m.Action("Flip", func(s *tally) bool { s.Nodes[0] = 1 - s.Nodes[0]; return true })
	return m
}

// withPick passes a function on, inside a closure.
func withPick(pick func(map[int]int) int) *model.Model[tally] {
	m := newTally()
	m.Action("Pick", func(s *tally) bool { s.Winner = pick(s.Votes); return true })
	m.Invariant("Natural", func(s *tally) bool { return s.Winner >= 0 })
	return m
}

func anyKey(votes map[int]int) (key int) {
	for k := range votes {
		key = k
	}
	return key
}

func leastKey(votes map[int]int) int { return slices.Sorted(maps.Keys(votes))[0] }

func build[S any](m *model.Model[S]) error { return (*machine.Definition)(m).Build() }

func TestEachDeclaredFunctionIsRead(t *testing.T) {
	type actors = model.Actors[tally, int, mail]
	is := func(s *tally) bool { return anyKey(s.Votes) > 0 }
	step := func(before, _ *tally) bool { return is(before) }
	yes := func(*tally) bool { return true }
	handle := func(*int, model.Envelope[mail], *mailbox) bool { return anyKey(nil) > 0 }
	net, history := func(s *tally) *model.Network[mail] { return &s.Net }, func(s *tally) *model.History[int, int] { return &s.History }
	var m *model.Model[tally]
	var a *actors
	for i, declare := range []func(){
		func() { m.Action("A", is) },
		func() { model.Action(m, "A", []int{0}, func(s *tally, _ int) bool { return is(s) }) },
		func() {
			model.Choice(m, "A", func(s *tally) []bool { return []bool{is(s)} }, func(*tally, bool) bool { return true })
		},
		func() {
			model.Choice(m, "A", func(*tally) []int { return nil }, func(s *tally, _ int) bool { return is(s) })
		},
		func() { m.Action("A", yes).When("G", is) },
		func() { m.Action("A", yes).Ensures("P", step) },
		func() { m.Action("A", yes).Reaches("P", any(step)) },
		func() { m.Invariant("P", is) },
		func() { m.StepInvariant("P", step) },
		func() { m.AtEnd("P", is) },
		func() { m.Reachable("P", is) },
		func() { m.ReachableStep("P", step) },
		func() { m.Eventually("P", is) },
		func() { m.LeadsTo("P", is, yes) },
		func() { m.LeadsTo("P", yes, is) },
		func() { m.Stabilizes("P", is) },
		func() { m.Bound("B", is) },
		func() { m.View("V", func(s *tally) any { return is(s) }) },
		func() { model.Refines(m, newTally(), func(s *tally) tally { return tally{Winner: anyKey(s.Votes)} }) },
		func() { model.Refines(m, withPick(anyKey), func(s *tally) tally { return *s }) },
		func() { model.Receive(m, "R", net, func(s *tally, _ model.Envelope[mail]) bool { return is(s) }) },
		func() { model.NewActors(m, func(s *tally) []int { return s.Nodes[:2+0*anyKey(nil)] }, net) },
		func() { a.Action("A", func(*int, *mailbox) bool { return anyKey(nil) > 0 }) },
		func() { model.ActorAction(a, "A", []int{0}, func(*int, int, *mailbox) bool { return anyKey(nil) > 0 }) },
		func() { a.Receive("R", handle) },
		func() { a.On("R", handle) },
		func() {
			model.Monitor(a, func(s *tally) *int { return &s.Winner }, func(n *int, _ model.Step[int, mail]) { *n = anyKey(nil) })
		},
		func() { model.Linearizable(m, "L", history, porcupine.Model{Init: func() any { return anyKey(nil) }}) },
		func() { defer m.Invariant("P", is) },
	} {
		m = newTally()
		a = model.NewActors(m, func(s *tally) []int { return s.Nodes[:] }, net)
		declare()
		assert.ErrorContains(t, build(m), refusedLoop, "declaration %d", i)
	}
}

type picker interface{ pick(map[int]int) int }

type (
	anyPicker   struct{}
	leastPicker struct{}
	hookPicker  struct{ hook func(map[int]int) int }
	shownVotes  map[int]int
	sortedVotes struct{ sort.IntSlice }
)

func (anyPicker) pick(votes map[int]int) int    { return anyKey(votes) }
func (p anyPicker) step(s *tally) bool          { return p.pick(s.Votes) > 0 }
func (leastPicker) pick(votes map[int]int) int  { return leastKey(votes) }
func (p hookPicker) pick(votes map[int]int) int { return p.hook(votes) }
func (v shownVotes) String() string             { return fmt.Sprint(anyKey(v)) }
func (sortedVotes) Len() int                    { return anyKey(nil) }

func lastOf[M ~map[K]V, K comparable, V any](m M) (last K) {
	for k := range m {
		last = k
	}
	return last
}

func hasLast[S any](*S) bool { return lastOf(map[bool]S{}) }

func withPicker(p picker) *model.Model[tally] {
	return withPick(func(votes map[int]int) int { return p.pick(votes) })
}

// The steps come from one table, so only the running program tells which one a model has.
func TestWaysToReachAChoice(t *testing.T) {
	generator := rand.New(rand.NewPCG(1, 1))
	draw := generator.IntN
	for name, row := range map[string]struct {
		step func(*tally) bool
		want string
	}{
		"generic":    {func(s *tally) bool { return lastOf(s.Votes) > 0 }, refusedLoop},
		"instance":   {hasLast[tally], refusedLoop},
		"iterator":   {func(s *tally) bool { return firstOf(maps.Keys(s.Votes)) > 0 }, refusedLoop},
		"method":     {anyPicker{}.step, refusedLoop},
		"formatted":  {func(s *tally) bool { return fmt.Sprint(shownVotes(s.Votes)) == "" }, refusedLoop},
		"sorted":     {func(*tally) bool { return sort.IsSorted(sortedVotes{}) }, refusedLoop},
		"random":     {func(*tally) bool { return rand.IntN(2) > 0 }, "uses rand.IntN"},
		"generator":  {func(*tally) bool { return generator.IntN(2) > 0 }, "uses generator"},
		"its method": {func(*tally) bool { return draw(2) > 0 }, "uses generator"},
		"clock":      {func(*tally) bool { return time.Now().IsZero() }, "uses time.Now"},
		"seeded":     {func(*tally) bool { return rand.New(rand.NewPCG(1, 1)).IntN(2) > 0 }, "<nil>"},
		"least":      {func(s *tally) bool { return leastKey(s.Votes) > 0 }, "<nil>"},
	} {
		m := newTally()
		m.Action("Step", row.step)
		assert.Contains(t, fmt.Sprint(build(m)), row.want, name)
	}
}

func (s *tally) hasKey() bool {
	return anyKey(s.Votes) > 0
}

func TestMethodBesideAFunctionOfItsType(t *testing.T) {
	m, premises := newTally(), []func(*tally) bool{(*tally).hasKey}
	m.LeadsTo("P", premises[0], func(*tally) bool { return true })
	assert.ErrorContains(t, build(m), refusedLoop)
}

func TestFunctionInAnInterface(t *testing.T) {
	assert.ErrorContains(t, build(withPicker(hookPicker{anyKey})), refusedLoop)
}

func TestFunctionInAList(t *testing.T) {
	hooks := make([]func(map[int]int) int, 0, 1)
	hooks = slices.Insert(hooks, 0, anyKey)
	assert.ErrorContains(t, build(withPick(func(v map[int]int) int {
		return slices.IndexFunc(hooks, func(hook func(map[int]int) int) bool { return hook(v) > 0 })
	})), refusedLoop)
}

// The hook is set by another function than the test, as by another test.
var (
	laterHook = leastKey
	_         = setLaterHook(anyKey)
)

func setLaterHook(f func(map[int]int) int) bool { laterHook = f; return true }

func TestFunctionInAVariableOfThePackage(t *testing.T) {
	assert.ErrorContains(t, build(withPick(func(v map[int]int) int { return laterHook(v) })), refusedLoop)
}

func TestLoopsOfOtherTestsAreNotCharged(t *testing.T) { passes(t, withPicker(leastPicker{})) }

func TestLoopsOfOtherModelsAreNotCharged(t *testing.T) {
	require.ErrorContains(t, build(withPick(anyKey)), refusedLoop)
	passes(t, withPick(leastKey))
}

func TestRefusalPrecedesEachUse(t *testing.T) {
	const remedy = `source_test.go:\d+ loops over a Go map.*slices.Sorted.*Assume\("order of votes in model_test.anyKey"`
	r, err := withPick(anyKey).Check(oneWorker)
	require.Nil(t, r)
	require.Regexp(t, remedy, err.Error())
	_, err = modeltest.Validate(t.Context(), withPick(anyKey), modeltest.Logs{AllowEmpty: true})
	require.Regexp(t, remedy, err.Error())
}

func TestAssumptionCoversOneLoop(t *testing.T) {
	const name = "order of v in model_test.TestAssumptionCoversOneLoop"
	assuming := func(names ...string) *model.Model[tally] {
		m := withPick(func(v map[int]int) int {
			return len(slices.Collect(maps.Keys(v))) + len(slices.Collect(maps.Values(v)))
		})
		for _, name := range names {
			m.Assume(name, "only the length counts")
		}
		return m
	}
	require.ErrorContains(t, build(assuming(name, "unread source")), name+" #2")
	require.Contains(t, passes(t, assuming(name, name+" #2")), name+" #2: only the length counts")
}

// Each step uses the go command, as a user would.
func TestFindingTheSource(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	const program = `package main
import ("fmt"; "os"; "github.com/quorate/quorate/checker"; "github.com/quorate/quorate/checker/model")
func main() {
	m := model.New("sum", 0)
	if len(os.Args) > 1 { m.Strict() }
	m.Action("Add", func(n *int) bool { *n = last(map[int]int{1: 1}); return true })
	m.Invariant("Small", func(n *int) bool { return *n < 2 })
	r, err := m.Check(checker.Options{})
	if err != nil { fmt.Println(err) } else { fmt.Println(r) }
}
func last(m map[int]int) (n int) { for k := range m { n = k }; return n }
`
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	dir := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o777))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666))
	}
	run := func(in string, args ...string) string {
		command := exec.Command(args[0], args[1:]...)
		command.Dir, command.Env = in, append(os.Environ(), "GOWORK=off")
		out, err := command.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(root, name))
		require.NoError(t, err)
		write(name, regexp.MustCompile(`^module .*`).ReplaceAllString(string(text), "module mine"))
	}
	run(dir, "go", "mod", "edit", "-require=github.com/quorate/quorate@v0.0.0", "-replace=github.com/quorate/quorate="+root)
	write("sum/main.go", program)
	binary := filepath.Join(dir, "mine")
	assert.Contains(t, run(dir, "go", "run", "./sum/main.go"), "main.go:11 "+refusedLoop)
	run(dir, "go", "build", "-o", binary, "./sum")
	assert.Contains(t, run(dir, binary), "main.go:11 "+refusedLoop)

	write("sum/main.go", strings.Replace(program, "n = k", "n += k", 1))
	if version.Lang(runtime.Version()) == "go1.27" { // Its build ids also tell a copy, which is newer than the source.
		require.NoError(t, os.Chtimes(binary, time.Time{}, time.Now().Add(time.Hour)))
	}
	assert.Regexp(t, `(?s)holds.*unread source.*has\s+changed`, run(dir, binary))
	run(dir, "go", "build", "-o", binary, "./sum")
	assert.Regexp(t, `^sum: holds`, run(dir, binary, "strict"))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "sum")))
	assert.Regexp(t, `(?s)holds.*unread source`, run(dir, binary))
	assert.Contains(t, run(dir, binary, "strict"), `Assume("unread source", reason)`)
}

// newElection picks the name with most votes, and breaks ties by the name.
func newElection(votes map[string]int) *model.Model[election] {
	m := model.New("election", election{Votes: votes})
	m.Action("Elect", func(s *election) bool {
		best := ""
		for name, n := range s.Votes {
			if best == "" || n > s.Votes[best] || n == s.Votes[best] && name < best {
				best = name
			}
		}
		s.Winner = best
		return true
	})
	m.Invariant("OneWinner", func(s *election) bool { return s.Winner != "y" })
	return m
}

type election struct {
	Votes  map[string]int
	Winner string
}

func TestTieBreakThatBeginsWithoutAKey(t *testing.T) {
	const assumption = `needs that no key is ""`
	require.Contains(t, modeltest.Check(t, newElection(map[string]int{"x": 2, "y": 2})).String(), "needs that no key")
	require.ErrorContains(t, build(newElection(map[string]int{"x": 2}).Strict()), assumption)
}

// policy is an enumeration, whose later constants do not name their type.
type policy int

const (
	_ policy = iota
	anyPolicy
)

func (policy) choose(votes map[int]int) int { return anyKey(votes) }

func withChooser(c interface{ choose(map[int]int) int }) *model.Model[tally] {
	m := newTally()
	m.Action("Choose", func(s *tally) bool { return c.choose(s.Votes) > 0 })
	return m
}

func TestMethodOfAConstant(t *testing.T) {
	assert.ErrorContains(t, build(withChooser(anyPolicy)), refusedLoop)
}

// The standard library has made these before the search.
var (
	dice      interface{ Int32N(int32) int32 } = rand.New(rand.NewPCG(1, 1))
	roll                                       = rand.New(rand.NewPCG(1, 1)).Uint32N
	entropy   io.Reader                        = cryptorand.Reader
	someNames                                  = maps.Keys(map[string]bool{"x": true, "y": true})
)

func refusalOf(step func(*tally) bool) error {
	m := newTally()
	m.Action("Step", step)
	return build(m)
}

func TestChanceInAVariable(t *testing.T) {
	assert.ErrorContains(t, refusalOf(func(*tally) bool { return dice.Int32N(2) > 0 }), "passes rand.New on")
	assert.ErrorContains(t, refusalOf(func(*tally) bool { return roll(2) > 0 }), "Uint32N")
	assert.ErrorContains(t, refusalOf(func(*tally) bool {
		n, _ := entropy.Read(nil)
		return n > 0
	}), "passes cryptorand.Reader on")
	assert.ErrorContains(t, refusalOf(func(*tally) bool { return slices.Collect(someNames)[0] == "x" }), "passes maps.Keys on")
	assert.ErrorContains(t, refusalOf(func(*tally) bool { return new(maphash.Hash).Sum64() > 0 }), "Sum64")
}
