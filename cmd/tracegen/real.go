package main

// This file has the command run, which records real processes under load and faults.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/shared/cmdline"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/history"
	"github.com/quorate/quorate/traces/judge"
)

// nodeVariable is the environment variable that makes this program run as a node, so that no other binary is
// needed. The node exits when its standard input closes, which happens whenever the parent process exits.
const nodeVariable = "QUORATE_TRACEGEN_NODE"

func init() {
	if os.Getenv(nodeVariable) == "" {
		return
	}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(exitViolated)
	}()
	os.Exit(kraftd.Start("node", os.Args[1:], os.Stdout, os.Stderr))
}

// realRun is the mode that records runs of real processes under load, with sockets, files and kill -9. The seed
// chooses the faulty nodes and the client operations. The timing is not deterministic.
type realRun struct {
	nodes, crashes, seconds, workers int
	seed                             uint64
	snapshots                        int64
	calls                            bool
	faults, other                    string
	kips                             []string
	flags                            *pflag.FlagSet // as parsed
}

func (r *realRun) register(cmd *cobra.Command) {
	cmdline.Group(cmd, "Cluster and load", func(flags *pflag.FlagSet) {
		flags.IntVar(&r.nodes, "nodes", 3, "number of processes, 1 to 8")
		flags.IntVar(&r.seconds, "seconds", 10, "duration of the load, in seconds")
		flags.IntVar(&r.workers, "workers", 8, "number of concurrent clients")
		flags.Int64Var(&r.snapshots, "snapshot-bytes", 0, "snapshot and trim the log after this many bytes; some nodes stay down until they need a snapshot (default: no snapshots)")
		flags.StringVar(&r.other, "other", "", "tracegen binary of another version, which each node runs first and then at every other start")
		flags.StringSliceVar(&r.kips, "kips", nil, kipsUsage)
		flags.BoolVar(&r.calls, "calls", false, "also record state machine calls and append results")
		flags.Uint64Var(&r.seed, "seed", 1, "seed that chooses faults and requests, and names the directory real-SEED")
	})
	cmdline.Group(cmd, "Faults", func(flags *pflag.FlagSet) {
		flags.IntVar(&r.crashes, "crashes", 3, "number of faults, spread over the run; half of the kills hit the leader, and one in six hits all nodes")
		flags.StringVar(&r.faults, "faults", faultKill, "kinds of faults to inject: all, or a list of "+strings.Join(allFaults, ", "))
	})
	r.flags = cmd.Flags()
	completeFrom(cmd, "faults", append([]string{"all"}, allFaults...)...)
}

const (
	// spare is the extra time that a run may take to start and to converge.
	spare = 60 * time.Second
	// maxRealNodes is the maximum number of replicas that the specification supports.
	maxRealNodes = 8
)

func (r *realRun) run(out string, stdout, stderr io.Writer) (int, error) {
	switch {
	case r.nodes < 1 || r.nodes > maxRealNodes:
		return exitUsage, fmt.Errorf("-nodes %d: want 1 to %d", r.nodes, maxRealNodes)
	case r.crashes < 0 || r.crashes > 10_000:
		return exitUsage, fmt.Errorf("-crashes %d: want 0 to 10000", r.crashes)
	case r.seconds < 1 || r.seconds > 24*3600:
		return exitUsage, fmt.Errorf("-seconds %d: want 1 to 86400", r.seconds)
	case r.snapshots < 0:
		return exitUsage, fmt.Errorf("-snapshot-bytes %d: want at least 0", r.snapshots)
	case r.workers < 1 || r.workers > 1000:
		return exitUsage, fmt.Errorf("-workers %d: want 1 to 1000", r.workers)
	}
	for _, kip := range r.kips {
		if !slices.Contains(core.Drafts(), kip) {
			return exitUsage, fmt.Errorf("-kips: this build has no draft of KIP %q", kip)
		}
	}
	faults, err := parseFaults(r.faults)
	if err != nil {
		return exitUsage, err
	}
	dir, err := makeRunDir(out, "real", r.seed)
	if err != nil {
		return exitUsage, err
	}
	work, err := os.MkdirTemp("", "tracegen-")
	if err != nil {
		return exitUsage, err
	}
	defer os.RemoveAll(work)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, time.Duration(r.seconds)*time.Second+spare)
	defer cancel()

	c, err := newProcesses(r.nodes, dir, work, r.snapshots, slices.ContainsFunc(faults, isOfNetwork))
	if err != nil {
		return exitUsage, err
	}
	c.calls, c.drafts = r.calls, simcluster.Config{Seed: r.seed, KIPs: draftsOf(r.seed, r.flags, r.kips)}
	if c.programs, err = r.programs(); err != nil {
		return exitUsage, err
	}
	defer func() {
		c.killAll()
		if err := c.close(); err != nil {
			fmt.Fprintf(stderr, "tracegen: real %d: %v\n", r.seed, err)
		}
	}()
	x := &chaos{c: c, long: r.snapshots > 0, counts: map[string]int{}}
	if slices.Contains(faults, faultFull) {
		if err := c.newDisks(); errors.Is(err, errNoFault) {
			faults = slices.DeleteFunc(faults, func(f string) bool { return f == faultFull })
			fmt.Fprintf(stdout, "real %-4d SKIPPED: faults of kind full: %v\n", r.seed, err)
		} else if err != nil {
			return exitUsage, err
		}
	}
	if err := r.writeInfo(dir); err != nil {
		return exitUsage, err
	}
	load := &load{c: c, seed: r.seed, began: time.Now()}
	x.load = load
	broken, err := r.underLoad(ctx, x, faults)
	if err != nil {
		return exitUsage, err
	}
	about := ""
	recorded, err := recordedFiles(dir)
	if err != nil {
		return exitUsage, err
	}
	if r.snapshots > 0 {
		if about, err = snapshotCounts(recorded); err != nil {
			return exitUsage, err
		}
	}
	for i := 0; i < len(recorded) && broken == nil; i++ {
		if err := compressFile(recorded[i]); err != nil {
			return exitUsage, err
		}
	}
	load.history.Header = history.Header{Run: fmt.Sprintf("real %d", r.seed), Clock: "ns"}
	load.failovers()
	if err := writeHistory(filepath.Join(dir, "history.ndjson.zst"), &load.history); err != nil {
		return exitUsage, err
	}
	verdict := "-"
	if broken == nil {
		if err := history.WriteLog(filepath.Join(dir, history.LogFile+".ndjson.zst"), load.committed); err != nil {
			return exitUsage, err
		}
		report, err := judge.Judge(judge.Run{Clients: &load.history, Log: load.committed}, judge.Options{Clients: history.Options{Whole: true}})
		if err != nil {
			return exitUsage, err
		}
		broken, verdict = report.Broken(), fmt.Sprint(report.Clients.Verdict)
	}
	fmt.Fprintf(stdout, "real %-4d %d nodes: killed %d, started %d;%s committed %d; appends acked %d unknown %d failed %d; reads %d failed %d;%s %s\n",
		r.seed, r.nodes, c.killed, c.started, x.text(c.net), len(load.committed),
		load.count(linear.Append, linear.Known), load.count(linear.Append, linear.Unknown), load.count(linear.Append, linear.Failed),
		load.count(linear.Read, linear.Known), load.count(linear.Read, linear.Failed), about, verdict)
	if broken != nil {
		fmt.Fprintf(stderr, "tracegen: real %d: %v\n", r.seed, broken)
		return exitViolated, nil
	}
	return exitOK, nil
}

// programs returns the executables that nodes run: the other version, if one was given, and then this program.
func (r *realRun) programs() (list []string, err error) {
	if r.other != "" {
		other, err := exec.LookPath(r.other)
		if err != nil {
			return nil, fmt.Errorf("-other: %w", err)
		}
		list = append(list, other)
	}
	self, err := os.Executable()
	return append(list, self), err
}

// recordedFiles returns the files that the nodes have written in a run's directory.
func recordedFiles(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == event.BinaryExt {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

// snapshotCounts counts the snapshot events in the traces of a run.
func snapshotCounts(paths []string) (string, error) {
	counts := map[string]int{}
	events := 0
	for _, path := range paths {
		r, err := event.Open(path)
		if err != nil {
			return "", err
		}
		for e := new(event.Entry); r.ReadEntry(e) == nil; { // the validator reports any error
			if e.Event != nil {
				counts[e.Event.Action]++
				events++
			}
		}
		if err := r.Close(); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf(" events %d; snapshots taken %d installed %d, log starts moved %d;",
		events, counts["TakeSnapshot"], counts["InstallSnapshot"], counts["AdvanceLogStart"]), nil
}

// compressFile replaces a file with its compressed version.
func compressFile(path string) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := createFile(path + ".zst")
	if err != nil {
		return err
	}
	if _, err := io.Copy(to, from); err != nil {
		return errors.Join(err, to.Close())
	}
	if err := to.Close(); err != nil {
		return err
	}
	return os.Remove(path)
}

// writeInfo writes run.json, as the simulated mode does.
func (r *realRun) writeInfo(dir string) error {
	info := runInfo{Kind: "real", Seed: r.seed, PreVote: true, DoubtsDisk: true}
	for i := range r.nodes {
		info.Voters = append(info.Voters, int32(i+1))
		info.Nodes = append(info.Nodes, traces.RunNode{ID: int32(i + 1)})
	}
	return info.write(dir)
}

// underLoad runs the processes, kills some, and lets them converge. broken reports a violation; err means that the
// run could not be performed.
func (r *realRun) underLoad(ctx context.Context, x *chaos, faults []string) (broken, err error) {
	c, load := x.c, x.load
	for i := range c.all {
		if err := c.start(i); err != nil {
			return nil, err
		}
	}
	working, rest := context.WithTimeout(ctx, time.Duration(r.seconds)*time.Second)
	defer rest()
	var wg sync.WaitGroup
	for w := range r.workers {
		wg.Go(func() { load.work(working, w) })
	}
	err = x.run(working, r.seed, faults, r.crashes, time.Duration(r.seconds)*time.Second)
	rest()
	wg.Wait()
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("the run was aborted: %w", err)
	}
	for i := range c.all {
		if err := c.start(i); err != nil {
			return nil, err
		}
	}
	if err := load.converge(ctx); err != nil {
		if ctx.Err() != nil && !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return nil, err
		}
		return errors.Join(err, c.fullDisks(), c.deaths()), nil
	}
	return c.stopAll(), nil
}

func writeHistory(path string, h *history.History) error {
	w, err := history.Create(path, h.Header)
	if err != nil {
		return err
	}
	return errors.Join(h.Write(w), w.Close())
}
