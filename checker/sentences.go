package checker

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Sentences gives the counterexamples of a [Spec] that embeds it one plain line for each step of a process.
type Sentences[S any] struct {
	// Sentence describes a step from old to now. If it is nil, steps are shown by their names.
	Sentence func(old, now *S, process int, step contract.Instance) string
}

// Narrate is called by the checker.
func (s Sentences[S]) Narrate(before, after explore.State, step *report.TraceStep, _ []explore.Traffic) string {
	if s.Sentence == nil || step.Process < 0 {
		return ""
	}
	return s.Sentence(store.As[S](before), store.As[S](after), step.Process, step.Instance)
}
