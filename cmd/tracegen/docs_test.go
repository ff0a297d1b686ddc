package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestDocumentedSimulations runs each simulation command in the manual with one short seed, which is too little to
// hit all rare events.
func TestDocumentedSimulations(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	command := regexp.MustCompile("bin/tracegen (-?sim [^`\n]+)")
	for _, page := range []string{"bench/README.md", "docs/check-a-run.md", "docs/simulation.md", "traces/README.md"} {
		text, err := os.ReadFile("../../" + page)
		require.NoError(t, err)
		found := command.FindAllStringSubmatch(string(text), -1)
		require.NotEmpty(t, found, page)
		for _, m := range found {
			line := m[1] + " -seeds 1 -steps 200"
			if strings.Contains(line, "-programs") {
				line = m[1] + " -seeds 1 -ticks 1000 -exact=false"
			}
			if strings.Contains(line, "-all-met") {
				line = strings.ReplaceAll(line, " -pairs", "") + " -all-met=false"
			}
			code, _, stderr := tracegen(append(strings.Fields(line), "-out", t.TempDir())...)
			require.Equal(t, exitOK, code, "%s: %s\n%s", page, line, stderr)
		}
	}
}
