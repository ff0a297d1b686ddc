package bench

import (
	"context"
	"flag"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/stages"
	"github.com/quorate/quorate/bench/internal/workload"
)

var pictureFile = flag.String("picture", "", "`file` for an SVG picture of Commit/stages")

// benchmarkStages shows where the time of a commit goes under some workloads.
func benchmarkStages(b *testing.B) {
	var rows []stages.Row
	for _, name := range []string{"writers=1", "writers=256", "value=1MiB/writers=8", "flush=3ms/rate=2000", "rtt=20ms/rate=2000"} {
		w := workload.All[slices.IndexFunc(workload.All, func(w workload.Workload) bool { return w.Name == name })]
		b.Run(name, func(b *testing.B) {
			rows = append(rows, stages.Row{Name: name, Times: measureStages(b, w, voters, workload.Disk{Delay: w.Flush})})
		})
	}
	if *pictureFile != "" {
		require.NoError(b, os.WriteFile(*pictureFile, stages.Picture(rows), 0o644))
	}
}

// benchmarkSteadyFetch measures the fetches of a running follower. With two voters and one writer, each commit needs
// exactly one fetch of records. Flushes are skipped, since they would hide it.
func benchmarkSteadyFetch(b *testing.B) {
	const size = 100 * valueBytes
	b.SetBytes(size)
	measureStages(b, workload.Workload{Load: workload.Load{Clients: 1, Size: size}}, 2, workload.Disk{Volatile: true})
	rate(b, int64(b.N), "fetches")
}

// measureStages runs a workload at the leader, and reports the stages beside the latency that the callers have measured.
func measureStages(b *testing.B, w workload.Workload, voters int, disk workload.Disk) stages.Times {
	configs, release, err := w.Prepare(b.TempDir(), voters)
	b.Cleanup(release)
	require.NoError(b, err)
	recorder := new(stages.Recorder)
	for i := range configs {
		configs[i].Disk, configs[i].Adjust = disk, recorder.Watch
	}
	nodes, leader := openReplicated(b, configs)
	label(b, "callers", "caller")
	_, err = w.For(nodes[leader], warmUpTime+40*w.Delay) // a leader needs some commits to notice a distance
	require.NoError(b, err)

	result, err := w.While(followed{nodes[leader], recorder}, b.Loop)
	require.NoError(b, err)
	times, err := recorder.Typical()
	require.NoError(b, err)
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
