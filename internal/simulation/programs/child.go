package programs

// This file performs the jobs of a Runner, in a process of their own.

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/traces/history"
)

// fetchTimeout is the default of a node.
const fetchTimeout = 2 * time.Second

// unusualEvery selects the seeds with which kraftd has a fetch timeout far from the default. It is coprime to the other
// periods of the seeds.
const unusualEvery = 19

// unit returns the fetch timeout of a job. The timeouts of elections and requests follow it, but those of brokers do not.
func (job Job) unit() time.Duration {
	switch {
	case job.Program != "kraftd" || job.Damage || job.Seed%unusualEvery != 0:
		return fetchTimeout
	case job.Hostile || job.Seed%2 == 0: // a hostile run needs at least the default
		return 10 * fetchTimeout
	}
	return fetchTimeout / 5
}

// ServeChild performs a job and exits, if a [Runner] has started this process. Otherwise it returns at once.
func ServeChild() {
	encoded := os.Getenv(jobVariable)
	if encoded == "" {
		return
	}
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // the parent gets them too, and waits for its runs
	var job Job
	err := json.Unmarshal([]byte(encoded), &job)
	if err == nil {
		err = job.serve()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "fatal error:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// program is a simulated program whose clients leave a history.
type program interface {
	simcluster.Program
	// History returns one for each era, or one for all if a recovery loses nothing.
	History() []history.Objects
}

// serve performs the job, and writes its result.
func (job Job) serve() error {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], job.Seed)
	crand.Reader = &seededReader{source: rand.NewChaCha8(key)}
	perform := job.perform
	switch job.Program {
	case Starts, Settings:
		perform = job.performStarts
	case Volumes, Returns:
		perform = job.performVolumes
	}
	result, err := perform()
	if err != nil {
		return err
	}
	encoded, _ := json.Marshal(result)
	return os.WriteFile(filepath.Join(job.Dir, resultFile), encoded, 0o644)
}

func (job Job) perform() (Result, error) {
	var p program
	var script func()
	switch job.Program {
	case "kraftd":
		p = new(controllers.Program)
	case Discovery:
		k := &controllers.Program{Discovery: true}
		p, script = k, k.AddNewcomers
	default:
		p = checksumProgram(job)
	}
	unit := job.unit()
	duration := max(job.Duration, job.Duration*(unit/fetchTimeout)) // so that a long timeout has as many faults
	run := simcluster.Run(simcluster.Config{
		Hostile: job.Hostile && !job.Damage && script == nil, Schedule: job.Schedule, KIPs: job.KIPs, FailingCalls: job.FailingCalls,
		Seed: job.Seed, Voters: job.Voters, Unit: unit, Duration: duration, Operator: script == nil, Script: script,
		DamageTrial: job.Damage, BoundLatency: !job.Damage && script == nil, Production: true, Record: true, Log: os.Stdout,
		Omit: func(e simcluster.Event) bool {
			return slices.ContainsFunc(job.Skip, func(r sim.Range) bool { return r.First <= int64(e.Number) && int64(e.Number) <= r.Last })
		},
	}, soleProgram{p})
	debug.SetGCPercent(400)
	err := job.validate(run, p)
	return Result{Failure: run.Failure, Events: run.Performed, Counts: run.Counts, Simulated: run.Elapsed}, err
}

// seededReader replaces the system's randomness, so that a seed determines the ids of directories and topics.
type seededReader struct {
	mu     sync.Mutex
	source *rand.ChaCha8
}

func (r *seededReader) Read(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.source.Read(b)
}

// soleProgram is a program that has its process to itself, with the default logger and the garbage collector.
type soleProgram struct{ simcluster.Program }

// collectEvery is the simulated time between collections. The collector would otherwise run at moments that depend on
// real time, and reorder the goroutines. With large values, reusing memory sooner saves more than the collections cost.
const collectEvery, collectLargeEvery = 15 * time.Second, 3 * time.Second

func (p soleProgram) Begin(c *simcluster.Cluster) []simcluster.Action {
	c.TakeDefaultLogger()
	c.ShiftSchedule()
	countPaths(c, p.Program)
	every := collectEvery
	if c.Large {
		every = collectLargeEvery
	}
	c.Go(func() {
		for {
			c.Sleep(every)
			c.Call(0, func(context.Context) error {
				synctest.Wait()
				runtime.GC()
				return nil
			})
		}
	})
	return p.Program.Begin(c)
}
