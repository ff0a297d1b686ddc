package report

// This file reports the memory of a search.

import (
	"fmt"
	"strings"
)

// Memory is the size of the state store in bytes, at the end of the level where it was largest. It excludes the
// engine's step caches and garbage collector overhead, except in Program.
type Memory struct {
	// Tables is the size of the hash tables, which hold fingerprints or the indexes of stored states.
	Tables uint64 `json:"tables"`
	// Filter is the size of the filter for fingerprints on disk. Suspects is the size of the states that await a
	// lookup on disk.
	Filter   uint64 `json:"filter,omitempty"`
	Suspects uint64 `json:"suspects,omitempty"`
	// Frontier is the size of the states that await expansion.
	Frontier uint64 `json:"frontier"`
	// Parents is the size of the data from which counterexamples are rebuilt.
	Parents uint64 `json:"parents"`
	// States is the size of all stored states in an exact search.
	States uint64 `json:"states,omitempty"`
	// Program is the rest of the process, mostly the Go heap. It is measured on Linux, for a large search of a
	// specification of package model without a memory limit.
	Program uint64 `json:"program,omitempty"`
	// Disk is the size of the files.
	Disk uint64 `json:"disk,omitempty"`
	// Sets is the largest size of the decision diagrams and their caches, in a search by sets.
	Sets uint64 `json:"sets,omitempty"`
}

// Total returns the total memory use, excluding Disk.
func (m *Memory) Total() uint64 {
	return m.Tables + m.Filter + m.Suspects + m.Frontier + m.Parents + m.States + m.Program + m.Sets
}

// text formats the memory use, in total and per state.
func (m *Memory) text(distinct uint64) string {
	var b strings.Builder
	fmt.Fprintf(&b, "memory %s", mib(m.Total()))
	if distinct >= fewStates {
		fmt.Fprintf(&b, ", %.1f bytes per state", float64(m.Total())/float64(distinct))
	}
	for _, part := range []struct {
		name  string
		bytes uint64
	}{
		{"tables", m.Tables}, {"filter", m.Filter}, {"suspects", m.Suspects}, {"states", m.States},
		{"frontier", m.Frontier}, {"parents", m.Parents}, {"program", m.Program}, {"and on disk", m.Disk},
	} {
		if part.bytes > 0 {
			fmt.Fprintf(&b, ", %s %s", part.name, mib(part.bytes))
		}
	}
	return b.String()
}

func mib(n uint64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// fewStates is the count below which the minimum table sizes dominate, so that bytes per state are not meaningful.
const fewStates = 100_000
