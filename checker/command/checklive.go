package command

// This file adds the liveness of a model to its check.

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// runLiveness checks the liveness that a safe model claims. If a bound or a limit prevents a verdict, it prints why,
// and the result has the status Limit.
func (f *runFlags) runLiveness(cmd *cobra.Command, e *gate.Case, claimed *module.Live, safety checker.Options) (*liveness.Result, error) {
	r, err := e.RunLive(claimed, e.Under(f.variant()), checker.Options{
		Context: safety.Context, MaxDistinct: safety.MaxDistinct, WithinBounds: f.withinBounds, SkipValidation: f.skipValidation,
	})
	if _, isBound := errors.AsType[*liveness.LimitError](err); isBound || errors.Is(err, liveness.ErrIncomplete) {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", f.program.Name, explainLimit(cmd.ErrOrStderr(), err))
		r = &liveness.Result{Spec: e.Name, Status: checker.Limit, LimitedBy: "a limit on the search for liveness"}
		if isBound {
			r.LimitedBy = "a bound that blocks liveness"
		}
		return r, nil
	}
	if err != nil {
		return nil, err
	}
	_, err = gate.Confirm(r)
	return r, err
}

// showLiveness reports a safe model whose liveness fails or has no verdict. That result takes the place of the other, so
// that no form of the report says that the model holds.
func (f *runFlags) showLiveness(e *gate.Case, safety *checker.Result, r *liveness.Result) (Verdict, error) {
	v, code := e.Under(f.variant()), Verdict(r.Status.ExitCode())
	safety.Status, safety.LimitedBy, safety.Vacuity, safety.Violations = r.Status, r.LimitedBy, r.Vacuity, r.Violations
	f.output.record(e, v, safety, code, "liveness: "+string(r.Status))
	drawn := report.Counterexamples(e.Name, r.Legend, r.Processes, r.Violations)
	return code, f.output.show(liveReport{nameOf(e, v), r}, drawn, func(w io.Writer) error {
		if r.Status == checker.Limit {
			_, err := fmt.Fprintf(w, "%s: no verdict on liveness: %s. The safety properties hold, and -property selects only those.\n", titleOf(e.Name, v), r.LimitedBy)
			return err
		}
		if v != (module.Variant{}) {
			fmt.Fprintf(w, "%s, ", v)
		}
		return f.output.writeText(w, r.WriteText, r.WriteBrief, len(r.Violations) > 0)
	})
}
