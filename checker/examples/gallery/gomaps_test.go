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

func TestCommitWithMaps(t *testing.T) {
	r, err := commitWithMaps(3).Check(checker.Options{})
	require.NoError(t, err)
	require.EqualValues(t, 288, r.Safety.Distinct) // as in TLC
}

func BenchmarkGoMaps(b *testing.B) {
	for b.Loop() {
		r, err := commitWithMaps(6).Check(checker.Options{Workers: 1})
		require.NoError(b, err)
		b.ReportMetric(float64(r.Safety.Distinct), "states")
	}
}
