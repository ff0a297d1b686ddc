package main

// This file has the command campaign, which lists, runs and merges the jobs of a plan. Package campaign does the
// work.

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/spec/audit"
)

// campaignFlags holds the flags of the campaign subcommands.
type campaignFlags struct {
	out, tracegen string
	index, tasks  int
	json          bool
}

func newCampaign() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "campaign",
		Short:   "Run a plan of checks as jobs: locally, on Slurm or Kubernetes, or under mpiexec",
		GroupID: command.GroupModels,
		Long: `Split a plan into independent jobs, run them, and merge their results. A plan is a TOML
file with any number of these tables:

  [[sim]]        seeds = "1-2000", per_job (1000), flags of tracegen sim
  [[walks]]      model, behaviours, seed (1), per_job (1000000), flags of quorate simulate
  [[check]]      models = ["commit", "snapshot*"], deep (false), flags of quorate check
  [[mutations]]  ids = ["KAFKA-*"]

flags is a list of words, as ["-set", "epochs=3"]. Each job writes one file to -out.`,
		Example: `  quorate campaign jobs plan.toml
  quorate campaign run plan.toml -out results
  sbatch --array=0-19 --requeue --wrap 'exec quorate campaign run plan.toml -out results'
  quorate campaign report plan.toml -out results`,
	}
	f := &campaignFlags{}
	sub := func(name, short, long string, run func(*cobra.Command, []campaign.Job) error) *cobra.Command {
		c := &cobra.Command{
			Use: name + " PLAN", Short: short, Long: long, Args: exactlyOne("campaign " + name + " needs one plan, a TOML file"),
			Example: "  quorate campaign " + name + " plan.toml",
			RunE: func(cmd *cobra.Command, args []string) error {
				jobs, err := campaign.Read(cmd.Context(), args[0], runModels)
				if err != nil {
					return err
				}
				return run(cmd, jobs)
			},
		}
		c.Flags().BoolVar(&f.json, "json", false, "write JSON")
		if name != "jobs" {
			c.Flags().StringVar(&f.out, "out", "campaign", "directory for the results, shared by all jobs")
		}
		cmd.AddCommand(c)
		return c
	}
	sub("jobs", "List the jobs of a plan", "List the jobs of a plan, one on each line, with their indexes.", f.list)
	run := sub("run", "Run the jobs that the scheduler assigns, or all jobs", `Run the job whose index is SLURM_ARRAY_TASK_ID or JOB_COMPLETION_INDEX. Under mpiexec or
srun, the ranks share the jobs. Otherwise, run all jobs and print the report.

Jobs that this build has finished are skipped. On SIGTERM, a job saves its progress and
exits with 3. Under a scheduler, a job that finds a failure exits with 0, so that it is not
retried: the report has the verdict.`, f.run)
	run.Flags().IntVar(&f.index, "index", -1, "the index of this task, for other schedulers")
	run.Flags().IntVar(&f.tasks, "tasks", 0, "the number of tasks, if there are fewer than jobs: task i runs jobs i, i+N, and so on")
	run.Flags().StringVar(&f.tracegen, "tracegen", "", "the tracegen to run (default: the one beside this program, or else in PATH)")
	sub("report", "Merge the results of a plan's jobs", `Merge the results of a plan's jobs: totals, coverage, and the command that repeats each
failure. Exits with 3 while jobs are missing or inconclusive, and with 1 if one failed.`, f.report)
	return cmd
}

// runModels runs a model-checking command in this process.
func runModels(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	return (&command.Program{Name: "quorate", Modules: audit.Modules}).Run(ctx, args, stdout, stderr)
}

func (f *campaignFlags) list(cmd *cobra.Command, jobs []campaign.Job) (err error) {
	for i := 0; i < len(jobs) && err == nil; i++ {
		if f.json {
			err = json.NewEncoder(cmd.OutOrStdout()).Encode(jobs[i])
		} else {
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%d\t%s\n", i, campaign.Shell(jobs[i].Command(0)))
		}
	}
	return err
}

func (f *campaignFlags) run(cmd *cobra.Command, jobs []campaign.Job) error {
	if f.tasks < 0 || f.index < 0 && cmd.Flags().Changed("index") {
		return fmt.Errorf("-index and -tasks cannot be negative")
	}
	mine, scheduled, err := campaign.Assigned(jobs, f.index, f.tasks, os.Getenv)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	r := campaign.Runner{Dir: f.out, Programs: map[string]campaign.Program{"quorate": runModels}, Builds: map[string]string{}, Log: cmd.ErrOrStderr()}
	if r.Builds["quorate"], err = campaign.Identify(self); err != nil {
		return err
	}
	if campaign.NeedsTracegen(mine) {
		path, err := f.findTracegen(self)
		if err != nil {
			return fmt.Errorf("[[sim]] needs tracegen: %w: install it beside quorate, or pass -tracegen", err)
		}
		if r.Builds["tracegen"], err = campaign.Identify(path); err != nil {
			return err
		}
		r.Programs["tracegen"] = subprocess(path)
	}
	ctx := command.Context(cmd)
	switch err := r.Run(ctx, mine); {
	case err != nil:
		return err
	case !scheduled:
		return f.report(cmd, jobs)
	case ctx.Err() != nil:
		return command.Limit
	}
	return nil
}

func (f *campaignFlags) findTracegen(self string) (string, error) {
	if f.tracegen != "" {
		return exec.LookPath(f.tracegen)
	}
	if path, err := exec.LookPath(filepath.Join(filepath.Dir(self), "tracegen")); err == nil {
		return path, nil
	}
	return exec.LookPath("tracegen")
}

// subprocess returns a program that gets SIGTERM when its context ends.
func subprocess(path string) campaign.Program {
	return func(ctx context.Context, args []string, stdout, stderr io.Writer) int {
		cmd := exec.CommandContext(ctx, path, args...)
		cmd.Stdout, cmd.Stderr, cmd.Cancel = stdout, stderr, func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		if err := cmd.Run(); err != nil && (cmd.ProcessState == nil || !cmd.ProcessState.Exited()) {
			fmt.Fprintln(stderr, err)
		}
		return cmd.ProcessState.ExitCode()
	}
}

func (f *campaignFlags) report(cmd *cobra.Command, jobs []campaign.Job) error {
	r, err := campaign.Merge(f.out, jobs)
	if err != nil {
		return err
	}
	if f.json {
		err = json.NewEncoder(cmd.OutOrStdout()).Encode(r)
	} else {
		err = r.WriteText(cmd.OutOrStdout())
	}
	if err != nil {
		return err
	}
	return r.Verdict().Err()
}
