package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces"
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

// TestDocumentedRejection checks that the commands in docs/check-a-run.md print the rejection shown there. A
// line that contains only an ellipsis matches any number of lines.
func TestDocumentedRejection(t *testing.T) {
	text, err := os.ReadFile("../../docs/check-a-run.md")
	require.NoError(t, err)
	_, page, ok := strings.Cut(string(text), "A rejection names the first event that has no explanation.")
	require.True(t, ok)
	blocks := strings.Split(page, "```\n")
	commands, want := strings.Split(blocks[1], "\n"), blocks[3]

	dir := filepath.Join(t.TempDir(), "plain")
	args := strings.Fields(commands[0])
	require.Equal(t, []string{"bin/tracegen", "-out", "out/plain"}, []string{args[0], args[len(args)-2], args[len(args)-1]})
	args[len(args)-1] = dir
	code, _, stderr := tracegen(args[1:]...)
	require.Equal(t, exitOK, code, stderr)

	echo := strings.Split(commands[1], "'")
	require.Equal(t, []string{"echo ", " >out/five.json"}, []string{echo[0], echo[2]})
	file := filepath.Join(t.TempDir(), "five.json")
	require.NoError(t, os.WriteFile(file, []byte(echo[1]), 0o600))
	run, err := traces.ReadRun(file)
	require.NoError(t, err)
	recordings, err := traces.Recordings(dir)
	require.NoError(t, err)
	require.Len(t, recordings, 1)
	res, err := traces.Validate(recordings[0].Inputs, traces.Options{Run: run})
	require.NoError(t, err)
	require.Equal(t, traces.Rejected, res.Verdict)
	shown, _, _ := strings.Cut(want, "         …\n")
	require.True(t, strings.HasPrefix(res.Rejection.Text(), shown), "the page has\n%s\nand this is\n%s", shown, res.Rejection.Text())
}

// The tutorial's faulty run is linearizable, and is rejected with the lines shown there.
func TestTutorialRejection(t *testing.T) {
	text, err := os.ReadFile("../../docs/tutorial.md")
	require.NoError(t, err)
	_, page, _ := strings.Cut(string(text), "## See a faulty run rejected")
	blocks := strings.Split(page, "```\n")
	command := regexp.MustCompile(`(?m)^bin/tracegen .*`).FindString(blocks[1])
	require.NotEmpty(t, command)
	args, dir := strings.Fields(command)[1:], t.TempDir()
	args[len(args)-1] = dir
	code, stdout, stderr := tracegen(args...)
	require.Equal(t, exitOK, code, stderr)
	require.Contains(t, stdout, " linearizable")

	recordings, err := traces.Recordings(dir)
	require.NoError(t, err)
	require.Len(t, recordings, 1)
	run, err := traces.ReadRun(filepath.Join(dir, "seed-1", "run.json"))
	require.NoError(t, err)
	res, err := traces.Validate(recordings[0].Inputs, traces.Options{Run: run})
	require.NoError(t, err)
	require.Equal(t, traces.Rejected, res.Verdict)
	require.Contains(t, res.Rejection.Text(), blocks[3])
}
