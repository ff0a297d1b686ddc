package main

// This file has kafka test, which runs many random schedules on each build of Kafka, and writes a report for each new
// finding.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/internal/kafkatest"
)

// kafkaTest holds the flags of kafka test.
type kafkaTest struct {
	kafkaJob
	writeExpected     string
	seeds, out, until string
	period            time.Duration
	workers           int
	json, noReports   bool
}

func newKafkaTest() *cobra.Command {
	t := &kafkaTest{}
	cmd := &cobra.Command{
		Use:   "test [BUILD...]",
		Short: "Run random schedules of faults and voter changes on Kafka builds",
		Long: `Run random schedules on each BUILD (default: latest), and report every step that the specification
does not allow, every exception, busy loop and stuck replica. A seed always gives the same run.

Known bugs are reported by name (quorate kafka bugs). For each new finding, a shrunk script, its
story, a diagram and the nodes' logs are written below -out.

For CI, -write-expected lists the known bugs that a build has, and -expect fails on any other finding.
These two and -fail-on also play the script of each known bug.

Exit codes: 0 nothing new, 1 a new or unexpected finding, 2 the build could not be run, 3 interrupted,
or no verdict on a bug of -fail-on.`,
		Example: `  quorate kafka test 4.1.0
  quorate kafka test ~/src/kafka -for 10m
  quorate kafka test out/patched-classes:4.4.0 -seeds 1-1000 -expect known-bugs.txt -junit out/kafka.xml
  quorate kafka test 4.4.0 -with 3.9.0 -with quorate`,
		RunE: t.run,
	}
	t.register(cmd)
	command.Profiled(cmd)
	f := cmd.Flags()
	f.StringVar(&t.seeds, "seeds", "1-300", "the seeds of the schedules, such as 7, 1-20 or 1-5,9")
	f.DurationVar(&t.period, "for", 0, "run consecutive seeds for this long on each build, beginning with the first of -seeds")
	f.StringVar(&t.until, "until", "", `stop at the first run with this known bug, and write its report; or "new" for any new finding`)
	f.IntVar(&t.workers, "workers", runtime.GOMAXPROCS(0), "the number of JVMs for each build, of about 300 MB each")
	f.StringVar(&t.out, "out", "kafka-findings", "directory for the reports")
	f.StringVar(&t.writeExpected, "write-expected", "", "write the known bugs that the builds show to this file, for -expect")
	f.BoolVar(&t.noReports, "no-reports", false, "only count the findings")
	f.BoolVar(&t.json, "json", false, "print a line of JSON for each build")
	return cmd
}

func (t *kafkaTest) run(cmd *cobra.Command, builds []string) error {
	ranges, err := campaign.ParseSeeds(t.seeds)
	err = errors.Join(err, t.prepare())
	if bug := kafkatest.BugNamed(t.until); bug != nil {
		t.until = bug.Name
	}
	switch {
	case err != nil:
		return err
	case t.workers < 1 || t.period < 0:
		return errors.New("-workers must be positive, and -for must not be negative")
	case t.until != "" && t.until != kafkatest.AnyNew && kafkatest.BugNamed(t.until) == nil:
		return report.Unknown("bug", t.until, kafkatest.BugNames())
	case t.period > 0:
		ranges = [][2]uint64{{ranges[0][0], ranges[0][0]}}
	}
	environments, err := t.environments(cmd, builds)
	if err != nil {
		return err
	}
	// The live heap is a few megabytes. The JVMs do most of the work, and idle threads would spin on their cores.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(min(runtime.GOMAXPROCS(0), (t.workers+1)/2)))
	ctx, verdict := command.Context(cmd), command.Holds
	for i, e := range environments {
		began := time.Now()
		c := kafkatest.Campaign{
			Environment: e, Workers: t.workers, Until: t.until, Each: kafkaProgress(cmd.ErrOrStderr(), e.Software[0].Name),
			Scripts: t.namesBugs() || t.writeExpected != "",
			Seeds:   campaign.SeedsOf(ranges, func() bool { return time.Since(began) < t.period }),
		}
		summary, err := c.Run(ctx)
		if err != nil && ctx.Err() == nil {
			return err
		}
		for _, tally := range summary.Findings {
			if t.policy.Fails(&tally.Finding) {
				verdict = command.Violated
			}
			if !t.noReports && ctx.Err() == nil && (t.policy.Fails(&tally.Finding) || tally.Kind == t.until) {
				fmt.Fprintf(cmd.ErrOrStderr(), "shrinking %s: %s\n", tally.Source(), tally.Kind)
				others := slices.Delete(slices.Clone(environments), i, i+1)
				if err := kafkatest.WriteReport(ctx, tally, e, others, t.out); err != nil && ctx.Err() == nil {
					return err
				}
			}
		}
		if err := t.print(cmd.OutOrStdout(), summary); err != nil {
			return err
		}
		if t.policy.Undecided(summary) {
			verdict = verdict.Worse(command.Limit)
		}
		if ctx.Err() != nil && verdict != command.Violated {
			return command.Limit
		} else if ctx.Err() != nil {
			break
		}
	}
	if t.writeExpected != "" && ctx.Err() == nil {
		if err := writeKafkaResult(t.writeExpected, []byte(kafkatest.FormatExpected(t.summaries))); err != nil {
			return err
		}
	}
	return verdict.Err()
}

// kafkaProgress returns a function that prints a line every few seconds.
func kafkaProgress(w io.Writer, build string) func(int, *kafkatest.Outcome, *kafkatest.Summary) {
	const interval = 5 * time.Second
	last := time.Now()
	return func(_ int, _ *kafkatest.Outcome, s *kafkatest.Summary) {
		if time.Since(last) >= interval {
			last = time.Now()
			fmt.Fprintf(w, "%s: %d runs so far, %d with known bugs, %d with new findings\n", build, s.Runs, s.Known, s.New)
		}
	}
}

func (t *kafkaTest) print(out io.Writer, s *kafkatest.Summary) error {
	if t.json {
		line := struct {
			*kafkatest.Summary
			kafkatest.Verdict
		}{s, t.policy.Verdict(s)}
		return errors.Join(json.NewEncoder(out).Encode(line), t.conclude(io.Discard, s))
	}
	w := report.NewColumns(out)
	fmt.Fprintf(w, "Kafka %s: %d runs: %d accepted, %d with known bugs only, %d with new findings\n", s.Releases, s.Runs, s.Accepted, s.Known, s.New)
	fmt.Fprintf(w, "Validated %s steps as %s actions of the specification, %s steps per CPU second. The quorum worked after the faults in %d runs.\n",
		report.Thousands(uint64(s.Steps)), report.Thousands(uint64(s.Actions)), report.Thousands(uint64(float64(s.Steps)/max(s.CPUSeconds, 1e-3))), s.Progress)
	if s.Crashes > 0 {
		fmt.Fprintf(w, "Started Kafka's storage after %s crashes between its operations on files.\n", report.Thousands(uint64(s.Crashes)))
	}
	if s.NoController == "" {
		fmt.Fprintf(w, "Kafka's loader and controller ran in %d runs.\n", s.Controllers)
	} else if t.environment.ControllerPercent > 0 {
		fmt.Fprintf(w, "Only Raft was tested: %s\n", s.NoController)
	}
	fmt.Fprint(w, s.Origins)
	if len(s.Deviations) > 0 {
		fmt.Fprintln(w, "\nruns\tallowed deviation")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Deviations)) {
		fmt.Fprintf(w, "%d\t%s\n", s.Deviations[name], name)
	}
	if len(s.Findings) > 0 {
		fmt.Fprintln(w, "\nruns\tfirst seed\tfinding")
	}
	for _, f := range s.Findings {
		seed := fmt.Sprint(f.Seed)
		if f.ScriptOf != "" {
			seed = "script"
		}
		if f.Known {
			fmt.Fprintf(w, "%d\t%s\t%s: %s\n", f.Runs, seed, f.Kind, kafkatest.BugNamed(f.Kind).Title)
		} else {
			fmt.Fprintf(w, "%d\t%s\tNEW: %s\n", f.Runs, seed, f.Kind)
		}
	}
	if s.Known > 0 {
		fmt.Fprintln(w, "\nFor the script and story of a known bug, add: -seeds SEED -until NAME")
	}
	for _, f := range s.Findings {
		if !f.Known || f.Report != "" {
			fmt.Fprintf(w, "\n%s, %s:\n  %s\n", f.Kind, f.Source(), strings.ReplaceAll(f.Text, "\n", "\n    "))
		}
		if f.Report != "" {
			fmt.Fprintf(w, "  Report: %s\n", f.Report)
		}
	}
	fmt.Fprintln(w)
	return errors.Join(w.Flush(), t.conclude(out, s))
}
