package campaign

// This file runs jobs, and skips those that are finished.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/report"
)

// Runner runs jobs, and writes their results to a directory.
type Runner struct {
	Dir string
	// Programs holds quorate and, if a job needs it, tracegen. Builds holds their SHA-256 hashes.
	Programs map[string]Program
	Builds   map[string]string
	Log      io.Writer
}

// NeedsTracegen reports whether any of the jobs runs the simulator.
func NeedsTracegen(jobs []Job) bool {
	return slices.ContainsFunc(jobs, func(j Job) bool { return j.Kind == kindSim })
}

// Run runs the jobs that this build has not finished yet, until the context ends. If one job cannot be started, the
// others still run.
func (r *Runner) Run(ctx context.Context, jobs []Job) (err error) {
	if err := os.MkdirAll(r.Dir, 0o755); err != nil {
		return err
	}
	for i := 0; i < len(jobs) && ctx.Err() == nil; i++ {
		j := &jobs[i]
		outcome, failed := r.runJob(ctx, j)
		if failed != nil {
			outcome, err = "could not be run", errors.Join(err, fmt.Errorf("job %d: %w", j.Index, failed))
		}
		fmt.Fprintf(r.Log, "job %d: %s: %s\n", j.Index, Shell(j.Command(0)), outcome)
	}
	return err
}

func (r *Runner) runJob(ctx context.Context, j *Job) (outcome string, err error) {
	program := j.Command(0)[0]
	build := map[string]string{"quorate": r.Builds["quorate"], program: r.Builds[program]}
	res, err := load(r.Dir, j)
	if err != nil {
		return "", err
	}
	checkpoint := strings.TrimSuffix(resultPath(r.Dir, j), ".json") + ".checkpoint"
	if res == nil || !maps.Equal(res.Build, build) {
		// The empty result records which build and job a checkpoint belongs to.
		res = &result{Job: *j, Build: build, Findings: newFindings()}
		if err := os.RemoveAll(checkpoint); err != nil {
			return "", err
		}
		if err := res.save(r.Dir); err != nil {
			return "", err
		}
	} else if res.Finished {
		return "finished before", nil
	}
	for !res.Finished && ctx.Err() == nil {
		if err := r.advance(ctx, res, checkpoint); err != nil {
			return "", err
		}
		if err := res.save(r.Dir); err != nil {
			return "", err
		}
	}
	switch {
	case !res.Finished:
		return "interrupted", nil
	case len(res.Failures) > 0:
		outcome = "FAILED"
	case len(res.Inconclusive) > 0:
		outcome = "inconclusive"
	}
	return cmp.Or(outcome, "ok"), os.RemoveAll(checkpoint)
}

// advance runs a job's command once, and adds what it reports to the result.
func (r *Runner) advance(ctx context.Context, res *result, checkpoint string) error {
	j := &res.Job
	line := j.Command(res.Done)
	args, read := append(line[1:], "-json"), res.addMutation
	switch j.Kind {
	case kindSim: // before the plan's flags, which may override them
		args, read = slices.Insert(args, 1, "-parallel", fmt.Sprint(runtime.GOMAXPROCS(0)), "-shrink", "0", "-no-events", "-out", r.Dir), res.addSim
	case kindWalks:
		read = res.addWalks
	case kindCheck:
		args, read = append(args, "-mpi=false", "-checkpoint", checkpoint), res.addCheck
		if checker.HasCheckpoint(checkpoint) {
			args = append(args, "-resume", checkpoint)
		}
	}
	var stdout, stderr bytes.Buffer
	code := r.Programs[line[0]](ctx, args, &stdout, &stderr)
	if j.Kind == kindCheck && strings.Contains(stderr.String(), report.ErrBeyondSets.Error()) { // such a job begins again after an interruption
		stderr.Reset()
		code = r.Programs[line[0]](ctx, args[:slices.Index(args, "-checkpoint")], &stdout, &stderr)
	}
	if code == 0 || code == 1 || code == 3 {
		if err := read(json.NewDecoder(&stdout), code); err == nil {
			return nil
		}
	}
	if ctx.Err() != nil { // the signal came before the program had anything to report
		return nil
	}
	return fmt.Errorf("%s exited with %d and no result: %s", Shell(line), code, strings.TrimSpace(stderr.String()))
}

var errNoProgress = errors.New("nothing was run")

func (r *result) addSim(d *json.Decoder, _ int) error {
	var out struct {
		Runs, Steps, Events uint64
		Sometimes, Reached  map[string]uint64
		Failures            []struct{ Error, Repeat string }
	}
	if err := d.Decode(&out); err != nil || out.Runs == 0 {
		return cmp.Or(err, errNoProgress)
	}
	r.add(&Findings{
		Totals:   map[string]uint64{"simulated runs": out.Runs, "simulated steps": out.Steps, "validated events": out.Events},
		Coverage: map[string]map[string]uint64{"simulator: rare events": out.Sometimes, "simulator: goals of the specification": out.Reached},
	})
	for _, f := range out.Failures {
		what, _, _ := strings.Cut(f.Error, "\n")
		repeat := strings.NewReplacer(" -no-events=true", "", "-out DIR", "-out failed").Replace(f.Repeat)
		r.Failures = append(r.Failures, Failure{what, repeat})
	}
	r.Done += out.Runs
	r.Finished = r.Done == r.Job.Count
	return nil
}

// search is the JSON output of check and simulate.
type search struct {
	Module, Status, Vacuity     string
	LimitedBy                   string `json:"limited_by"`
	Distinct, Behaviours, Steps uint64
	Actions                     []report.ActionCount
	Properties                  []struct{ Name, Kind, Verdict string }
	Violations                  []struct {
		Property, Clause string
		Behaviour        uint64
	}
}

// coverSearch counts 1 for each action and goal that a search reached. The real counts would depend on where the
// search was interrupted.
func (r *result) coverSearch(s *search) {
	mark := func(group, name string, reached bool) {
		r.cover(group, name, 0)
		if reached {
			r.Coverage[group][name] = 1
		}
	}
	for _, a := range s.Actions {
		mark(s.Module+": actions", a.Name, a.Taken())
	}
	for _, p := range s.Properties {
		if p.Kind == "sometimes" {
			mark(s.Module+": goals", p.Name, p.Verdict == "reached")
		}
	}
}

func (r *result) addWalks(d *json.Decoder, code int) error {
	var s search
	if err := d.Decode(&s); err != nil || s.Behaviours == 0 && code == 3 {
		return cmp.Or(err, errNoProgress)
	}
	r.coverSearch(&s)
	r.add(&Findings{Totals: map[string]uint64{"random walks": s.Behaviours, "steps of random walks": s.Steps}})
	for _, v := range s.Violations {
		repeat := slices.Concat([]string{"quorate"}, r.Job.Args, []string{"-behaviour", fmt.Sprint(v.Behaviour)})
		r.Failures = append(r.Failures, Failure{cmp.Or(v.Clause, v.Property) + " is violated", Shell(repeat)})
	}
	if code == 1 && len(s.Violations) == 0 {
		r.Failures = append(r.Failures, Failure{s.Vacuity, Shell(r.Job.Command(0))})
	}
	r.Done += s.Behaviours
	r.Finished = code != 3 || r.Done == r.Job.Count
	return nil
}

func (r *result) addCheck(d *json.Decoder, code int) error {
	var s search
	if err := d.Decode(&s); err != nil || code == 3 && s.LimitedBy == "canceled" {
		return cmp.Or(err, errNoProgress)
	}
	r.coverSearch(&s)
	r.Finished, r.Totals["models"], r.Totals["states of models"] = true, 1, s.Distinct
	switch repeat := Shell(r.Job.Command(0)); {
	case code == 3:
		r.Inconclusive = []Failure{{"the limit on " + s.LimitedBy + " was reached", repeat}}
	case code == 1 && len(s.Violations) > 0:
		r.Failures = []Failure{{cmp.Or(s.Violations[0].Clause, s.Violations[0].Property) + " is violated", repeat}}
	case code == 1:
		r.Failures = []Failure{{cmp.Or(s.Vacuity, "the result is not as pinned or expected"), repeat}}
	}
	return nil
}

func (r *result) addMutation(_ *json.Decoder, code int) error {
	if code == 3 {
		return errNoProgress
	}
	r.Finished, r.Totals["mutations"] = true, 1
	if code == 1 {
		r.Failures = []Failure{{"the mutation is not caught as pinned", Shell(r.Job.Command(0))}}
	}
	return nil
}
