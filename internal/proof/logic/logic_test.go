package logic

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// rounds is a system in which a process announces its round, and others catch up with it.
const rounds = `
sort Node, Msg
ordered Round
var n, v: Node
var m, got, out: Msg
var r, s, next: Round
fixed zero: Round
fixed Msg.round: Round
fixed Round.previous: Round
state Node.round: Round
network sent(Msg): Bool
ghost started(Round): Bool
axiom Order(r, s): zero <= r and r <= r and (r <= s and s <= r -> r = s)
initially
  set v.round := zero
  set sent(m) := false
  set started(r) := r = zero
action Start(n, next)
  require Later: n.round < next and next != zero and n.round = zero
  set n.round := next
  set started(next) := true
action Announce(n, out)
  require Own: out.round = n.round
  send out
action CatchUp(n, got)
  receive got
  set n.round := got.round
// Rounds were started.
invariant Started(v): started(v.round)
  for CatchUp using Announced
invariant Announced(m): sent(m) -> started(m.round)
  using Started
mutation boast in Announce fails Announced
  require Own: true
`

func parse(t *testing.T, more string) *Theory {
	t.Helper()
	theory, err := Parse(Source{"rounds", rounds}, Source{"more", more})
	require.NoError(t, err)
	return theory
}

// TestMain lets the test binary stand in for a solver that gives a fixed answer, or none.
func TestMain(m *testing.M) {
	answer, fake := os.LookupEnv("LOGIC_TEST_ANSWER")
	if !fake {
		os.Exit(m.Run())
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	if answer == "hang" {
		time.Sleep(time.Hour)
	}
	answer, crash := strings.CutSuffix(answer, "crash")
	fmt.Print(answer)
	os.Exit(Truth(crash))
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"lemma L(v): v.round":                                        "more:1: found a value of sort Round, want Bool",
		"lemma L(v):\n v.epoch = zero":                               `more:2: unknown function of Node "epoch"`,
		"lemma L(v): v.round = r":                                    `"r" is neither declared nor bound`,
		"lemma L(v): v <= v":                                         "Node is not ordered",
		"lemma L(v): forall v: true":                                 "already bound",
		"lemma L(v): started(zero, zero)":                            "has 2 arguments, want 1",
		"lemma L(v): (true":                                          "unexpected end of file",
		"lemma L(v): true induction v":                               "ordered sort",
		"lemma L(v): true using Nothing":                             `unknown fact "Nothing"`,
		"lemma L(v): true using Started(zero)":                       "arguments do not match",
		"example E: false lemma L: false using E":                    `unknown fact "E"`,
		"lemma Started: true":                                        "declared twice",
		"lemma L: false using L":                                     "depends on itself",
		"lemma L: false using K theorem K: false using L":            "depends on itself",
		"axiom A(v): v.round = zero":                                 "depends on the state",
		"state Node.up: Bool":                                        "no initial value",
		"initially require G: false":                                 "want a declaration",
		"action A(n) set zero := zero":                               "only state and ghost symbols",
		"action A(n) require G: started(zero)":                       "depends on ghost started",
		"action A(n, m) require G: not sent(m)":                      "depends on network sent",
		"action A(n, m) set sent(m) := false":                        `use "send"`,
		"action A(n, v) require G: v.round = zero":                   "a process other than n",
		"action A(n) set v.round := zero":                            "a process other than n",
		"action A(n) require G: forall r: r <= n.round":              "needs a bound",
		"action A(n) set started(r.previous) := true":                "by itself",
		"action A(n) set started(zero) := forall v: v = n":           "cannot contain a quantifier",
		"action A(n) require G: true require G: false":               "two guards",
		"lemma L: true mutation m2 in Start fails L require G: true": "not an invariant",
	} {
		_, err := Parse(Source{"rounds", rounds}, Source{"more", text})
		assert.ErrorContains(t, err, want, text)
	}
}

func TestSavedOnWindows(t *testing.T) {
	theory, err := Parse(Source{"rounds", "\ufeff" + strings.ReplaceAll(rounds, "\n", "\r\n")})
	require.NoError(t, err)
	assert.Equal(t, "Rounds were started.", theory.Fact("Started").Doc)
}

func TestDecidable(t *testing.T) {
	const facts = `invariant Chain(r): started(r) -> started(r.previous)
		invariant Owner(r): started(r) -> exists v: v.round = r
		invariant Same(r): started(r) <-> forall s: s <= r `
	for uses, decidable := range map[string]bool{
		"Started": true, "Chain(zero)": true, "Chain": false, "Chain(_)": false, "Owner(zero), Started": true, "Owner": false, "Same": false,
	} {
		theory := parse(t, facts+"lemma L: true using "+uses)
		assert.Equal(t, decidable, theory.Obligations(theory.Fact("L"))[0].Decidable() == nil, uses)
	}
}

func TestCycleNamesItsFacts(t *testing.T) {
	theory := parse(t, `invariant Sender(r): started(r) -> exists m: sent(m) and m.round != r
		invariant Any(r): exists v: started(r) and v = v
		lemma L: true using Started, Announced, Any
		lemma K: true using Started, Sender`)
	for lemma, want := range map[string]string{
		"L": `sort Node depends on itself:
  each Node may give a new Round: Node.round for each v in Started
  each Round may give a new Node: "exists v" for each r in Any`,
		"K": "each Round may give a new Round: Msg.round for each r in Sender\n",
	} {
		assert.ErrorContains(t, theory.Obligations(theory.Fact(lemma))[0].Decidable(), want)
	}
}

func TestVersionIsTheFirstNumber(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	for output, want := range map[string]string{
		"Z3 version 5.5.0 - 64 bit\n":                                                 "5.5.0",
		"This is cvc5 version 1.0.3\ncompiled with GCC version 12.2.0\n":              "1.0.3",
		"cvc5 1.3.2 [git 86cecd8 on branch HEAD]\ncompiled with GCC version 11.4.0\n": "1.3.2",
	} {
		t.Setenv("LOGIC_TEST_ANSWER", output)
		s, err := FindSolver(t.Context(), self)
		require.NoError(t, err)
		assert.Equal(t, want, s.Version)
	}
}

func TestAnyErrorDiscardsABatch(t *testing.T) {
	theory := parse(t, "")
	list := theory.Obligations(theory.Fact("Started"))[:2]
	self, err := os.Executable()
	require.NoError(t, err)
	for answers, want := range map[string][]bool{
		"unsat\nunsat\n": {true, true}, "sat\nunsat\n": {false, true}, "unsat\nunknown\n": {true, false},
		"unsat\n": {false, false}, "unsat\nunsat\nunsat\n": {false, false}, "(error)\nunsat\n": {false, false}, "unsat\nunsat\ncrash": {false, false},
	} {
		s := Solver{Name: "z3", Path: self, Timeout: DefaultTimeout, Cache: t.TempDir()}
		t.Setenv("LOGIC_TEST_ANSWER", answers)
		assert.Equal(t, want, s.ProveTogether(t.Context(), list), answers)
		t.Setenv("LOGIC_TEST_ANSWER", "crash")
		assert.Equal(t, want, s.ProveTogether(t.Context(), list), "the cache after %s", answers)
	}
}

// numbers returns a structure with two processes, three rounds, and one message for each round.
func numbers(theory *Theory) *Structure {
	s := theory.NewStructure()
	s.Sizes = map[*Sort]int{theory.Sort("Node"): 2, theory.Sort("Round"): 3, theory.Sort("Msg"): 3}
	s.Define("zero", func(Args) int { return 0 })
	s.Define("Round.<=", func(a Args) int { return Truth(a[0] <= a[1]) })
	s.Define("Msg.round", func(a Args) int { return a[0] })
	return s
}

func TestMatch(t *testing.T) {
	theory := parse(t, "")
	type state struct{ round, sent int } // sent is a bit mask
	structure := func(at state) *Structure {
		s := numbers(theory)
		s.Define("Node.round", func(Args) int { return at.round })
		s.Define("sent", func(a Args) int { return at.sent >> a[0] & 1 })
		return s
	}
	for _, c := range []struct {
		from, to state
		want     string
	}{
		{state{1, 0}, state{1, 0}, ""},
		{state{0, 0}, state{2, 4}, "Start Announce "},
		{state{1, 4}, state{2, 4}, "CatchUp "},
		{state{1, 0}, state{2, 0}, "[Node.round] [Start.Later CatchUp.receive]"},
		{state{1, 0}, state{1, 4}, "[sent] [Announce.Own]"},
		{state{1, 2}, state{1, 0}, "[sent] []"},
	} {
		m, got := NewMatcher(structure(c.from), structure(c.to)), ""
		actions, ok := m.Match(1)
		for _, a := range actions {
			got += a.Name + " "
		}
		if !ok {
			got = fmt.Sprint(m.Explain(1))
		}
		assert.Equal(t, c.want, got, "%v to %v", c.from, c.to)
		assert.False(t, m.IsInitial(1))
	}
	assert.True(t, NewMatcher(structure(state{1, 2}), structure(state{})).IsInitial(1))
}

func TestOnlyUnsatIsAProof(t *testing.T) {
	theory := parse(t, "")
	o := theory.Obligations(theory.Fact("Started"))[0]
	self, err := os.Executable()
	require.NoError(t, err)
	for answer, want := range map[string]string{
		"unsat\n": "true <nil>", "sat\n": "false <nil>", "unknown\n": `false z3 answered "unknown"`, "": `false z3 answered ""`,
		"(error \"bad\")\nunsat\n": "false z3 answered", "unsat\ncrash": "false z3 failed", "hang": "false z3 did not respond within",
	} {
		t.Setenv("LOGIC_TEST_ANSWER", answer)
		s := Solver{Name: "z3", Path: self, Timeout: DefaultTimeout}
		if answer == "hang" {
			s.Timeout = 50 * time.Millisecond
		}
		assert.Contains(t, fmt.Sprint(s.Prove(t.Context(), o)), want, answer)
	}
}

func TestSolvers(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	theory := parse(t, `
		invariant NotInitial(v): v.round != zero
		invariant NotInductive(v): v.round = zero
		axiom Down(r): r != zero -> r.previous < r and exists v: true
		invariant Grows(r): started(r.previous) -> started(r)
		lemma All(r): started(zero) -> started(r) induction r using Down(r), Grows(r)
		lemma WithoutInduction(r): started(zero) -> started(r) using Down(r), Grows(r)
		lemma WithoutBase(r): started(r) induction r using Down(r), Grows(r)`)
	clean := parse(t, "")
	for _, name := range Solvers {
		t.Run(name, func(t *testing.T) {
			s, err := FindSolver(t.Context(), name)
			if err != nil {
				t.Skip(err)
			}
			var failed []string
			for _, fact := range []string{"Started", "Announced", "NotInitial", "NotInductive", "All", "WithoutInduction", "WithoutBase"} {
				list := theory.Obligations(theory.Fact(fact))
				together := s.ProveTogether(t.Context(), list)
				for i, o := range list {
					ok, err := s.Prove(t.Context(), o)
					require.NoError(t, err)
					assert.Equal(t, ok && s.SharesProcess() && len(list) > 1, together[i], o.Name())
					if !ok {
						failed = append(failed, o.Name())
					}
				}
			}
			assert.Equal(t, []string{"NotInitial/initially", "NotInitial/CatchUp", "NotInductive/Start", "NotInductive/CatchUp", "WithoutInduction", "WithoutBase"}, failed)

			e, err := s.Counterexample(t.Context(), clean.Mutation("boast").Obligation(clean), numbers(clean))
			require.NoError(t, err)
			require.NotNil(t, e)
			assert.True(t, e.Before.Holds(clean.Fact("Announced")))
			assert.False(t, e.After.Holds(clean.Fact("Announced")))

			e, err = s.Counterexample(t.Context(), Obligation{clean, clean.Fact("Announced"), clean.Action("Announce")}, numbers(clean))
			assert.NoError(t, err)
			assert.Nil(t, e)
		})
	}
}
