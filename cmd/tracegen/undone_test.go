package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

var (
	undoneSeeds = flag.Int("undone", 0, "run TestUndoneFixes with up to this many `seeds` for each fix")
	planted     = flag.Bool("planted", false, "run TestPlantedFaults")
)

// bug is a planted fault or an undone fix, with the edits that put it into the programs.
type bug struct {
	Name, What string
	// Commit is that of the fix.
	Commit string
	// Programs is the value of -programs.
	Programs string
	Edits    []struct{ File, Old, New string }
	// Missed is the reason why the simulation does not find the bug, or empty.
	Missed string
}

func readBugs(t *testing.T, path string) (bugs []bug) {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &bugs))
	return bugs
}

// build returns a tracegen with the bug.
func (f bug) build(t *testing.T) string {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	files, dir := overlay.Files{}, t.TempDir()
	for _, e := range f.Edits {
		require.NoError(t, files.Replace(root, e.File, e.Old, e.New))
	}
	list, err := files.Write(root, dir)
	require.NoError(t, err)
	program := filepath.Join(dir, "tracegen")
	out, err := exec.Command("go", "build", "-ldflags=-s -w", "-overlay", list, "-o", program, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

// TestUndoneFixes undoes each fix in turn, and simulates the programs until a run fails.
func TestUndoneFixes(t *testing.T) {
	if *undoneSeeds == 0 {
		t.Skip("needs -undone")
	}
	for _, f := range readBugs(t, "testdata/undone-fixes.json") {
		t.Run(f.Name, func(t *testing.T) {
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			program, out := f.build(t), t.TempDir()
			for seed := 1; seed <= *undoneSeeds; seed++ {
				run := exec.Command(program, "sim", "-programs", f.Programs, "-check", "-exact=false", "-seeds", fmt.Sprint(seed), "-out", out)
				output, err := run.CombinedOutput()
				if err == nil {
					continue
				}
				require.Equal(t, exitViolated, run.ProcessState.ExitCode(), "%s", output)
				failure, _, _ := bytes.Cut(output, []byte("\n"))
				t.Logf("%s", failure)
				return
			}
			t.Errorf("no run fails, although %s (%s)", f.What, f.Commit)
		})
	}
}

// TestPlantedFaults plants each fault in turn, and runs the simulation of make check, which must fail.
func TestPlantedFaults(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	command := regexp.MustCompile(`bin/tracegen (sim -programs .* -out out/check)\)`).FindSubmatch(makefile)
	require.NotNil(t, command, "the Makefile has no such step")
	for _, f := range readBugs(t, "testdata/planted-faults.json") {
		t.Run(f.Name, func(t *testing.T) {
			if !*planted {
				t.Skip("needs -planted")
			}
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			run := exec.Command(f.build(t), append(strings.Fields(string(command[1])), "-exact=false")...)
			run.Dir = t.TempDir()
			output, err := run.CombinedOutput()
			require.Error(t, err, "no run fails, although %s", f.What)
			require.Equal(t, exitViolated, run.ProcessState.ExitCode(), "%s", output)
			failure, _, _ := bytes.Cut(output, []byte("\nfiles: "))
			t.Logf("%s", failure)
		})
	}
}
