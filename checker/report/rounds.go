package report

// This file reports a search by rounds.

import "strings"

// Refused is the value of Result.LimitedBy if the method of rounds does not apply. Such a run has neither passed nor failed.
const Refused = "refused"

// Rounds describes a search by rounds: see contract.Round.
type Rounds struct {
	// Searched is the number of rounds after which no first state was new, or the search ended.
	Searched int `json:"searched"`
	// Unchecked names the properties that a search by rounds cannot decide.
	Unchecked []string `json:"unchecked,omitempty"`
	// Untaken names the actions that a search without a violation has never taken.
	Untaken []string `json:"untaken,omitempty"`
	// Refusals has the condition that each attempt has failed. Unless the run is [Refused], a slower attempt has followed them.
	Refusals []string `json:"refusals,omitempty"`
}

// Refusal returns the reason why a run is [Refused], or "".
func (r *Result) Refusal() string {
	if r.LimitedBy != Refused {
		return ""
	}
	return strings.Join(r.Rounds.Refusals, "; and in a slower search, ")
}

func (p *Printer) notesOnRounds(r *Result) {
	if refusal := r.Refusal(); refusal != "" {
		p.paragraph("  ", "the search by rounds does not apply, which is neither a pass nor a failure: "+refusal)
		return
	}
	if r.Status != Holds {
		return
	}
	p.Line("  this holds for any number of rounds: no first state was new after %d, and all conditions of the method hold", r.Rounds.Searched)
	for _, refusal := range r.Rounds.Refusals {
		p.paragraph("  ", "a faster search did not apply: "+refusal)
	}
	if len(r.Rounds.Untaken) > 0 {
		p.paragraph("  ", "it says nothing of these actions, which the model never takes: "+strings.Join(r.Rounds.Untaken, ", "))
	}
	if len(r.Rounds.Unchecked) > 0 {
		p.paragraph("  ", "not checked, since they depend on the order of events in different rounds: "+strings.Join(r.Rounds.Unchecked, ", "))
	}
}
