package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A campaign can be run in parts, and names the jobs that are missing. It then does only those, and prints a command that
// repeats each failure.
func TestCampaign(t *testing.T) {
	// This plan has five jobs, of which the check without a guard fails.
	const plan = `
[[walks]]
model = "commit"
behaviours = 30
per_job = 20
[[check]]
models = ["singl*"]
[[check]]
models = ["election"]
flags = ["-drop-guard", "BecomeLeader.HasMajority"]
[[mutations]]
ids = ["vote-twic*"]
`
	t.Chdir(t.TempDir())
	asOnWindows := "\uFEFF" + strings.ReplaceAll(plan, "\n", "\r\n") // with a byte order mark
	require.NoError(t, os.WriteFile("plan.toml", []byte(asOnWindows), 0o644))

	// A pod of an indexed job in Kubernetes runs only the job with its index. The report then has no verdict.
	t.Setenv("JOB_COMPLETION_INDEX", "3")
	code, _, stderr := quorate("campaign", "run", "plan.toml")
	require.Zero(t, code, stderr)
	code, stdout, _ := quorate("campaign", "report", "plan.toml")
	require.Equal(t, 3, code)
	require.Contains(t, stdout, "missing: 0-2,4")

	// Without an index, it runs all the others.
	t.Setenv("JOB_COMPLETION_INDEX", "")
	code, stdout, stderr = quorate("campaign", "run", "plan.toml")
	require.Equal(t, 1, code, stderr)
	require.Equal(t, 1, strings.Count(stderr, "finished before"))
	require.Contains(t, stdout, " 30 random walks")

	// The printed command finds the violation again, and finished jobs leave no checkpoint.
	_, repeat, _ := strings.Cut(stdout, "FAILED: ElectionSafety is violated\n  quorate ")
	code, stdout, _ = quorate(strings.Fields(strings.Split(repeat, "\n")[0])...)
	require.Equal(t, 1, code)
	require.Contains(t, stdout, "counterexample to ElectionSafety")
	left, _ := filepath.Glob("campaign/*.checkpoint")
	require.Empty(t, left)
}

// A wrong plan is refused before any job runs, with a message that names the mistake.
func TestBadPlans(t *testing.T) {
	t.Chdir(t.TempDir())
	for plan, want := range map[string]string{
		"":                                 "has no job",
		"[[sim]]\nseed = 1":                "plan.toml:2: unknown key sim.seed",
		"[[sim]]\nseeds = '9-1'":           "want numbers and ranges",
		"[[sim]]\nseeds = '1-99999999999'": "raise per_job",
		"[[check]]\nmodels = ['comit']":    `"commit"`,
		"[[check]]\nmodels = ['commit']\nflags = ['--resume=x']": "not allowed",
		"[[mutations]]": "names no mutation",
		"[[check]]\nmodels = ['commit']\nflags = ['-set', 'x=1']": "unknown constant",
		"[\x00":                   "save it as UTF-8",
		"\xff\xfex\x00=\x001\x00": "unknown key x", // UTF-16 with a byte order mark is decoded
	} {
		require.NoError(t, os.WriteFile("plan.toml", []byte(plan), 0o644))
		code, _, stderr := quorate("campaign", "run", "plan.toml")
		require.Equal(t, exitUsage, code, plan)
		require.Contains(t, stderr, want)
	}
}

// Without MPI in the build, ranks must not each repeat the search.
func TestRanksWithoutMPI(t *testing.T) {
	t.Setenv("PMI_RANK", "0")
	t.Setenv("PMI_SIZE", "2")
	code, _, stderr := quorate("check", "-model", "single")
	require.Equal(t, exitUsage, code)
	require.Contains(t, stderr, "-tags mpi")
	code, _, stderr = quorate("check", "-model", "single", "-mpi=false")
	require.Zero(t, code, stderr)
}

// A search that has stopped at a limit resumes with the symmetry of its checkpoint, although the flag is not repeated.
func TestResumeKeepsSymmetry(t *testing.T) {
	dir := t.TempDir()
	code, _, _ := quorate("check", "-model", "commit", "-symmetry", "-max-depth", "5", "-checkpoint", dir)
	require.Equal(t, 3, code)
	code, stdout, stderr := quorate("check", "-model", "commit", "-resume", dir)
	require.Zero(t, code, stderr)
	require.Contains(t, stdout, "up to symmetry")
}
