//go:build etcdwal

package main

import (
	"path/filepath"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3"
	"go.uber.org/zap"
)

func init() { quorums = append(quorums, system{etcdWAL, startEtcdWAL, slowDisk | stateMachine}) }

// startEtcdWAL runs etcd's raft as etcd's server does: synchronously, on its log with checksums and growing segments.
func startEtcdWAL(c config) (node, error) {
	const keptSegments = 5 // the server's default
	dir := filepath.Join(c.Dir, "wal")
	log, err := wal.Create(zap.NewNop(), dir, nil)
	if err != nil {
		return nil, err
	}
	go func() { exit(<-fileutil.PurgeFile(zap.NewNop(), dir, "wal", keptSegments, time.Second, nil)) }()
	return startEtcd(c, false, func(r raft.Ready) error {
		save := func() error { return log.Save(r.HardState, r.Entries) }
		if !r.MustSync {
			return save()
		}
		if err := c.Disk.Flush(save); err != nil || len(r.Entries) == 0 {
			return err
		}
		return log.ReleaseLockTo(r.Entries[0].GetIndex())
	})
}
