package main

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
)

// BenchmarkBatches has 64 writers at the leader of three nodes, whose databases flush each transaction.
func BenchmarkBatches(b *testing.B) {
	for _, batches := range []bool{false, true} {
		b.Run(fmt.Sprint("batches=", batches), func(b *testing.B) {
			leader := startFlushingNodes(b, batches)
			var begun atomic.Int64
			var writers sync.WaitGroup
			b.ResetTimer()
			for key := range 64 {
				writers.Go(func() {
					for begun.Add(1) <= int64(b.N) && !b.Failed() {
						if _, err := leader.Apply(b.Context(), fmt.Appendf(nil, "%d %100s", key, "")); err != nil {
							b.Error(err)
						}
					}
				})
			}
			writers.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
		})
	}
}

func startFlushingNodes(b *testing.B, batches bool) (leader *replicated.Node) {
	var join []string
	for id := range 3 {
		s, err := openStore(filepath.Join(b.TempDir(), "db"), "FULL")
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { s.db.Close() })
		cfg := replicated.Config{
			ID: id, Dir: b.TempDir(), Addr: loopback.Addr(b), Bootstrap: id == 0, Join: join,
			Machine: s, Logger: slog.New(slog.DiscardHandler),
		}
		if !batches {
			cfg.Machine = struct{ replicated.DiskMachine }{s} // hides ApplyBatch
		}
		n, err := replicated.Open(b.Context(), cfg)
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { n.Close() })
		if id == 0 {
			leader, join = n, []string{cfg.Addr}
		}
	}
	return leader
}
