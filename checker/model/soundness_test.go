package model_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

type mixed struct {
	N     int
	Reply []int
	Table map[int]bool
	Marks [2]bool `model:"by=Actor"`
	Net   model.Network[[]int]
}

func netOf(s *mixed) *model.Network[[]int] { return &s.Net }

func TestNoFalsePass(t *testing.T) {
	// Each model counts to 3,000, beyond the states that the search itself evaluates twice.
	const late = 3000
	forbid := func(marks [2]bool) func(*model.Model[mixed]) {
		return func(m *model.Model[mixed]) {
			model.Action(m, "Mark", model.Range[model.Actor](2), func(s *mixed, a model.Actor) bool {
				was := s.Marks
				s.Marks[a] = true
				return s.N == late && was == [2]bool{}
			})
			m.Invariant("NotAlone", func(s *mixed) bool { return s.Marks != marks })
			model.Symmetric(m, model.Range[model.Actor](2))
		}
	}
	for want, change := range map[string]func(*model.Model[mixed]){
		"distinguishes a nil slice": func(m *model.Model[mixed]) {
			m.Action("Reply", func(s *mixed) bool { s.Reply = []int{}; return true })
			m.Invariant("NoReply", func(s *mixed) bool { return s.Reply == nil })
		},
		"violates Small": func(m *model.Model[mixed]) {
			m.Bound("small", func(s *mixed) bool { return s.N < 5 })
			m.Invariant("Small", func(s *mixed) bool { return s.N < 5 })
		},
		refusedLoop: func(m *model.Model[mixed]) {
			m.Action("Pick", func(s *mixed) bool {
				for key := range s.Table {
					s.Marks[key] = true
					break
				}
				return s.N > late-10
			})
		},
		"write to a captured variable": func(m *model.Model[mixed]) {
			seen := map[int]bool{}
			m.Action("Look", func(s *mixed) bool { s.Marks[0] = seen[s.N]; seen[s.N] = true; return s.N == 2 })
		},
		// Either the search meets the forbidden state, or it keeps the mirror image and the audit must find it.
		"violates NotAlone": forbid([2]bool{true, false}),
		"invalid symmetry":  forbid([2]bool{false, true}),
		"has in no initial state": func(m *model.Model[mixed]) {
			m.Action("Break", func(s *mixed) bool { s.Net.Lossy = true; return true })
			model.Receive(m, "Get", netOf, func(*mixed, model.Envelope[[]int]) bool { return true })
		},
		"became FIFO": func(m *model.Model[mixed]) {
			m.Action("Order", func(s *mixed) bool { s.Net.Send(0, 1, nil); s.Net.FIFO = true; return true })
			model.Receive(m, "Get", netOf, func(*mixed, model.Envelope[[]int]) bool { return true })
		},
		"violates GotZero": func(m *model.Model[mixed]) {
			m.Action("Send", func(s *mixed) bool { body := []int{0}; s.Net.Send(0, 1, body); body[0] = 1; return s.Net.Len() == 1 })
			model.Receive(m, "Get", netOf, func(s *mixed, e model.Envelope[[]int]) bool { s.Marks[0] = e.Body[0] == 0; return true })
			m.Invariant("GotZero", func(s *mixed) bool { return !s.Marks[0] })
		},
	} {
		m := model.New("mixed", mixed{Table: map[int]bool{0: true, 1: true}})
		m.Action("Count", func(s *mixed) bool { s.N++; return s.N <= late })
		m.Invariant("Natural", func(s *mixed) bool { return s.N >= 0 })
		change(m)
		_, err := m.Check(checker.Options{Workers: 1})
		require.ErrorContains(t, err, want)
	}
}

// The receiver is named by no tag or argument, the bound cuts only an unfair action, and a crash drops messages.
func TestLivenessWithoutFalseAlarms(t *testing.T) {
	m := model.New("ping", mixed{})
	model.Action(m, "Send", []model.Actor{0}, func(s *mixed, a model.Actor) bool { s.Net.Send(a, 3, nil); s.N++; return true })
	m.Action("Crash", func(s *mixed) bool { s.Net.Drop(func(e model.Envelope[[]int]) bool { return e.To == 3 }); return true })
	model.Receive(m, "Get", netOf, func(*mixed, model.Envelope[[]int]) bool { return true }).Fair()
	m.Bound("sent", func(s *mixed) bool { return s.N <= 2 })
	m.Stabilizes("Drains", func(s *mixed) bool { return s.Net.Len() == 0 })
	m.StepInvariant("Grows", func(before, after *mixed) bool { return after.N >= before.N })
	r, err := m.Check(checker.Options{})
	require.NoError(t, err, "%v", r)
	require.Equal(t, []string{"sent"}, r.Liveness.Within)
}

// Without its guard, the model has larger states and numbers its arguments differently.
func TestWhyWithAGuardThatLimitsAQueue(t *testing.T) {
	for _, job := range []string{"order", strings.Repeat("x", 300)} {
		build := func(*model.Config) *model.Model[[]string] {
			m := model.New("queue", []string{})
			model.Choice(m, "Put", func(*[]string) []string { return []string{job} }, func(s *[]string, job string) bool { *s = append(*s, job); return true }).
				When("Room", func(s *[]string) bool { return len(*s) < 2 })
			return m
		}
		var out bytes.Buffer
		p := &command.Program{Name: "p", Modules: []*module.Module{model.Module(build)}}
		require.Zero(t, p.Run(t.Context(), strings.Fields("why -model queue Put"), &out, &out), "%s", &out)
		require.Contains(t, out.String(), "Room")
	}
}

func TestEnsures(t *testing.T) {
	m := model.New("counter", 0)
	m.Action("Reset", func(n *int) bool { *n = 0; return true })
	model.Action(m, "Add", []int{1, 2}, func(n *int, k int) bool { *n = min(*n+k, 3); return true }).
		Ensures("Exact", func(before, after *int, k int) bool { return *after == *before+k })
	m.Describe("Exact", "nothing is lost")
	r, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "violates Exact")
	require.Len(t, r.Safety.Violations[0].Trace, 3)
	require.Contains(t, r.String(), "nothing is lost")
}

func TestStepGoals(t *testing.T) {
	for goal, want := range map[int]string{2: "", 3: "never reaches Jump, By"} {
		m := model.New("counter", 0)
		m.ReachableStep("Jump", func(before, after *int) bool { return *after-*before == goal })
		model.Action(m, "Add", []int{1, 2}, func(n *int, k int) bool { *n += k; return *n < 5 }).
			Reaches("By", func(_, _ *int, k int) bool { return k == goal })
		if _, err := m.Check(checker.Options{}); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}

func TestGuardsAndPropertiesApplyToRedelivery(t *testing.T) {
	build := func() (*model.Model[mixed], *model.Rule[mixed]) {
		start := mixed{Net: model.Network[[]int]{FIFO: true, Duplicating: true}}
		start.Net.Send(0, 1, nil)
		m := model.New("again", start)
		m.Invariant("Once", func(s *mixed) bool { return s.N <= 1 })
		return m, model.Receive(m, "Get", netOf, func(s *mixed, _ model.Envelope[[]int]) bool { s.N++; return true })
	}
	m, get := build()
	get.When("New", func(s *mixed) bool { return s.N == 0 })
	_, err := m.Check(checker.Options{})
	require.NoError(t, err)
	m, get = build()
	get.Ensures("Consumes", func(_, after *mixed) bool { return after.Net.Len() == 0 })
	_, err = m.Check(checker.Options{})
	require.ErrorContains(t, err, "violates Consumes")
}

func TestEndlessSearchNamesWhatGrows(t *testing.T) {
	m := model.New("endless", mixed{})
	m.Action("Cycle", func(s *mixed) bool { s.N = (s.N + 1) % 5; return true })
	m.Action("Log", func(s *mixed) bool { s.Reply = append(s.Reply, s.N); return true })
	r, err := m.Check(checker.Options{MaxDistinct: 100})
	require.ErrorContains(t, err, "keep growing: len(reply)")
	require.Contains(t, r.String(), "len(reply)")
}

func TestSymmetricMatrixIsExplained(t *testing.T) {
	type state struct {
		Knows [3][3]bool `model:"by=Actor"`
	}
	m, all := model.New("matrix", state{}), model.Range[model.Actor](3)
	model.Action(m, "Tell", model.Pairs(all, all), func(s *state, p model.Pair[model.Actor, model.Actor]) bool {
		s.Knows[p.A][p.B] = true
		return !s.Knows[p.B][p.A]
	})
	m.Invariant("NotMutual", func(s *state) bool { return !s.Knows[0][1] || !s.Knows[1][0] })
	model.Symmetric(m, all)
	_, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "each row of a matrix")
}

func TestSetOperations(t *testing.T) {
	a, b := model.SetOf(1, 2), model.SetOf(3, 2)
	require.True(t, a.Union(b).Equal(model.SetOf(3, 2, 1)) && a.Intersection(b).Equal(model.SetOf(2)) && a.Difference(b).Equal(model.SetOf(1)))
	require.True(t, model.SetOf(2).SubsetOf(a) && !a.SubsetOf(b) && !a.Equal(b) && a.Len() == 2)
}

// A state whose slices hold no pointers is restored in place for each call, and a bound may get it without a copy.
func TestEachCallGetsItsOwnSlices(t *testing.T) {
	type state struct{ A, B []int8 }
	shared := []int8{1}
	m := model.New("slices", state{A: []int8{0}, B: []int8{0}})
	m.Action("Spoil", func(s *state) bool { s.A[0], s.B[0] = 9, 9; return false })
	m.Action("Count", func(s *state) bool { s.A[0]++; return true })
	m.Action("Alias", func(s *state) bool { s.B = s.A; return true })
	m.Action("Share", func(s *state) bool { s.B = shared; return true })
	m.Bound("small", func(s *state) bool {
		s.B[0] = 9
		within := s.A[0] < 3
		s.A[0] = 9
		return within
	})
	m.Invariant("Unspoiled", func(s *state) bool {
		unspoiled := s.A[0] <= 3 && s.B[0] < 3
		s.A[0] = 9
		return unspoiled
	})
	r, err := m.Check(checker.Options{Workers: 1})
	require.ErrorContains(t, err, "never takes Spoil")
	require.EqualValues(t, 2+2+3, r.Safety.Distinct)
}

// Slices whose elements hold pointers are restored in other memory, also inside arrays and structs.
func TestEachCallGetsItsOwnStrings(t *testing.T) {
	type state struct{ nodes [2]struct{ log []string } }
	m := model.New("strings", state{})
	model.Action(m, "Spoil", []int{0, 1}, func(s *state, i int) bool { clear(s.nodes[i].log); return len(s.nodes[i].log) == 0 })
	m.Action("Fork", func(s *state) bool {
		log := s.nodes[0].log
		s.nodes[0].log, s.nodes[1].log = append(log, "a"), append(log, "b")
		return len(log) < 5
	})
	m.Invariant("Unspoiled", func(s *state) bool { return model.Count(s.nodes[0].log, func(e string) bool { return e != "a" }) == 0 })
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.EqualValues(t, 6, r.Safety.Distinct)
}
