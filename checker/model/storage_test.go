package model_test

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/examples/gallery"
	"github.com/quorate/quorate/checker/model"
)

// dials returns a model of n⁴ states, whose strings grow by unit bytes and soon exceed the largest state size.
func dials(n, unit int) *model.Model[[]string] {
	m := model.New("dials", make([]string, 4))
	model.Action(m, "Turn", model.Range[int](4), func(s *[]string, i int) bool {
		(*s)[i] = strings.Repeat("x", (len((*s)[i])+unit)%(unit*n))
		return true
	})
	m.Invariant("Whole", func(s *[]string) bool {
		return !slices.ContainsFunc(*s, func(text string) bool { return len(text)%unit != 0 })
	})
	return m
}

func TestLargeStatesCountAsMemory(t *testing.T) {
	r, err := dials(6, 2000).Check(checker.Options{SkipValidation: true})
	require.NoError(t, err)
	require.Greater(t, r.Safety.Memory.Frontier, r.Safety.Widest*20_000)
}

// The limit also sends fingerprints to disk, so that some large states are deferred.
func TestLargeStatesObeyTheMemoryLimit(t *testing.T) {
	const limit = 1 << 20
	r, err := dials(17, 8).Check(checker.Options{Workers: 2, Mem: limit, Dir: t.TempDir(), SkipValidation: true})
	require.NoError(t, err)
	require.EqualValues(t, 17*17*17*17, r.Safety.Distinct)
	require.Less(t, r.Safety.Memory.Frontier+r.Safety.Memory.States, uint64(limit/2))
}

func TestLargeStatesResume(t *testing.T) {
	for name, opt := range map[string]checker.Options{"memory": {}, "disk": {Mem: 4 << 20}, "exact": {Exact: true}} {
		opt.Workers, opt.Dir, opt.Checkpoint, opt.MaxDepth = 2, t.TempDir(), t.TempDir(), 9
		opt.CheckpointEvery, opt.SkipValidation = 1<<60, true
		_, err := dials(6, 40).Check(opt)
		require.ErrorContains(t, err, "reached a limit", name)
		opt.Workers, opt.Resume, opt.MaxDepth, opt.SkipValidation = 1, opt.Checkpoint, 0, false
		r, err := dials(6, 40).Check(opt)
		require.NoError(t, err, name)
		require.EqualValues(t, 6*6*6*6, r.Safety.Distinct, name)
	}
}

func TestLargeStatesWithSymmetry(t *testing.T) {
	type state struct {
		Logs [3][]uint8 `model:"by=Actor"`
	}
	m, all := model.New("logs", state{}), model.Range[model.Actor](3)
	model.Action(m, "Append", all, func(s *state, a model.Actor) bool {
		s.Logs[a] = append(s.Logs[a], make([]uint8, 50)...)
		return len(s.Logs[a]) <= 500
	})
	model.Symmetric(m, all)
	m.Invariant("NotFull", func(s *state) bool { return len(slices.Concat(s.Logs[:]...)) < 1500 })
	r, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "violates NotFull")
	require.Len(t, r.Safety.Violations[0].Trace, 31)
	require.EqualValues(t, 13*12*11/6, r.Safety.Distinct)
}

// The checkpoint in testdata is from a release whose states had no dictionaries.
func TestCheckpointsOfBothEncodings(t *testing.T) {
	released, current := t.TempDir(), t.TempDir()
	require.NoError(t, os.CopyFS(released, os.DirFS("testdata/paxos-checkpoint")))
	_, err := gallery.Paxos(nil).Check(checker.Options{Checkpoint: current, CheckpointEvery: 1 << 60, MaxDepth: 5})
	require.ErrorContains(t, err, "reached a limit")
	for _, dir := range []string{released, current} {
		m := gallery.Paxos(nil)
		m.Assume("skipped validation", "only the count matters")
		r, err := m.Check(checker.Options{Resume: dir, SkipValidation: true})
		require.NoError(t, err)
		require.EqualValues(t, 3921, r.Safety.Distinct)
	}
}

// Sets and maps behave like those of a Go program while they outgrow their dictionaries and arenas.
func TestGrowingCollections(t *testing.T) {
	type entry struct {
		N    int
		Name string
	}
	type state struct {
		A, B  model.Set[entry]
		Names map[int]string
	}
	const size = 270
	at := func(n int) entry { return entry{n, fmt.Sprint(n % 7)} }
	m := model.New("growing", state{})
	m.Action("Spoil", func(s *state) bool { s.A.Add(at(-1)); s.B.Remove(at(1)); s.Names[0] = "x"; return false })
	m.Action("Grow", func(s *state) bool {
		n, other := s.A.Len(), s.A
		s.A.Add(at(n))
		other.Add(at(-2))
		s.B, s.Names[n] = s.A, at(n).Name
		return n < size && other.Remove(at(n/2)) == (n > 0) && !other.Has(at(n))
	})
	m.Invariant("Intact", func(s *state) bool {
		for n := -2; n <= s.A.Len(); n++ {
			in := n >= 0 && n < s.A.Len()
			if s.B.Has(at(n)) != in || in && s.Names[n] != at(n).Name {
				return false
			}
		}
		return reflect.DeepEqual(s.A, s.B) && len(s.Names) == s.A.Len()
	})
	r, err := m.Check(checker.Options{Workers: 1, SkipValidation: true})
	require.ErrorContains(t, err, "never takes Spoil")
	require.EqualValues(t, size+1, r.Safety.Distinct)
}

// subsets returns the number of states of a model that adds items to a set. One item is zero, and each other
// has one word set.
func subsets[Item comparable](t *testing.T, words func(*Item) []int) uint64 {
	type state struct{ Added model.Set[Item] }
	items := make([]Item, 1+len(words(new(Item))))
	for i := range items[1:] {
		words(&items[i+1])[i] = 1
	}
	m := model.New("subsets", state{})
	model.Action(m, "Add", items, func(s *state, item Item) bool { return s.Added.Add(item) })
	m.Invariant("Found", func(s *state) bool { return model.Count(items, s.Added.Has) == s.Added.Len() })
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	return r.Safety.Distinct
}

func TestEveryWordOfAnItemCounts(t *testing.T) {
	require.EqualValues(t, 1<<5, subsets(t, func(a *[4]int) []int { return a[:] }))
	require.EqualValues(t, 1<<9, subsets(t, func(a *[8]int) []int { return a[:] }))
	require.EqualValues(t, 1<<12, subsets(t, func(a *[11]int) []int { return a[:] }))
}

// A bound sees a successor in the form that an invariant sees, whichever step made it.
func TestBoundsSeeSetsInOneForm(t *testing.T) {
	type state struct{ Items model.Set[int] }
	m := model.New("forms", state{})
	model.Action(m, "Toggle", model.Range[int](6), func(s *state, n int) bool { return s.Items.Add(n) || s.Items.Remove(n) })
	m.Assume("order in action Toggle", "the bound is meant to see the stored order")
	m.Bound("decoded", func(s *state) bool {
		return slices.IsSorted(s.Items.Slice()) && (s.Items.Len() > 0 || reflect.DeepEqual(*s, state{}))
	})
	m.Invariant("Small", func(s *state) bool { return s.Items.Len() <= 6 })
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.EqualValues(t, 64, r.Safety.Distinct)
	require.Zero(t, r.Safety.Bounds[0].States)
}

func TestMapOfEmptyElements(t *testing.T) {
	type state struct{ Keys map[int]struct{} }
	m := model.New("keys", state{})
	model.Action(m, "Add", model.Range[int](6), func(s *state, n int) bool { s.Keys[n] = struct{}{}; return true })
	m.Invariant("Small", func(s *state) bool { return len(s.Keys) <= 6 })
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.EqualValues(t, 64, r.Safety.Distinct)
}
