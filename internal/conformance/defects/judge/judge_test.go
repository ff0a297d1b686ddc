// Package judge contains only tests. They run with each defect, trying seeds until the checks detect it. See
// package defects.
package judge

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/conformance/defects"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/history"
)

var (
	last = flag.Uint64("judge.seeds", 5, "the last seed")
	more = flag.Uint64("judge.more", 0, "number of seeds to run after the first finding, for the checks that have found nothing")
	out  = flag.String("judge.out", "", "file to write the report to, as JSON; findings then do not fail the test")
)

// TestSeeds applies each check separately to simulated runs.
func TestSeeds(t *testing.T) {
	var r defects.Report
	first := uint64(0)
	for seed := uint64(1); seed <= *last; seed++ {
		r.Seeds = seed
		if err := judge(&r, seed); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(r.Found) > 0 && first == 0 {
			first = seed
		}
		if err := r.Write(*out); err != nil {
			t.Fatal(err)
		}
		if first > 0 && enough(&r, seed-first) {
			break
		}
	}
	if *out == "" {
		for _, f := range r.Found {
			t.Errorf("seed %d: %s: %s", f.Seed, f.By, f.What)
		}
	}
}

// enough reports whether enough seeds have run since the first finding. The history check gets fewer seeds, because
// most defects do not show in the history.
func enough(r *defects.Report, since uint64) bool {
	if r.By(defects.Simulation) == nil || r.By(defects.Trace) == nil {
		return since >= *more
	}
	return r.By(defects.History) != nil || since >= *more/6
}

// judge runs a seed. A run stops at a violated property, so it is repeated with the simulator's checks disabled to
// give the other checks the whole run.
func judge(r *defects.Report, seed uint64) error {
	if r.By(defects.Simulation) == nil {
		broken, err := run(r, seed, false)
		if err != nil || !broken {
			return err
		}
	}
	_, err := run(r, seed, true)
	return err
}

// run performs one run and applies every check to it. broken reports that the run stopped early at a violated
// cluster property.
func run(r *defects.Report, seed uint64, blind bool) (broken bool, err error) {
	cfg := sim.Config{Seed: seed, Snapshots: seed%2 == 0} // half of the runs take no snapshots
	setup, err := cfg.Setup()
	if err != nil {
		return false, err
	}
	if blind {
		os.Setenv(defects.Blind, "1")
		defer os.Unsetenv(defects.Blind)
	}
	rec := record{events: map[int32][]event.Event{}, pending: map[int64]sim.Operation{}}
	stats, failed := sim.Run(cfg, sim.Sinks{Event: rec.event, Invoke: rec.invoke, Return: rec.returned, Committed: rec.commit})
	if failed != nil {
		var v *sim.ViolationError
		broken = errors.As(failed, &v)
		r.Note(defects.Simulation, seed, nameOf(failed))
	}
	if r.By(defects.Trace) == nil {
		if err := validate(r, seed, rec.events, setup); err != nil {
			return false, err
		}
	}
	if r.By(defects.History) == nil {
		if failed != nil || blind {
			rec.committed = nil // the committed log is unknown or incomplete
		}
		if err := rec.check(r, seed, &stats); err != nil {
			return false, err
		}
	}
	return broken, nil
}

var (
	panicked = regexp.MustCompile(`panic: (.*)`)
	number   = regexp.MustCompile(`[0-9]+`)
	place    = regexp.MustCompile(`^sim: .*?step \d+(, replica \d+)?: (replica \d+: )?`)
)

// nameOf names the cause that ended a run: a cluster property, a core assertion, or an error of the driver or disk.
func nameOf(err error) string {
	if v, ok := errors.AsType[*sim.ViolationError](err); ok {
		return v.Property
	}
	if m := panicked.FindStringSubmatch(err.Error()); m != nil {
		if what, ok := strings.CutPrefix(m[1], "core: "); ok {
			return "assertion: " + what
		}
		return "panic: " + m[1]
	}
	text, _, _ := strings.Cut(err.Error(), "\n")
	return "refused: " + number.ReplaceAllString(place.ReplaceAllString(text, ""), "n")
}

func validate(r *defects.Report, seed uint64, events map[int32][]event.Event, setup sim.Setup) error {
	run := &traces.Run{PreVote: traces.PreVote{All: setup.PreVote}}
	var inputs []traces.Input
	for id := int32(1); int(id) <= setup.Voters+setup.Observers; id++ {
		if int(id) <= setup.Voters {
			run.Voters = append(run.Voters, id)
		} else {
			run.Observers = append(run.Observers, id)
		}
		if len(events[id]) > 0 {
			inputs = append(inputs, traces.Events(fmt.Sprintf("node-%d", id), events[id]))
		}
	}
	if len(inputs) == 0 {
		return nil
	}
	res, err := traces.Validate(inputs, traces.Options{Run: run})
	var malformed *traces.MalformedError
	switch {
	case errors.As(err, &malformed):
		r.Note(defects.Trace, seed, "malformed: "+number.ReplaceAllString(malformed.Err.Error(), "n"))
	case err != nil:
		return err
	case res.Verdict == traces.Rejected:
		r.Note(defects.Trace, seed, reason(res.Rejection))
	}
	return nil
}

// reason returns a short description of a rejection.
func reason(j *traces.Rejection) string {
	switch {
	case len(j.Properties) > 0:
		return j.Action + ": " + strings.Join(j.Properties, ", ")
	case j.Guard != "":
		return j.Action + ": " + j.Guard
	case len(j.Differences) > 0:
		return j.Action + ": " + j.Differences[0].Field
	}
	return j.Action + ": " + number.ReplaceAllString(j.Why, "n")
}

// record keeps the output of a run in memory.
type record struct {
	events    map[int32][]event.Event
	history   history.History
	pending   map[int64]sim.Operation
	committed []history.Record
}

func (r *record) event(e *event.Event) error {
	r.events[e.Node.ID] = append(r.events[e.Node.ID], *e)
	return nil
}

func (r *record) invoke(op sim.Operation) error {
	r.pending[op.ID] = op
	return nil
}

func (r *record) returned(op sim.Operation) error {
	delete(r.pending, op.ID)
	h := history.Op{Client: int32(op.Client), Call: int64(op.Invoked), Return: int64(op.Returned), Value: string(op.Value), Kind: linear.Append}
	if op.Kind == sim.Read {
		h.Kind = linear.Read
	}
	switch op.Outcome {
	case sim.OK:
		h.Outcome, h.Offset = linear.Known, op.Offset
	case sim.Failed:
		h.Outcome = linear.Failed
	default:
		h.Outcome = linear.Unknown
	}
	r.history.Ops = append(r.history.Ops, h)
	return nil
}

func (r *record) commit(offset int64, value []byte) error {
	for int64(len(r.committed)) < offset {
		r.committed = append(r.committed, history.Record{Internal: true})
	}
	r.committed = append(r.committed, history.Record{Value: string(value)})
	return nil
}

// check checks the client history for linearizability. Without the committed log, it only checks that some log
// explains the history.
func (r *record) check(to *defects.Report, seed uint64, stats *sim.Stats) error {
	for id := range int64(len(r.history.Ops) + len(r.pending) + 1) {
		if op, ok := r.pending[id]; ok {
			op.Outcome, op.Returned = sim.Unknown, stats.VirtualTime
			if err := r.returned(op); err != nil {
				return err
			}
		}
	}
	r.history.Header = history.Header{Run: fmt.Sprintf("seed %d", seed), Clock: "us"}
	whole := r.committed != nil
	for whole && int64(len(r.committed)) < stats.Committed {
		r.committed = append(r.committed, history.Record{Internal: true})
	}
	report, err := history.Check(&r.history, r.committed, history.Options{Whole: whole})
	if err != nil {
		// Clients of a correct cluster cannot record such a history.
		to.Note(defects.History, seed, "malformed: "+err.Error())
		return nil
	}
	if report.Verdict == linear.NotLinearizable {
		to.Note(defects.History, seed, report.Why)
	}
	return nil
}
