package programs

// This file runs the schedules of package volumes, and names what they must reach.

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

// Returns is nodes that come to their cluster with a lost or restored disk, late, or with a machine that has data. It too runs only
// if it is named.
const Returns = "returns"

const validatedRuns = "checked: recording of a run"

// ExpectedOfVolumes returns what a few dozen runs of [Volumes] reach.
func ExpectedOfVolumes() []string { return append(volumes.Expected(), validatedRuns) }

// ExpectedOfReturns returns what a dozen runs of [Returns] reach.
func ExpectedOfReturns() []string { return append(volumes.ExpectedOfReturns(), validatedRuns) }

func (job Job) performVolumes() (Result, error) {
	if !IsExact { // a collection would reorder the goroutines
		debug.SetGCPercent(400)
	}
	perform := func(cfg simcluster.Config) (*simcluster.Cluster, bool) {
		return volumes.Run(cfg), volumes.IsKraftd(cfg.Seed)
	}
	if job.Program == Returns {
		perform = volumes.RunReturn
	}
	run, isKraftd := perform(simcluster.Config{Seed: job.Seed, Schedule: job.Schedule, Voters: job.Voters, KIPs: job.KIPs, Production: true, Log: os.Stdout})
	var err error
	if run.Record {
		err = Validate(run, job.Dir, isKraftd)
		run.Counts[validatedRuns]++
	}
	if run.Failure != nil {
		for _, n := range run.Nodes {
			err = errors.Join(err, export(filepath.Join(job.Dir, fmt.Sprint("disk-", n.ID)), n.Computer.Disk(), "/"))
		}
	}
	return Result{Failure: run.Failure, Counts: run.Counts, Simulated: run.Elapsed}, err
}
