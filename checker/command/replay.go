package command

// This file has the command replay.

import (
	"bytes"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/report"
)

func (p *Program) replay() *cobra.Command {
	f, models := p.flags()
	var variables []string
	var limit int
	var ignoreActions bool
	var logs conform.Options
	cmd := &cobra.Command{
		Use:   "replay FILE... -model NAME",
		Short: "Validate a JSON log, or a trace from Apalache, Quint or TLC, against a model",
		Long: `Check that a trace is a behaviour of a model. If it is not, show the first impossible
state and the nearest steps of the model. The trace is in the Informal Trace Format
(ITF) of Apalache and Quint, or in the JSON of TLC (-dumpTrace json).

The trace uses the variables that -format itf writes: one record for each process,
"network" (a map from each message to its number of copies), "ghost" and "budget".
Omitted variables and record fields match any value, but "network", if present, must
list all messages.

Each state must follow from the previous one in a single step, by the action that the
trace names. If the model has no action of that name, the state may also stay unchanged.
If the trace ends in a loop, the loop must return to the state where it began.

The files may instead be JSON lines from slog, zap, zerolog or logrus, one file for each
process or one combined file. A line whose "msg" names an action is a step, and its other keys are
compared with the step's argument ("arg") and with the state after it.

Exits with 0 if the trace is accepted and violates no property, with 1 if it is rejected
or violates one, and with 3 if there is no verdict.`,
		Example: p.example("replay", "FILE.itf.json -model MODEL"),
		Args:    cobra.MinimumNArgs(1),
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if limit < 1 {
				return fmt.Errorf("-max-states %d: must be at least 1", limit)
			}
			_, model, err := f.one(models)
			if err != nil {
				return err
			}
			files, closeFiles, err := openLogs(args)
			defer closeFiles()
			if err != nil {
				return err
			}
			if len(files) > 1 || !conform.IsTrace(&files[0]) {
				logs.MaxCandidates = limit
				return f.validateLogs(cmd, model, files, logs)
			}
			if err := refuseFlags(cmd, "an ITF trace", "hidden", "stutter", "ignore", "skew", "allow-empty", "unordered", "strict"); err != nil {
				return err
			}
			text, err := readAllText(files[0], args[0], maxITF)
			if err != nil {
				return err
			}
			trace, err := report.ReadITF(bytes.NewReader(text), variables...)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			if ignoreActions {
				trace.Steps = nil
			}
			ctx := Context(cmd)
			r, err := model.Replay(ctx, trace, limit)
			verdict, err := ask.VerdictOfReplay(ctx, r, err)
			if verdict == conform.NoVerdict {
				fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", p.Name, err)
				return Limit
			} else if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			return f.writeReplayed(r, verdict)
		},
	}
	f.output.Register(cmd)
	f.output.hide.register(cmd)
	Profiled(cmd)
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	cmd.Flags().StringSliceVar(&variables, "vars", nil, "the variables to compare (default: all that the trace has)")
	cmd.Flags().BoolVar(&ignoreActions, "ignore-actions", false, "compare only variables, not the actions that the trace names")
	cmd.Flags().StringSliceVar(&logs.Hidden, "hidden", nil, "for logs: actions that may happen without being logged")
	cmd.Flags().StringSliceVar(&logs.Ignore, "ignore", nil, "for logs: messages and attributes that need not be checked")
	cmd.Flags().StringSliceVar(&logs.Stutter, "stutter", nil, "for logs: messages that report the state without a step")
	cmd.Flags().DurationVar(&logs.Skew, "skew", 0, "for several logs: the maximum clock skew between them")
	cmd.Flags().BoolVar(&logs.AllowEmpty, "allow-empty", false, "for logs: accept a log without events")
	cmd.Flags().BoolVar(&logs.Unordered, "unordered", false, "for several logs: accept any merge of events that their times do not order")
	cmd.Flags().BoolVar(&logs.Strict, "strict", false, "for logs: give no verdict if an attribute was not compared, or a last line is cut off")
	cmd.Flags().IntVar(&limit, "max-states", 100_000, "stop with exit code 3 if more than this many model states match one state of the trace")
	return cmd
}

func (f *runFlags) writeReplayed(r *ask.Replayed, verdict conform.Verdict) error {
	var drawn []report.Behaviour
	if len(r.Trace) > 0 {
		drawn = append(drawn, r.Behaviour())
	}
	if err := f.output.show(r, drawn, r.WriteText); err != nil {
		return err
	}
	return f.output.End(exitCodes[verdict])
}
