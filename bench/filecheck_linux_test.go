package bench

import (
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
)

// BenchmarkFileCheck measures 500 commits a second on three nodes with full logs, with and without the background check.
// The check begins at once and takes about 10 s, so a shorter run shows its worst case: all three nodes are reading. On
// average, a node reads for a fifth of the time.
func BenchmarkFileCheck(b *testing.B) {
	configs, release, err := workload.Workload{}.Prepare(b.TempDir(), voters)
	b.Cleanup(release)
	require.NoError(b, err)
	fillLogs(b, configs)
	for _, c := range []struct {
		name  string
		pause time.Duration
	}{{"check=off", 0}, {"check=on", time.Millisecond}} {
		b.Run(c.name, func(b *testing.B) {
			for i := range configs {
				configs[i].CheckEvery = &c.pause
			}
			nodes, leader := openReplicated(b, configs)
			load := workload.Load{Clients: 500, Size: 100, Pause: time.Second}
			_, err := load.For(nodes[leader], 300*time.Millisecond)
			require.NoError(b, err)
			cpu, read := workload.Used().CPU, bytesReadFromDisk(b)
			result, err := load.While(nodes[leader], b.Loop)
			require.NoError(b, err)
			seconds := b.Elapsed().Seconds()
			b.ReportMetric(1e3*result.P99, "p99-ns")
			b.ReportMetric(100*(workload.Used().CPU-cpu).Seconds()/seconds/voters, "%cpu/node")
			b.ReportMetric(float64(bytesReadFromDisk(b)-read)/(1<<20)/seconds/voters, "read-MiB/s/node")
		})
	}
}

// fillLogs writes as much as the nodes retain by default, and stops them.
func fillLogs(b *testing.B, configs []workload.Config) {
	const retainedMiB = 100
	nodes, leader := openReplicated(b, configs)
	value := make([]byte, 64<<10)
	for range retainedMiB << 20 / len(value) {
		require.NoError(b, nodes[leader].Write(b.Context(), value))
	}
	var err error
	for _, n := range nodes {
		err = errors.Join(err, n.Close())
	}
	require.NoError(b, err)
}

func bytesReadFromDisk(b *testing.B) int64 {
	const block = 512
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return int64(usage.Inblock) * block
}
