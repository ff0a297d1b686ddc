// Command tracegen records runs of the implementation as traces, for quorate trace check and
// quorate history check. tracegen sim simulates clusters, and tracegen run starts real processes.
// Their help has the details, and traces/README.md describes the files.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/pkg/profile"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/shared/version"
	"github.com/quorate/quorate/internal/simulation/programs"
)

// Exit codes.
const (
	exitOK          = 0
	exitViolated    = 1
	exitUsage       = 2
	exitInterrupted = 3
)

func main() {
	programs.ServeChild()
	os.Exit(run(os.Args[1:], os.Stdout, os.Stderr))
}

// run runs the command with the given arguments and returns the exit code.
func run(args []string, stdout, stderr io.Writer) int {
	p := &program{}
	root := p.command()
	root.SetArgs(cmdline.Normalize(root, args))
	out := &cmdline.Output{Writer: stdout}
	root.SetOut(out)
	root.SetErr(stderr)
	err := root.Execute()
	if err == nil && p.code == exitOK { // any other result matters more than lost output
		err = out.Err()
	}
	if err != nil {
		fmt.Fprintf(stderr, "tracegen: %v\n", err)
		return exitUsage
	}
	return p.code
}

// program holds the flags of all subcommands, and the exit code of the subcommand that ran.
type program struct {
	sim     simulation
	real    realRun
	out     string
	profile bool
	code    int
}

func (p *program) command() *cobra.Command {
	sim := &cobra.Command{
		Use:   "sim -out DIR [flags]",
		Short: "Record simulated runs, or validate them in memory",
		Long: `Simulate a cluster for each seed, with clients, an unreliable network and crashing disks.
The same seed gives the same run, byte for byte. Each run goes to DIR/seed-N.

With -check, validate each run against the specification in this process, and write only
the runs that fail, with the command that repeats them. The first failure is also reduced.

With -programs, simulate whole programs instead of the replica core: kraftd from its
configuration file on, and embedded nodes with a machine in memory or on disk. An operator
changes the cluster during the faults. Every run is validated, and goes to DIR/PROGRAM-N.
A seed repeats its faults, and with -exact the whole run. -exact also turns on -hostile,
and delays goroutines at locks and channels. A failure without -exact is tried again with it.`,
		Example: `  tracegen sim -seeds 1-20 -out out/sim
  tracegen sim -check -seeds 1-2000 -parallel 2 -twice 50 -out out/failed
  tracegen sim -programs all -check -exact -seeds 1-300 -parallel 2 -out out/programs`,
		RunE: p.recordSim,
	}
	real := &cobra.Command{
		Use:   "run -out DIR [flags]",
		Short: "Record a run of real processes under load and faults",
		Long: `Start nodes as processes on loopback, send them appends and reads, and inject faults.
The run goes to DIR/real-SEED. The seed chooses faults and requests, but not their timing.

Filling disks needs Linux and the right to mount a tmpfs. Without that, those faults are
skipped and reported.`,
		Example: `  tracegen run -nodes 3 -crashes 3 -seconds 10 -out out/run
  tracegen run -crashes 60 -faults all -seconds 60 -snapshot-bytes 16000 -out out/chaos
  tracegen run -crashes 20 -seconds 20 -other old/tracegen -out out/upgrade`,
		RunE: func(cmd *cobra.Command, _ []string) error { return p.record(cmd, p.real.run) },
	}
	root := &cobra.Command{
		Use: "tracegen",
		Long: `Record runs of the implementation, for quorate trace check and quorate history check.

Exit codes: 0 all runs passed, 1 a run violated a property or has no verdict, 2 usage or I/O error,
3 interrupted (only sim -programs and sim -check -json).`,
		Example:       "  tracegen sim -seeds 1-20 -out out/sim\n  tracegen run -nodes 3 -seconds 10 -out out/run",
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       version.OfProgram(),
		Args:          noArgs,
		RunE: func(*cobra.Command, []string) error {
			return errors.New("nothing to do: use tracegen sim or tracegen run (see -help)")
		},
	}
	p.sim.register(sim)
	p.real.register(real)
	for _, cmd := range []*cobra.Command{sim, real} {
		cmdline.Group(cmd, "Output", func(flags *pflag.FlagSet) {
			flags.StringVar(&p.out, "out", "", "`directory` for the runs (required); runs are never overwritten")
			flags.BoolVar(&p.profile, "profile", false, "write a CPU profile of this process to -out")
		})
		_ = cmd.MarkFlagDirname("out")
		cmd.Args = noArgs
		root.AddCommand(cmd)
	}
	root.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	cmdline.ShowGroups(root)
	return root
}

func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %q: see %s -help", args[0], cmd.CommandPath())
	}
	return nil
}

// completeFrom completes the value of a flag from a list.
func completeFrom(cmd *cobra.Command, flag string, values ...string) {
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}

func (p *program) recordSim(cmd *cobra.Command, _ []string) error {
	p.sim.flags = cmd.Flags()
	return p.record(cmd, p.sim.run)
}

// record calls mode, which prints a line for each run and returns an exit code.
func (p *program) record(cmd *cobra.Command, mode func(out string, stdout, stderr io.Writer) (int, error)) (err error) {
	if p.out == "" {
		return errors.New("-out is required")
	}
	if err := os.MkdirAll(p.out, 0o755); err != nil {
		return err
	}
	if p.profile {
		defer profile.Start(profile.CPUProfile, profile.ProfilePath(p.out), profile.NoShutdownHook, profile.Quiet).Stop()
	}
	p.code, err = mode(p.out, cmd.OutOrStdout(), cmd.ErrOrStderr())
	return err
}
