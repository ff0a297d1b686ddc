package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/proof"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/composedproof"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/proofs" //lint:ignore SA1019 released command lines must keep working
)

// deepSamples is the number of states that -deep draws for each proof.
const deepSamples = 3_000_000

type proveFlags struct {
	samples int
	deep    bool
	seed    uint64
	workers int
	json    bool
	list    bool
	step    string
	without string
	mutate  string
	guard   string
	release string
	fixed   string

	smt, refine    bool
	solver, models []string
	timeout        time.Duration
	emit           string
	progress       command.Progress
}

func newProve() *cobra.Command {
	var f proveFlags
	cmd := &cobra.Command{
		Use:   "prove [PROOF]...",
		Short: "Sample KRaft's safety proofs, prove them (-smt), or check refinement (-refine)",
		Long: `Check the safety proofs of docs/proofs, in one of three ways.

-smt proves the theorems for any number of replicas, epochs and records. It needs z3 or
cvc5. It also checks that every action can happen and that every known bug fails the
proof. A timeout or a missing solver gives exit code 3.

-refine checks that steps of the specification are steps of the model that -smt proves
safe. It takes them from generated replicas, long walks, and the first states of models.
It needs no solver. quorate check begins with it.

Without either flag, it tests an invariant for static voters directly on the
specification: every step from random states that satisfy the invariant must preserve it.
That is evidence, not proof. The states depend on -seed, and not on -workers.`,
		Example: `  quorate prove -smt
  quorate prove -smt -mutate KAFKA-12619
  quorate prove -refine
  quorate prove -refine -mutate KAFKA-10533
  quorate prove -refine -mutate memory-first
  quorate prove -refine -release 4.4
  quorate prove commit-safety -mutate KAFKA-12619
  quorate prove leader-completeness -without VotedForIsDurable
  quorate prove -list`,
		ValidArgs: proofNames(),
		RunE:      f.prove,
	}
	flags := cmd.Flags()
	flags.BoolVar(&f.smt, "smt", false, "prove the theorems with an SMT solver")
	flags.StringSliceVar(&f.solver, "solver", nil, "with -smt: z3, cvc5 or z3,cvc5 (default: the first that is installed)")
	flags.DurationVar(&f.timeout, "timeout", logic.DefaultTimeout, "with -smt: time limit for each call of the solver")
	flags.StringVar(&f.emit, "emit", "", "with -smt: write the obligations to this directory as SMT-LIB, and solve none")
	flags.BoolVar(&f.refine, "refine", false, "check that the specification refines the proof's model")
	flags.StringSliceVar(&f.models, "model", nil, "with -refine: check only these models, with the limits of -deep")
	flags.IntVar(&f.samples, "samples", proof.DefaultSamples, "number of random states for each proof")
	flags.BoolVar(&f.deep, "deep", false, fmt.Sprintf("use %d random states, %d solver seeds, or up to %d states of every model", deepSamples, deepSeeds, kraftproof.Deep.States))
	flags.Uint64Var(&f.seed, "seed", 1, "seed of the random states or of the solver")
	flags.IntVar(&f.workers, "workers", 0, "number of parallel workers (default: one for each core)")
	flags.BoolVar(&f.json, "json", false, "write JSON, one line for each proof, solver run or model")
	flags.BoolVar(&f.list, "list", false, "list the steps and their mutations, or the models in scope, and check nothing")
	flags.StringVar(&f.step, "step", "", "check only this step of a proof")
	flags.StringVar(&f.without, "without", "", "show what fails in random states without this conjunct of an invariant")
	flags.StringVar(&f.mutate, "mutate", "", "apply this mutation to the protocol")
	flags.StringVar(&f.guard, "drop-guard", "", "remove this guard, named as Action.Guard: with -smt one of the proof, otherwise one of spec/kraft")
	flags.StringVar(&f.release, "release", "", "with -refine: use the rules of this Kafka release, such as 4.4, or of one of its differences")
	flags.StringVar(&f.fixed, "fixed", "", "with -release, leave out these differences, such as stale-voter-set,late-snapshot")
	f.progress.Register(cmd)
	cmd.MarkFlagsMutuallyExclusive("samples", "deep")
	cmd.MarkFlagsMutuallyExclusive("step", "without")
	command.Complete(cmd, "solver", command.Fixed(logic.Solvers...))
	var mutations []string
	for _, mu := range proofMutations() {
		mutations = append(mutations, mu.ID+"\t"+mu.Title)
	}
	command.Complete(cmd, "mutate", command.Fixed(mutations...))
	command.Complete(cmd, "drop-guard", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return slices.Sorted(slices.Values(spec.Module().Guards)), cobra.ShellCompDirectiveNoFileComp // too slow for every start
	})
	command.Profiled(cmd)
	return cmd
}

// proofMutations returns the mutations of the models and those that exist only for the proofs.
func proofMutations() []kraft.Mutation { return slices.Concat(models.Mutations, proofs.ProofMutations) }

func proofNames() []string {
	var names []string
	for _, p := range proofs.Proofs(kraft.Variant{}) {
		names = append(names, p.Name)
	}
	return names
}

// variant parses the mutation and the dropped guard. The mutation may be one that exists only for the proofs.
func (f *proveFlags) variant() (kraft.Variant, error) {
	var v kraft.Variant
	var err error
	if f.guard != "" {
		v, err = spec.Without(f.guard)
	}
	if err == nil && f.release != "" {
		v.Kafka, err = kraft.SelectDifferences(f.release, f.fixed)
	}
	if err != nil || f.mutate == "" {
		return v, err
	}
	mu, ok := proofs.ProofMutationNamed(f.mutate)
	if !ok {
		var ids []string
		for _, mu := range proofMutations() {
			ids = append(ids, mu.ID)
		}
		if f.refine {
			for _, mu := range composedproof.Mutations() {
				ids = append(ids, mu.ID)
			}
		}
		return v, report.Unknown("mutation", f.mutate, ids)
	}
	v.Mutation = mu
	return v, nil
}

// chosen returns the named proofs, or all, that contain the step of -step or -without.
func (f *proveFlags) chosen(v kraft.Variant, names []string) ([]contract.Proof[proofs.ProofState], error) {
	for _, n := range names {
		if !slices.Contains(proofNames(), n) {
			return nil, report.Unknown("proof", n, proofNames())
		}
	}
	step := f.step + f.without
	var known []string
	var list []contract.Proof[proofs.ProofState]
	for _, p := range proofs.Proofs(v) {
		if len(names) > 0 && !slices.Contains(names, p.Name) {
			continue
		}
		steps := p.StepNames()
		known = append(known, steps...)
		if step == "" || slices.Contains(steps, step) {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return nil, report.Unknown("step", step, known)
	}
	return list, nil
}

// checkMode rejects flags that the selected kind of check would ignore.
func (f *proveFlags) checkMode(cmd *cobra.Command, names []string) error {
	mode, ignored := "without -smt or -refine", []string{"solver", "timeout", "emit", "model", "release", "fixed"}
	switch {
	case f.smt && f.refine:
		return errors.New("-smt and -refine are separate checks: run one after the other")
	case f.fixed != "" && f.release == "":
		return errors.New("-fixed leaves out differences of a release, and needs -release")
	case f.smt:
		mode, ignored = "with -smt", []string{"samples", "without", "model", "release", "fixed"}
	case f.refine && len(names) > 0:
		return fmt.Errorf("-refine takes no arguments: use -model %s to choose a model", names[0])
	case f.refine:
		mode, ignored = "with -refine", []string{"samples", "without", "step", "solver", "timeout", "emit"}
	}
	for _, name := range ignored {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("-%s has no effect %s: remove it", name, mode)
		}
	}
	return nil
}

func (f *proveFlags) prove(cmd *cobra.Command, names []string) error {
	switch {
	case f.samples < 1:
		return fmt.Errorf("-samples %d: must be at least 1", f.samples)
	case f.workers < 0:
		return fmt.Errorf("-workers %d: must be positive, or 0 for one worker per core", f.workers)
	case f.timeout <= 0:
		return fmt.Errorf("-timeout %v: want a positive duration, such as 2m", f.timeout)
	case f.deep:
		f.samples = deepSamples
	}
	switch err := f.checkMode(cmd, names); {
	case err != nil:
		return err
	case f.smt:
		return f.proveSMT(cmd, names)
	case f.refine:
		return f.proveRefinement(cmd)
	}
	v, err := f.variant()
	if err != nil {
		return err
	}
	list, err := f.chosen(v, names)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if f.list {
		return listProofs(out, list)
	}
	worst := command.Holds
	for i := range list {
		o := proof.Options{Context: command.Context(cmd), Samples: f.samples, Seed: f.seed, Workers: f.workers, Only: f.step}
		r, err := proof.Prove(&list[i], o)
		if err != nil {
			return err
		}
		if i > 0 && !f.json {
			fmt.Fprintln(out)
		}
		switch {
		case f.json:
			err = json.NewEncoder(out).Encode(proofReport{f.mutate, f.guard, f.samples, f.seed, r})
		case f.without != "":
			err = r.WriteWithout(out, r.Step(f.without))
		default:
			err = r.WriteText(out)
		}
		if err != nil {
			return err
		}
		worst = worst.Worse(command.Verdict(r.ExitCode()))
	}
	if worst == command.Holds && !f.json && f.without == "" {
		fmt.Fprintln(out, "\nThis tested random states, and proves nothing. quorate prove -smt proves the theorems for any size.")
	}
	return worst.Err()
}

// proofReport is the JSON form of a result and the options of its run.
type proofReport struct {
	Mutation  string `json:"mutation,omitempty"`
	DropGuard string `json:"drop_guard,omitempty"`
	Samples   int    `json:"samples"`
	Seed      uint64 `json:"seed"`
	*proof.Result
}

func listProofs(w io.Writer, list []contract.Proof[proofs.ProofState]) error {
	tw := report.NewColumns(w)
	for i := range list {
		p := &list[i]
		if i > 0 {
			fmt.Fprintln(tw)
		}
		fmt.Fprintf(tw, "%s: %s\n", p.Name, p.Doc)
		for _, s := range p.StepFacts() {
			breaks := ""
			for j := range proofs.ProofBreaks {
				if b := &proofs.ProofBreaks[j]; b.Proof == p.Name && b.Step == s.Name && breaks == "" {
					breaks = b.String()
				}
			}
			fmt.Fprintf(tw, "  %s\t%s\t%s\n", s.Name, breaks, s.Doc)
		}
	}
	return tw.Flush()
}
