package recovery_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/snapshot"
)

// TestBackupAndRestore backs up an embedded node while it writes, takes snapshots and deletes
// segments, and restores the last backup on another node.
func TestBackupAndRestore(t *testing.T) {
	root := t.TempDir()
	cfg := node.Config{
		ID: 1, Dir: filepath.Join(root, "old"), Listen: loopback.Addr(t),
		Snapshots: snapshot.Policy{MaxBytes: 2000}, Retention: snapshot.Retention{MaxBytes: 1, MaxMs: -1},
	}
	cfg.Voters, cfg.Log.SegmentBytes = []node.Voter{{ID: 1, Addr: cfg.Listen}}, 1000
	n, err := node.Start(cfg)
	require.NoError(t, err)
	defer n.Close()
	ctx, stop := context.WithCancel(t.Context())
	var acknowledged atomic.Int64
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			if _, _, err := n.Propose(ctx, [][]byte{fmt.Append(nil, acknowledged.Load())}); err == nil {
				acknowledged.Add(1)
			}
		}
	})
	var backup string
	var before int64
	for i := range int64(4) {
		require.Eventually(t, func() bool { return acknowledged.Load() > 50*(i+1) }, time.Minute, time.Millisecond)
		backup, before = filepath.Join(root, fmt.Sprint("backup", i)), acknowledged.Load()
		c, err := recovery.Backup(cfg, backup)
		require.NoError(t, err)
		require.Greater(t, c.End, before)
	}
	stop()
	writer.Wait()
	_, err = recovery.Backup(cfg, backup)
	require.ErrorContains(t, err, "is not empty")
	_, err = recovery.Apply(cfg, recovery.Options{Voters: cfg.Voters})
	require.ErrorContains(t, err, "must be stopped")
	require.NoError(t, n.Close())

	cfg.ID, cfg.Dir, cfg.Voters[0].ID = 2, filepath.Join(root, "new"), 2
	require.NoError(t, os.Mkdir(cfg.Dir, 0o700))
	_, err = recovery.Apply(cfg, recovery.Options{From: []string{backup}, Voters: cfg.Voters})
	require.NoError(t, err)
	restored, err := node.Start(cfg)
	require.NoError(t, err)
	defer restored.Close()
	require.Eventually(t, func() bool { _, err := restored.Read(t.Context()); return err == nil }, time.Minute, time.Millisecond)
	values := restored.Values(0)
	require.GreaterOrEqual(t, len(values), int(before))
	for i, v := range values[:before] {
		require.Equal(t, fmt.Sprint(i), string(v.Value))
	}

	segments, _ := filepath.Glob(filepath.Join(backup, "*", "*.checkpoint"))
	require.NoError(t, os.Truncate(segments[0], 70))
	_, err = recovery.Verify(backup)
	require.ErrorContains(t, err, segments[0])
}
