// Package programs simulates kraftd and embedded nodes for tracegen sim -programs, and validates each run.
//
// [Runner.Run] performs a [Job] in a child process. A panic or a deadlock in a node then fails only that run, and
// every run begins with the same state of Go's runtime, which an exact build ([BuildExact]) needs to repeat it.
package programs

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/shared/shrink"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// Names lists the programs: kraftd, and package replicated with a machine in memory and with one on disk.
var Names = []string{"kraftd", "memory", "disk"}

// Discovery is kraftd with unformatted nodes and a second cluster. It runs only if it is named.
const Discovery = "discovery"

func isKraftd(program string) bool { return program == "kraftd" || program == Discovery }

// Job selects a run.
type Job struct {
	Program string
	Seed    uint64
	// Schedule selects one of the orders of goroutines that the seed has.
	Schedule uint64
	Voters   int // 0: by seed
	Duration time.Duration
	// KIPs is that of [simcluster.Config].
	KIPs []string
	// Hostile is that of [simcluster.Config].
	Hostile bool
	// Damage makes the run a damage trial.
	Damage bool
	// FailingCalls is that of [simcluster.Config].
	FailingCalls bool
	// Skip lists the numbers of the events to leave out.
	Skip sim.Ranges
	// Dir receives the log, the recordings, and the nodes' directories.
	Dir string
}

// Result describes a run.
type Result struct {
	Failure *simcluster.Failure // nil if it has passed
	Events  []simcluster.Event
	// Counts has the actions, excuses and checks by name.
	Counts         map[string]int
	Simulated, CPU time.Duration
}

// These are the files in a run's directory, beside its recordings.
const (
	LogFile    = "log.txt"
	resultFile = "result.json"
)

// jobVariable holds the job of a child, in JSON.
const jobVariable = "QUORATE_SIMULATED_JOB"

// Runner starts an executable whose main function begins with [ServeChild].
type Runner struct{ Executable string }

// Run performs a job. An error means that it could not, not that the run has failed.
func (r Runner) Run(job Job) (result Result, err error) {
	log, err := os.Create(filepath.Join(job.Dir, LogFile))
	if err != nil {
		return result, err
	}
	defer log.Close()
	encoded, _ := json.Marshal(job) // strings and numbers cannot fail
	child := exec.Command(r.Executable)
	child.Env = append(os.Environ(), jobVariable+"="+string(encoded), "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=2GiB",
		"GODEBUG=gcshrinkstackoff=1") // stacks would grow again after each collection
	child.Stdout, child.Stderr = log, log
	cpuLimit := spinLimit + job.Duration/20
	if job.Program == Starts { // it has up to thousands of runs
		cpuLimit *= 10
	}
	crashed := runWatched(child, cpuLimit)
	if child.ProcessState == nil || errors.Is(crashed, errNoVerdict) {
		return result, crashed
	}
	if interrupted(child.ProcessState) {
		return r.Run(job)
	}
	if crashed != nil {
		result.Failure = &simcluster.Failure{Kind: "crashed", Message: cmp.Or(crashReason(log.Name()), crashed.Error())}
	} else if encoded, err = os.ReadFile(filepath.Join(job.Dir, resultFile)); err == nil {
		err = json.Unmarshal(encoded, &result)
	}
	result.CPU = child.ProcessState.UserTime() + child.ProcessState.SystemTime()
	return result, err
}

// runWatched runs a child, and ends it if its virtual clock has stopped.
func runWatched(child *exec.Cmd, cpuLimit time.Duration) error {
	if err := child.Start(); err != nil {
		return err
	}
	done, hung := make(chan struct{}), make(chan error)
	go func() {
		err := watch(child.Process.Pid, cpuLimit, pollEvery, done)
		if err != nil && child.Process.Signal(syscall.SIGQUIT) != nil { // which prints the goroutines
			child.Process.Kill()
		}
		hung <- err
	}()
	err := child.Wait()
	close(done)
	if reason := <-hung; reason != nil && err != nil {
		return reason
	}
	return err
}

// interrupted reports whether an interrupt ended a child. That is only possible before it has begun its job.
func interrupted(child *os.ProcessState) bool {
	status := child.Sys().(syscall.WaitStatus)
	return status.Signaled() && (status.Signal() == syscall.SIGINT || status.Signal() == syscall.SIGTERM)
}

var crashLine = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

func crashReason(log string) string {
	text, _ := os.ReadFile(log) // without it, the exit status is the reason
	return string(crashLine.Find(text))
}

// Shrink leaves out events as long as the run fails in the same way, within a number of runs. It returns the smallest
// job that it has seen fail, and that result.
func (r Runner) Shrink(job Job, result Result, runs int) (Job, Result, error) {
	whole, events := job, result.Events
	var err error
	shrink.List(events, func(kept []simcluster.Event) bool {
		runs--
		if runs < 0 || err != nil {
			return false
		}
		smaller := whole
		for _, e := range events {
			if !slices.ContainsFunc(kept, func(k simcluster.Event) bool { return k.Number == e.Number }) {
				smaller.Skip = slices.Clone(smaller.Skip).With(int64(e.Number), int64(e.Number))
			}
		}
		var outcome Result
		outcome, _, err = r.Repeat(smaller)
		failsAlike := err == nil && outcome.Failure != nil && outcome.Failure.Kind == result.Failure.Kind
		if !failsAlike || len(outcome.Events) >= len(result.Events) {
			return false
		}
		job, result = smaller, outcome
		return true
	})
	return job, result, err
}

// Repeat is Run without leaving files. It also returns the log.
func (r Runner) Repeat(job Job) (result Result, log []byte, err error) {
	if job.Dir, err = os.MkdirTemp(job.Dir, "again"); err != nil {
		return result, nil, err
	}
	defer os.RemoveAll(job.Dir)
	if result, err = r.Run(job); err != nil {
		return result, nil, err
	}
	log, err = os.ReadFile(filepath.Join(job.Dir, LogFile))
	return result, log, err
}
