package report

// This file sums a table of results.

import (
	"fmt"
	"io"
)

// NotCounted stands in a table for a figure that a search by sets does not know.
const NotCounted = "-"

// Totals sums the rows of a table of results.
type Totals struct {
	Seconds float64

	states, steps uint64
	omissions     float64
	hasSets       bool
}

// Add adds a row.
func (t *Totals) Add(r *Result) {
	t.states, t.steps, t.Seconds = AddStates(t.states, r.Distinct), t.steps+r.Generated, t.Seconds+r.Seconds
	t.omissions, t.hasSets = t.omissions+r.Omission, t.hasSets || r.Order == BySets
}

// StatesText formats the sum of the states.
func (t *Totals) StatesText() string { return StatesText(t.states) }

// StepsText formats the sum of the steps, if each row knows its own.
func (t *Totals) StepsText() string {
	if t.hasSets {
		return NotCounted
	}
	return Thousands(t.steps)
}

// WriteNotes writes the lines below the table.
func (t *Totals) WriteNotes(w io.Writer) {
	if t.hasSets {
		fmt.Fprintf(w, "%s marks what a search by sets does not count\n", NotCounted)
	}
	fmt.Fprintf(w, "over all rows, %s\n", CollisionText(t.omissions))
}
