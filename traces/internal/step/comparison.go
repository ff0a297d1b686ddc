package step

import (
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
)

// Most comparisons only have to count differences: the validator tries several actions for an event, and drops those that
// have any. It builds the names and values of fields only when it must explain a rejection.

// Difference is one field in which specification and trace differ.
type Difference struct {
	Field string `json:"field"`
	// Spec is the specification's value, and Trace the recorded one. Spec is empty if the event contradicts itself.
	Spec  string `json:"spec"`
	Trace string `json:"trace"`
}

// Comparison collects the differences between an event and a step.
type Comparison struct {
	// Verbose keeps the differences. Otherwise they are only counted.
	Verbose bool
	N       int // the number of differences
	List    []Difference
	Blocked bool // a guard disabled the action
	Taken   bool // the action was enabled, whatever its result
	// Guard is the guard that blocked the action, if known, and Values are its inputs.
	Guard  kraft.Guard
	Values string
	// Rule states the rule of the protocol that the differences break, or is empty.
	Rule string
	// Guessed is the action that the message of an unnamed event implies.
	Guessed string
	// Digests counts the differing digests. Seen is the first event that had a digest for the same records.
	Digests int
	Seen    NotedDigest
	// forgets skips the high watermark: see ResignedForgets.
	forgets bool
}

// These describe a field that an event lacks, and one that reads as 0 if it does.
const (
	absent = "absent"
	zero   = "0 or absent"
)

// Same notes a difference unless the specification's value is the recorded one.
func Same[T comparable](c *Comparison, field string, want, seen T) {
	if want != seen {
		c.N++
		if c.Verbose {
			c.List = append(c.List, Difference{field, fmt.Sprint(want), fmt.Sprint(seen)})
		}
	}
}

// Differ notes a difference that the caller has found.
func (c *Comparison) Differ(field, want, seen string) {
	c.N++
	if c.Verbose {
		c.List = append(c.List, Difference{field, want, seen})
	}
}

// optional is Same for a field that is not written if it has a certain value.
func optional[T comparable](c *Comparison, field string, want, seen, unwritten T) {
	listed := len(c.List)
	Same(c, field, want, seen)
	if seen == unwritten && len(c.List) > listed {
		c.List[listed].Trace += " or " + absent
	}
}

// sameAt is like Same, for a field of a message. It builds the field's name only if the values differ.
func sameAt[T comparable](c *Comparison, at, field string, want, seen T) {
	if want != seen {
		differsAt(c, at, field, want, seen)
	}
}

func differsAt[T comparable](c *Comparison, at, field string, want, seen T) {
	if field == ".epoch" || field == ".leader" || field == ".hw" { // a recording has these even if they are 0
		Same(c, at+field, want, seen)
		return
	}
	var unwritten T
	optional(c, at+field, want, seen, unwritten)
}

// markAbsent corrects the differences from an index on, which concern fields that the event does not have.
func (c *Comparison) markAbsent(from int) {
	for i := from; i < len(c.List); i++ {
		c.List[i].Trace = absent
	}
}
