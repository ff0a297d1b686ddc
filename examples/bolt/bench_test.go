package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
)

const (
	voters, writers = 3, 100
	addedTime       = 50 * time.Millisecond
)

// BenchmarkSlowTransactions measures the rate of writers at a leader, when each transaction of the store takes 50 ms longer.
// hashicorp/raft has its log and its network in memory.
func BenchmarkSlowTransactions(b *testing.B) {
	b.Run("quorate", func(b *testing.B) { measure(b, startQuorate(b)) })
	b.Run("hashicorp", func(b *testing.B) { measure(b, startHashicorp(b, raft.DefaultConfig().MaxAppendEntries)) })
	b.Run("hashicorp-batches-of-1024", func(b *testing.B) { measure(b, startHashicorp(b, 1024)) })
}

func measure(b *testing.B, apply func(command []byte) error) {
	var begun atomic.Int64
	var all sync.WaitGroup
	b.ResetTimer()
	for w := range writers {
		all.Go(func() {
			for begun.Add(1) <= int64(b.N) {
				if err := apply(put(fmt.Sprint("key", w), "value")); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
}

type slowStore struct{ *store }

func newSlowStore(b *testing.B) slowStore {
	s, err := openStore(filepath.Join(b.TempDir(), "state.db"), nil)
	require.NoError(b, err)
	b.Cleanup(func() { s.Close() })
	return slowStore{s}
}

func (s slowStore) ApplyBatch(indexes []int64, commands [][]byte) ([][]byte, error) {
	time.Sleep(addedTime)
	return s.store.ApplyBatch(indexes, commands)
}

func startQuorate(b *testing.B) (apply func([]byte) error) {
	var leader *replicated.Node
	var join []string
	for id := range voters {
		addr := loopback.Addr(b)
		n, err := replicated.Open(b.Context(), replicated.Config{
			ID: id, Dir: b.TempDir(), Addr: addr, Bootstrap: id == 0, Join: join, Machine: newSlowStore(b), Logger: slog.New(slog.DiscardHandler),
		})
		require.NoError(b, err)
		b.Cleanup(func() { n.Close() })
		if id == 0 {
			leader, join = n, []string{addr}
		}
	}
	return func(command []byte) error {
		_, err := leader.Apply(b.Context(), command)
		return err
	}
}

func startHashicorp(b *testing.B, batchLimit int) (apply func([]byte) error) {
	var cluster raft.Configuration
	var transports []*raft.InmemTransport
	for id := range voters {
		addr, transport := raft.NewInmemTransport("")
		for _, other := range transports {
			transport.Connect(other.LocalAddr(), other)
			other.Connect(addr, transport)
		}
		transports = append(transports, transport)
		cluster.Servers = append(cluster.Servers, raft.Server{ID: raft.ServerID(fmt.Sprint(id)), Address: addr})
	}
	var nodes []*raft.Raft
	for id, transport := range transports {
		cfg, log, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewDiscardSnapshotStore()
		cfg.LocalID, cfg.Logger = cluster.Servers[id].ID, hclog.NewNullLogger()
		cfg.BatchApplyCh, cfg.MaxAppendEntries = true, batchLimit
		require.NoError(b, raft.BootstrapCluster(cfg, log, log, snapshots, transport, cluster))
		n, err := raft.NewRaft(cfg, batchingFSM{newSlowStore(b)}, log, log, snapshots, transport)
		require.NoError(b, err)
		b.Cleanup(func() { n.Shutdown().Error() })
		nodes = append(nodes, n)
	}
	var leader *raft.Raft
	require.Eventually(b, func() bool {
		for _, leader = range nodes {
			if leader.State() == raft.Leader {
				return true
			}
		}
		return false
	}, time.Minute, time.Millisecond)
	return func(command []byte) error { return leader.Apply(command, 0).Error() }
}

// batchingFSM implements [raft.BatchingFSM].
type batchingFSM struct{ store slowStore }

func (f batchingFSM) ApplyBatch(logs []*raft.Log) []any {
	var indexes []int64
	var commands [][]byte
	for _, l := range logs {
		indexes, commands = append(indexes, int64(l.Index)), append(commands, l.Data)
	}
	if _, err := f.store.ApplyBatch(indexes, commands); err != nil {
		panic(err) // the interface has no error
	}
	return make([]any, len(logs))
}

func (f batchingFSM) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

func (batchingFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }

func (batchingFSM) Restore(io.ReadCloser) error { return errors.ErrUnsupported }
