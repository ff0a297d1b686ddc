package main

import (
	"bytes"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/checksteps"
	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestPlantedFaults plants each fault in turn, and runs the simulations of make check, one of which must fail.
func TestPlantedFaults(t *testing.T) {
	steps, err := checksteps.OfImplementation("../..")
	require.NoError(t, err)
	steps = slices.DeleteFunc(steps, func(s checksteps.Step) bool { return !strings.HasPrefix(s.Command, "bin/tracegen sim -programs ") })
	require.NotEmpty(t, steps, "make check has no such step")
	for _, f := range planted.Read(t, "testdata/planted-faults.json") {
		t.Run(f.Name, func(t *testing.T) {
			testlevel.Require(t, testlevel.Release)
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			program := planted.Build(t, "cmd/tracegen", f.Sources(t))
			for _, step := range steps {
				run := exec.Command(program, append(strings.Fields(step.Command)[1:], "-exact=false")...)
				run.Dir = t.TempDir()
				output, err := run.CombinedOutput()
				if err == nil {
					continue
				}
				require.Equal(t, exitViolated, run.ProcessState.ExitCode(), "%s", output)
				failure, _, _ := bytes.Cut(output, []byte("\nfiles: "))
				t.Logf("%s", failure)
				return
			}
			t.Errorf("no run fails, although %s", f.What)
		})
	}
}
