package gate

// This file decides the verdict of one model, for the commands and for package model alike.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// Decision is the outcome of all checks of one model.
type Decision struct {
	// Safety has the warnings of both searches. Its status is vacuous if it has checked too little, or if a warning is unanswered.
	Safety *checker.Result
	// Liveness is nil if the model claims none, or if the search for safety did not pass.
	Liveness *liveness.Result
	// Unsettled says why Liveness has no verdict, if a bound or a limit has prevented its search.
	Unsettled error
	// Open lists the goals that this model does not reach, if the module's other models are too large to be searched for them.
	Open []string
}

// Decide completes a search for safety. It checks the liveness that the model claims with the given options, unless those select
// properties, and looks for vacuity. A violation comes before vacuity, that before a warning, and that before a limit.
func (c *Case) Decide(requested module.Variant, safety *checker.Result, opt checker.Options) (*Decision, error) {
	return c.decide(requested, safety, opt, true)
}

// DecideRest decides all but the liveness of a model, for a caller that has checked that itself.
func (c *Case) DecideRest(opt checker.Options) (*Decision, error) {
	safety, err := c.Run(module.Variant{}, opt, true)
	if err != nil {
		return nil, err
	}
	return c.decide(module.Variant{}, safety, opt, false)
}

func (c *Case) decide(requested module.Variant, safety *checker.Result, opt checker.Options, withLiveness bool) (*Decision, error) {
	d := &Decision{Safety: safety}
	objects := safety.Status == report.Vacuous && len(safety.Warnings) > 0
	if objects { // Any other cause of a failure comes first, and one run should show all warnings.
		safety.Status, safety.Vacuity = checker.Holds, ""
	}
	claimed := c.ClaimedLiveness(requested)
	if opt.Properties != nil {
		claimed = nil
	}
	var err error
	if withLiveness && safety.Status == checker.Holds && claimed != nil && c.NeverReached(requested, safety) == "" && c.Expect.Verdict != "never" {
		opt.Symmetry = false
		if d.Liveness, d.Unsettled, err = settle(c.RunLive(claimed, c.Under(requested), opt)); err != nil {
			return nil, err
		}
		d.Liveness.Spec = cmp.Or(d.Liveness.Spec, c.Name)
		if _, err := Confirm(d.Liveness); err != nil {
			return nil, err
		}
		objects = d.mergeWarnings() || objects
	}
	if d.Status() != checker.Violated {
		if d.Open, err = c.markVacuous(requested, safety, claimed != nil, opt); err != nil {
			return nil, err
		}
	}
	if objects && safety.Status == checker.Holds && d.Status() != checker.Violated {
		safety.Status, safety.Vacuity = report.Vacuous, report.Objection(safety.Warnings)
	}
	return d, nil
}

// settle takes the outcome of a search for liveness. If a bound or a limit has prevented a verdict, it returns a result with that
// status, and the error as its reason.
func settle(r *liveness.Result, err error) (_ *liveness.Result, unsettled, _ error) {
	if _, isBound := errors.AsType[*liveness.LimitError](err); isBound {
		return &liveness.Result{Status: checker.Limit, LimitedBy: "a bound that blocks liveness"}, err, nil
	}
	if errors.Is(err, liveness.ErrIncomplete) {
		return &liveness.Result{Status: checker.Limit, LimitedBy: "a limit on the search for liveness"}, err, nil
	}
	return r, nil, err
}

// IsUnsettled reports whether the error of a search for liveness means that there is no verdict, and not that the request was wrong.
func IsUnsettled(err error) bool {
	_, unsettled, _ := settle(nil, err)
	return unsettled != nil
}

// mergeWarnings moves the warnings about liveness to the result for safety, and drops what both report. It returns whether only
// those warnings have kept liveness from passing.
func (d *Decision) mergeWarnings() (objects bool) {
	safety, live := d.Safety, d.Liveness
	for _, warning := range live.Warnings {
		if !slices.Contains(safety.Warnings, warning) {
			safety.Warnings = append(safety.Warnings, warning)
		}
	}
	live.Warnings = nil
	live.Assumptions = slices.DeleteFunc(live.Assumptions, func(a string) bool { return slices.Contains(safety.Assumptions, a) })
	if objects = live.Vacuity != ""; objects {
		live.Status, live.Vacuity = checker.Holds, ""
	}
	return objects
}

// Status returns that of safety, or that of liveness if safety holds.
func (d *Decision) Status() report.Status {
	if d.Safety.Status == checker.Holds && d.Liveness != nil {
		return d.Liveness.Status
	}
	return d.Safety.Status
}

// Err returns nil if the model holds, and otherwise the reason in one line, followed by any unanswered warnings.
func (d *Decision) Err() error {
	safety, name := d.Safety, d.Safety.Spec
	switch status := d.Status(); {
	case status == checker.Holds:
		return nil
	case status == checker.Violated && len(safety.Violations) > 0:
		return fmt.Errorf("model %s violates %s", name, safety.Violations[0].Property)
	case status == checker.Violated:
		return fmt.Errorf("model %s violates %s", name, d.Liveness.Violations[0].Property)
	case status == report.Vacuous && safety.Vacuity == "":
		return fmt.Errorf("model %s holds only vacuously", name)
	case status == report.Vacuous:
		return fmt.Errorf("model %s: %s%s", name, safety.Vacuity, report.Prefixed(": ", strings.Join(safety.Warnings, "\n")))
	case d.Unsettled != nil:
		return d.Unsettled
	case len(safety.Growing) > 0:
		return fmt.Errorf("model %s has no verdict: the search reached a limit, and these keep growing: %s", name, strings.Join(safety.Growing, ", "))
	}
	return fmt.Errorf("model %s has no verdict: the search reached a limit", name)
}
