package gate

// This file checks that a module refines its proof, and looks for harm where it does not.

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
)

// NotRefined marks a specification with a step that the model of its proof cannot take.
const NotRefined = "DOES NOT REFINE"

// refusedEffort multiplies the number of long walks that look for the harm of such a step.
const refusedEffort = 3

// Refinements compares the modules that have a proof with its model. A refused step is not proved safe, but may be. So
// long walks then look for a violated outcome, and set Refuted if they find one.
func (g *Gate) Refinements(modules []*module.Module) error {
	for _, m := range modules {
		if m.Refine == nil {
			continue
		}
		r, err := m.Refine(g.Options)
		if err != nil {
			return fmt.Errorf("refinement of %s: %w", m.Name, err)
		}
		switch {
		case r.Failure != "":
			return g.refuse(m, r)
		case g.Options.Context != nil && g.Options.Context.Err() != nil:
			g.Cut = true
			return nil
		case r.Untaken != nil:
			fmt.Fprintf(g.Out, "Refinement of %s: NEVER REACHED: %s\n\n", m.Name, strings.Join(r.Untaken, ", "))
			g.Wrong, g.blocked = g.Wrong+1, true
			g.addToSummary(g.Wrong-1, "Steps of the proof's model that "+m.Name+" never takes", r.Untaken)
		default:
			fmt.Fprintf(g.Out, "Refinement of %s: the proof's model can take all %s steps that were tried\n", m.Name, Count(r.Steps))
			if r.OutOfScope != nil {
				fmt.Fprintf(g.Out, "  outside the proof, and not tried: %s\n", strings.Join(r.OutOfScope, ", "))
			}
			fmt.Fprintln(g.Out)
			g.Refined += r.Steps
		}
	}
	return nil
}

func (g *Gate) refuse(m *module.Module, r *module.Refinement) error {
	fmt.Fprintf(g.Out, "%s %s the proof. %s\n\n", m.Name, NotRefined, r.Failure)
	g.Wrong, g.covered = g.Wrong+1, g.covered+1
	g.refused = fmt.Sprintf("%s %s the proof, at %s", m.Name, NotRefined, cmp.Or(r.Step, "the step shown above"))
	if g.Record != nil {
		g.Record(namedCase(m, "refinement"), &checker.Result{Spec: g.refused, Status: checker.Violated}, Violated)
	}
	if m.Walks == nil {
		return nil
	}
	so := SwarmOptions{Seed: cmp.Or(g.SwarmSeed, 1), Effort: max(g.SwarmEffort, refusedEffort), Outcomes: true}
	walks, h, err := longWalks(m, so, g.Options)
	switch {
	case err != nil: // the refusal stands, whatever else is wrong
		fmt.Fprintf(g.Out, "The search for harm stopped: %v\n\n", err)
	case h == nil:
		g.Cut = g.Cut || walks.Status == checker.Limit
		fmt.Fprintf(g.Out, "%s long walks of %s steps in all show no harm.\n\n", Count(walks.Behaviours), Count(walks.Steps))
	default:
		g.Refuted = true
		g.recordHarm(h)
		if g.SwarmSeed > 1 || g.SwarmEffort > refusedEffort { // the default walks are known to pass
			fmt.Fprint(g.Out, "These walks go beyond the default ones. Before you blame an edit, repeat this one without it.\n\n")
		}
		return walks.WriteBrief(g.Out, nil)
	}
	return nil
}

// recordHarm lists a violation that a search beyond the listed models has found.
func (g *Gate) recordHarm(h *Harm) {
	name := h.Result.Violations[0].Name()
	g.violations = append(g.violations, violation{h.Command(), h.Flags(), name})
	if !GuardOnly(h.Case.Module(), h.Result) {
		g.noteHarm(name, h.Command(), h.Flags())
	}
	if g.Record != nil {
		g.Record(h.Case, h.Result, Violated)
	}
}

// refusal returns the verdict on a specification that does not refine its proof.
func (g *Gate) refusal() string {
	if g.harm != "" {
		return fmt.Sprintf("  %s.\n  Harm was shown: %s is violated.\n", g.refused, g.harm)
	}
	return fmt.Sprintf("  %s.\n  No harm was shown. The step may be safe, but is not proved: undo it, or extend the proof.\n", g.refused)
}
