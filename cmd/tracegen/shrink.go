package main

// This file reduces a failing run of the core's simulator.

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/quorate/quorate/impl/sim"
)

// shrink finds a smaller run that fails in the same way, and prints its command line and its remaining faults.
func (s *simulation) shrink(cfg sim.Config, stats sim.Stats, broken error, w io.Writer) {
	kind, runs := kindOf(broken), 0
	small, after := sim.Shrink(cfg, stats, s.checking.shrink, func(c sim.Config) (sim.Stats, bool) {
		runs++
		j, err := s.checkRun(c)
		return j.stats, err == nil && j.broken != nil && kindOf(j.broken) == kind
	})
	var script []string
	_, _ = sim.Run(small, sim.Sinks{Fault: func(h *sim.Happening) { script = append(script, h.String()) }})
	fmt.Fprintf(w, "smaller, by %d runs: %d steps instead of %d, %d faults instead of %d\n", runs, after.Steps, stats.Steps, len(script), stats.Faults)
	fmt.Fprintf(w, "again: %s\n", s.line(&small))
	const most = 30
	for i, line := range script {
		if i == most {
			fmt.Fprintf(w, "  and %d more (-script)\n", len(script)-most)
			break
		}
		fmt.Fprintln(w, "  "+line)
	}
}

var numbers = regexp.MustCompile(`[0-9a-f]*[0-9][0-9a-f]*`)

// kindOf classifies a failure by its property, or by its message without numbers.
func kindOf(broken error) string {
	if v, ok := errors.AsType[*sim.ViolationError](broken); ok {
		return v.Property
	}
	line, _, _ := strings.Cut(broken.Error(), "\n")
	if _, panicked, ok := strings.Cut(line, "panic: "); ok {
		line = panicked
	}
	return numbers.ReplaceAllString(line, "#")
}
