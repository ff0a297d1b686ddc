package command

// This file adds the liveness of a model to its check.

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// decide completes a search for safety. If a bound or a limit prevents a verdict on liveness, it prints why.
func (f *runFlags) decide(cmd *cobra.Command, e *gate.Case, r *checker.Result, safety checker.Options) (*gate.Decision, error) {
	if f.cluster != nil && f.cluster.Rank() > 0 { // The rest is not shared, and all ranks exit with the verdict of rank 0.
		return &gate.Decision{Safety: r}, nil
	}
	d, err := e.Decide(f.variant(), r, checker.Options{
		Context: safety.Context, Properties: safety.Properties, MaxDistinct: safety.MaxDistinct,
		WithinBounds: f.withinBounds, SkipValidation: f.skipValidation,
	})
	if err == nil && d.Unsettled != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", f.program.Name, explainLimit(cmd.ErrOrStderr(), d.Unsettled))
	}
	return d, err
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
