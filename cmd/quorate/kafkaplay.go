package main

// This file has kafka play, which runs one schedule on each build of Kafka, and prints its steps and findings.

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/kafkatest"
)

// kafkaPlay holds the flags of kafka play.
type kafkaPlay struct {
	kafkaJob
	output command.Output
	logs   string
}

func newKafkaPlay() *cobra.Command {
	p := &kafkaPlay{}
	cmd := &cobra.Command{
		Use:   "play BUG|SCRIPT|SEED [BUILD...]",
		Short: "Replay a known bug, a script or a seed on Kafka builds, and print its story",
		Long: `Run one schedule on each BUILD (default: latest), and print what happened. The schedule is that of
a known bug (quorate kafka bugs), a script file (docs/test-kafka.md), or a seed of kafka test.

Exit codes: 0 nothing new, 1 a new or unexpected finding, 2 the script or the build could not be run,
3 no verdict on a bug of -fail-on.`,
		Example: `  quorate kafka play split-brain 4.4.0
  quorate kafka play split-brain out/patched-classes:4.4.0 -fail-on split-brain
  quorate kafka play script.txt 4.1.0 -format html -o run.html
  quorate kafka play 17 4.0.0 -logs out/logs`,
		Args: atLeastOne("kafka play: name a known bug, a script or a seed"),
		RunE: p.run,
	}
	p.register(cmd)
	p.output.Register(cmd)
	f := cmd.Flags()
	f.Lookup("format").Usage = "output format: text or json, or svg, html or itf for the steps that led to each finding"
	f.BoolVar(&p.output.Details, "details", false, "print every action of the specification")
	f.StringVar(&p.logs, "logs", "", "write each node's log at TRACE to this directory")
	return cmd
}

const maxScript = 4 << 20

// readScript reads at most one byte more than maxScript.
func readScript(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxScript+1))
	return string(text), err
}

// kafkaSchedule returns a function that runs the schedule that an argument names, and the name of its test case.
func kafkaSchedule(name string) (func(*kafkatest.Lab) (*kafkatest.Outcome, error), string, error) {
	text, err := readScript(name)
	if len(text) > maxScript {
		return nil, "", fmt.Errorf("%s: a script may have at most %d MiB", name, maxScript>>20)
	}
	if err != nil {
		if seed, err := strconv.ParseUint(name, 10, 31); err == nil {
			return func(l *kafkatest.Lab) (*kafkatest.Outcome, error) { return l.Random(int(seed)) }, name, nil
		}
		bug := kafkatest.BugNamed(name)
		if bug == nil {
			return nil, "", fmt.Errorf("%w, and it is neither a seed nor a bug that `quorate kafka bugs` lists", err)
		}
		return func(l *kafkatest.Lab) (*kafkatest.Outcome, error) { return l.PlayBug(bug) }, bug.Name, nil
	}
	script, err := kafkatest.ParseScript(text)
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", name, err)
	}
	if kafkatest.BugNamed(name) != nil {
		name = "./" + name // a file says nothing about the bug of that name
	}
	return func(l *kafkatest.Lab) (*kafkatest.Outcome, error) { return l.Play(script) }, name, nil
}

func (p *kafkaPlay) run(cmd *cobra.Command, args []string) error {
	if p.logs != "" && len(args) > 2 {
		return errors.New("-logs needs a single build")
	}
	schedule, name, err := kafkaSchedule(args[0])
	if err = errors.Join(err, p.output.Check(), p.prepare()); err != nil {
		return err
	}
	environments, err := p.environments(cmd, args[1:])
	if err == nil && p.logs != "" {
		err = os.MkdirAll(p.logs, 0o755)
	}
	if err != nil {
		return err
	}
	verdict := command.Holds
	text, lines := report.TextOrJSON(cmd.OutOrStdout(), p.output.Format == "json")
	if p.output.Draws() && p.output.File == "" {
		text = cmd.ErrOrStderr()
	}
	for _, e := range environments {
		lab, end, err := e.Open(command.Context(cmd))
		if err != nil {
			return err
		}
		lab.Record, lab.Logs = true, p.logs
		o, err := schedule(lab)
		end()
		if err != nil {
			return err
		}
		summary := &kafkatest.Summary{Releases: lab.Releases()}
		summary.AddScript(name, o)
		if summary.Origins, err = e.Origins(); err != nil {
			return err
		}
		printKafkaRun(text, summary, o, p.output.Details)
		if err := p.conclude(text, summary); err != nil {
			return err
		}
		if p.policy.Undecided(summary) {
			verdict = verdict.Worse(command.Limit)
		}
		for i := range o.Findings {
			if p.policy.Fails(&o.Findings[i]) {
				verdict = command.Violated
			}
			p.output.Behaviours = slices.Insert(p.output.Behaviours, 0, o.Story.Diagram(&o.Findings[i]))
		}
		if lines != nil {
			run := map[string]any{"releases": lab.Releases(), "script": o.Script.String(), "steps": o.Steps, "progress": o.Progress, "findings": append([]kafkatest.Finding{}, o.Findings...)}
			v := p.policy.Verdict(summary)
			run["deviations"], run["origins"], run["failed"], run["fixed"] = o.Deviations, summary.Origins, v.Failed, v.Fixed
			run["unknown"], run["crashes"] = v.Unknown, o.Crashes
			if err := lines.Encode(run); err != nil {
				return err
			}
		}
	}
	return p.output.End(verdict)
}

func printKafkaRun(w io.Writer, s *kafkatest.Summary, o *kafkatest.Outcome, details bool) {
	releases := s.Releases
	init, _, _ := strings.Cut(o.Script.String(), "\n")
	fmt.Fprintf(w, "Kafka %s\n seconds  > %s\n%s\n", releases, init, o.Story.Text(details))
	fmt.Fprint(w, s.Origins)
	if len(o.Deviations) > 0 {
		fmt.Fprintf(w, "Allowed deviations: %s\n", strings.Join(o.Deviations, ", "))
	}
	for _, f := range o.Findings {
		status := "new finding"
		if f.Known {
			status = "known bug"
		}
		first, _, _ := strings.Cut(f.Text, "\n")
		fmt.Fprintf(w, "Kafka %s: %s (%s): %s\n%s", releases, f.Kind, status, first, report.Prefixed("    ", f.Exception))
	}
	if len(o.Findings) == 0 {
		fmt.Fprintf(w, "Kafka %s: no finding in %d steps", releases, o.Steps)
		if o.Crashes > 0 {
			fmt.Fprintf(w, " and %d crashes between operations on files", o.Crashes)
		}
		if !o.Progress {
			fmt.Fprint(w, "; progress was not checked")
		}
		fmt.Fprintln(w)
	}
}
