package quorate

import (
	"flag"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var runPrinted = flag.Bool("printed", false, "run the commands of the README and the tutorial (needs a JDK and Maven)")

// printedCommand matches a command at the start of a line, or between backquotes.
var printedCommand = regexp.MustCompile("(?m)(?:^(?:\\$ )?|`)((?:make |go |rm |bin/)[^`\n]+)")

// ownSteps lists the printed commands that .ci/run already runs as steps.
var ownSteps = []string{"make check", "make test", "make simulate", "make prove"}

// findings has the commands that must exit with 1, each by a part of its text, with a part of its output.
var findings = map[string]string{
	"-drop-guard BecomeLeader.HasMajority": "counterexample to ElectionSafety",
	"-mutate KAFKA-12619":                  "counterexample to CommittedStable",
	"quorate doctor ":                      "Cause: node 3 has a different cluster id",
	"trace check out/lost":                 "cannot result from a crash",
}

// printedCommands returns the distinct commands of the pages that a new user reads first, in order.
func printedCommands(t *testing.T) (commands []string) {
	for _, page := range []string{"README.md", "docs/tutorial.md"} {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		matches := printedCommand.FindAllStringSubmatch(string(text), -1)
		require.NotEmpty(t, matches, page)
		for _, m := range matches {
			if !slices.Contains(commands, m[1]) {
				commands = append(commands, m[1])
			}
		}
	}
	return commands
}

// TestPrintedCommands runs each command in a shell, as it is printed.
func TestPrintedCommands(t *testing.T) {
	if !*runPrinted {
		t.Skip("needs -printed")
	}
	ci, err := os.ReadFile(".ci/run")
	require.NoError(t, err)
	for _, command := range printedCommands(t) {
		t.Run(command, func(t *testing.T) {
			if slices.Contains(ownSteps, command) {
				assert.Regexp(t, `(?m)^[^#\n]*\b(step|counted) .* `+command+`\b`, string(ci))
				return
			}
			shell := exec.CommandContext(t.Context(), "sh", "-c", command)
			output, err := shell.CombinedOutput()
			for part, finding := range findings {
				if strings.Contains(command, part) {
					assert.Equal(t, 1, shell.ProcessState.ExitCode(), "%s", output)
					assert.Contains(t, string(output), finding)
					return
				}
			}
			assert.NoError(t, err, "%s", output)
		})
	}
}
