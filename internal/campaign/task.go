package campaign

// This file finds the jobs that a scheduler has assigned to this process.

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/checker/command"
)

// Assigned returns the jobs of this process, and reports whether a scheduler has assigned them.
//
// Task i of a Slurm array or a Kubernetes indexed Job runs job i. If tasks is not 0, it also runs jobs i+tasks,
// i+2*tasks and so on. A non-negative index overrides the scheduler's index. The ranks of mpiexec or srun share the
// jobs of their task.
func Assigned(jobs []Job, index, tasks int, getenv func(string) string) (mine []Job, scheduled bool, err error) {
	for _, name := range []string{"SLURM_ARRAY_TASK_ID", "JOB_COMPLETION_INDEX"} {
		if text := getenv(name); text != "" && index < 0 {
			if index, err = strconv.Atoi(text); err != nil || index < 0 {
				return nil, false, fmt.Errorf("%s=%s: want a non-negative number", name, text)
			}
		}
	}
	switch {
	case index < 0 && tasks > 0:
		return nil, false, fmt.Errorf("-tasks %d needs an index: run it in a job array or an indexed Job, or pass -index", tasks)
	case index < 0:
	case tasks == 0 && index < len(jobs):
		jobs = jobs[index : index+1]
	case index < tasks:
		jobs = every(jobs, index, tasks)
	default:
		if tasks == 0 {
			tasks = len(jobs)
		}
		return nil, false, fmt.Errorf("index %d is out of range: number the tasks from 0 to %d", index, tasks-1)
	}
	rank, size := command.MPIRank(getenv)
	if n, err := strconv.Atoi(getenv("SLURM_STEP_NUM_TASKS")); size == 1 && err == nil { // srun without MPI
		if i, err := strconv.Atoi(getenv("SLURM_PROCID")); err == nil && 0 <= i && i < n {
			rank, size = i, n
		}
	}
	return every(jobs, rank, size), index >= 0 || size > 1, nil
}

func every(jobs []Job, first, step int) (some []Job) {
	for i := first; i < len(jobs); i += step {
		some = append(some, jobs[i])
	}
	return some
}
