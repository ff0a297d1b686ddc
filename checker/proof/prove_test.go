package proof_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/proof"
)

// jug is a counter that increases by two or is reset, and remembers its highest value. That n is
// even is inductive. That n is not 5 holds in every reachable state but is not inductive: 3 leads
// to 5.
type jug struct{ n, most int }

const (
	jugAdd contract.ActionID = iota
	jugReset
)

type jugs struct{ by int }

func (j jugs) Init(f func(*jug))                   { f(&jug{}) }
func (j jugs) Construct(d contract.Dice, s *jug)   { *s = jug{n: 2 * d.Intn(5), most: 8} }
func (j jugs) Perturb(d contract.Dice, s *jug)     { s.n, s.most = d.Intn(12), d.Intn(14) }
func (j jugs) Size(s *jug) int                     { return s.n + s.most }
func (j jugs) Tell(_ *jug, m contract.Move) string { return fmt.Sprint("action ", m.Action) }
func (j jugs) Describe(s *jug) []contract.Field {
	return []contract.Field{{Path: "n", Value: fmt.Sprint(s.n)}, {Path: "most", Value: fmt.Sprint(s.most)}}
}

func (j jugs) Steps(s *jug, f func(contract.Move, *jug)) {
	t := jug{n: s.n + j.by, most: max(s.most, s.n+j.by)}
	f(contract.Move{Instance: contract.Instance{Action: jugAdd}, Message: -1, Reached: contract.Props(1 & (s.n >> 2))}, &t)
	t = jug{n: 0, most: s.most}
	f(contract.Move{Instance: contract.Instance{Action: jugReset}, Message: -1}, &t)
}

var (
	even  = contract.Conjunct[jug]{Name: "Even", Doc: "n is even", Holds: func(s *jug) bool { return s.n%2 == 0 }}
	not5  = contract.Conjunct[jug]{Name: "NotFive", Doc: "n is not 5", Holds: func(s *jug) bool { return s.n != 5 }}
	below = contract.Conjunct[jug]{Name: "Below", Doc: "n was never above most", Holds: func(s *jug) bool { return s.n <= s.most }}
)

func jugProof(by int, theorem contract.Conjunct[jug], invariant ...contract.Conjunct[jug]) *contract.Proof[jug] {
	return &contract.Proof[jug]{
		Name: "jugs", Actions: []string{"Add", "Reset"}, Invariant: invariant, Theorem: []contract.Conjunct[jug]{theorem},
		Domain: func() contract.Domain[jug] { return jugs{by: by} },
	}
}

func prove(t *testing.T, p *contract.Proof[jug], o proof.Options) *proof.Result {
	t.Helper()
	if o.Samples == 0 {
		o.Samples = 2000
	}
	r, err := proof.Prove(p, o)
	require.NoError(t, err)
	return r
}

func TestProveHolds(t *testing.T) {
	r := prove(t, jugProof(2, not5, even, below), proof.Options{})
	assert.Empty(t, r.Failed())
	assert.Empty(t, r.Vacuous)
	assert.Equal(t, 0, r.ExitCode())
	assert.EqualValues(t, 2000, r.Drawn)
	assert.Equal(t, proof.UseNeeded, r.Step("Even").Use)
	assert.Equal(t, "NotFive", r.Step("Even").Breaks.Step)
	assert.Equal(t, []string{"Even"}, r.Step("NotFive").Without)
	assert.Equal(t, proof.UseConclusion, r.Step("Below").Use, "no step depends on it")
	for _, f := range r.Firings {
		assert.Equal(t, r.Satisfy, f.Count, f.Name)
	}
}

// A property of all reachable states need not be inductive. The smallest counterexample to
// induction is reported.
func TestProveFindsWhatIsNotInductive(t *testing.T) {
	any := contract.Conjunct[jug]{Name: "Any", Holds: func(*jug) bool { return true }}
	r := prove(t, jugProof(2, any, not5, below), proof.Options{Samples: 5000})
	require.Equal(t, []string{"NotFive"}, r.Failed())
	assert.Equal(t, 1, r.ExitCode())
	s := r.Step("NotFive")
	assert.Equal(t, []string{"Add"}, s.Under)
	assert.Equal(t, []contract.Field{{Path: "n", Value: "3"}, {Path: "most", Value: "3"}}, s.Failure.Before)
	assert.Equal(t, "5", s.Failure.After[0].Value)
	var out bytes.Buffer
	require.NoError(t, r.WriteText(&out))
	assert.Contains(t, out.String(), "jugs: fails: NotFive")
	assert.Contains(t, out.String(), "n: 3 -> 5")
}

// A transition that violates the invariant is reported with its action.
func TestProveFindsBrokenStep(t *testing.T) {
	r := prove(t, jugProof(3, not5, even), proof.Options{})
	assert.Equal(t, []string{"Even"}, r.Failed())
	assert.Equal(t, []string{"Add"}, r.Step("Even").Under)
}

// The invariant must hold initially, and a redundant conjunct is reported as implied.
func TestProveBaseAndImplied(t *testing.T) {
	positive := contract.Conjunct[jug]{Name: "Positive", Holds: func(s *jug) bool { return s.n > 0 }}
	r := prove(t, jugProof(2, not5, positive), proof.Options{})
	require.NotNil(t, r.Step("Positive").Failure)
	assert.True(t, r.Step("Positive").Failure.Initial)
	four := contract.Conjunct[jug]{Name: "NotFiveEither", Holds: func(s *jug) bool { return s.n != 7 }}
	r = prove(t, jugProof(2, not5, even, four), proof.Options{})
	assert.Equal(t, proof.UseImplied, r.Step("NotFiveEither").Use)
}

// A run that never fires an action, or never satisfies the hypothesis, does not pass.
func TestProveIsNotVacuous(t *testing.T) {
	p := jugProof(2, not5, even)
	p.Actions = append(p.Actions, "Never")
	p.Branches = []string{"AtLeastFour"}
	r := prove(t, p, proof.Options{})
	assert.Equal(t, []string{"Never never fired"}, r.Vacuous)
	assert.Equal(t, 3, r.ExitCode())
	assert.NotZero(t, r.Branches[0].Count)
	p.Actions[2], p.Branches = "", []string{"", "Elsewhere"}
	r = prove(t, p, proof.Options{})
	assert.Equal(t, []string{"Elsewhere was never reached"}, r.Vacuous)
	none := contract.Conjunct[jug]{Name: "None", Holds: func(s *jug) bool { return false }}
	r = prove(t, jugProof(2, not5, none), proof.Options{})
	assert.Contains(t, r.Vacuous, "no state satisfies the invariant")
}

// The result depends on the seed, but not on the number of workers.
func TestProveIsDeterministic(t *testing.T) {
	result := func(seed uint64, workers int) *proof.Result {
		r := prove(t, jugProof(3, below, not5, even), proof.Options{Seed: seed, Workers: workers, Samples: 5000})
		r.Seconds = 0
		return r
	}
	want := result(1, 1)
	for _, workers := range []int{2, 5} {
		assert.Equal(t, want, result(1, workers), "%d workers", workers)
	}
	assert.NotEqual(t, want.Satisfy, result(2, 1).Satisfy)
}

func TestProveLemmas(t *testing.T) {
	p := jugProof(2, not5, even)
	p.Lemmas = []contract.Lemma{{
		Facts:   []contract.Fact{{Name: "Low"}, {Name: "High"}},
		Actions: []string{"Up", "Down", "Aside"},
		Cases: func(f func(contract.ActionID, uint64, func() string) bool) {
			for i := range 10 {
				failed := uint64(0)
				if i == 7 {
					failed = 1 << 1
				}
				if !f(contract.ActionID(i%2), failed, func() string { return fmt.Sprint("case ", i) }) {
					return
				}
			}
		},
	}}
	r := prove(t, p, proof.Options{})
	assert.Equal(t, []string{"High"}, r.Failed())
	s := r.Step("High")
	assert.Equal(t, "case 7", s.Failure.Told)
	assert.Equal(t, []string{"Down"}, s.Under)
	assert.EqualValues(t, 10, s.Checks)
	assert.Contains(t, r.Vacuous, "Low: Aside never fired")
	r = prove(t, p, proof.Options{Only: "High"})
	assert.EqualValues(t, 8, r.Step("High").Checks, "it ends where the step fails")
	assert.Zero(t, r.Drawn)
}

func TestProveStops(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r := prove(t, jugProof(2, not5, even), proof.Options{Context: ctx})
	assert.True(t, r.Stopped)
	assert.Equal(t, 3, r.ExitCode())
	r = prove(t, jugProof(3, not5, even), proof.Options{Only: "Even", Samples: 1_000_000})
	assert.False(t, r.Stopped)
	assert.Less(t, r.Drawn, uint64(10_000), "it ends where the step fails")
}

func TestProveRefusesNonsense(t *testing.T) {
	for want, p := range map[string]*contract.Proof[jug]{
		"two steps are named Even": jugProof(2, even, even),
	} {
		_, err := proof.Prove(p, proof.Options{})
		assert.ErrorContains(t, err, want)
	}
	_, err := proof.Prove(jugProof(2, not5, even), proof.Options{Only: "Odd"})
	assert.ErrorContains(t, err, "no step Odd")
	_, err = proof.Prove(jugProof(2, not5, even), proof.Options{Samples: -1})
	assert.ErrorContains(t, err, "-1 samples")
	var many []contract.Conjunct[jug]
	for i := range 65 {
		many = append(many, contract.Conjunct[jug]{Name: strings.Repeat("x", i+1)})
	}
	_, err = proof.Prove(jugProof(2, not5, many...), proof.Options{})
	assert.ErrorContains(t, err, "want at most 64")
}

func TestWriteWithout(t *testing.T) {
	r := prove(t, jugProof(2, not5, even, below), proof.Options{})
	for step, want := range map[string]string{
		"Even":    "without Even of jugs, NotFive does not hold",
		"Below":   "no step of jugs depends on Below",
		"NotFive": "cannot be left out",
	} {
		var out bytes.Buffer
		require.NoError(t, r.WriteWithout(&out, r.Step(step)))
		assert.Contains(t, out.String(), want)
	}
}
