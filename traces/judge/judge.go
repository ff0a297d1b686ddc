// Package judge applies all checks to a recorded run: it validates the traces (package traces) and the bootstrap
// events (package setup) against the specification, and checks the client history for linearizability (package
// history).
package judge

import (
	"fmt"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/calls"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/setup"
)

// Run holds the recordings of a run. Absent parts are not checked.
type Run struct {
	Traces  []traces.Input
	Setup   []setup.Input
	Calls   []string // paths
	Clients *history.History
	Log     []history.Record // the committed log, if Options.Clients.Whole is set
}

// Options configures Judge. The hidden steps that Traces allows also apply to the setup events.
type Options struct {
	Traces  traces.Options
	Clients history.Options
}

// Report holds the result for each part, or nil if it was not checked.
type Report struct {
	Traces  *traces.Result
	Setup   *setup.Result
	Calls   *calls.Result
	Clients *history.Report
}

// Judge checks a run. It returns an error if a recording is unreadable or malformed. The client history is checked
// only if the rest is accepted, because a cluster that breaks the protocol may produce a malformed history.
func Judge(run Run, opt Options) (*Report, error) {
	r := &Report{}
	var err error
	if len(run.Traces) > 0 {
		if r.Traces, err = traces.Validate(run.Traces, opt.Traces); err != nil {
			return nil, err
		}
	}
	if len(run.Setup) > 0 {
		if r.Setup, err = setup.Validate(run.Setup, setup.Options{Hidden: opt.Traces.Hidden}); err != nil {
			return r, err
		}
	}
	if len(run.Calls) > 0 {
		if r.Calls, err = calls.Validate(run.Calls); err != nil {
			return r, err
		}
	}
	if run.Clients != nil && r.Verdict() == traces.Accepted {
		if r.Clients, err = history.Check(run.Clients, run.Log, opt.Clients); err != nil {
			return r, err
		}
	}
	return r, nil
}

// Verdict returns the overall verdict: rejected if any part is rejected, otherwise out of budget if any part is,
// and otherwise accepted.
func (r *Report) Verdict() traces.Verdict {
	all := traces.Accepted
	add := func(v traces.Verdict) {
		if v == traces.Rejected || all == traces.Accepted {
			all = v
		}
	}
	if r.Traces != nil {
		add(r.Traces.Verdict)
	}
	if r.Setup != nil {
		add(r.Setup.Verdict)
	}
	if r.Calls != nil && r.Calls.Violation != nil {
		add(traces.Rejected)
	}
	if r.Clients != nil {
		add(map[linear.Verdict]traces.Verdict{linear.NotLinearizable: traces.Rejected, linear.Undecided: traces.OutOfBudget}[r.Clients.Verdict])
	}
	return all
}

// Broken returns the reason why the run failed a check, or nil. An undecided linearizability search is not a
// failure.
func (r *Report) Broken() error {
	switch t, s, c := r.Traces, r.Setup, r.Clients; {
	case t != nil && t.Verdict != traces.Accepted:
		return fmt.Errorf("trace %s by the specification after %d events\n%s", t.Verdict, t.Stats.Events, t.Rejection.Text())
	case s != nil && s.Verdict != traces.Accepted:
		return fmt.Errorf("cluster bootstrap %s by the specification\n%s", s.Verdict, s.Rejection.Text())
	case r.Calls != nil && r.Calls.Violation != nil:
		return fmt.Errorf("calls %s", r.Calls.Text())
	case c != nil && c.Verdict == linear.NotLinearizable:
		return fmt.Errorf("history is not linearizable: %s", c.Why)
	}
	return nil
}
