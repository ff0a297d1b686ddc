package programs

// This file runs and validates the trials of package starts.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/starts"
	"github.com/quorate/quorate/traces"
)

// Starts is kraftd on the disks of the models, and under enumerated interruptions. It runs only if it is named.
const Starts = "starts"

// Settings is kraftd without faults, with drawn settings. It runs only if it is named.
const Settings = "settings"

const interruptions, missedPoints = "action: interruption", "excuse: a point of interruption did not recur"

// performStarts runs and validates trials, up to the first that fails. It leaves the log and the recording of that one.
func (job Job) performStarts() (Result, error) {
	debug.SetGCPercent(400)
	result := Result{Counts: map[string]int{}}
	dir := filepath.Join(job.Dir, simcluster.TraceDir(0))
	trials := starts.Trials
	if job.Program == Settings {
		trials = starts.Settings
	}
	for t := range trials(job.Seed, job.KIPs...) {
		rejection, err := validateTrial(t, dir, result.Counts)
		if err != nil {
			return result, err
		}
		failure := joinFailures(t.Failure, rejection)
		result.Counts["checked: "+t.Group]++
		for _, goal := range starts.SettingsGoals() {
			if n := t.Counts[goal]; n > 0 {
				result.Counts[goal] += n
			}
		}
		if t.Interrupted {
			result.Counts[interruptions]++
		} else if t.Missed() {
			result.Counts[missedPoints]++
		}
		if failure != nil {
			failure.Message = fmt.Sprintf("%s, %s: %s", t.Group, t.Name, failure.Message)
			result.Failure = failure
			_, err := os.Stdout.Write(t.Log.Bytes())
			return result, err
		}
	}
	if missed := result.Counts[missedPoints]; 10*missed > result.Counts[interruptions] {
		result.Failure = &simcluster.Failure{Kind: "differs", Message: fmt.Sprintf("%d interruptions did not happen", missed)}
	}
	return result, nil
}

// validateTrial replaces a directory by the recordings of a trial, and checks them.
func validateTrial(t *starts.Trial, dir string, counts map[string]int) (*simcluster.Failure, error) {
	if err := errors.Join(os.RemoveAll(dir), export(dir, t.World.Shared, starts.RecordingDir)); err != nil {
		return nil, err
	}
	if recorded, _ := os.ReadDir(dir); len(recorded) == 0 { // a node that cannot repair its directory records nothing
		return nil, nil
	}
	return checkRecording(dir, traces.Options{}, t.Failure != nil, counts), nil
}
