//go:build unix

package repository

// This file runs the make files of make check on tables of small steps.

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/checksteps"
)

// runSteps runs a table of steps with some settings of make, and returns the standard output and the collected lines about goals.
func runSteps(t *testing.T, table string, settings ...string) (output, goals string, err error) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(dir, "tools/make"), os.DirFS(filepath.Join(root, "tools/make"))))
	for name, text := range map[string]string{
		checksteps.File: table,
		"Makefile":      "include $(addprefix tools/make/,settings.mk check.mk tests.mk)\nsteps:\n\t@$(call run_steps,spec|impl)\n",
		// It ends only if the step that creates the file runs meanwhile.
		"await": "n=0; until [ -e $1 ]; do [ $((n += 1)) -lt 600 ] || exit 1; sleep 0.1; done",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	command := exec.CommandContext(t.Context(), "make", append([]string{"--no-print-directory", "steps", "MEMORY=16384"}, settings...)...)
	command.Dir = dir
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a step may signal the whole group, as Ctrl-C does
	printed, err := command.Output()
	collected, _ := os.ReadFile(filepath.Join(dir, "out/goals.txt")) // it is missing if the first step fails
	return string(printed), string(collected), err
}

func TestStepsPrintInTheirOrder(t *testing.T) {
	const table = `spec | first |       | sh -c 'sh await third && echo live'
impl | second | slow  | sh -c 'sh await third && echo goals reached: a 1/1'
impl | third  | quick | sh -c 'echo hidden && echo goal missed: b && : >third'
`
	output, goals, err := runSteps(t, table, "JOBS=3")
	require.NoError(t, err)
	assert.Regexp(t, `^live\nslow +ok\nquick +ok\n$`, output)
	assert.Equal(t, "goals reached: a 1/1\ngoal missed: b\n", goals)

	output, _, err = runSteps(t, table, "JOBS=3", "DETAILS=1")
	require.NoError(t, err)
	assert.Contains(t, output, "ok\nhidden\n")
}

func TestOnlyTheFirstFailedStepIsShown(t *testing.T) {
	const table = `spec | first |       | echo live
impl | second | fails | sh -c 'sleep 0.2; echo its cause; exit 1'
impl | third  | too   | sh -c 'echo another cause; exit 1'
impl | fourth | holds | echo
`
	for _, jobs := range []string{"JOBS=1", "JOBS=2", "JOBS=8"} {
		output, _, err := runSteps(t, table, jobs)
		assert.Error(t, err, jobs)
		assert.Regexp(t, `^live\nfails +FAILED\nits cause\n$`, output, jobs)
	}
}

// make check uses each core once. make test runs two packages on each, if the memory allows that.
func TestCheckAndTestHaveTheirOwnDefaultJobs(t *testing.T) {
	t.Setenv("MAKEFLAGS", "") // it has the JOBS of the make that runs this test
	t.Setenv("JOBS", "")
	require.NoError(t, os.Unsetenv("JOBS"))
	const table = "spec | first | | sh -c 'echo $GOMAXPROCS $OF_TESTS'\n"
	for memory, want := range map[string]string{"MEMORY=65536": "16 32\n", "MEMORY=4096": "16 4\n"} {
		output, _, err := runSteps(t, table, "CPUS=16", memory, "OF_TESTS=$(JOBS)")
		require.NoError(t, err)
		assert.Equal(t, want, output, memory)
	}
}

func TestNoStepRunsWithBadJobs(t *testing.T) {
	for _, jobs := range []string{"JOBS=", "JOBS=0", "JOBS=1.5", "JOBS=max"} {
		output, _, err := runSteps(t, "spec | first | | echo live\n", jobs)
		failure, ok := errors.AsType[*exec.ExitError](err)
		require.True(t, ok, jobs)
		assert.Contains(t, string(failure.Stderr), "must be a positive number", jobs)
		assert.Empty(t, output, jobs)
	}
}

// make check would pass without a step whose half is misspelt or whose command is missing, and without all that follows an operator of the shell.
func TestEachListedStepRunsWhole(t *testing.T) {
	table, err := os.ReadFile(filepath.Join(root, checksteps.File))
	require.NoError(t, err)
	step := regexp.MustCompile(`^(?:spec|impl) \| (\w+) +\|[^|]+\| [^|&;\s][^|&;]*\n$`)
	isTaken := map[string]bool{}
	for line := range strings.Lines(string(table)) {
		if line == "\n" || line[0] == '#' {
			continue
		}
		require.Regexp(t, step, line)
		name := step.FindStringSubmatch(line)[1]
		assert.False(t, isTaken[name], "two steps are named %s", name)
		isTaken[name] = true
	}
}

func TestInterruptedStepReportsBeforeMakeEnds(t *testing.T) {
	// With a handler here, make begins with the default action, even if the tests run in the background and ignore the signal.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	defer signal.Stop(signals)
	const table = `spec | first |       | sh -c 'sh await second; trap "" INT; kill -INT 0; sleep 0.3; echo its report >&2'
impl | second | quick | sh -c ': >second; exec sleep 10'
`
	_, _, err := runSteps(t, table, "JOBS=2")
	failure, ok := errors.AsType[*exec.ExitError](err)
	require.True(t, ok)
	assert.Regexp(t, `(?s)its report\n.*\*\*\*`, string(failure.Stderr))
}
