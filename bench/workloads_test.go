package bench

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/bench/internal/workload"
	"github.com/quorate/quorate/impl/node/loopback"
)

const warmUpTime = 75 * time.Millisecond

// benchmarkWorkload runs a workload on three nodes of impl/replicated. They are in this process, so that a profile covers all.
func benchmarkWorkload(b *testing.B, w workload.Workload) {
	configs, release, err := w.Prepare(b.TempDir(), voters)
	b.Cleanup(release)
	require.NoError(b, err)
	nodes, leader := openReplicated(b, configs)
	caller := nodes[w.Caller(leader, voters)]
	label(b, "callers", "caller")
	warmUp, err := w.For(caller, warmUpTime)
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
		written = (warmUp.Commits + b.N) * max(1, w.Burst)
		b.ReportMetric(result.Rate*float64(max(1, w.Burst)), "commits/s")
		b.ReportMetric(1e3*cost.FlushTime, "flush-ns")
	}
	for _, n := range nodes {
		applied, err := n.Read(b.Context())
		require.NoError(b, err)
		require.EqualValues(b, written, applied, "applied writes")
	}
}

// benchmarkCatchUp measures how fast a new observer of impl/replicated fetches, flushes and applies the log of three nodes.
func benchmarkCatchUp(b *testing.B) {
	const records = 50_000 // too few for a snapshot
	dir := b.TempDir()
	configs, release, err := workload.Workload{}.Prepare(dir, voters)
	b.Cleanup(release)
	require.NoError(b, err)
	nodes, leader := openReplicated(b, configs)
	written := 0
	_, err = workload.Load{Clients: 1, Size: valueBytes, Pending: 1000}.While(nodes[leader], func() bool {
		written++
		return written <= records
	})
	require.NoError(b, err)

	addr, free, err := loopback.Hold()
	require.NoError(b, err)
	b.Cleanup(free)
	c := configs[0]
	c.Observer, c.Listen, c.Dir = true, addr, filepath.Join(dir, "observer")
	label(b, "observer", "observer")
	b.SetBytes(records * valueBytes)
	for c.ID = voters + 1; b.Loop(); c.ID++ {
		observer, err := workload.OpenReplicated(c, slog.New(slog.DiscardHandler))
		require.NoError(b, err)
		b.StopTimer()
		applied, err := observer.Read(b.Context())
		require.NoError(b, errors.Join(err, observer.Close(), os.RemoveAll(c.Dir)))
		require.EqualValues(b, records, applied)
		b.StartTimer()
	}
	rate(b, int64(b.N)*records, "records")
}

// openReplicated starts a quorum, and returns its nodes and the index of the leader, which is the first.
func openReplicated(b *testing.B, configs []workload.Config) (nodes []workload.Replicated, leader int) {
	nodes = make([]workload.Replicated, len(configs))
	errs := make([]error, len(configs))
	var opening sync.WaitGroup
	for i, c := range configs {
		opening.Go(func() {
			role := "follower"
			if i == leader {
				role = "leader"
			}
			label(b, strconv.Itoa(c.ID), role)
			nodes[i], errs[i] = workload.OpenReplicated(c, slog.New(slog.DiscardHandler))
		})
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
	require.NoError(b, nodes[leader].TransferLeadership(b.Context(), configs[leader].ID))
	require.Eventually(b, nodes[leader].Leads, time.Minute, time.Millisecond, "no leader")
	return nodes, leader
}
