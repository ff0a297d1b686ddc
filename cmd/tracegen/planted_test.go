package main

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestPlantedFaults plants each fault in turn, and runs the simulations of make check, one of which must fail.
func TestPlantedFaults(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	commands := regexp.MustCompile(`bin/tracegen (sim -programs .* -out out/check[/a-z]*)\)`).FindAllSubmatch(makefile, -1)
	require.NotEmpty(t, commands, "the Makefile has no such step")
	for _, f := range planted.Read(t, "testdata/planted-faults.json") {
		t.Run(f.Name, func(t *testing.T) {
			testlevel.Require(t, testlevel.Release)
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			program := planted.Build(t, "cmd/tracegen", f.Sources(t))
			for _, command := range commands {
				run := exec.Command(program, append(strings.Fields(string(command[1])), "-exact=false")...)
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
