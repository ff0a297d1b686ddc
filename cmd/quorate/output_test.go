package main

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/cmdline"
)

// An exported counterexample is accepted with the mutation, and fails for its violation. Without the mutation, it is
// accepted only up to the first mutated step.
func TestReplayOfCounterexamples(t *testing.T) {
	for _, c := range []struct{ model, mutation, leaves string }{
		{"figure8", "KAFKA-12619", "rejected at state 15"},
		{"vote-restart", "KAFKA-10661", "rejected at state"},
		{"leader-restart", "KAFKA-10527", "rejected at state"},
	} {
		file := filepath.Join(t.TempDir(), "bug.itf.json")
		code, _, stderr := quorate("check", "-model", c.model, "-mutate", c.mutation, "-format", "itf", "-o", file)
		require.Equal(t, exitViolated, code, stderr)
		assert.Contains(t, stderr, "wrote "+file)
		code, stdout, stderr := quorate("replay", file, "-model", c.model, "-mutate", c.mutation)
		assert.Equal(t, exitViolated, code, stderr)
		assert.Contains(t, stdout, ": accepted, ")
		assert.Regexp(t, `state \d+ violates`, stdout)
		code, stdout, stderr = quorate("replay", file, "-model", c.model)
		assert.Equal(t, exitViolated, code, stderr)
		assert.Contains(t, stdout, c.leaves)
		assert.Contains(t, stdout, "nearest: ")
		code, stdout, _ = quorate("replay", file, "-model", c.model, "-vars", "B", "-format", "svg")
		assert.Contains(t, []int{exitHolds, exitViolated}, code)
		assert.True(t, strings.HasPrefix(strings.TrimSpace(stdout), "<svg"), "a picture and nothing else")
	}
}

func TestReplayRefuses(t *testing.T) {
	file := filepath.Join(t.TempDir(), "t.itf.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"states": [{"r1": "working"}, {}, {"tm": "aborted"}]}`), 0o666))
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"replay", file, "-model", "2pc3"}, exitHolds, "2pc3: accepted, 2 steps"},
		{[]string{"replay", file, "-model", "2pc3", "-max-states", "1"}, exitLimit, "more than 1 states"},
		{[]string{"replay", file, "-model", "2pc3", "-max-states", "0"}, exitUsage, "must be at least 1"},
		{[]string{"replay", file, "-model", "figure8"}, exitUsage, `variable "r1"; figure8 has A, B, C`},
		{[]string{"replay", file, "-model", "2pc3", "-vars", "q"}, exitUsage, `variable "q"`},
		{[]string{"replay", file}, exitUsage, "no model is selected"},
		{[]string{"replay", file + "x", "-model", "2pc3"}, exitUsage, "no such file"},
	} {
		code, stdout, stderr := quorate(c.args...)
		assert.Equal(t, c.code, code, "%v: %s%s", c.args, stdout, stderr)
		assert.Contains(t, stdout+stderr, c.says, "%v", c.args)
	}
}

func TestFormats(t *testing.T) {
	file := filepath.Join(t.TempDir(), "x")
	for _, c := range []struct {
		args, starts string
		code         int
	}{
		{"check -model elect3_2 -mutate vote-twice -format svg", "<svg", exitViolated},
		{"check -model elect3_2 -mutate vote-twice -format html", "<!doctype html>", exitViolated},
		{"check -model elect3_2 -mutate vote-twice -format itf", "{", exitViolated},
		{"check -model elect3_2 -mutate vote-twice -format json", `{"model":"elect3_2"`, exitViolated},
		{"find -model elect3_2 leaders==1 -format svg", "<svg", exitHolds},
		{"bugs show KAFKA-10661 -format html", "<!doctype html>", exitHolds},
		{"check -model 2pc3 -format svg", "", exitHolds},
		{"simulate -model lease -mutate no-fencing -behaviours 100 -format svg", "<svg", exitViolated},
		{"simulate -model lease -behaviour 3 -format itf", "{", exitHolds},
		{"why -model vote-restart BecomeLeader -format html", "<!doctype html>", exitHolds},
		{"diff -model elect3_2 -max-depth 9 elect3_2 elect3_2+mutation=vote-twice -format svg", "<svg", exitViolated},
	} {
		code, stdout, _ := quorate(strings.Fields(c.args)...)
		assert.Equal(t, c.code, code, c.args)
		assert.True(t, strings.HasPrefix(strings.TrimSpace(stdout), c.starts), "%s: %.40s", c.args, stdout)
		if !strings.Contains(c.args, "json") && c.starts != "" {
			code, stdout, _ = quorate(append(strings.Fields(c.args), "-o", file)...)
			assert.Equal(t, c.code, code, c.args)
			assert.NotContains(t, stdout, c.starts+"\n", "the text goes to the screen, and the picture to the file")
			assert.Contains(t, stdout, "steps", c.args)
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			assert.True(t, strings.HasPrefix(strings.TrimSpace(string(text)), c.starts))
			require.NoError(t, os.Remove(file))
		}
	}
	// No output file is left behind if there is nothing to show, or after an error.
	code, _, stderr := quorate("check", "-model", "2pc3", "-format", "svg", "-o", file)
	assert.Equal(t, exitHolds, code)
	assert.Contains(t, stderr, "no behaviour to show")
	assert.NoFileExists(t, file)
	for args, says := range map[string]string{
		"check -model 2pc3 -format png":                   `unknown format "png"`,
		"check -model 2pc3 -format svg -json":             "cannot be used together",
		"check -model 2pc3 -report junit":                 "needs an output file",
		"check -model 2pc3 -report xml -o r":              `unknown report "xml"`,
		"check -model 2pc3 -report json -format svg -o r": "both would write the -o file",
		"check -model 2pc3 -o r":                          "-o requires",
		"check -model 2pc3 -format svg -o no/such/dir":    "-o: create no/such/dir: no such file",
		"check -model nothing -format svg -o r":           "unknown model",
	} {
		code, stdout, stderr := quorate(strings.Fields(args)...)
		assert.Equal(t, exitUsage, code, args)
		assert.Empty(t, stdout, args)
		assert.Contains(t, stderr, says, args)
	}
	assert.NoFileExists(t, "r")
}

// junit is the part of JUnit XML that its consumers read.
type junit struct {
	Tests    int `xml:"tests,attr"`
	Failures int `xml:"failures,attr"`
	Skipped  int `xml:"skipped,attr"`
	Suites   []struct {
		Cases []struct {
			Class   string `xml:"classname,attr"`
			Failure *struct {
				Message string `xml:"message,attr"`
				Text    string `xml:",chardata"`
			} `xml:"failure"`
		} `xml:"testcase"`
	} `xml:"testsuite"`
}

func TestReports(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report")
	code, stdout, _ := quorate("check", "-model", "2pc3,elect3_2", "-report", "junit", "-o", file)
	require.Equal(t, exitHolds, code)
	assert.Regexp(t, `(?m)^2 runs +2 as expected`, stdout)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	timeless := regexp.MustCompile(`time="[\d.]+"|"workers" value="\d+"`).ReplaceAllString(string(text), `-`)
	assert.Equal(t, `<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate" tests="4" failures="0" skipped="0" -="">
 <testsuite name="2pc3" tests="2" failures="0" skipped="0" -="">
`, strings.Join(strings.SplitAfter(strings.ReplaceAll(timeless, " ->", ` -="">`), "\n")[:3], ""))

	code, _, _ = quorate("check", "-model", "elect3_2", "-model", "elect3_3", "-mutate", "vote-twice", "-report", "junit", "-o", file)
	require.Equal(t, exitViolated, code)
	var suites junit
	text, err = os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, xml.Unmarshal(text, &suites))
	assert.Equal(t, 4, suites.Failures, "of each run, and of the property in it")
	failure := suites.Suites[0].Cases[1].Failure
	require.NotNil(t, failure)
	assert.Equal(t, "OneLeaderPerTerm is violated", failure.Message)
	assert.Contains(t, failure.Text, "BecomeLeader")
	assert.Equal(t, "examples/elect.elect3_2 with mutation vote-twice", suites.Suites[0].Cases[1].Class)

	code, _, _ = quorate("check", "-model", "elect3_2", "-model", "elect3_3", "-max-depth", "3", "-report", "json", "-o", file)
	require.Equal(t, exitLimit, code)
	text, err = os.ReadFile(file)
	require.NoError(t, err)
	var report struct {
		Tool           string
		OK, Cut, Wrong int
		Runs           []struct {
			Model, Status string
			OK, Cut       bool
			Distinct      int
		}
	}
	require.NoError(t, json.Unmarshal(text, &report))
	assert.Equal(t, 2, report.Cut)
	assert.True(t, strings.HasPrefix(report.Tool, "quorate "))
	require.Len(t, report.Runs, 2)
	assert.Equal(t, "limit", report.Runs[1].Status)
	assert.Positive(t, report.Runs[1].Distinct)

	// A run that ends early has no verdict, and must not appear as a pass in JUnit XML.
	quorate("check", "-model", "elect3_3", "-max-depth", "3", "-report", "junit", "-o", file)
	text, err = os.ReadFile(file)
	require.NoError(t, err)
	suites = junit{}
	require.NoError(t, xml.Unmarshal(text, &suites))
	assert.Equal(t, suites.Tests, suites.Skipped, "%s", text)
}

// Every command has examples, which use only existing commands and flags.
func TestHelp(t *testing.T) {
	root := program.Command()
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		assert.NotEmpty(t, cmd.Short, cmd.CommandPath())
		if cmd.Runnable() {
			assert.NotEmpty(t, cmd.Example, "%s has no example", cmd.CommandPath())
		}
		for line := range strings.SplitSeq(cmd.Example, "\n") {
			line, _, _ = strings.Cut(line, " | ") // ignore the rest of a pipeline
			words := words(line)
			if len(words) == 0 || words[0] != "quorate" {
				continue
			}
			found, rest, err := root.Find(cmdline.Normalize(root, words[1:]))
			if !assert.NoError(t, err, line) {
				continue
			}
			assert.NoError(t, found.ParseFlags(rest), line)
			found.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = false })
		}
		for _, sub := range cmd.Commands() {
			if sub.Name() != "help" && sub.Name() != "completion" {
				visit(sub)
			}
		}
	}
	visit(root)
	for _, c := range root.Commands() {
		assert.NotEmpty(t, c.GroupID, c.Name())
	}
	code, stdout, _ := quorate("version")
	assert.Zero(t, code)
	assert.Regexp(t, `^quorate .+, go\d`, stdout)
}

func TestHelpLeadsWithEverydayUse(t *testing.T) {
	_, stdout, _ := quorate("-help")
	assert.Regexp(t, `(?s)Check a change.*Validate a recorded run.*Measure fetches.*Usage:.*Model checking:.*Validating runs:.*Tools for`, stdout)
	assert.Regexp(t, `Tools for Apache Kafka:\n  doctor .*\n  kafka .*\n  kafka-log .*\n  metadata .*\n\n`, stdout)
	_, stdout, _ = quorate("check", "-help")
	assert.Regexp(t, `\n  quorate check .*\n\nEveryday flags:\n +--model `, stdout)
	assert.Regexp(t, `\nFlags:\n  -h, --help .*\n$`, stdout, "every other flag is in a group")
}

// words splits a line like a shell, with just enough syntax for the examples.
func words(line string) []string {
	var list []string
	for _, m := range regexp.MustCompile(`'([^']*)'|(\S+)`).FindAllStringSubmatch(line, -1) {
		list = append(list, m[1]+m[2])
	}
	return list
}

func TestCompletion(t *testing.T) {
	for _, c := range []struct{ args, has string }{
		{"check --model f", "figure8\t"},
		{"check --mutate K", "KAFKA-12619\t"},
		{"check --drop-guard B", "BecomeLeader.HasMajority\n"},
		{"check --set e", "epochs=\t"},
		{"check --format s", "svg\n"},
		{"check --property E", "ElectionSafety\t"},
		{"bugs show K", "KAFKA-10661\t"},
		{"models f", "figure8\t"},
		{"graph --format d", "dot\n"},
	} {
		_, stdout, _ := quorate(append([]string{"__complete"}, strings.Fields(c.args)...)...)
		assert.Contains(t, stdout, c.has, c.args)
	}
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		code, stdout, _ := quorate("completion", shell)
		assert.Zero(t, code)
		assert.Contains(t, stdout, "quorate", shell)
	}
}
