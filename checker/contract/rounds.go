package contract

// Round is the System of a single round, such as one epoch, of another System whose behaviours can be sorted by round. The
// checker searches it, lets each of its states begin another round, and stops when no first state is new. That covers any
// number of rounds. All messages are lost between rounds, and a Round has no budgets.
//
// Processes and messages have the types of the other System. G may differ.
type Round[R, M, G comparable] interface {
	System[R, M, G]

	// Rest returns what later rounds can see of a process, and the rounds whose numbers occur in that. It accepts the
	// processes of both Systems. RestGhost does the same for the ghost.
	Rest(r *R) (rest R, uses RoundSet)
	RestGhost(g *G) (rest G, uses RoundSet)
	// Renumber and RenumberGhost give the rounds in use the first numbers, in their order.
	Renumber(rest *R, used RoundSet) R
	RenumberGhost(rest *G, used RoundSet) G

	// Claims returns the properties that sorting does not preserve, and the goals that a pass must reach.
	Claims() (unchecked, goals PropSet)
	// Audit returns a function that tests the conditions of the method on all that the search has met so far, and returns the first
	// that has failed, or "". The search is reduced by the renamings. It may go on while the function runs on another goroutine, but
	// Audit, Untaken and Fallback must wait for that. If isCanceled returns true, the function may leave its work unfinished.
	Audit(renamings []Perm, isCanceled func() bool) (run func() (refusal string))
	// Untested names a condition that Audit cannot test, or is "". The search then still looks for a counterexample, but is no pass.
	Untested() (refusal string)
	// Untaken names the actions that neither the search nor Audit has taken so far. A pass says nothing of those.
	Untaken() []string
	// Fallback returns a slower Round that does not need the condition which has failed, or nil.
	Fallback() Round[R, M, G]

	// These methods guide the replay of a counterexample in the other System. RoundOf returns the round of one of its
	// processes. The first has the number 1. IsIncidental reports whether a message of either System only helps processes from
	// round to round, so that the replay may add or omit it.
	RoundOf(r *R) int
	IsIncidental(m *M) bool
}

// RoundSet has bit i for the round with the number i.
type RoundSet uint32
