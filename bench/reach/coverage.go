package main

// This file combines the coverage of all steps.

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
)

// coverage combines the results of all steps.
type coverage struct {
	blocks  []block // in the order of the source
	results []*result
	steps   map[block]int // how many steps reach a block
}

func newCoverage(blocks []block, results []*result) *coverage {
	c := &coverage{blocks: slices.Clone(blocks), results: results, steps: map[block]int{}}
	slices.SortFunc(c.blocks, func(a, b block) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line), cmp.Compare(a.column, b.column))
	})
	for _, r := range results {
		for b, isReached := range r.reached {
			if isReached {
				c.steps[b]++
			}
		}
	}
	return c
}

// share counts statements.
type share struct{ reached, all int }

func (s share) percent() float64 { return 100 * float64(s.reached) / float64(max(s.all, 1)) }

// count returns the share of the statements in some blocks that any step reaches.
func (c *coverage) count(includes func(block) bool) share {
	var s share
	for _, b := range c.blocks {
		if !includes(b) {
			continue
		}
		s.all += b.statements
		if c.steps[b] > 0 {
			s.reached += b.statements
		}
	}
	return s
}

// print prints a table of the packages, and one of the steps.
func (c *coverage) print(w io.Writer) {
	var rows []string
	for _, b := range c.blocks {
		rows = append(rows, b.row())
	}
	slices.Sort(rows)
	fmt.Fprintf(w, "\n%-24s %10s %10s %10s\n", "package", "statements", "missing", "reached")
	for _, row := range slices.Compact(rows) {
		s := c.count(func(b block) bool { return b.row() == row })
		fmt.Fprintf(w, "%-24s %10d %10d %8.1f %%\n", row, s.all, s.all-s.reached, s.percent())
	}

	fmt.Fprintf(w, "\n%-48s %10s %10s %10s\n", "step", "reaches", "alone", "CPU s")
	for _, r := range c.results {
		all := c.count(func(b block) bool { return r.reached[b] })
		alone := c.count(func(b block) bool { return r.reached[b] && c.steps[b] == 1 })
		fmt.Fprintf(w, "%-48s %10d %10d %10.1f\n", r.title, all.reached, alone.reached, r.cpu.Seconds())
		if len(r.edited) > 0 {
			fmt.Fprintf(w, "  not counted, since edited after this step ran: %s\n", strings.Join(r.edited, " "))
		}
	}
	fmt.Fprintln(w)
}

// missing returns a line for each block that no step reaches.
func (c *coverage) missing() []byte {
	var text bytes.Buffer
	for _, b := range c.blocks {
		if c.steps[b] == 0 {
			fmt.Fprintf(&text, "%s:%d: to line %d, statements: %d\n", b.file, b.line, b.endLine, b.statements)
		}
	}
	return text.Bytes()
}
