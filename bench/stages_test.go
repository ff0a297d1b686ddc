package bench

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/stages"
	"github.com/quorate/quorate/bench/internal/workload"
)

var pictureFile = flag.String("picture", "", "`file` for an SVG picture of Commit/stages")

// stagedCommits names the workloads whose stages are shown.
var stagedCommits = []struct{ name, title string }{
	{"writers=1", "commit, 1 writer"},
	{"writers=256", "commit, 256 writers"},
	{"value=1MiB/writers=8", "commit 1 MiB, 8 writers"},
	{"flush=3ms/rate=2000", "commit, 3 ms flushes"},
	{"rtt=20ms/rate=2000", "commit, 20 ms round trips"},
}

const steadyFetchBytes = 100 * valueBytes

// BenchmarkOverview prints Fetch/steady and Commit/stages as one table. It runs each for -benchtime.
func BenchmarkOverview(b *testing.B) {
	const format = "%-25s %8v %9v %7v %7v %7v %7v %7v\n"
	lasts, err := time.ParseDuration(flag.Lookup("test.benchtime").Value.String())
	if err != nil {
		lasts = time.Second // the flag is a count, such as 1x, which then counts tables
	}
	printRow := func(title string, run stagedRun) {
		end := time.Now().Add(lasts)
		result, times := run.measure(b, func() bool { return time.Now().Before(end) })
		cells := []any{title, int(result.Rate), int(result.P50)}
		for _, took := range times {
			cells = append(cells, took.Microseconds())
		}
		fmt.Fprintf(b.Output(), format, cells...)
	}
	for b.Loop() {
		fmt.Fprintf(b.Output(), format, "times in µs", "calls/s", "median",
			stages.Queue, stages.Write, stages.Fetch, stages.Flush, stages.Apply)
		printRow("fetch 10 kB, no flushes", startFetches(b))
		for _, c := range stagedCommits {
			printRow(c.title, startCommits(b, c.name))
		}
	}
	b.ReportMetric(0, "ns/op") // omits the duration of the whole table
}

// benchmarkStages shows where the time of a commit goes under some workloads.
func benchmarkStages(b *testing.B) {
	var rows []stages.Row
	for _, c := range stagedCommits {
		b.Run(c.name, func(b *testing.B) {
			rows = append(rows, stages.Row{Name: c.name, Times: startCommits(b, c.name).report(b)})
		})
	}
	if *pictureFile != "" {
		require.NoError(b, os.WriteFile(*pictureFile, stages.Picture(rows), 0o644))
	}
}

// benchmarkSteadyFetch measures the fetches of a running follower.
func benchmarkSteadyFetch(b *testing.B) {
	b.SetBytes(steadyFetchBytes)
	startFetches(b).report(b)
	rate(b, int64(b.N), "fetches")
}

// stagedRun is a quorum that has warmed up, and the load to measure at its leader.
type stagedRun struct {
	load   workload.Load
	leader followed
	nodes  []workload.Replicated
}

// startFetches uses two voters and one writer, so each commit needs exactly one fetch of records. Flushes are skipped,
// since they would hide it.
func startFetches(b *testing.B) stagedRun {
	w := workload.Workload{Clients: 1, Size: steadyFetchBytes}
	return startStaged(b, w, 2, workload.Disk{Volatile: true})
}

func startCommits(b *testing.B, name string) stagedRun {
	w := workload.All[slices.IndexFunc(workload.All, func(w workload.Workload) bool { return w.Name == name })]
	return startStaged(b, w, voters, workload.Disk{Delay: w.Flush})
}

func startStaged(b *testing.B, w workload.Workload, voters int, disk workload.Disk) stagedRun {
	configs, release, err := w.Prepare(b.TempDir(), voters)
	b.Cleanup(release)
	require.NoError(b, err)
	recorder := new(stages.Recorder)
	if w.Pause == 0 {
		recorder.OneIn = w.Clients / 2 // these writers saturate the nodes, so following all would slow them
	}
	for i := range configs {
		configs[i].Disk, configs[i].Adjust = disk, recorder.Watch
	}
	nodes, leader := openReplicated(b, configs)
	label(b, "callers", "caller")
	_, err = w.For(nodes[leader], warmUpTime+40*w.Delay) // a leader needs some commits to notice a distance
	require.NoError(b, err)
	return stagedRun{w.Load, followed{nodes[leader], recorder}, nodes}
}

// measure makes calls while more returns true. It then closes the nodes, so that they do not disturb the next run.
func (r stagedRun) measure(b *testing.B, more func() bool) (workload.Result, stages.Times) {
	result, err := r.load.While(r.leader, more)
	require.NoError(b, err)
	times, err := r.leader.recorder.Typical()
	require.NoError(b, err)
	for _, n := range r.nodes {
		require.NoError(b, n.Close())
	}
	return result, times
}

// report runs the benchmark's loop, and reports the stages beside the latency that the callers have measured.
func (r stagedRun) report(b *testing.B) stages.Times {
	result, times := r.measure(b, b.Loop)
	for s := range stages.Count {
		b.ReportMetric(float64(times[s]), s.String()+"-ns")
	}
	b.ReportMetric(1e3*result.P50, "p50-ns")
	b.ReportMetric(float64(times.Sum())/(1e3*result.P50), "stages/p50")
	return times
}

// followed is a leader whose writes pass through a recorder.
type followed struct {
	workload.Replicated
	recorder *stages.Recorder
}

func (f followed) Write(ctx context.Context, value []byte) error {
	return f.recorder.Call(f.Node, value, func(command []byte) error { return f.Replicated.Write(ctx, command) })
}
