package programs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/volumes"
)

// Volumes is kraftd and embedded nodes whose directories are emptied, unmounted and exchanged. It runs only if it is named.
const Volumes = "volumes"

const validatedRuns = "checked: recording of a run"

// ExpectedOfVolumes returns what a few dozen runs of [Volumes] reach.
func ExpectedOfVolumes() []string { return append(volumes.Expected(), validatedRuns) }

func (job Job) performVolumes() (Result, error) {
	if !IsExact { // a collection would reorder the goroutines
		debug.SetGCPercent(400)
	}
	run := volumes.Run(simcluster.Config{Seed: job.Seed, Schedule: job.Schedule, Voters: job.Voters, Production: true, Log: os.Stdout})
	var err error
	if run.Record {
		err = Validate(run, job.Dir, volumes.IsKraftd(job.Seed))
		run.Counts[validatedRuns]++
	}
	if run.Failure != nil {
		for _, n := range run.Nodes {
			err = errors.Join(err, export(filepath.Join(job.Dir, fmt.Sprint("disk-", n.ID)), n.Computer.Disk(), "/"))
		}
	}
	return Result{Failure: run.Failure, Counts: run.Counts, Simulated: run.Elapsed}, err
}
