package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/spec/kraft"
)

// refinedModels returns the models that -model names, or else the mutation's model, or else all models.
func (f *proveFlags) refinedModels(v kraft.Variant) ([]*kraft.Model, error) {
	names := f.models
	if names == nil && v.Mutation != nil && v.Mutation.Model != "" {
		names = []string{v.Mutation.Model}
	}
	var list []*kraft.Model
	var known []string
	for _, m := range kraftproof.Models() {
		if known = append(known, m.Name); slices.Contains(names, m.Name) || names == nil && (f.deep || !m.Deep) {
			list = append(list, m)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, report.Unknown("model", name, known)
		}
	}
	return list, nil
}

func (f *proveFlags) proveRefinement(cmd *cobra.Command) error {
	t, err := kraftproof.Theory()
	if err != nil {
		return err
	}
	v, err := f.variant()
	if err != nil {
		return err
	}
	list, err := f.refinedModels(v)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if f.list {
		return listScope(out, list)
	}
	text, lines := report.TextOrJSON(out, f.json)
	if err := kraftproof.CheckAxioms(t, kraftproof.AxiomReplicas+logic.Truth(f.deep)); err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %v\n", err)
		return command.Violated
	}
	ctx, limits := command.Context(cmd), kraftproof.Quick
	if f.deep || f.models != nil || v.Mutation != nil {
		limits = kraftproof.Deep
	}
	limits.Workers, limits.Seed = f.workers, f.seed
	var results []*kraftproof.Refinement
	progress := f.proofProgress(cmd)
	for stop := false; len(results) < len(list) && !stop; {
		rest := list[len(results):]
		progress.update("model %d of %d: %s", len(results)+1, len(list), rest[0].Name)
		batch, err := refineNext(ctx, t, rest, v, limits)
		if err != nil {
			return err
		}
		for _, r := range batch {
			if lines != nil {
				if err := lines.Encode(r); err != nil {
					return err
				}
			}
			if results, stop = append(results, r), r.Failure != "" || ctx.Err() != nil; stop {
				break
			}
		}
	}
	progress.clear()
	// Only the unchanged specification must take every action.
	var untaken []string
	if f.models == nil && f.mutate == "" && f.guard == "" && f.release == "" {
		untaken = kraftproof.Untaken(t, results)
	}
	return writeRefinements(text, results, untaken, ctx.Err() != nil)
}

// refineNext checks the next model, or several at once if their searches are too short to share among workers.
func refineNext(ctx context.Context, t *logic.Theory, list []*kraft.Model, v kraft.Variant, limits kraftproof.Limits) ([]*kraftproof.Refinement, error) {
	if limits.States <= kraftproof.Quick.States {
		return kraftproof.RefineEach(ctx, t, list, v, limits)
	}
	r, err := kraftproof.Refine(ctx, t, list[0], v, limits)
	return []*kraftproof.Refinement{r}, err
}

// writeRefinements writes a row for each model and the verdict, which it returns as an error.
func writeRefinements(w io.Writer, results []*kraftproof.Refinement, untaken []string, interrupted bool) error {
	tw := report.NewColumns(w)
	fmt.Fprintln(tw, "model\tstates\treplica steps\tstutters\tresult")
	var checked, complete, steps int
	var generated *kraftproof.Refinement
	for _, r := range results {
		result := "refines"
		switch {
		case r.OutOfScope != nil:
			fmt.Fprintf(tw, "%s\t\t\t\tout of scope: %s\n", r.Model, strings.Join(r.OutOfScope, ", "))
			continue
		case r.Failure != "":
			result = gate.NotRefined
		case !r.Complete:
			result = "sampled, no failure"
		}
		if steps += r.Steps; r.Extent != nil {
			generated = r
		} else {
			checked, complete = checked+1, complete+logic.Truth(r.Complete)
		}
		fmt.Fprintf(tw, "%s\t%s\t%d\t%d\t%s\n", r.Model, report.Thousands(r.States), r.Steps, r.Stutters, result)
	}
	verdict, text := command.Limit, ""
	switch last := results[len(results)-1]; {
	case last.Failure != "":
		verdict, text = command.Violated, "In model "+last.Model+", "+last.Failure
	case interrupted:
		text = "The check was interrupted."
	case checked == 0 && generated == nil:
		text = "Nothing was checked: no model is in the scope of the proof."
	case untaken != nil:
		text = "The check is incomplete: no step matches " + strings.Join(untaken, ", ") + "."
	default:
		verdict, text = command.Holds, fmt.Sprintf("The proof's model can take all %s steps that were tried. Models checked: %d, of which %d to the end. Out of scope: %d.",
			report.Thousands(uint64(steps)), checked, complete, len(results)-checked-logic.Truth(generated != nil))
		if generated != nil {
			e := generated.Extent
			text += fmt.Sprintf("\nGenerated replicas took %s of the steps, in quorums of up to %d, up to epoch %d and offset %d.",
				report.Thousands(uint64(generated.Steps)), e.Replicas, e.Epoch, e.Offset)
		}
		if generated != nil || complete < checked {
			text += "\nThis is a sample. It says nothing of a branch that never ran: `make covered` lists those."
		}
	}
	fmt.Fprintf(tw, "\n%s\n", text)
	if err := tw.Flush(); err != nil {
		return err
	}
	return verdict.Err()
}

func listScope(w io.Writer, list []*kraft.Model) error {
	tw := report.NewColumns(w)
	for _, m := range list {
		scope := "in scope"
		if settings := kraftproof.OutOfScope(m); settings != nil {
			scope = "out of scope: " + strings.Join(settings, ", ")
		}
		fmt.Fprintf(tw, "%s\t%s\n", m.Name, scope)
	}
	return tw.Flush()
}
