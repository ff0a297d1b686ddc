package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Phase is the state of a coordinator or participant in a transaction.
type Phase uint8

const (
	working Phase = iota
	prepared
	committed
	aborted
)

func (p Phase) String() string { return [...]string{"working", "prepared", "committed", "aborted"}[p] }

// Transaction is a coordinator and up to ten participants. Messages are never lost, so Voted and Decision stand for them.
type Transaction struct {
	Phase          [10]Phase `model:"by=Actor"`
	Voted, Counted [10]bool  `model:"by=Actor"`
	Decision       Phase
}

// TwoPhase is two-phase commit. The coordinator commits only when it has counted every participant's vote.
func TwoPhase(c *model.Config) *model.Model[Transaction] {
	n, hasty := c.Int("participants", 3), c.Bug("skip-vote", "the coordinator does not wait for the first vote", "Consistent")
	m, all := model.New("twophase", Transaction{}).Strict(), model.Range[model.Actor](n)
	model.Action(m, "Prepare", all, func(s *Transaction, a model.Actor) bool {
		s.Voted[a] = true
		return change(&s.Phase[a], working, prepared)
	})
	model.Action(m, "GiveUp", all, func(s *Transaction, a model.Actor) bool { return change(&s.Phase[a], working, aborted) })
	model.Action(m, "Count", all, func(s *Transaction, a model.Actor) bool {
		return s.Decision == working && s.Voted[a] && change(&s.Counted[a], false, true)
	})
	m.Action("Commit", func(s *Transaction) bool { return change(&s.Decision, working, committed) }).
		When("AllVoted", func(s *Transaction) bool { return (hasty || s.Counted[0]) && !slices.Contains(s.Counted[1:n], false) })
	m.Action("Abort", func(s *Transaction) bool { return change(&s.Decision, working, aborted) })
	model.Action(m, "Learn", all, func(s *Transaction, a model.Actor) bool {
		s.Phase[a] = s.Decision
		return s.Decision != working
	})
	m.Invariant("Consistent", func(s *Transaction) bool {
		return !slices.Contains(s.Phase[:n], committed) || !slices.Contains(s.Phase[:n], aborted)
	})
	return m
}

// change sets *v to to if it equals from, and reports whether it did.
func change[T comparable](v *T, from, to T) (ok bool) {
	ok, *v = *v == from, to
	return ok
}
