// Package checksteps reads the table of the steps of make check, for the programs and tests that repeat them with changed code.
package checksteps

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// File is the table, relative to the root of the repository.
const File = "tools/make/check-steps.txt"

// Step is a line of the table.
type Step struct {
	Name, Title string
	// Command is for the shell, in the root of the repository.
	Command string
}

// OfImplementation returns the steps of make check-impl in their order, except the smoke test of the benchmarks, which checks
// nothing that the others do not. Their commands make two simulated runs at once.
func OfImplementation(root string) ([]Step, error) {
	table, err := os.ReadFile(filepath.Join(root, File))
	if err != nil {
		return nil, err
	}
	var steps []Step
	for line := range strings.Lines(string(table)) {
		if !strings.HasPrefix(line, "impl ") {
			continue
		}
		fields := strings.Split(line, "|")
		if len(fields) != 4 {
			return nil, fmt.Errorf("%s: %q has %d fields, want 4", File, line, len(fields))
		}
		s := Step{Name: strings.TrimSpace(fields[1]), Title: strings.TrimSpace(fields[2]), Command: strings.TrimSpace(fields[3])}
		if s.Name != "smoke" {
			s.Command = strings.ReplaceAll(s.Command, "$RUNS", "2")
			steps = append(steps, s)
		}
	}
	return steps, nil
}
