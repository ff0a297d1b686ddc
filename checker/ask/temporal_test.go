package ask

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/expr-lang/expr"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/formula"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/report"
)

// evalPhrase evaluates a phrase at state i of a behaviour, directly from the definitions in the comment of Find.
// Predicates are letters, and a state is the set of letters that hold in it.
func evalPhrase(p *formula.Phrase, trace []string, i int) bool {
	some := func(from int, holds func(j int) bool) bool {
		for j := from; j < len(trace); j++ {
			if holds(j) {
				return true
			}
		}
		return false
	}
	all := func(from, to int, p *formula.Phrase) bool {
		for j := from; j < to; j++ {
			if !evalPhrase(p, trace, j) {
				return false
			}
		}
		return true
	}
	part := func(k, j int) bool { return evalPhrase(p.Parts[k], trace, j) }
	switch p.Op {
	case "":
		return letters(p.Text, trace[i])
	case "not":
		return !part(0, i)
	case "and":
		for k := range p.Parts {
			if !part(k, i) {
				return false
			}
		}
		return true
	case "or":
		for k := range p.Parts {
			if part(k, i) {
				return true
			}
		}
		return false
	case "eventually":
		return some(i, func(j int) bool { return part(0, j) })
	case "always":
		return all(i, len(trace), p.Parts[0])
	case "never":
		return !some(i, func(j int) bool { return part(0, j) })
	case "next":
		return i+1 < len(trace) && part(0, i+1)
	case "finally":
		return part(0, len(trace)-1)
	case "until":
		return some(i, func(j int) bool { return part(1, j) && all(i, j, p.Parts[0]) })
	case "before":
		return some(i, func(j int) bool {
			return part(0, j) && !some(i, func(k int) bool { return k <= j && part(1, k) })
		})
	case "since":
		return some(i, func(j int) bool { return part(1, j) && all(j+1, len(trace), p.Parts[0]) })
	case "then":
		var from func(k, begin int) bool
		from = func(k, begin int) bool {
			if k == len(p.Parts) {
				return true
			}
			return some(begin, func(j int) bool {
				between := k == 0 || p.Holding[k] == nil || all(begin, j, p.Holding[k])
				return between && part(k, j) && from(k+1, j+1)
			})
		}
		return from(0, i)
	}
	panic(p.Op)
}

var judgedLetters = map[[2]string]bool{}

// letters evaluates a predicate over the letters that hold in a state.
func letters(text, state string) bool {
	key := [2]string{text, state}
	holds, ok := judgedLetters[key]
	if !ok {
		env := map[string]any{"a": strings.Contains(state, "a"), "b": strings.Contains(state, "b"), "c": strings.Contains(state, "c")}
		out, err := expr.Eval(text, env)
		if err != nil {
			panic(err)
		}
		holds = out.(bool)
		judgedLetters[key] = holds
	}
	return holds
}

// randomQuestion writes a query over the predicates a, b and c.
func randomQuestion(rng *rand.Rand, deep int) string {
	sub := func() string { return "(" + randomQuestion(rng, deep-1) + ")" }
	if deep == 0 {
		return string("abc"[rng.IntN(3)])
	}
	switch rng.IntN(13) {
	case 0:
		return "not " + sub()
	case 1:
		return sub() + " and " + sub()
	case 2:
		return sub() + " or " + sub()
	case 3:
		return "eventually " + sub()
	case 4:
		return "always " + sub()
	case 5:
		return "never " + sub()
	case 6:
		return "next " + sub()
	case 7:
		return "finally " + sub()
	case 8:
		return sub() + " until " + sub()
	case 9:
		return sub() + " before " + sub()
	case 10:
		return sub() + " since " + sub()
	case 11:
		return sub() + " then " + sub() + " while " + sub()
	default:
		return sub() + " then " + sub()
	}
}

// For any query, the automaton agrees with the definitions.
func TestAutomatonMatchesDefinitions(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	yes := 0
	for range 3000 {
		text := randomQuestion(rng, 1+rng.IntN(3))
		p, err := formula.ParseQuestion(text)
		require.NoError(t, err, text)
		m := formula.NewAutomaton()
		var texts []string
		root := m.Build(p, false, func(p *formula.Phrase) int {
			if !slices.Contains(texts, p.Text) {
				texts = append(texts, p.Text)
			}
			return slices.Index(texts, p.Text)
		})
		for range 20 {
			var trace []string
			q := uint32(0)
			for i := range 1 + rng.IntN(6) {
				state := []string{"", "a", "b", "c", "ab", "ac", "bc", "abc"}[rng.IntN(8)]
				trace = append(trace, state)
				atoms := uint64(0)
				for k, text := range texts {
					if letters(text, state) {
						atoms |= 1 << k
					}
				}
				if i == 0 {
					q = m.Begin(root, atoms)
				} else {
					q = m.Step(q, atoms)
				}
				want := evalPhrase(p, trace, 0)
				require.Equal(t, want, m.Accepts(q), "%s of %q", text, trace)
				if want {
					yes++
				}
				require.Equal(t, want, len(m.Waits(q)) == 0 && q != 0, "what %s waits for after %q: %q", text, trace, m.Waits(q))
			}
		}
	}
	assert.Greater(t, yes, 10000)
}

// counter goes up or down between 0 and 4, or stays at 4.
func counter() *graphSpec {
	edges := map[uint64][]graphEdge{}
	for s := range uint64(5) {
		if s < 4 {
			edges[s] = append(edges[s], graphEdge{0, s + 1})
		} else {
			edges[s] = append(edges[s], graphEdge{2, s})
		}
		if s > 0 {
			edges[s] = append(edges[s], graphEdge{1, s - 1})
		}
	}
	return colours(graphOf([]uint64{0}, edges))
}

func TestFindOverTime(t *testing.T) {
	for _, c := range []struct {
		question string
		states   string // the states of one shortest witness; empty if there is no witness
	}{
		{"state == 2", "012"},
		{"eventually(state == 2)", "012"},
		{"state == 2 then state == 1", "0121"},
		{"state == 2 then state == 2", "01212"},
		{"state == 1 then state == 3 then state == 0", "0123210"},
		{"state == 3 then state == 3 while state > 3", "012343"},
		{"state == 3 then state == 3 while state != 4 and state != 2", ""},
		{"state == 0 then state == 0 while state > 1", ""},
		{"eventually(state == 1 and eventually(state == 3))", "0123"},
		{"state < 3 until state == 3", "0123"},
		{"state < 2 until state == 3", ""},
		{"state == 2 before state == 1", ""},
		{"state == 1 before state == 2", "01"},
		{"(state == 4 then state == 0) and never(was.state == 4 and state == 4)", "012343210"},
		{"never(state == 0) since state == 2", "012"},
		{"(never(state == 0) since state == 2) and finally(state == 1)", "0121"},
		{"finally(state == 1) and eventually(state == 3)", "012321"},
		{"next next next (state == 1)", "0101"},
		{"always(state < 2) and next next next true", "0101"},
		{"action == \"c\"", "012344"},
		{"action == \"c\" then action == \"b\"", "0123443"},
		{"process == \"P\"", "01"},
		{"was.state > state", "010"},
		{"changed(\"state\") then not changed(\"P.state\")", "012344"},
		{"not changed(\"colour\")", "0"},
		{"next not changed(\"colour\")", ""},
		{"eventually(action == \"c\" or false) or never true", "012344"},
		{"never (state == 0)", ""},
		{`state == 1 then"then" == "then"`, "010"},
	} {
		for _, workers := range []int{1, 3} {
			r, err := Find[uint64](counter(), c.question, explore.Options{Workers: workers})
			require.NoError(t, err, c.question)
			if c.states == "" {
				assert.Equal(t, report.Absent, r.Status, c.question)
				continue
			}
			require.Equal(t, report.Found, r.Status, c.question)
			got := ""
			for _, s := range r.Witness {
				got += fmt.Sprint(s.State)
			}
			assert.Equal(t, len(c.states), len(got), "%s: %s, want one as long as %s", c.question, got, c.states)
			assert.Equal(t, c.question, r.Question)
		}
	}
}

// The states of a witness show the query's pending obligations.
func TestFindShowsObligations(t *testing.T) {
	r, err := Find[uint64](counter(), "state == 1 then state == 3 then state == 2", explore.Options{})
	require.NoError(t, err)
	var waits []string
	for _, s := range r.Witness {
		last := s.Fields[len(s.Fields)-1]
		if last.Path == "question.waits for 1" {
			waits = append(waits, last.Value)
		} else {
			waits = append(waits, "")
		}
	}
	assert.Equal(t, []string{"state == 1", "state == 3", "state == 3", "state == 2", ""}, waits)
}

func TestInvalidQueries(t *testing.T) {
	for _, c := range []struct{ question, says string }{
		{"", "query: a predicate is missing (column 1)"},
		{"state ==", "unexpected token EOF"},
		{"stat == 1", "unknown name stat"},
		{"eventually", `query: a predicate is missing after "eventually" (column 11)`},
		{"state == 1 then", `a predicate is missing after "then" (column 16)`},
		{"then state == 1", "a predicate is missing (column 1)"},
		{"state == 1 then then state == 2", `a predicate is missing after "then" (column 17)`},
		{"state == 1 then stat == 2", "query: unknown name stat (column 17)\n | state == 1 then stat == 2\n | ................^"},
		{"eventually(state == \"x\")", "invalid operation: == (mismatched types int and string) (column 18)"},
		{"eventually(state)", "expected bool, but got int (column 11)"},
		{"eventually(state ==)", "(column 20)"},
		{"state == 1 while state == 2", `"while" must follow a "then"`},
		{"state == 1 while true then state == 2", `"while" must follow a "then"`},
		{"state == 1 then state == 2 while true while false", `one "while" for each "then" (column 39)`},
		{"true until false until true", `the precedence of "until" and "until" is ambiguous: add parentheses (column 18)`},
		{"true until false since true", `the precedence of "until" and "since"`},
		{"state == eventually(true)", `"eventually" cannot be used inside a predicate (column 10)`},
		{"any([1], eventually(# == 1))", `"eventually" cannot be used inside a predicate (column 10)`},
		{"state == 1 ? eventually(true) : false", `contains "?" must be in parentheses`},
		{"eventually(state == 1", `"(" is not closed (column 11)`},
		{"eventually(state == 1))", `")" closes nothing (column 23)`},
		{"eventually([state)", `")" closes "[" (column 18)`},
		{"eventually 'abc", "unterminated string (column 12)"},
		{"eventually /* abc", "unterminated comment (column 12)"},
		{"eventually changed(\"hue\")", `has a field "hue"; known fields: colour, state (column 12)`},
		{"eventually changed(1)", "(column 20)"},
		{"eventually(\n state == 1\n and stat == 2)", "(line 3, column 6)\n |  and stat == 2"},
		{"eventually\xff", "not valid UTF-8"},
		{"eventually " + strings.Repeat("(", 300) + "true" + strings.Repeat(")", 300), "brackets are nested more than"},
		{strings.Repeat("not ", 5000) + "eventually true", "operators are nested more than"},
		{strings.Repeat("(true before ", 60) + "true" + strings.Repeat(")", 60), "query is too large"},
	} {
		_, err := Find[uint64](counter(), c.question, explore.Options{})
		require.Error(t, err, c.question)
		assert.Contains(t, err.Error(), c.says, c.question)
	}
	var many []string
	for i := range 70 {
		many = append(many, fmt.Sprintf("eventually(state == %d)", i))
	}
	_, err := Find[uint64](counter(), strings.Join(many, " and "), explore.Options{})
	assert.ErrorContains(t, err, "the query has more than 64 predicates")
	r, err := Find[uint64](counter(), "eventually(state / (state - 1) > 0 and [1][state] == 1)", explore.Options{})
	assert.Nil(t, r)
	assert.ErrorContains(t, err, "predicate: ")
	_, err = Find[uint64](counter(), "eventually true", explore.Options{Projected: true})
	assert.Error(t, err)
}

// A temporal operator is recognized only as a whole word.
func TestOperatorsWithinNames(t *testing.T) {
	for _, text := range []string{`"then" == "then"`, "x.until", "x?.next", "'it''s' // then", "`a then b`", "thenceforth", "/* eventually */ true"} {
		p, err := formula.ParseQuestion(text)
		require.NoError(t, err, text)
		assert.Empty(t, p.Op, text)
	}
}

// FuzzQuestion checks that any query gives an answer or an error with a position.
func FuzzQuestion(f *testing.F) {
	for _, seed := range []string{
		"state == 1 then state == 2 while state > 0", "eventually(a and eventually(b))", "never a since b", "a until (b or c) and not next d",
		"!(x) && finally y || always 'then'", "any(replicas, .role == \"Leader\") before count(x, {# > 1}) == 2", "a ?? b then c ? d : e",
		"((eventually((a))))", "let x = 1; x == 1", "changed(\"state\") then action == \"b\"", "a then b then c then d", "not not not never never a",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 2000 {
			return
		}
		p, err := formula.ParseQuestion(text)
		if err != nil {
			require.NotEmpty(t, err.Error())
			return
		}
		var walk func(p *formula.Phrase)
		walk = func(p *formula.Phrase) {
			if p.Op == "" {
				require.Equal(t, p.Text, text[p.At:p.At+len(p.Text)])
			}
			for _, q := range p.Parts {
				walk(q)
			}
		}
		walk(p)
		r, err := Find[uint64](counter(), text, explore.Options{MaxDistinct: 200, Workers: 1})
		if err == nil {
			require.NotEmpty(t, r.Status)
		}
	})
}

// Comparing a field with an impossible value is an error. Otherwise the search would explore every state and find
// nothing.
func TestFindRefusesUnknownWords(t *testing.T) {
	sys := explore.Interned(&sample.Relay{Processes: 2, InFlight: 2, MaxSeq: 1})
	for question, want := range map[string]string{
		`action == "Pign"`:                    `unknown action "Pign", did you mean "Ping"?`,
		`"PingBoht" != action`:                `did you mean "PingBoth"?`,
		`process == "C"`:                      `unknown process "C"`,
		`action in ["Ping", "Pang"]`:          `unknown action "Pang"`,
		`answers == 1 then process == "D"`:    `unknown process "D"`,
		`eventually was.phase == "asking me"`: `unknown phase "asking me", did you mean "asking"?`,
		`phase == ""`:                         `unknown phase ""`,
	} {
		_, err := Find(sys, question, explore.Options{})
		assert.ErrorContains(t, err, want, question)
	}
	for _, question := range []string{
		`action == "Ping"`, `process in ["A", "B"]`, `phase == "idle"`, `phase != "asking"`, `A.seq == 0 and action != "Lose"`,
	} {
		r, err := Find(sys, question, explore.Options{})
		require.NoError(t, err, question)
		assert.Equal(t, report.Found, r.Status, question)
	}
}
