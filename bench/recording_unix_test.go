//go:build unix

package bench

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/judge"
)

var recordingsDir = flag.String("recordings", "", "a directory in which BenchmarkValidate keeps its recordings, and finds them again")

// BenchmarkValidate does what quorate trace check does with the files of three real nodes and one writer.
func BenchmarkValidate(b *testing.B) {
	for _, commits := range []int{20_000, 200_000} {
		b.Run(fmt.Sprint("commits=", commits), func(b *testing.B) {
			dir := recordCommits(b, commits)
			before, peak := liveHeap(), 0.0
			checkRecording(b, dir, traces.Options{Every: 20_000, At: func(int64) { peak = max(peak, liveHeap()) }})
			var events int64
			began := processorTime(b)
			for b.Loop() {
				r := checkRecording(b, dir, traces.Options{})
				must(b, r.Calls.State.Batches >= commits, "only %d batches were compared", r.Calls.State.Batches)
				events += r.Traces.Stats.Events
			}
			b.ReportMetric(float64(events)/(processorTime(b)-began).Seconds(), "events/cpu-s")
			b.ReportMetric(float64(events)/float64(b.N), "events/op")
			b.ReportMetric((peak-before)/1e6, "live-MB")
		})
	}
}

func recordCommits(b *testing.B, commits int) (dir string) {
	dir = b.TempDir()
	if *recordingsDir != "" {
		dir = filepath.Join(*recordingsDir, fmt.Sprint(commits))
		require.NoError(b, os.MkdirAll(dir, 0o755))
	}
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		return dir
	}
	leader, nodes := startNodesWith(b, func(cfg *node.Config) {
		cfg.Machine, cfg.Logger = discard{}, slog.New(slog.DiscardHandler)
		cfg.Trace = filepath.Join(dir, fmt.Sprint("node-", cfg.ID, event.BinaryExt))
		cfg.TraceKey = []byte("the key of all nodes in this benchmark")
	})
	callers(b, leader, 1, commits)()
	for _, n := range nodes {
		require.NoError(b, n.Close())
	}
	return dir
}

func checkRecording(b *testing.B, dir string, opt traces.Options) *judge.Report {
	r, err := judge.Stream(context.Background(), traces.Stream{Paths: []string{dir}}, opt)
	require.NoError(b, err)
	require.NoError(b, r.Broken())
	return r
}

// liveHeap returns the bytes that survive a garbage collection.
func liveHeap() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}
