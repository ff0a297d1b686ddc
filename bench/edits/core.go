package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

// replica is the core of the implementation. It is checked by its tests, the simulator, and trace validation of the
// simulator's runs.
var replica = subject{"core", "impl/core",
	[]string{"commit.go", "describe.go", "disk.go", "election.go", "fetch_follower.go", "fetch_leader.go", "leader.go", "log.go",
		"loss.go", "membership.go", "quorum.go", "reads.go", "replica.go", "requests.go", "roles.go", "snapshot_follower.go",
		"snapshot_leader.go", "snapshots.go", "times.go", "voters.go"},
	[]string{"event", "String", "State", "random"}}

// These are the fixed budgets for the replica: the number and length of the short `make simulate` runs, which
// alternate between static and changing voters, and the CPU limit in seconds for work that takes under 3 s without
// an edit.
const (
	simulated = 30
	short     = 3_000_000 // simulated microseconds during which faults are injected
	seconds   = 60
)

// The checks that can detect an edit of the replica, cheapest first.
const (
	byTest       = "a test"
	bySimulation = "the simulator"
	byTrace      = "the validator"
	bySteps      = "nobody, though runs differ"
	byNoRun      = "equivalent as far as these runs show"
)

var replicaWays = []string{byTest, bySimulation, byTrace, bySteps, byNoRun}

// replica runs the edits of the replica core, starting with the cheapest check.
func (r *run) replica(s *source) error {
	if err := r.build(s); err != nil {
		return err
	}
	tests, hash, err := r.compile(s.dir, ofTests...)
	if err != nil {
		return err
	}
	if v, err := r.test(tests, s.dir, 0, "-test.run=."); err != nil || v.By != "" {
		return fmt.Errorf("the tests of %s fail on the unedited source: %s %w", s.dir, v.What, err)
	}
	clean, err := do[[]string](r, "runs", job{Module: replica.module})
	if err != nil {
		return err
	}
	verdicts := make([]verdict, len(r.edits))
	for _, try := range []struct {
		name string
		by   func(edit int) (verdict, error)
	}{
		{"tests-" + hash, func(edit int) (verdict, error) { return r.test(tests, s.dir, edit, "-test.skip=^TestCluster") }},
		{"runs", func(edit int) (verdict, error) { return r.simulate(edit, clean) }},
		{"clusters-" + hash, func(edit int) (verdict, error) { return r.test(tests, s.dir, edit, "-test.run=^TestCluster") }},
	} {
		err := r.each(len(r.edits), func(i int) error {
			was := verdicts[i]
			if was.noticed() {
				return nil
			}
			v, err := cached(r, fmt.Sprint(try.name, "-", i+1), func() (verdict, error) { return try.by(i + 1) })
			v.Seconds += was.Seconds
			if v.By == "" {
				v.By, v.What, v.Model = was.By, was.What, was.Model
			}
			verdicts[i] = v
			return err
		})
		if err != nil {
			return err
		}
	}
	fmt.Printf("\n| | edits | %s | seconds |\n|---|---:|%s---:|\n", strings.Join(replicaWays, " | "), strings.Repeat("---:|", len(replicaWays)))
	printRow(s.dir, verdicts, replicaWays)
	return writeList(listOf(replica), r.edits, verdicts)
}

// limited returns a command with resource limits, because an edit may make the program loop forever or exhaust
// memory. Any error other than an exit status is a failure of this tool.
func limited(program string, args ...string) *exec.Cmd {
	script := fmt.Sprintf(`ulimit -t %d && ulimit -v 4000000 && exec "$0" "$@"`, seconds)
	return exec.Command("sh", append([]string{"-c", script, program}, args...)...)
}

// failed reports whether a program failed on its own or hit its limits. A program that was killed externally gives
// no result for the edit.
func failed(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, _ := exit.Sys().(syscall.WaitStatus)
	by := status.Signal()
	return by != syscall.SIGINT && by != syscall.SIGTERM && by != syscall.SIGHUP
}

// ofTests holds the go command's arguments for building a test binary.
var ofTests = []string{"test", "-c", "-vet=off"}

// test runs the package's tests with an edit enabled. The verdict's By field is empty if they pass.
func (r *run) test(tests, dir string, edit int, which string) (verdict, error) {
	cmd := limited(tests, which, "-test.failfast", "-test.timeout=0")
	cmd.Dir = dir
	return underEdit(cmd, edit)
}

// underEdit runs a program with an edit enabled. The verdict's By field is empty if the program succeeds.
func underEdit(cmd *exec.Cmd, edit int) (v verdict, err error) {
	cmd.Env = append(os.Environ(), fmt.Sprint(on.Variable, "=", edit), "GOGC=500")
	cmd.Env = append(cmd.Env, "TESTLEVEL=merge") // the quick level skips most of the walk
	out, err := cmd.CombinedOutput()
	v.Seconds = cpu(cmd)
	if failed(err) {
		v.By, err = byTest, nil
		for line := range strings.Lines(string(out)) {
			if name, ok := strings.CutPrefix(line, "--- FAIL: "); ok {
				v.What, _, _ = strings.Cut(name, " ")
				break
			}
		}
	}
	return v, err
}

func cpu(cmd *exec.Cmd) float64 {
	if cmd.ProcessState == nil {
		return 0
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// simulate runs the simulations with an edit enabled, in a separate process.
func (r *run) simulate(edit int, clean []string) (v verdict, err error) {
	in, err := json.Marshal(job{Module: replica.module, Edit: edit, Runs: clean})
	if err != nil {
		return v, err
	}
	cmd := limited(r.program, "child")
	cmd.Stdin, cmd.Env = bytes.NewReader(in), append(os.Environ(), "GOGC=500")
	out, err := cmd.Output()
	if failed(err) {
		v.By, v.What, err = bySimulation, "does not end", nil
	} else if err == nil {
		err = json.Unmarshal(out, &v)
	}
	v.Seconds = cpu(cmd)
	return v, err
}

// runOf returns the configuration of run i of `make simulate`.
func runOf(i int) sim.Config {
	return sim.Config{Seed: uint64(i/2 + 1), Duration: short, Snapshots: true, Pauses: true, Members: i%2 == 1}
}

// runs records the simulations of the unedited source, or checks an edit against those recordings.
func (j *job) runs() (any, error) {
	on.Edit = j.Edit
	var sums []string
	for i := range simulated {
		h := sha256.New()
		err := record(runOf(i), h, nil)
		switch {
		case err != nil && j.Edit == 0:
			return nil, err
		case err != nil:
			what, _, _ := strings.Cut(err.Error(), "\n")
			return verdict{By: bySimulation, What: what}, nil
		}
		sums = append(sums, fmt.Sprintf("%x", h.Sum(nil)))
	}
	if j.Edit == 0 {
		return sums, nil
	}
	v := verdict{By: byNoRun}
	for i, sum := range sums {
		if sum == j.Runs[i] {
			continue
		}
		v.By, v.Model = bySteps, cmp.Or(v.Model, fmt.Sprintf("run %d", i))
		if why, err := validate(runOf(i)); err != nil || why != "" {
			return verdict{By: byTrace, What: why}, err
		}
	}
	return v, nil
}

// record performs a run and writes its events and client results.
func record(cfg sim.Config, w io.Writer, keep func(*event.Event)) error {
	var buf []byte
	operation := func(op sim.Operation) error {
		_, err := fmt.Fprintf(w, "%+v\n", op)
		return err
	}
	_, err := sim.Run(cfg, sim.Sinks{Invoke: operation, Return: operation, Event: func(e *event.Event) error {
		if keep != nil {
			keep(e)
			return nil
		}
		buf = append(event.AppendJSON(buf[:0], e), '\n')
		_, err := w.Write(buf)
		return err
	}})
	return err
}

// validate validates the trace of a run and returns the rejection, if any.
func validate(cfg sim.Config) (string, error) {
	setup, err := cfg.Setup()
	if err != nil {
		return "", err
	}
	run := &traces.Run{PreVote: traces.PreVote{All: setup.PreVote}}
	if cfg.Members {
		run.KRaftVersion = 1
	}
	events := make([][]event.Event, setup.Voters+setup.Observers)
	for i := range events {
		id := int32(i + 1)
		run.Nodes = append(run.Nodes, traces.RunNode{ID: id, Dir: cfg.Directory(core.ReplicaID(id)).String()})
		if i < setup.Voters {
			run.Voters = append(run.Voters, id)
		} else {
			run.Observers = append(run.Observers, id)
		}
	}
	if err := record(cfg, io.Discard, func(e *event.Event) { events[e.Node.ID-1] = append(events[e.Node.ID-1], *e) }); err != nil {
		return "", err
	}
	var inputs []traces.Input
	for i, list := range events {
		if len(list) > 0 {
			inputs = append(inputs, traces.Events(fmt.Sprintf("node-%d", i+1), list))
		}
	}
	res, err := traces.Validate(inputs, traces.Options{Run: run})
	var malformed *traces.MalformedError
	switch {
	case errors.As(err, &malformed):
		return err.Error(), nil
	case err != nil || res.Verdict == traces.Accepted:
		return "", err
	}
	what, _, _ := strings.Cut(res.Rejection.Text(), "\n")
	return cmp.Or(what, fmt.Sprint(res.Verdict)), nil
}
