package model_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/examples/gallery"
	"github.com/quorate/quorate/checker/model"
)

type counters struct {
	Nodes [3]int `model:"by=Actor"`
	Net   model.Network[int]
}

func newCounters() (*model.Model[counters], *model.Actors[counters, int, int]) {
	m := model.New("counters", counters{})
	return m, model.NewActors(m, func(s *counters) []int { return s.Nodes[:] }, func(s *counters) *model.Network[int] { return &s.Net })
}

func TestHandlersAreCached(t *testing.T) {
	const limit = 40
	m, actors := newCounters()
	calls := 0
	actors.Action("Count", func(n *int, _ *model.Outbox[int]) bool { calls++; *n++; return *n < limit })
	m.Invariant("Small", func(s *counters) bool { return s.Nodes[0] < limit })
	r, err := m.Check(checker.Options{Workers: 1, SkipValidation: true}) // validation repeats each call
	require.NoError(t, err)
	require.EqualValues(t, limit*limit*limit, r.Safety.Distinct)
	require.Less(t, calls, int(r.Safety.Generated/8))
}

func TestImpureHandlers(t *testing.T) {
	calls, random := 0, rand.New(rand.NewPCG(1, 1))
	for name, step := range map[string]func(n int) int{
		"chance":  func(n int) int { return n + random.IntN(2) },
		"a count": func(n int) int { calls++; return n + calls%2 },
		"late":    func(n int) int { return n + 1 + n/30*random.IntN(2) },
	} {
		m, actors := newCounters()
		m.Assume("random in model_test.TestImpureHandlers", leftToRepeats)
		actors.Action("Count", func(n *int, _ *model.Outbox[int]) bool { *n = step(*n); return *n < 40 })
		m.Invariant("Small", func(s *counters) bool { return s.Nodes[0] < 40 })
		_, err := m.Check(checker.Options{Workers: 1, SkipValidation: true})
		require.ErrorContains(t, err, "a handler must be a function of its arguments", name)
	}
}

func TestActorsNeedATaggedField(t *testing.T) {
	m := model.New("copy", counters{})
	model.NewActors(m, func(s *counters) []int { return slices.Clone(s.Nodes[:]) }, func(s *counters) *model.Network[int] { return &s.Net }).
		Action("Count", func(*int, *model.Outbox[int]) bool { return true })
	_, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "a field of the state, with the tag")
}

// The memory limit is so low that the caches are emptied many times.
func TestActorsResumeWithinAMemoryLimit(t *testing.T) {
	for symmetric := range 2 {
		raft := func() *model.Model[gallery.Cluster] {
			m := gallery.Raft(model.Configure(map[string]int{"terms": 2, "messages": 2, "symmetric": symmetric}, ""))
			m.Assume("skipped validation", "only the counts matter")
			m.Assume("partial audit", "only the counts matter")
			return m
		}
		whole, err := raft().Check(checker.Options{Workers: 1, SkipValidation: true})
		require.NoError(t, err)
		opt := checker.Options{Workers: 2, Mem: 2 << 20, Dir: t.TempDir(), Checkpoint: t.TempDir(), CheckpointEvery: 1 << 60, MaxDepth: 8, SkipValidation: true}
		_, err = raft().Check(opt)
		require.ErrorContains(t, err, "reached a limit")
		opt.Resume, opt.MaxDepth = opt.Checkpoint, 0
		r, err := raft().Check(opt)
		require.NoError(t, err)
		require.Equal(t, whole.Safety.Distinct, r.Safety.Distinct)
		require.False(t, r.Safety.OtherBuild)
	}
}

func TestResumeRefusesAnEditedModel(t *testing.T) {
	grid := func(least int) *model.Model[[2]int] {
		m := model.New("grid", [2]int{})
		model.Action(m, "Move", []int{0, 1}, func(s *[2]int, i int) bool { s[i]++; return s[i] < 20 })
		m.Invariant("Far", func(s *[2]int) bool { return s[0]+s[1] >= least })
		return m
	}
	dir := t.TempDir()
	_, err := grid(0).Check(checker.Options{Checkpoint: dir, CheckpointEvery: 1 << 60, MaxDepth: 5})
	require.ErrorContains(t, err, "reached a limit")
	_, err = grid(1).Check(checker.Options{Resume: dir})
	require.ErrorContains(t, err, "the model has changed")
}

// n1 sends heartbeats for ever, and n2 one request.
func TestFairnessPerLink(t *testing.T) {
	for _, perLink := range []bool{false, true} {
		m := model.New("links", counters{})
		actors := model.NewActors(m, func(s *counters) []int { return s.Nodes[:] }, func(s *counters) *model.Network[int] { return &s.Net })
		actors.Action("Start", func(n *int, out *model.Outbox[int]) bool {
			out.Send(0, int(out.Self))
			*n++
			return out.Self > 0 && *n == 1
		}).Fair()
		receive := actors.Receive("Receive", func(n *int, e model.Envelope[int], out *model.Outbox[int]) bool {
			if e.Body == 2 {
				*n = 1
			} else {
				out.Send(e.From, 1)
			}
			return true
		}).Fair()
		if perLink {
			receive.PerLink()
		}
		m.Eventually("Served", func(s *counters) bool { return s.Nodes[0] == 1 })
		_, err := m.Check(checker.Options{Workers: 1})
		if perLink {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, "violates Served")
		}
	}
}

func TestPanicBeyondABoundHidesNoViolation(t *testing.T) {
	m := model.New("beyond", 0)
	m.Action("Count", func(n *int) bool { *n++; return true })
	m.Bound("Small", func(n *int) bool { return *n < 3 })
	m.Invariant("Indexed", func(n *int) bool { return make([]int, 3)[*n] == 0 })
	m.Invariant("NotThree", func(n *int) bool { return *n != 3 })
	_, err := m.Check(checker.Options{Workers: 1})
	require.ErrorContains(t, err, "violates NotThree")
}

// The search takes a second, so that the report times the functions. That calls the invariant too.
func TestAnInvariantMayKeepASet(t *testing.T) {
	type state struct{ Items model.Set[int] }
	var kept []model.Set[int]
	var items [][]int
	m := model.New("kept", state{})
	model.Action(m, "Add", model.Range[int](6), func(s *state, n int) bool { return s.Items.Add(n) })
	m.Invariant("Keep", func(s *state) bool { kept, items = append(kept, s.Items), append(items, s.Items.Slice()); return true })
	m.Invariant("Slow", func(s *state) bool {
		if s.Items.Len() == 6 {
			time.Sleep(10 * time.Millisecond) // validation repeats this over a hundred times
		}
		return true
	})
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.GreaterOrEqual(t, r.Safety.Seconds, 1.0)
	for i := range kept {
		require.ElementsMatch(t, items[i], kept[i].Slice())
	}
}

func TestChoiceInAnyOrder(t *testing.T) {
	type state struct{ Left map[int]bool }
	m := model.New("keys", state{map[int]bool{1: true, 2: true, 3: true}})
	model.Choice(m, "Take", func(s *state) []int { return slices.Collect(maps.Keys(s.Left)) }, func(s *state, n int) bool { delete(s.Left, n); return true })
	m.Invariant("NotOnlyTwo", func(s *state) bool { return len(s.Left) != 1 || !s.Left[2] })
	_, err := m.Check(checker.Options{Workers: 1})
	require.ErrorContains(t, err, "violates NotOnlyTwo")
}

func TestWrongInitialStateUnderSymmetry(t *testing.T) {
	abstract := model.New("abstract", 0)
	abstract.Action("Count", func(n *int) bool { *n++; return true })
	for first := range 3 {
		var s counters
		s.Nodes[first] = 1
		m := model.New("concrete", s)
		m.Action("Idle", func(*counters) bool { return true })
		model.Symmetric(m, model.Range[model.Actor](3))
		model.Refines(m, abstract, func(s *counters) int { return slices.Max(s.Nodes[:]) })
		_, err := m.Check(checker.Options{Workers: 1})
		require.ErrorContains(t, err, "violates Refines abstract initially")
	}
}
