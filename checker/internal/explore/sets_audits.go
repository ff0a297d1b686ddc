package explore

// This file decides when a search by rounds is audited.

import (
	"sync"

	"github.com/quorate/quorate/checker/contract"
)

// roundsBeforeAudit is the number of rounds before a first audit, which saves the rest of most searches that would be refused.
// It does not come sooner, since a condition often fails because of a bug, and a counterexample helps more than a refusal.
const roundsBeforeAudit = 4

// audits runs the audits of one search: the first beside the later rounds, since it has most of the work, and the rest after them.
type audits struct {
	// prepare is contract.Round.Audit.
	prepare func() (run func() (refusal string))
	// isSerial makes the search wait for the first audit. Otherwise a refusal calls abandon, which cancels the search.
	isSerial bool
	abandon  func()

	rounds   int
	beside   sync.WaitGroup
	isBeside bool
	// refusal is the first condition that has failed. It belongs to the goroutine of the first audit, until hasAbandoned returns.
	refusal string
}

// afterRound reports whether the search goes on. It has found some violations so far.
func (a *audits) afterRound(violated contract.PropSet) bool {
	if a.rounds++; a.rounds != roundsBeforeAudit {
		return true
	}
	run := a.prepare()
	if a.isSerial || violated.Any() { // a canceled search shows no counterexamples
		a.refusal = run()
		return a.refusal == ""
	}
	a.isBeside = true
	a.beside.Go(func() {
		if a.refusal = run(); a.refusal != "" {
			a.abandon()
		}
	})
	return true
}

// hasAbandoned waits for an audit that runs beside the search, and reports whether it has refused.
func (a *audits) hasAbandoned() bool {
	a.beside.Wait()
	return a.isBeside && a.refusal != ""
}

// runRest audits what the search has met since the first audit.
func (a *audits) runRest() { a.refusal = a.prepare()() }
