package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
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
election with them, and print the verdict on each safety property. It needs no Java. Known
violations that need larger models are named beside the verdict. To search for them, pass -release
to quorate check or quorate simulate.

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
	cmd.Flags().BoolVar(&bugs, "bugs", true, "include the known bugs")
	cmd.Flags().StringVar(&only, "model", "", "explore only this model, and print its counterexamples")
	return cmd
}

// knownViolations lists the guarantees that Kafka loses through stale-voter-set, in runs longer than the models allow.
var knownViolations = map[string]string{"ElectionSafety": "split-brain", "LeaderCompleteness": "lost-commit", "CommittedStable": "lost-commit"}

// writeDifferences lists the differences, and why some are in no model.
func writeDifferences(out io.Writer, d *kraft.Differences) error {
	w := report.NewColumns(out)
	fmt.Fprintln(w, "difference\tin models\tKafka "+d.Release.String())
	for _, s := range d.Switches {
		fmt.Fprintf(w, "%s\t%t\t%s\n", s.ID, s.Unmodelled() == "", s.Title)
	}
	fmt.Fprintln(w, "\nin no model\tbecause")
	for _, s := range d.Switches {
		if why := s.Unmodelled(); why != "" {
			fmt.Fprintf(w, "%s\t%s\n", s.ID, why)
		}
	}
	return w.Flush()
}

func checkReleased(cmd *cobra.Command, release kraft.Release, bugs bool, only string) error {
	out := cmd.OutOrStdout()
	d, err := kraft.SelectDifferences(release.String(), "")
	if err != nil {
		return err
	}
	d.Switches = slices.DeleteFunc(d.Switches, func(s *kraft.Switch) bool { return s.Bug && !bugs })
	if err := writeDifferences(out, d); err != nil {
		return err
	}
	violated := map[string][]string{}
	explored, states := 0, uint64(0)
	for _, m := range standingModels() {
		if only != "" && m.Name != only || d.Lacks(m) != "" {
			continue
		}
		opt := checker.Options{Context: command.Context(cmd), KeepGoing: true}
		result, err := spec.Subject(kraft.NewSystem(m, kraft.Variant{Kafka: d})).Run(opt)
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
	w := report.NewColumns(out)
	fmt.Fprintf(w, "\nproperty\tverdict (models: %d, states: %s)\n", explored, report.Thousands(states))
	for _, p := range kraft.AllProperties {
		if in := violated[p.Name]; len(in) > 0 {
			fmt.Fprintf(w, "%s\tviolated in %d, such as %s\n", p.Name, len(in), strings.Join(in[:min(len(in), 2)], " and "))
		} else if bug := knownViolations[p.Name]; bug != "" && slices.Contains(d.Switches, kraft.StaleVoterSet) {
			fmt.Fprintf(w, "%s\tfalse in Kafka, in a run too long for these models: quorate kafka play %s\n", p.Name, bug)
		} else if p.Kind != contract.Sometimes && p.Name != "LinearizableRead" {
			fmt.Fprintf(w, "%s\tholds in these models\n", p.Name)
		}
	}
	if err := w.Flush(); err != nil || len(violated) == 0 {
		return err
	}
	return command.Violated.Err()
}
