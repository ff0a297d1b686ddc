package bench

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
)

// benchmarkWorkload runs a workload on three nodes of impl/replicated. They are in this process, so that a profile covers all.
func benchmarkWorkload(b *testing.B, w workload.Workload) {
	configs, release, err := w.Prepare(b.TempDir(), voters)
	b.Cleanup(release)
	require.NoError(b, err)
	nodes, leader := openReplicated(b, configs)
	caller := nodes[w.Caller(leader, voters)]
	warmUp, err := w.For(caller, 75*time.Millisecond)
	require.NoError(b, err)

	var result workload.Result
	var cost workload.Cost
	require.NoError(b, w.Observed(configs[leader].Listen, func() (err error) {
		before := workload.Used()
		result, err = w.While(caller, b.Loop)
		cost = workload.Used().CostSince(before, result.Commits)
		return err
	}))
	b.ReportMetric(1e9/result.Rate, "ns/op") // the benchmark's own timer stops before the last calls return
	b.ReportMetric(1e3*result.P50, "p50-ns")
	b.ReportMetric(1e3*result.P99, "p99-ns")
	b.ReportMetric(1e3*cost.CPU, "cpu-ns/op")
	b.ReportMetric(cost.Flushes, "flushes/op")
	written := 0
	if w.Read {
		b.ReportMetric(result.Rate, "reads/s")
	} else {
		written = warmUp.Commits + b.N
		b.ReportMetric(result.Rate, "commits/s")
		b.ReportMetric(1e3*cost.FlushTime, "flush-ns")
	}
	for _, n := range nodes {
		applied, err := n.Read(b.Context())
		require.NoError(b, err)
		require.EqualValues(b, written, applied, "applied writes")
	}
}

// openReplicated starts a quorum, and returns its nodes and the index of the leader.
func openReplicated(b *testing.B, configs []workload.Config) (nodes []workload.Replicated, leader int) {
	nodes = make([]workload.Replicated, len(configs))
	errs := make([]error, len(configs))
	var opening sync.WaitGroup
	for i, c := range configs {
		opening.Go(func() { nodes[i], errs[i] = workload.OpenReplicated(c, slog.New(slog.DiscardHandler)) })
	}
	opening.Wait()
	b.Cleanup(func() {
		for i, n := range nodes {
			if errs[i] == nil {
				errs[i] = n.Close()
			}
		}
		require.NoError(b, errors.Join(errs...))
	})
	require.NoError(b, errors.Join(errs...))
	require.Eventually(b, func() bool {
		leader = slices.IndexFunc(nodes, workload.Replicated.Leads)
		return leader >= 0
	}, time.Minute, time.Millisecond, "no leader")
	return nodes, leader
}
