package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/calls"
	recorded "github.com/quorate/quorate/traces/event/setup"
	"github.com/quorate/quorate/traces/judge"
	"github.com/quorate/quorate/traces/kafkalog"
	"github.com/quorate/quorate/traces/setup"
)

func newTraceCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "trace", Short: "Validate recorded runs against the specification"}
	cmd.AddCommand(newTraceCheck(), newTraceImport(), newTraceDegrade(), newTraceHard(), newTraceStrength(), newTraceShrink(), newTraceLines())
	return cmd
}

var traceExits = [...]command.Verdict{traces.Accepted: command.Holds, traces.Rejected: command.Violated, traces.OutOfBudget: command.Limit, traces.Undecided: command.Limit}

// traceReport is the JSON result of one run.
type traceReport struct {
	Name string `json:"name"`
	*traces.Result
	// Concerns is the result for the bootstrap and cluster-id events, if they were recorded.
	Concerns *setup.Result `json:"concerns,omitempty"`
	// Calls is the result for the state machine calls and append results, if they were recorded.
	Calls *calls.Result `json:"calls,omitempty"`
}

func newTraceCheck() *cobra.Command {
	var opt traces.Options
	var asJSON, invariants bool
	var runFile string
	var kafkaLog, stats, follow bool
	var out command.Output
	cmd := &cobra.Command{
		Use:   "check DIR|FILE...",
		Short: "Check that the specification allows the recorded runs",
		Long: `Check that recorded runs are behaviours of the specification.

A run is a directory with files node-*.ndjson or node-*.events (optionally .zst). A directory
may also contain several runs. Files named as arguments form one run.

What kraftd or an embedded node has recorded describes itself, and any stretch of its files
can be checked: protocol, bootstrap, cluster ids, applied batches and states. With --follow,
the directories form one run, which is checked as it grows, until the first violation or an
interrupt.

Other traces need run.json beside them, which lists the nodes. Without it every node is a
voter, with Pre-Vote. Files concerns-*.ndjson and calls-*.ndjson are checked too.

Exit codes: 0 all accepted, 1 one rejected, 2 malformed input or a file that cannot be
read or written, 3 no verdict: a recording has a gap, a search budget was used up, or Kafka's
logs do not show enough.`,
		Example: `  quorate trace check traces/recorded
  quorate trace check -hidden 0 out/run
  quorate trace check -follow /var/lib/kraftd/traces
  quorate trace check -kafka-log raft-1.log raft-2.log raft-3.log`,
		Args: some("trace check: no runs given: name directories with node-*.ndjson files, or the files themselves"),
		RunE: func(cmd *cobra.Command, args []string) error {
			command.SaveMemory()
			opt.NoInvariants = !invariants
			if err := out.Check(); err != nil {
				return err
			}
			asJSON = asJSON || out.Format == "json"
			if follow {
				if kafkaLog || runFile != "" {
					return errors.New("trace check: --follow reads what nodes record, and takes neither --kafka-log nor --run")
				}
				run := []traces.Recording{{Name: nameOf(args)}}
				return checkTraces(cmd, run, following(cmd, args), opt, asJSON, stats, &out)
			}
			find := recordings
			if kafkaLog {
				w := cmd.OutOrStdout()
				if asJSON {
					w = cmd.ErrOrStderr()
				}
				find = func(args []string) ([]traces.Recording, error) { return kafkaLogs(w, args) }
			}
			recordings, err := find(args)
			if err != nil {
				return err
			}
			if runFile != "" {
				if opt.Run, err = traces.ReadRun(runFile); err != nil {
					return err
				}
				if kafkaLog && opt.Run.Unlogged == nil {
					opt.Run.Unlogged = recordings[0].Run.Unlogged
				}
				if kafkaLog && opt.Run.Kafka == nil {
					opt.Run.Kafka = recordings[0].Run.Kafka
				}
			}
			return checkTraces(cmd, recordings, judgeRecording, opt, asJSON, stats, &out)
		},
	}
	command.Profiled(cmd)
	out.Register(cmd)
	f := cmd.Flags()
	f.Lookup("format").Usage = "output format: text or json, or svg, html or itf for the steps that led to a rejection"
	f.Lookup("output").Usage = "write the picture of a rejected run to this file; an accepted run has no picture"
	hiddenFlags(cmd, &opt)
	f.BoolVar(&asJSON, "json", false, "print a line of JSON for each run")
	f.BoolVar(&follow, "follow", false, "keep checking the files of a running cluster, until a violation or an interrupt")
	f.BoolVar(&stats, "stats", false, "print the cost: events per second, memory, hidden steps")
	f.BoolVar(&invariants, "invariants", true, "check the properties of the specification too")
	f.BoolVar(&kafkaLog, "kafka-log", false, "read the files as the logs of one Apache Kafka cluster (docs/check-a-run.md)")
	f.StringVar(&runFile, "run", "", "a run.json to use for all runs")
	return cmd
}

// hiddenFlags adds the flags that allow hidden steps to a command.
func hiddenFlags(cmd *cobra.Command, opt *traces.Options) {
	cmd.Flags().IntVar(&opt.Hidden, "hidden", 0, "hidden steps allowed between a node's events (default 0)")
	cmd.Flags().Int32SliceVar(&opt.HiddenAt, "hidden-at", nil, "the nodes that may take hidden steps (default all)")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if opt.Hidden < 0 {
			return fmt.Errorf("trace %s: --hidden %d: the number of hidden steps cannot be negative", cmd.Name(), opt.Hidden)
		}
		return nil
	}
}

// kafkaLogs converts the logs of an Apache Kafka cluster to a recorded run.
func kafkaLogs(w io.Writer, args []string) ([]traces.Recording, error) {
	log, err := kafkalog.Read(args...)
	if err != nil {
		if !log.Account.Empty() {
			fmt.Fprintln(w, log.Account.Text())
		}
		return nil, err
	}
	unknownLines(w, log)
	return []traces.Recording{{Name: nameOf(args), Inputs: log.Inputs(), Run: &log.Run}}, nil
}

// nameOf names a run of several files by their common directory, if they have one.
func nameOf(files []string) string {
	if len(files) == 1 {
		return files[0]
	}
	dir := filepath.Dir(files[0])
	for _, file := range files {
		if filepath.Dir(file) != dir {
			return fmt.Sprintf("%s and %d more", files[0], len(files)-1)
		}
	}
	return dir
}

// recordings treats each directory separately, and all files together as one run.
func recordings(args []string) ([]traces.Recording, error) {
	var list []traces.Recording
	var files []string
	at := 0
	for _, arg := range args {
		info, err := os.Stat(arg)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			if _, ok := recorded.IsFileName(arg); ok {
				return nil, fmt.Errorf("%s is checked as part of its run: name the directory, or the trace of a replica", arg)
			}
			if len(files) == 0 {
				at = len(list)
				list = append(list, traces.Recording{})
			}
			files = append(files, arg)
			continue
		}
		found, err := traces.Recordings(arg)
		if err != nil {
			return nil, err
		}
		list = append(list, found...)
	}
	if len(files) > 0 {
		rec, err := traces.Files(files...)
		if err != nil {
			return nil, err
		}
		rec.Name = nameOf(files)
		list[at] = rec
	}
	return list, nil
}

// setupText formats the result for the bootstrap and cluster-id events.
func setupText(r *setup.Result) string {
	if r.Rejection != nil {
		return r.Verdict.String() + "\n" + r.Rejection.Text()
	}
	return r.Verdict.String() + ": " + r.Text()
}

// judging checks one run.
type judging func(*traces.Recording, traces.Options) (*judge.Report, error)

// judgeRecording checks a run, with the files beside its traces.
func judgeRecording(rec *traces.Recording, opt traces.Options) (*judge.Report, error) {
	inputs, err := setup.Find(rec.Inputs)
	if err != nil {
		return nil, err
	}
	run := judge.Run{Traces: rec.Inputs, Setup: inputs, Dir: rec.Dir}
	if info, err := os.Stat(rec.Name); err == nil && info.IsDir() {
		if run.Calls, err = calls.Find(rec.Name); err != nil {
			return nil, err
		}
		// A node's own recording is checked only if it is among the traces.
		run.Calls = slices.DeleteFunc(run.Calls, func(p string) bool { return strings.HasPrefix(filepath.Base(p), "node-") })
	}
	return judge.Judge(run, judge.Options{Traces: opt})
}

// following checks the recordings in some directories as they grow, until a signal arrives.
func following(cmd *cobra.Command, dirs []string) judging {
	return func(_ *traces.Recording, opt traces.Options) (*judge.Report, error) {
		for _, dir := range dirs {
			if info, err := os.Stat(dir); err == nil && !info.IsDir() {
				return nil, fmt.Errorf("trace check: --follow: %s is a file, which its node may rename: name its directory", dir)
			}
		}
		ctx := command.Context(cmd)
		s := traces.Stream{Paths: dirs, Follow: true, OnGap: func(g traces.Gap) {
			fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %s:%d: the recording of node %d has a gap: %s\n",
				g.File, g.Line, g.Node, g.Why)
		}}
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: following %s: interrupt for the verdict\n", strings.Join(dirs, " "))
		return judge.Stream(ctx, s, opt)
	}
}

func checkTraces(cmd *cobra.Command, list []traces.Recording, check judging, opt traces.Options,
	asJSON, stats bool, out *command.Output) error {
	w := cmd.OutOrStdout()
	if out.Draws() && out.File == "" {
		w = io.Discard // standard output carries the picture
	}
	table := report.NewColumns(w)
	header := "run\tnodes\tevents\tcrashes\tlost\thidden\tverdict\n" // with the first row
	worst := command.Holds
	var reports []string
	show := func() error {
		if err := table.Flush(); err != nil {
			return err
		}
		for _, r := range reports {
			fmt.Fprintf(w, "\n%s\n", r)
		}
		return nil
	}
	for i := range list {
		rec := &list[i]
		o := opt
		o.Run = cmp.Or(opt.Run, rec.Run)
		var cost measure
		if stats {
			cost.watch(&o)
		}
		report, err := check(rec, o)
		if err != nil {
			return errors.Join(show(), err)
		}
		res, beside, judged := report.Traces, report.Setup, report.Verdict()
		worst = worst.Worse(traceExits[judged])
		if res.Rejection != nil && res.Verdict != traces.Undecided && out.Draws() {
			out.Behaviours = append(out.Behaviours, res.Rejection.Behaviour(rec.Name))
		}
		if asJSON {
			if err := json.NewEncoder(w).Encode(traceReport{rec.Name, res, beside, report.Calls}); err != nil {
				return err
			}
			continue
		}
		s := &res.Stats
		fmt.Fprint(table, header)
		header = ""
		fmt.Fprintf(table, "%s\t%d\t%s\t%d\t%d\t%s\t%s\n", rec.Name, len(s.Nodes), s.EventsText(), s.Crashes, s.Lost, s.HiddenText(), judged)
		note := func(text string) {
			if text != "" {
				reports = append(reports, rec.Name+": "+text)
			}
		}
		note(s.PartialText())
		note(s.TornText())
		if stats || res.Verdict == traces.OutOfBudget {
			note(s.UndecidedText())
		}
		if stats {
			reports = append(reports, rec.Name+"\n"+cost.text(s))
		}
		if res.Rejection != nil {
			note(res.Verdict.String() + "\n" + res.Rejection.Text())
		}
		if beside != nil {
			note(setupText(beside))
		}
		if report.Calls != nil {
			note(report.Calls.Text())
		}
	}
	if out.Draws() && len(out.Behaviours) == 0 {
		why := "accepted"
		if worst != command.Holds {
			why = "not rejected"
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %s: no picture was written\n", why)
		return cmp.Or(show(), worst.Err())
	}
	return cmp.Or(errors.Join(show(), out.Finish()), worst.Err())
}

// oneRecording returns the run in a directory, which must hold exactly one. command is used in errors.
func oneRecording(command, dir string) (rec traces.Recording, err error) {
	list, err := traces.Recordings(dir)
	if len(list) == 1 {
		if s, ok := traces.StreamOf(list[0].Inputs); ok {
			list[0].Run, err = s.AsTraces(list[0].Inputs)
		}
	}
	if err == nil && (len(list) != 1 || list[0].Run == nil) {
		err = fmt.Errorf("trace %s: %s holds %d runs: name a directory with a single run and its run.json", command, dir, len(list))
	}
	if err == nil {
		rec = list[0]
	}
	return rec, err
}
