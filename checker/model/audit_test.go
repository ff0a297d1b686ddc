package model_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

type (
	mail       struct{ Kind string }
	postOffice struct {
		Nodes  [3]int `model:"by=Actor"`
		Net    model.Network[mail]
		Record int
	}
	offices = model.Actors[postOffice, int, mail]
	mailbox = model.Outbox[mail]
)

// newOffices returns nodes that count to a limit.
func newOffices(limit int, net model.Network[mail]) (*model.Model[postOffice], *offices) {
	m := model.New("offices", postOffice{Net: net})
	m.Assume("order of map[int]bool{…} in model_test.firstKey", leftToRepeats)
	a := model.NewActors(m, func(s *postOffice) []int { return s.Nodes[:] }, func(s *postOffice) *model.Network[mail] { return &s.Net })
	a.Action("Count", func(n *int, _ *mailbox) bool { *n++; return *n > 0 && *n <= limit })
	m.Invariant("Limited", func(s *postOffice) bool { return max(s.Nodes[0], s.Nodes[1], s.Nodes[2]) <= limit })
	return m, a
}

// once adds an action with which a node that has not counted sends a message to itself.
func once(a *offices, kind string) {
	a.Action("Send "+kind, func(n *int, out *mailbox) bool {
		out.Send(out.Self, mail{kind})
		*n--
		return *n == -1
	})
}

// leftToRepeats lets a test reach the repeats, on which a binary relies away from its source.
const leftToRepeats = "the repeats must notice it"

func firstKey() (key int) {
	for key = range map[int]bool{0: true, 1: true} {
		break
	}
	return key
}

// impurity matches the errors of all checks that may be the first to notice two results.
const impurity = "two calls of|different results|deterministic"

func recordOf(s *postOffice) *int { return &s.Record }

// Each fault shows only in the last of more than 20,000 states, or in one call.
func TestEachCachedCallIsTested(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const limit = 50
	last := [3]int{limit, limit, limit - 1}
	for want, plant := range map[string]func(*model.Model[postOffice], *offices){
		"action Reset has another result": func(_ *model.Model[postOffice], a *offices) {
			a.Action("Reset", func(n *int, out *mailbox) bool { *n -= limit; return *n == 0 && out.Self > 0 })
		},
		"Late": func(m *model.Model[postOffice], _ *offices) {
			m.Invariant("Late", func(s *postOffice) bool { return s.Nodes != last })
		},
		"a monitor of Count has another result": func(_ *model.Model[postOffice], a *offices) {
			model.Monitor(a, recordOf, func(record *int, step model.Step[int, mail]) { *record |= bit(step.After == limit && step.Actor == 0) })
		},
		impurity: func(_ *model.Model[postOffice], a *offices) {
			a.Action("Pick", func(n *int, _ *mailbox) bool { return *n == limit && firstKey() == 0 })
		},
	} {
		m, a := newOffices(limit, model.Network[mail]{})
		plant(m, a)
		model.Symmetric(m, a.All())
		_, err := m.Check(checker.Options{Workers: 1})
		require.Error(t, err)
		require.Regexp(t, want, err.Error())
	}
}

func TestImpurePropertiesAndMonitors(t *testing.T) {
	m, _ := newOffices(3, model.Network[mail]{})
	m.Reachable("Tie", func(s *postOffice) bool { return s.Nodes == [3]int{1, 2, 3} && firstKey() == 0 })
	_, err := m.Check(checker.Options{Workers: 1})
	require.Regexp(t, impurity, fmt.Sprint(err))

	m, a := newOffices(3, model.Network[mail]{})
	model.Monitor(a, recordOf, func(record *int, step model.Step[int, mail]) { *record = bit(step.After == 3) * firstKey() })
	_, err = m.Check(checker.Options{Workers: 1})
	require.Regexp(t, impurity, fmt.Sprint(err))
}

// Whichever sample or search makes the first call, its result must count.
func TestHandlerThatFillsACapturedMap(t *testing.T) {
	for _, at := range []int{1, 30, 100, 200} {
		m, seen := model.New("captured", postOffice{}), map[int]bool{}
		a := model.NewActors(m, func(s *postOffice) []int { return s.Nodes[:] }, func(s *postOffice) *model.Network[mail] { return &s.Net })
		a.Action("Count", func(n *int, out *mailbox) bool {
			if *n == at && out.Self == 0 && !seen[at] {
				seen[at] = true
				return false
			}
			*n++
			return out.Self == 0 && *n <= 250
		})
		m.Invariant("Natural", func(s *postOffice) bool { return s.Nodes[0] >= 0 })
		_, err := m.Check(checker.Options{Workers: 1})
		require.ErrorContains(t, err, "captured variable", at)
	}
}

// Only n0 may start, which makes no difference while all nodes are alike.
func TestHarmlessAsymmetry(t *testing.T) {
	type state struct {
		Nodes [3]bool `model:"by=Actor"`
		Net   model.Network[mail]
	}
	m := model.New("start", state{})
	a := model.NewActors(m, func(s *state) []bool { return s.Nodes[:] }, func(s *state) *model.Network[mail] { return &s.Net })
	a.Action("Start", func(n *bool, out *mailbox) bool { *n = true; return out.Self == 0 })
	a.Action("Follow", func(n *bool, _ *mailbox) bool { *n = true; return true })
	m.Reachable("All", func(s *state) bool { return s.Nodes == [3]bool{true, true, true} })
	model.Symmetric(m, a.All())
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.Contains(t, r.Safety.Checks, "a renaming changes some cached calls, but the steps and properties of no state")
}

func TestPassAccountsForTheModel(t *testing.T) {
	consume := func(*int, model.Envelope[mail], *mailbox) bool { return true }
	for want, change := range map[string]func(*model.Model[postOffice], *offices){
		"handlers: all 9 cached calls were repeated 128 times": func(*model.Model[postOffice], *offices) {},
		"sent, but never handled: pnig": func(_ *model.Model[postOffice], a *offices) {
			once(a, "ping")
			once(a, "pnig")
			a.On("ping", consume)
		},
		"never changed a node or caused a message: ping": func(_ *model.Model[postOffice], a *offices) {
			once(a, "ping")
			a.Receive("Receive", consume)
		},
		"never handled: pong": func(m *model.Model[postOffice], a *offices) {
			once(a, "ping")
			once(a, "pong")
			model.Receive(m, "Receive", func(s *postOffice) *model.Network[mail] { return &s.Net },
				func(_ *postOffice, e model.Envelope[mail]) bool { return e.Body.Kind == "ping" })
		},
		"no state was an end, so Done never applied": func(m *model.Model[postOffice], _ *offices) {
			m.Action("Beat", func(s *postOffice) bool { s.Record = 1 - s.Record; return true })
			m.AtEnd("Done", func(*postOffice) bool { return false })
		},
		"Done: no state was an end, so only the liveness": func(m *model.Model[postOffice], _ *offices) {
			m.Action("Beat", func(s *postOffice) bool { s.Record = 1 - s.Record; return true }).Fair()
			m.AtEnd("Done", func(*postOffice) bool { return false })
			m.Eventually("Beats", func(s *postOffice) bool { return s.Record == 1 })
		},
		"Done: some states were an end": func(m *model.Model[postOffice], _ *offices) {
			m.Action("Idle", func(*postOffice) bool { return true })
			m.AtEnd("Done", func(s *postOffice) bool { return s.Nodes[0] == 2 })
		},
	} {
		m, a := newOffices(2, model.Network[mail]{})
		change(m, a)
		r, err := m.Check(checker.Options{Workers: 1})
		require.Equal(t, strings.Contains(want, "never handled") || strings.Contains(want, "never applied"), err != nil, "%s: %v", want, err)
		require.Contains(t, r.String(), want)
	}
}

func TestOptionsThatHideBehaviours(t *testing.T) {
	warnings := func(m *model.Model[postOffice], opt checker.Options) string {
		r, err := m.Check(opt)
		require.NotNil(t, r, "%v", err)
		require.Equal(t, len(r.Safety.Warnings) > 0, err != nil, "%v", err)
		return strings.Join(r.Safety.Warnings, "\n")
	}
	m, a := newOffices(1, model.Network[mail]{FIFO: true})
	a.Action("Whisper", func(_ *int, out *mailbox) bool { out.SendAnonymously(0, mail{}); return true })
	_, err := m.Check(checker.Options{})
	require.ErrorContains(t, err, "a FIFO network needs the senders")
	m, a = newOffices(1, model.Network[mail]{FIFO: true})
	a.Action("Whisper", func(n *int, out *mailbox) bool {
		out.SendAnonymously(0, mail{})
		*n--
		return *n == -1 && out.Self == 1
	})
	require.NotContains(t, warnings(m, checker.Options{}), "queue", "a single sender has no race")

	queued := model.Network[mail]{FIFO: true}
	queued.Send(model.Nobody, 0, mail{"a"})
	queued.Send(model.Nobody, 0, mail{"b"})
	m, a = newOffices(1, queued)
	a.Receive("Receive", func(*int, model.Envelope[mail], *mailbox) bool { return true })
	require.Contains(t, warnings(m, checker.Options{}), "share one queue")

	m, _ = newOffices(1, model.Network[mail]{Lossy: true})
	require.Contains(t, warnings(m, checker.Options{}), "Net is Lossy, but loses nothing")
	m, _ = newOffices(1, model.Network[mail]{})
	require.Empty(t, warnings(m, checker.Options{}))
	require.Empty(t, warnings(m, checker.Options{SkipValidation: true}))
	m, _ = newOffices(1, model.Network[mail]{})
	require.Contains(t, warnings(m.Strict(), checker.Options{SkipValidation: true}), "validation was skipped")
}

func TestAnonymousMessagesAreFair(t *testing.T) {
	var net model.Network[mail]
	net.Send(model.Nobody, 1, mail{})
	m, a := newOffices(1, net)
	a.Receive("Receive", func(*int, model.Envelope[mail], *mailbox) bool { return true }).Fair().PerLink()
	m.Eventually("Delivered", func(s *postOffice) bool { return s.Net.Len() == 0 })
	_, err := m.Check(checker.Options{})
	require.NoError(t, err)
}

func TestAdvice(t *testing.T) {
	m, a := newOffices(21, model.Network[mail]{})
	m.Action("Idle", func(*postOffice) bool { return true })
	a.Action("Wait", func(*int, *mailbox) bool { return true }).When("Quiet", func(s *postOffice) bool { return s.Net.Len() == 0 })
	m.StepInvariant("Grows", func(before, after *postOffice) bool { return before.Nodes[0] <= after.Nodes[0] })
	m.Invariant("Silent", func(s *postOffice) bool {
		for range s.Net.All() {
			return false
		}
		return true
	})
	r, err := m.Check(checker.Options{Workers: 1, SkipValidation: true})
	require.NoError(t, err)
	require.Regexp(t, `ordinary .*\(Idle\).*When .*\(Wait\).*steps .*\(Grows\).*messages .*\(Silent\)`, fmt.Sprint(r.Safety.Advice))

	type state struct {
		Pages [2]struct{ Next map[int]int }
		Names []string
		Votes model.Map[int, model.Set[int]]
		Rare  model.Set[[2]int]
	}
	plain := model.New("fields", state{})
	model.Action(plain, "Move", []int{0, 1}, func(s *state, i int) bool {
		at := append(s.Rare.Slice(), [2]int{})[0]
		at[i]++
		s.Rare = model.SetOf(at)
		return at[i] <= 100
	})
	plain.Invariant("One", func(s *state) bool { return s.Rare.Len() <= 1 })
	r, err = plain.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.Regexp(t, `maps .*\(Pages.Next\).*slices .*\(Names\).*items .*\(Votes\).*255 .*\(Rare\)`, fmt.Sprint(r.Safety.Advice))
}

func TestResumeBlamesAnEdit(t *testing.T) {
	chain := func(forbidden int) *model.Model[int] {
		m := model.New("chain", 0)
		m.Action("Count", func(n *int) bool { *n++; return *n < 200 })
		m.Invariant("Allowed", func(n *int) bool { return *n != forbidden })
		return m
	}
	dir := t.TempDir()
	_, err := chain(-1).Check(checker.Options{Checkpoint: dir, CheckpointEvery: 1 << 60, MaxDepth: 150})
	require.ErrorContains(t, err, "reached a limit")
	_, err = chain(100).Check(checker.Options{Resume: dir})
	require.ErrorContains(t, err, "was edited after the checkpoint")
	require.NotContains(t, err.Error(), "nil")
}

func TestAnInvariantMayKeepAClone(t *testing.T) {
	m, a := newOffices(1, model.Network[mail]{})
	once(a, "ping")
	m.Assume("unhandled ping", "it only fills the network")
	var kept []postOffice
	m.Invariant("Keep", func(s *postOffice) bool { kept = append(kept, model.Clone(*s)); return true })
	_, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	require.NotEmpty(t, kept)
	for _, s := range kept {
		require.Equal(t, model.Count(s.Nodes[:], func(n int) bool { return n < 0 }), s.Net.Len())
	}
}

func TestMistakesInRoles(t *testing.T) {
	net := func(s *roleSociety) *model.Network[note] { return &s.Net }
	rest := func(s *roleSociety) []mappedPeer { return s.Rest }
	ignore := func(*mappedPeer, letter, *model.Outbox[note]) bool { return true }
	for want, change := range map[string]func(*model.Model[roleSociety], *model.Actors[roleSociety, mappedPeer, note]){
		"First has the tag": func(*model.Model[roleSociety], *model.Actors[roleSociety, mappedPeer, note]) {},
		"two groups": func(m *model.Model[roleSociety], _ *model.Actors[roleSociety, mappedPeer, note]) {
			model.NewActors(m, rest, net).On("kind0", ignore)
		},
		"must all have one role": func(m *model.Model[roleSociety], _ *model.Actors[roleSociety, mappedPeer, note]) {
			model.Symmetric(m, model.Range[model.Actor](3))
		},
		"a handler for this kind already": func(_ *model.Model[roleSociety], a *model.Actors[roleSociety, mappedPeer, note]) {
			a.On("kind0", ignore)
		},
		"its record must be a field": func(_ *model.Model[roleSociety], a *model.Actors[roleSociety, mappedPeer, note]) {
			model.Monitor(a, func(s *roleSociety) *int8 { return &s.Rest[0].Steps }, func(*int8, model.Step[mappedPeer, note]) {})
		},
	} {
		m := model.New("roles", roleSociety{Rest: make([]mappedPeer, 2)})
		a := model.NewActors(m, rest, net)
		a.On("kind0", ignore)
		change(m, a)
		_, err := m.Check(checker.Options{})
		require.ErrorContains(t, err, want)
	}
}
