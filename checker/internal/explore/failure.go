package explore

// This file turns a panic in a search into an error that names the state.

import (
	"slices"

	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// recoverFailure recovers from a panic and records it as the failure of the run.
func (s *search) recoverFailure() {
	if p := recover(); p != nil {
		s.failed.Do(func() { s.failure = AsError(p) })
		s.halt.Store(true)
	}
}

// recoverWorker is like recoverFailure, but also records the worker, so that the error can name the current state.
func (s *search) recoverWorker(w *worker) {
	if p := recover(); p != nil {
		s.failed.Do(func() { s.failure, s.failedWorker = AsError(p), w })
		s.halt.Store(true)
	}
}

// failureSite records whether a rank has failed, and how the failing state was reached.
type failureSite struct {
	Failed bool
	Ref    *store.Ref
}

// locatedFailure returns the failure of any rank, with the path to the failing state. All workers must have
// stopped.
func (s *search) locatedFailure() error {
	var state State
	mine, w := failureSite{Failed: s.failure != nil}, s.failedWorker
	if _, ofModel := s.failure.(*ModelError); ofModel && w != nil {
		if i := w.checking - 1; i >= 0 {
			state, mine.Ref = w.sink.states.At(i), &w.sink.refs[i]
		} else if state = w.sink.current; state != nil {
			if ref, err := s.log(w.sink.parent.Worker()).At(w.sink.parent.Index()); err == nil {
				mine.Ref = &ref
			}
		}
	}
	all := gather(s.peers, mine)
	first := slices.IndexFunc(all, func(f failureSite) bool { return f.Failed })
	if first < 0 {
		return nil
	}
	var trace []report.TraceStep
	missing := NotRepeatable(s.info, "a path is missing")
	if ref := all[first].Ref; ref != nil {
		func() {
			defer Recover(&missing) // the specification may panic again: report the first error
			trace, missing = s.Trace(*ref)
		}()
	}
	if first != s.peers.rank() {
		return s.peers.agree(nil)
	}
	if w == nil {
		return s.peers.agree(s.failure)
	}
	return s.peers.agree(Locate(s.failure, w.spec, state, func() ([]report.TraceStep, error) { return trace, missing }))
}
