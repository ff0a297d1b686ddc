package recording_test

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/judge"
)

// cluster is some embedded nodes that keep their logs in memory, and record in one real directory.
type cluster struct {
	*testing.T
	dir, ext string
	limit    int64
	voters   []node.Voter
	members  []*member
}

type member struct {
	*node.Node
	data     fs.FS
	disk     faultyDisk
	recorder *recording.Recorder
	skips    atomic.Bool
	key      []byte // of the next process
}

func newCluster(t *testing.T, size int, ext string, limit int64, keys ...string) *cluster {
	t.Parallel()
	c := &cluster{T: t, dir: t.TempDir(), ext: ext, limit: limit}
	for i := range size {
		c.voters = append(c.voters, node.Voter{ID: core.ReplicaID(i + 1), Addr: loopback.Addr(t)})
		c.members = append(c.members, &member{data: fs.NewDouble()})
	}
	for i, key := range keys {
		c.members[i].key = []byte(key)
	}
	for i := range size {
		c.start(i)
	}
	t.Cleanup(c.stop)
	return c
}

func (c *cluster) file(i int) string { return filepath.Join(c.dir, fmt.Sprint("node-", i+1, c.ext)) }

// files returns a node's files, oldest first.
func (c *cluster) files(i int) []string {
	names, err := filepath.Glob(filepath.Join(c.dir, fmt.Sprintf("node-%d.*", i+1)))
	require.NoError(c, err)
	return names
}

func (c *cluster) start(i int) {
	m, log := c.members[i], slog.New(slog.DiscardHandler)
	m.recorder = recording.New(recording.Config{FS: &m.disk, Node: int32(i + 1), Limit: c.limit, Key: m.key, Log: log})
	require.NoError(c, m.recorder.Start(c.file(i), false))
	var err error
	m.Node, err = node.Start(node.Config{
		ID: c.voters[i].ID, Directory: core.DirectoryID{byte(i + 1)}, FS: m.data, Dir: "data", ClusterID: "recorded",
		Voters: c.voters, Listen: c.voters[i].Addr, Recorder: m.recorder, TraceCalls: true, Logger: log,
		Machine:   &skipping{skips: &m.skips},
		Snapshots: snapshot.Policy{MaxBytes: 2000}, Retention: snapshot.Retention{MaxBytes: 1, MaxMs: -1},
		Core: core.Config{ElectionTimeout: 150, FetchTimeout: 500, ElectionBackoffMax: 100, RequestTimeout: 1000},
	})
	require.NoError(c, err)
}

func (c *cluster) close(i int) {
	require.NoError(c, c.members[i].Close())
	c.members[i].recorder.Stop()
}

func (c *cluster) stop() {
	for _, m := range c.members {
		m.Kill()
		m.recorder.Stop()
	}
}

// secret is in every record.
const secret = "a value that no recording may show"

// write commits records until a condition holds, and at least count of them. It returns the leader.
func (c *cluster) write(count int, until ...func() bool) (leader int) {
	ctx, cancel := context.WithTimeout(c.Context(), 2*time.Minute)
	defer cancel()
	for i := 0; count > 0 || len(until) > 0 && !until[0](); i++ {
		require.NoError(c, ctx.Err())
		if _, _, err := c.members[leader].Propose(ctx, [][]byte{fmt.Append(nil, secret, time.Now())}); err == nil {
			count--
		} else {
			leader = i % len(c.members)
			time.Sleep(5 * time.Millisecond)
		}
		time.Sleep(time.Millisecond)
	}
	return leader
}

func judged(t *testing.T, paths ...string) *judge.Report {
	t.Helper()
	report, err := judge.Recording(paths...)
	require.NoError(t, err)
	return report
}

// skipping is a state machine that can be made to ignore batches.
type skipping struct {
	node.Values
	skips *atomic.Bool
}

func (s *skipping) Apply(b node.Batch) error {
	if s.skips.Load() {
		return nil
	}
	return s.Values.Apply(b)
}

// faultyDisk is the real disk, except that files cannot grow while it is full, and writes wait while it hangs.
type faultyDisk struct {
	fs.OS
	full atomic.Bool
	hang sync.RWMutex
}

func (d *faultyDisk) Open(name string) (fs.File, error) {
	f, err := d.OS.Open(name)
	return faultyFile{f, d}, err
}

type faultyFile struct {
	fs.File
	d *faultyDisk
}

func (f faultyFile) WriteAt(b []byte, at int64) (int, error) {
	f.d.hang.RLock()
	defer f.d.hang.RUnlock()
	if size, _ := f.Size(); f.d.full.Load() && at+int64(len(b)) > size {
		n, _ := f.File.WriteAt(b[:min(len(b)-1, 20)], at)
		return n, syscall.ENOSPC
	}
	return f.File.WriteAt(b, at)
}
