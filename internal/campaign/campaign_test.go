package campaign

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/command"
)

func seeds(t *testing.T, count, size uint64) []Job {
	s := &splitter{}
	require.NoError(t, s.add(Job{Kind: kindSim, Args: []string{"sim"}, First: 1, Count: count}, size, nil))
	return s.jobs
}

func TestAssigned(t *testing.T) {
	type env = map[string]string
	for _, c := range []struct {
		env   env
		tasks int
		want  string
	}{
		{nil, 0, "[0 1 2 3 4] false <nil>"},
		{env{"SLURM_ARRAY_TASK_ID": "3"}, 0, "[3] true <nil>"},
		{env{"JOB_COMPLETION_INDEX": "1"}, 2, "[1 3] true <nil>"},
		{env{"OMPI_COMM_WORLD_RANK": "1", "OMPI_COMM_WORLD_SIZE": "3"}, 0, "[1 4] true <nil>"},
		{env{"SLURM_PROCID": "2", "SLURM_STEP_NUM_TASKS": "3"}, 0, "[2] true <nil>"},
		{env{"SLURM_ARRAY_TASK_ID": "0", "PMI_RANK": "0", "PMI_SIZE": "2"}, 2, "[0 4] true <nil>"},
		{env{"SLURM_ARRAY_TASK_ID": "5"}, 0, "[] false index 5 is out of range: number the tasks from 0 to 4"},
	} {
		jobs, scheduled, err := Assigned(seeds(t, 5, 1), -1, c.tasks, func(name string) string { return c.env[name] })
		var indexes []int
		for _, j := range jobs {
			indexes = append(indexes, j.Index)
		}
		require.Equal(t, c.want, fmt.Sprint(indexes, scheduled, err))
	}
}

// An interrupted job resumes at its next seed, and its result equals that of an uninterrupted job.
func TestInterruptedJobKeepsItsWork(t *testing.T) {
	var ran []int
	run := func(dir, build string, jobs []Job, interruptAt int) *Report {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		tracegen := func(_ context.Context, args []string, stdout, _ io.Writer) (code int) {
			var first, last, steps int
			fmt.Sscanf(args[slices.Index(args, "-seeds")+1], "%d-%d", &first, &last)
			seed, failures := first, ""
			for ; seed <= last && code == 0; seed++ {
				if ran, steps = append(ran, seed), steps+seed; seed == 7 {
					code, failures = 1, `{"error": "seven", "repeat": "tracegen 7"}`
				} else if seed == interruptAt {
					cancel()
					code = 3
				}
			}
			fmt.Fprintf(stdout, `{"runs": %d, "steps": %d, "sometimes": {"a": %[2]d, "b": 0}, "failures": [%s]}`, seed-first, steps, failures)
			return code
		}
		r := Runner{Dir: dir, Programs: map[string]Program{"tracegen": tracegen}, Builds: map[string]string{"tracegen": build}, Log: io.Discard}
		require.NoError(t, r.Run(ctx, jobs))
		report, err := Merge(dir, seeds(t, 10, jobs[0].Count))
		require.NoError(t, err)
		return report
	}
	want := run(t.TempDir(), "one", seeds(t, 10, 10), 0)
	require.Equal(t, command.Violated, want.Verdict())

	dir, jobs := t.TempDir(), seeds(t, 10, 4)
	ran = nil
	partial := run(dir, "one", jobs, 6)
	require.Equal(t, []int{1, 2}, partial.Missing)
	require.EqualValues(t, 6, partial.Totals["simulated runs"])
	require.Equal(t, command.Limit, partial.Verdict())
	require.Equal(t, want.Findings, run(dir, "one", jobs, 0).Findings)
	require.Equal(t, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, ran)

	// A damaged result counts as missing, and results of different builds are not merged.
	require.NoError(t, os.WriteFile(resultPath(dir, &jobs[2]), []byte("{"), 0o644))
	mixed := run(dir, "two", jobs[:1], 0)
	require.Equal(t, []int{1, 2}, mixed.Missing)
	require.Equal(t, 1, mixed.Stale)
}
