package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/kafkatest"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/kraft"
)

func newKafkaBugs() *cobra.Command {
	return &cobra.Command{
		Use:     "bugs",
		Short:   "List the known bugs of Kafka's Raft code",
		Long:    "List the bugs that kafka test reports by name. `quorate kafka play NAME` shows one, and docs/findings.md has its cause.",
		Example: "  quorate kafka bugs",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			w := report.NewColumns(cmd.OutOrStdout())
			fmt.Fprintln(w, "bug\treleases\teffect\tkind")
			for _, b := range kafkatest.Bugs {
				fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", b.Name, b.Releases(), b.Title, b.Kind())
			}
			return w.Flush()
		},
	}
}

func newKafkaCheck() *cobra.Command {
	var bugs bool
	var only string
	cmd := &cobra.Command{
		Use:   "check RELEASE",
		Short: `Model-check "Kafka as released", the protocol with a release's differences`,
		Long: `List the differences between a Kafka release and the protocol, explore the models of the module
election with them, and print the verdict on each safety property. It needs no Java. Differences
that are not a decision of one rule are left out of the models.

Exit codes: 0 all properties hold, 1 one is violated, 2 a wrong argument.`,
		Example: `  quorate kafka check 4.4
  quorate kafka check 4.4 -model truncation-flush -bugs=false`,
		Args: one("kafka check: name one release, such as 4.1"),
		RunE: func(cmd *cobra.Command, args []string) error {
			release, err := kraft.ParseRelease(args[0])
			if err != nil {
				return err
			}
			return checkReleased(cmd, release, bugs, only)
		},
	}
	cmd.Flags().BoolVar(&bugs, "bugs", true, "include the known bugs that the rules can express")
	cmd.Flags().StringVar(&only, "model", "", "explore only this model, and print its counterexamples")
	return cmd
}

func checkReleased(cmd *cobra.Command, release kraft.Release, bugs bool, only string) error {
	out := cmd.OutOrStdout()
	w := report.NewColumns(out)
	fmt.Fprintln(w, "difference\tin models\tKafka "+release.String())
	for _, s := range kraft.Switches {
		if s.In(release) && (bugs || !s.Bug) {
			fmt.Fprintf(w, "%s\t%t\t%s\n", s.ID, s.Override != nil && !s.Conditional, s.Title)
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	violated := map[string][]string{}
	explored, states := 0, uint64(0)
	for _, m := range standingModels() {
		if only != "" && m.Name != only || m.Reads > 0 || m.PreVote != 0 && release.Version()&kraft.PreVote == 0 {
			continue
		}
		opt := checker.Options{Context: command.Context(cmd), KeepGoing: true}
		result, err := spec.Subject(kraft.NewSystem(m, kraft.AsReleased(release, bugs))).Run(opt)
		if err = errors.Join(err, opt.Context.Err()); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		explored, states = explored+1, states+result.Distinct
		for _, p := range result.Properties {
			if p.Verdict == "violated" {
				violated[p.Name] = append(violated[p.Name], m.Name)
			}
		}
		if only != "" {
			fmt.Fprintln(out)
			if err := result.WriteBrief(out); err != nil {
				return err
			}
		}
	}
	if explored == 0 {
		return fmt.Errorf("-model %q is not a model of the module election that Kafka %v can run", only, release)
	}
	fmt.Fprintf(w, "\nproperty\tverdict (models: %d, states: %s)\n", explored, report.Thousands(states))
	for _, p := range kraft.AllProperties {
		if in := violated[p.Name]; len(in) > 0 {
			fmt.Fprintf(w, "%s\tviolated in %d, such as %s\n", p.Name, len(in), strings.Join(in[:min(len(in), 2)], " and "))
		} else if p.Kind != contract.Sometimes && p.Name != "LinearizableRead" {
			fmt.Fprintf(w, "%s\tholds\n", p.Name)
		}
	}
	if err := w.Flush(); err != nil || len(violated) == 0 {
		return err
	}
	return command.Violated.Err()
}
