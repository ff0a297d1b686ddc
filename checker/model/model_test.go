package model_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/examples/gallery"
	"github.com/quorate/quorate/checker/examples/jobs"
	"github.com/quorate/quorate/checker/examples/twophase"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/module"
)

func Example() {
	type State struct{ Small, Big int }
	m := model.New("jugs", State{})
	m.Action("FillBig", func(s *State) bool { s.Big = 5; return true })
	m.Action("EmptySmall", func(s *State) bool { s.Small = 0; return true })
	m.Action("Pour", func(s *State) bool {
		n := min(s.Big, 3-s.Small)
		s.Small, s.Big = s.Small+n, s.Big-n
		return true
	})
	m.Invariant("NeverFour", func(s *State) bool { return s.Big != 4 })
	r, err := m.Check(checker.Options{Workers: 1})
	fmt.Println(err)
	for _, step := range r.Safety.Violations[0].Trace[1:] {
		fmt.Println(step.Step)
	}
	// Output:
	// model jugs violates NeverFour
	// FillBig
	// Pour
	// EmptySmall
	// Pour
	// FillBig
	// Pour
}

func states[S any](t testing.TB, m *model.Model[S]) int {
	t.Helper()
	m.Reachable("Any", func(*S) bool { return true })
	r, err := m.Check(checker.Options{})
	require.NoError(t, err, "%v", r)
	return int(r.Safety.Distinct)
}

func managers(n int) *model.Config { return model.Configure(map[string]int{"participants": n}, "") }

// TestTwoPhase compares counts with the hand-packed specification, whose counts equal TLC's.
func TestTwoPhase(t *testing.T) {
	for n := 2; n <= 5; n++ {
		want, err := checker.Run(&twophase.Spec{Managers: n}, checker.Options{})
		require.NoError(t, err)
		require.EqualValues(t, want.Distinct, states(t, gallery.TwoPhase(managers(n))))
	}
}

func BenchmarkTwoPhase(b *testing.B) {
	b.Run("values", func(b *testing.B) {
		for b.Loop() {
			_, err := gallery.TwoPhase(managers(8)).Check(checker.Options{Workers: 1})
			require.NoError(b, err)
		}
	})
	b.Run("packed", func(b *testing.B) {
		for b.Loop() {
			_, err := checker.Run(&twophase.Spec{Managers: 8}, checker.Options{Workers: 1})
			require.NoError(b, err)
		}
	})
}

func TestOrdinaryValues(t *testing.T) {
	require.Equal(t, 10, states(t, jobs.Model()))

	// A disabled action may leave garbage in its copy of the state, and a long state must not be truncated.
	type nested struct {
		lists map[int][]string
		text  string
		sets  []model.Set[string]
	}
	m := model.New("nested", nested{sets: make([]model.Set[string], 1)})
	m.Action("Spoil", func(s *nested) bool { s.lists[0] = append(s.lists[0], "x"); s.sets[0].Add("x"); return false })
	m.Action("Grow", func(s *nested) bool { s.text += strings.Repeat("x", 200); return len(s.text) <= 800 })
	model.Action(m, "Add", []string{"a", "b", "c"}, func(s *nested, x string) bool { return s.sets[0].Add(x) })
	m.Invariant("Clean", func(s *nested) bool { return len(s.lists) == 0 && !s.sets[0].Has("x") })
	r, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "never takes Spoil")
	require.EqualValues(t, 5*8, r.Safety.Distinct)
}

type ring struct {
	Sent, Got []int `model:"by=Actor"`
	Net       model.Network[int]
}

// newRing lets each of n actors send the numbers 1 to count to the next.
func newRing(n, count int, net model.Network[int]) *model.Model[ring] {
	m := model.New("ring", ring{make([]int, n), make([]int, n), net})
	model.Action(m, "Send", model.Range[model.Actor](n), func(s *ring, a model.Actor) bool {
		s.Sent[a]++
		s.Net.Send(a, (a+1)%model.Actor(n), s.Sent[a])
		return s.Sent[a] <= count
	}).Fair()
	model.Receive(m, "Get", func(s *ring) *model.Network[int] { return &s.Net }, func(s *ring, e model.Envelope[int]) bool {
		s.Got[e.To] = e.Body
		return true
	}).Fair()
	return m
}

func TestNetworks(t *testing.T) {
	require.Equal(t, 2187, states(t, newRing(7, 1, model.Network[int]{})), "3^7")
	for violated, nets := range map[string][]model.Network[int]{
		"":        {{FIFO: true}},
		"Ordered": {{}, {Duplicating: true}},
		"Once":    {{FIFO: true, Duplicating: true}},
		"Arrives": {{FIFO: true, Lossy: true}},
	} {
		for _, net := range nets {
			m := newRing(2, 2, net)
			m.StepInvariant("Ordered", func(a, b *ring) bool { return b.Got[0] >= a.Got[0] })
			if net.FIFO {
				m.Invariant("Once", func(s *ring) bool { return s.Got[0] < 2 || s.Got[1] < 2 || s.Net.Len() == 0 })
			}
			m.Eventually("Arrives", func(s *ring) bool { return s.Got[0] == 2 })
			if _, err := m.Check(checker.Options{}); violated == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, "violates "+violated)
			}
		}
	}
}

func TestSymmetry(t *testing.T) {
	type state struct {
		Count [4]int `model:"by=Actor"`
		Full  model.Set[model.Actor]
	}
	build := func(limit func(model.Actor) int) *model.Model[state] {
		m, all := model.New("counters", state{}), model.Range[model.Actor](4)
		model.Action(m, "Add", all, func(s *state, a model.Actor) bool {
			if s.Count[a]++; s.Count[a] == 2 {
				s.Full.Add(a)
			}
			return s.Count[a] <= limit(a)
		})
		model.Symmetric(m, all)
		return m
	}
	require.Equal(t, 15, states(t, build(func(model.Actor) int { return 2 })), "multisets of four values out of three")
	_, err := build(func(a model.Actor) int { return 2 + int(a) }).Check(checker.Options{})
	require.ErrorContains(t, err, "symmetr")
}

func TestVerdicts(t *testing.T) {
	counter := func(name string, start, step int) *model.Model[int] {
		m := model.New(name, start)
		m.Action("Add", func(n *int) bool { *n += step; return *n <= 6 })
		return m
	}
	same, half := func(n *int) int { return *n }, func(n *int) int { return *n / 2 }
	for want, change := range map[string]func(*model.Model[int]){
		"":                       func(m *model.Model[int]) { model.Refines(m, counter("slow", 0, 1), half) },
		"violates Refines fast":  func(m *model.Model[int]) { model.Refines(m, counter("fast", 0, 2), same) },
		"Refines late initially": func(m *model.Model[int]) { model.Refines(m, counter("late", 1, 1), same) },
		"violates Seven":         func(m *model.Model[int]) { m.AtEnd("Seven", func(n *int) bool { return *n == 7 }) },
		"violates Unfair":        func(m *model.Model[int]) { m.Eventually("Unfair", func(n *int) bool { return *n == 6 }) },
		"used twice":             func(m *model.Model[int]) { m.Action("Add", func(*int) bool { return false }) },
		"has type string":        func(m *model.Model[int]) { m.Action("X", func(*int) bool { return false }).When("G", "text") },
		"never reaches Five": func(m *model.Model[int]) {
			m.Bound("small", func(n *int) bool { return *n < 5 })
			m.Reachable("Five", func(n *int) bool { return *n == 5 })
		},
	} {
		m := counter("counter", 0, 1)
		m.AtEnd("Six", func(n *int) bool { return *n == 6 })
		change(m)
		if _, err := m.Check(checker.Options{}); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
	type state struct{ Nodes []struct{ Next *int } }
	_, err := model.New("pointers", state{}).Check(checker.Options{})
	require.ErrorContains(t, err, "state.Nodes.Next has the pointer type *int")

	calls, m := 0, model.New("outside", 0)
	m.Action("Count", func(n *int) bool { calls++; *n = calls % 1000; return true })
	_, err = m.Check(checker.Options{Workers: 1})
	require.ErrorContains(t, err, "Count")
}

func TestCommands(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"check -model twophase -set participants=4", 0, "1,568 distinct states"},
		{"check -model twophase -mutate skip-vote", 1, "n0: GiveUp(n0)"},
		{"check -model twophase -drop-guard Commit.AllVoted", 1, "Consistent"},
		{"bugs", 0, "skip-vote"},
		{"why -model twophase Commit", 0, "AllVoted"},
		{"find -model jobs len(queue)==size&&size==2", 0, "[a, b]"},
		{"live", 0, "Drains"},
	} {
		var out bytes.Buffer
		p := &command.Program{Name: "p", Modules: []*module.Module{model.Module(gallery.TwoPhase), jobs.Model().Module()}}
		code := p.Run(t.Context(), strings.Fields(c.args), &out, &out)
		require.Equal(t, c.code, code, "%s: %s", c.args, &out)
		require.Contains(t, out.String(), c.want, c.args)
	}
}
