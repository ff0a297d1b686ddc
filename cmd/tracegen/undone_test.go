package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

var undoneSeeds = flag.Int("undone", 300, "the most `runs` that TestUndoneFixes makes for each fix")

// chosenSeedRuns is the number of runs that a fault's FirstSeed gets. Outside the exact build, a seed fixes the faults but not
// the order of goroutines, and some orders hide the fault.
const chosenSeedRuns = 8

// seedsFor returns the seed of each run of the search for a fault.
func seedsFor(f planted.Fault) (seeds []int) {
	if f.FirstSeed > 0 {
		seeds = slices.Repeat([]int{f.FirstSeed}, min(chosenSeedRuns, *undoneSeeds))
	}
	for seed := f.FirstSeed + 1; len(seeds) < *undoneSeeds; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

// TestUndoneFixes undoes each fix in turn, and simulates the programs until a run fails.
func TestUndoneFixes(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "undone")
	var fixes []planted.Fault
	for _, file := range []string{"undone-fixes.json", "write-fixes.json", "library-fixes.json", "identity-fixes.json"} {
		fixes = append(fixes, planted.Read(t, "testdata/"+file)...)
	}
	for _, f := range fixes {
		t.Run(f.Name, func(t *testing.T) {
			if f.Missed != "" {
				t.Skip("missed: " + f.Missed)
			}
			program, out := planted.Build(t, "cmd/tracegen", f.Sources(t)), t.TempDir()
			for _, seed := range seedsFor(f) {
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
