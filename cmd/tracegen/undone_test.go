package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/overlay"
)

var undoneSeeds = flag.Int("undone", 0, "run TestUndoneFixes with up to this many `seeds` for each fix")

// undoneFix is a bug fix, with the edits that bring its bug back.
type undoneFix struct {
	Name, Commit, What string
	// Programs is the value of -programs.
	Programs string
	Edits    []struct{ File, Old, New string }
	// Missed is the reason why the simulation does not find the bug, or empty.
	Missed string
}

// build returns a tracegen with the bug.
func (f undoneFix) build(t *testing.T) string {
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
	text, err := os.ReadFile("testdata/undone-fixes.json")
	require.NoError(t, err)
	var fixes []undoneFix
	require.NoError(t, json.Unmarshal(text, &fixes))
	for _, f := range fixes {
		t.Run(f.Name, func(t *testing.T) {
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			program, out := f.build(t), t.TempDir()
			for seed := 1; seed <= *undoneSeeds; seed++ {
				run := exec.Command(program, "sim", "-programs", f.Programs, "-check", "-shrink", "0", "-seeds", fmt.Sprint(seed), "-out", out)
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
