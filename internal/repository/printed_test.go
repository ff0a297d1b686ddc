package repository

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// printedCommand matches a command at the start of a line, or between backquotes.
var printedCommand = regexp.MustCompile("(?m)(?:^(?:\\$ )?|`)((?:make |go |rm |bin/)[^`\n]+)")

// ownSteps lists the printed commands that .ci/run already runs as steps.
var ownSteps = []string{"make check", "make test", "make simulate", "make prove"}

// ofMakeCheck is the first step of make check. TestEditOfTheReadme runs it with an edit.
const ofMakeCheck = "bin/quorate check"

// findings has the commands that must exit with 1, each by a part of its text, with a part of its output.
var findings = map[string]string{
	"-drop-guard BecomeLeader.HasMajority": "counterexample to ElectionSafety",
	"-mutate KAFKA-12619":                  "counterexample to CommittedStable",
	"quorate doctor ":                      "Cause: node 3 has a different cluster id",
	"trace check traces/rejected/":         "cannot result from a crash",
}

// editSection matches the section of the README whose commands follow an edit. TestEditOfTheReadme runs those.
var editSection = regexp.MustCompile(`(?s)\n## Break a rule\n.*?\n## `)

// printedCommands returns the distinct commands of the pages that a new user reads first, in order.
func printedCommands(t *testing.T) (commands []string) {
	for _, page := range []string{"README.md", "docs/tutorial.md"} {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		matches := printedCommand.FindAllStringSubmatch(editSection.ReplaceAllString(string(text), ""), -1)
		require.NotEmpty(t, matches, page)
		for _, m := range matches {
			if !slices.Contains(commands, m[1]) && m[1] != ofMakeCheck {
				commands = append(commands, m[1])
			}
		}
	}
	return commands
}

// TestPrintedCommands runs each command in a shell, as it is printed.
func TestPrintedCommands(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	t.Chdir(root)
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

// The proof and the checker refuse the README's edit, and print the lines that it shows. Line numbers may differ.
func TestEditOfTheReadme(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	c := newWorkCopy(t)
	_ = os.CopyFS(filepath.Join(c.dir, "out", "z3"), os.DirFS(filepath.Join(root, "out", "z3"))) // if it is missing, make solver installs it
	out, err := c.run("go build -o bin/ ./cmd/quorate; make solver")
	require.NoError(t, err, out)
	section := editSection.FindString(c.read("README.md"))
	c.follow(section)
	blocks := regexp.MustCompile("(?s)```text\n\\$ (.*?)\n(.*?)```").FindAllStringSubmatch(section, -1)
	require.Len(t, blocks, 1)
	lineNumber := regexp.MustCompile(`\.go:\d+`)
	for _, block := range blocks {
		out := lineNumber.ReplaceAllString(c.fails(block[1]), ".go")
		for shown := range strings.SplitSeq(lineNumber.ReplaceAllString(block[2], ".go"), "…\n") {
			assert.Contains(t, out, shown, block[1])
		}
	}
}

var (
	// otherCommand captures the program and the arguments of a command that no test of its own package runs.
	otherCommand = regexp.MustCompile("(?m)(?:^ *(?:\\$ )?|`)(?:bin/)?(kraftd|tracegen|go run \\./bench/[a-z]+) (-?[a-z][^`\n#|&;<>\\\\]*)")
	// testCommand captures the arguments of go test.
	testCommand = regexp.MustCompile("\\bgo (?:-C \\S+ )?test ([^`\n#|&;]+)")
	flagName    = regexp.MustCompile(`(?:^| )-([a-z][\w.-]*)`)
)

// TestPrintedCommandsOfTheManual lets each program parse its commands in the manual, and looks up the flags of tests. The packages
// of quorate and of the registry run their own.
func TestPrintedCommandsOfTheManual(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	t.Chdir(root)
	pages, err := filepath.Glob("docs/*.md")
	require.NoError(t, err)
	subjects, err := filepath.Glob("docs/protocol/*.md")
	require.NoError(t, err)
	pages = append(pages, subjects...)
	goFlags, err := exec.Command("sh", "-c", "go help testflag; go help test; go help build").Output()
	require.NoError(t, err)
	testFlags, err := exec.Command("grep", "-rhE", `flag\.[A-Z]\w+\(`, "--include=*_test.go", "--exclude-dir=out", ".").Output()
	require.NoError(t, err)
	for _, dir := range []string{"bench", "traces", "traces/metadatalog", "spec/audit", "packaging"} {
		pages = append(pages, dir+"/README.md")
	}
	internal, err := filepath.Glob("internal/*/README.md")
	require.NoError(t, err)
	parsed := 0
	for _, page := range slices.Concat(pages, internal, []string{"CONTRIBUTING.md"}) {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, m := range otherCommand.FindAllStringSubmatch(string(text), -1) {
			args := strings.ReplaceAll(m[2], " $ID ", " 1 ")      // a node id is parsed as a number
			words := strings.Fields(m[1] + " " + args + " -h -h") // the first may become the value of a flag
			if words[0] != "go" {
				words[0] = "bin/" + words[0]
			}
			output, err := exec.CommandContext(t.Context(), words[0], words[1:]...).CombinedOutput()
			assert.NoError(t, err, "%s: %s %s\n%.300s", page, m[1], m[2], output)
			parsed++
		}
		for _, m := range testCommand.FindAllStringSubmatch(string(text), -1) {
			for _, name := range flagName.FindAllStringSubmatch(m[1], -1) {
				isKnown := strings.Contains(string(goFlags), "\t-"+name[1]) || strings.Contains(string(testFlags), `"`+name[1]+`"`)
				assert.True(t, isKnown, "%s: go test has no flag -%s", page, name[1])
			}
		}
	}
	assert.Greater(t, parsed, 30)
}
