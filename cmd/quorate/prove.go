package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/proof"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/proofs"
)

// deepSamples is how many states -deep draws for each proof.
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
}

func newProve() *cobra.Command {
	var f proveFlags
	cmd := &cobra.Command{
		Use:   "prove [PROOF]...",
		Short: "Test each step of the proofs in docs/proofs",
		Long: `Try the steps of the proofs of docs/proofs, all or those that are named.

Each is by an inductive invariant. States are drawn that satisfy it, reachable or not,
and every step of every action from them must keep it; initial states must satisfy it,
and the theorem must follow from it. Lemmas are tried in every case of a small domain.
Then each conjunct is left out, and it is looked for what fails without it.

What is drawn is decided by -seed, and does not depend on -workers. That no step fails
is evidence, not proof: the argument for all states is the text.`,
		Example: `  quorate prove
  quorate prove commit-safety -mutate KAFKA-12619
  quorate prove leader-completeness -without VotedForIsDurable
  quorate prove -list`,
		ValidArgs: proofNames(),
		RunE:      f.prove,
	}
	flags := cmd.Flags()
	flags.IntVar(&f.samples, "samples", proof.DefaultSamples, "states drawn for each proof")
	flags.BoolVar(&f.deep, "deep", false, fmt.Sprintf("draw %d states for each proof", deepSamples))
	flags.Uint64Var(&f.seed, "seed", 1, "decides what is drawn")
	flags.IntVar(&f.workers, "workers", 0, "goroutines that try states (default: one for each core)")
	flags.BoolVar(&f.json, "json", false, "write JSON, one line for each proof")
	flags.BoolVar(&f.list, "list", false, "list the steps of the proofs, and what breaks each, and try nothing")
	flags.StringVar(&f.step, "step", "", "stop as soon as this step fails, and judge nothing else")
	flags.StringVar(&f.without, "without", "", "show what fails without this conjunct of an invariant")
	flags.StringVar(&f.mutate, "mutate", "", "try the steps with this mutation of the protocol")
	flags.StringVar(&f.guard, "drop-guard", "", "try the steps without this guard, named as Action.Guard")
	cmd.MarkFlagsMutuallyExclusive("samples", "deep")
	cmd.MarkFlagsMutuallyExclusive("step", "without")
	var mutations []string
	for _, mu := range proofMutations() {
		mutations = append(mutations, mu.ID+"\t"+mu.Title)
	}
	command.Complete(cmd, "mutate", command.Fixed(mutations...))
	command.Complete(cmd, "drop-guard", command.Fixed(slices.Sorted(slices.Values(spec.Module().Guards))...))
	command.Profiled(cmd)
	return cmd
}

// proofMutations are those that prove takes: some are for proofs alone.
func proofMutations() []kraft.Mutation { return slices.Concat(models.Mutations, proofs.ProofMutations) }

func proofNames() []string {
	var names []string
	for _, p := range proofs.Proofs(kraft.Variant{}) {
		names = append(names, p.Name)
	}
	return names
}

// variant reads the mutation, which may be one that only proofs know, and the guard.
func (f *proveFlags) variant() (kraft.Variant, error) {
	var v kraft.Variant
	var err error
	if f.guard != "" {
		v, err = spec.Without(f.guard)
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
		return v, report.Unknown("mutation", f.mutate, ids)
	}
	v.Mutation = mu
	return v, nil
}

// chosen are the proofs that are named, all if none is, and that have the step that
// is asked for.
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

func (f *proveFlags) prove(cmd *cobra.Command, names []string) error {
	switch {
	case f.samples < 1:
		return fmt.Errorf("-samples %d: want a number from 1", f.samples)
	case f.workers < 0:
		return fmt.Errorf("-workers %d: want a number from 1, or 0 for one for each core", f.workers)
	case f.deep:
		f.samples = deepSamples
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
	return worst.Err()
}

// proofReport is a result as JSON, with what was asked.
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
