package gallery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

// mappedCommit is the state of TwoPhase as a Go programmer first writes it, with a Go map for each function and set.
type mappedCommit struct {
	Participants map[int]string
	Coordinator  string
	Prepared     map[int]bool
	Messages     map[mappedMessage]bool
}

type mappedMessage struct {
	Kind string
	From int
}

// commitWithMaps loops over a map in an action, in the choice of arguments and in both invariants.
func commitWithMaps(participants int) *model.Model[mappedCommit] {
	all, start := model.Range[int](participants), mappedCommit{Participants: map[int]string{}, Coordinator: "init"}
	for _, p := range all {
		start.Participants[p] = "working"
	}
	m := model.New("commit", start).Strict()
	model.Choice(m, "ReceivePrepared", func(s *mappedCommit) (senders []int) {
		for message := range s.Messages {
			if message.Kind == "prepared" {
				senders = append(senders, message.From)
			}
		}
		return senders
	}, func(s *mappedCommit, from int) bool {
		s.Prepared[from] = true
		return s.Coordinator == "init"
	})
	m.Action("Commit", func(s *mappedCommit) bool {
		for p := range s.Participants {
			if !s.Prepared[p] {
				return false
			}
		}
		s.Messages[mappedMessage{Kind: "committed"}] = true
		return change(&s.Coordinator, "init", "done")
	})
	m.Action("Abort", func(s *mappedCommit) bool {
		s.Messages[mappedMessage{Kind: "aborted"}] = true
		return change(&s.Coordinator, "init", "done")
	})
	model.Action(m, "Vote", model.Pairs(all, []string{"prepared", "aborted"}), func(s *mappedCommit, vote model.Pair[int, string]) bool {
		if s.Participants[vote.A] != "working" {
			return false
		}
		if s.Participants[vote.A] = vote.B; vote.B == "prepared" {
			s.Messages[mappedMessage{"prepared", vote.A}] = true
		}
		return true
	})
	model.Action(m, "Learn", model.Pairs(all, []string{"committed", "aborted"}), func(s *mappedCommit, news model.Pair[int, string]) bool {
		s.Participants[news.A] = news.B
		return s.Messages[mappedMessage{Kind: news.B}]
	})
	m.Invariant("Consistent", func(s *mappedCommit) bool {
		count := map[string]int{}
		for _, phase := range s.Participants {
			count[phase]++
		}
		return count["committed"] == 0 || count["aborted"] == 0
	})
	m.Invariant("PreparedHaveVoted", func(s *mappedCommit) bool {
		for p := range s.Prepared {
			if s.Participants[p] == "working" {
				return false
			}
		}
		return true
	})
	return m
}

// collectedCommit is mappedCommit with the collections of package model.
type collectedCommit struct {
	Participants model.Map[int, string]
	Coordinator  string
	Prepared     model.Set[int]
	Messages     model.Set[mappedMessage]
}

// commitWithSets has the same states, calls and loops as commitWithMaps, but no Go map.
func commitWithSets(participants int) *model.Model[collectedCommit] {
	all, start := model.Range[int](participants), collectedCommit{Coordinator: "init"}
	for _, p := range all {
		start.Participants.Put(p, "working")
	}
	m := model.New("commit", start).Strict()
	model.Choice(m, "ReceivePrepared", func(s *collectedCommit) (senders []int) {
		for message := range s.Messages.All() {
			if message.Kind == "prepared" {
				senders = append(senders, message.From)
			}
		}
		return senders
	}, func(s *collectedCommit, from int) bool {
		s.Prepared.Add(from)
		return s.Coordinator == "init"
	})
	m.Action("Commit", func(s *collectedCommit) bool {
		for p := range s.Participants.All() {
			if !s.Prepared.Has(p) {
				return false
			}
		}
		s.Messages.Add(mappedMessage{Kind: "committed"})
		return change(&s.Coordinator, "init", "done")
	})
	m.Action("Abort", func(s *collectedCommit) bool {
		s.Messages.Add(mappedMessage{Kind: "aborted"})
		return change(&s.Coordinator, "init", "done")
	})
	model.Action(m, "Vote", model.Pairs(all, []string{"prepared", "aborted"}), func(s *collectedCommit, vote model.Pair[int, string]) bool {
		if s.Participants.Get(vote.A) != "working" {
			return false
		}
		if s.Participants.Put(vote.A, vote.B); vote.B == "prepared" {
			s.Messages.Add(mappedMessage{"prepared", vote.A})
		}
		return true
	})
	model.Action(m, "Learn", model.Pairs(all, []string{"committed", "aborted"}), func(s *collectedCommit, news model.Pair[int, string]) bool {
		s.Participants.Put(news.A, news.B)
		return s.Messages.Has(mappedMessage{Kind: news.B})
	})
	m.Invariant("Consistent", func(s *collectedCommit) bool {
		hasCommitted, hasAborted := false, false
		for _, phase := range s.Participants.All() {
			hasCommitted, hasAborted = hasCommitted || phase == "committed", hasAborted || phase == "aborted"
		}
		return !hasCommitted || !hasAborted
	})
	m.Invariant("PreparedHaveVoted", func(s *collectedCommit) bool {
		for p := range s.Prepared.All() {
			if s.Participants.Get(p) == "working" {
				return false
			}
		}
		return true
	})
	return m
}

// commitStates checks a model with one worker, and returns its number of states.
func commitStates[S any](t testing.TB, m *model.Model[S]) uint64 {
	r, err := m.Check(checker.Options{Workers: 1})
	require.NoError(t, err)
	return r.Safety.Distinct
}

func TestCommitWithMaps(t *testing.T) {
	require.EqualValues(t, 288, commitStates(t, commitWithMaps(3))) // as in TLC
	require.EqualValues(t, 288, commitStates(t, commitWithSets(3)))
}

// BenchmarkGoMaps measures the price of Go maps. The models have 50,816 states.
func BenchmarkGoMaps(b *testing.B) {
	const participants = 6
	b.Run("maps", func(b *testing.B) {
		for b.Loop() {
			commitStates(b, commitWithMaps(participants))
		}
	})
	b.Run("sets", func(b *testing.B) {
		for b.Loop() {
			commitStates(b, commitWithSets(participants))
		}
	})
}
