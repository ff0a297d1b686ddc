package node

import (
	"errors"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/stretchr/testify/require"
)

// bootstrapJournal is a journal that implements Bootstrapper.
type bootstrapJournal struct {
	journal
	mu        sync.Mutex
	bootstrap []string // guarded by mu
	times     int      // guarded by mu
	late      bool     // LoadBootstrap was not the first call; guarded by mu
}

func (s *bootstrapJournal) LoadBootstrap(r SnapshotReader) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.times++
	s.late = s.late || len(s.texts()) > 0 || len(s.loaded()) > 0 || len(s.leads) > 0
	return r.Records(func(b []byte) error {
		s.bootstrap = append(s.bootstrap, string(b))
		return nil
	})
}

func (s *bootstrapJournal) loadedBootstrap() (records []string, times int, late bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.bootstrap), s.times, s.late
}

func writeZero(t *testing.T, dir string, records ...string) string {
	t.Helper()
	dir = filepath.Join(dir, logDir)
	require.NoError(t, os.MkdirAll(dir, 0o755))
	w, err := snapshot.Create(fs.OS{}, dir, snapshot.ID{}, time.Now().UnixMilli())
	require.NoError(t, err)
	for _, r := range records {
		require.NoError(t, w.Append([][]byte{[]byte(r)}))
	}
	require.NoError(t, w.Freeze())
	return filepath.Join(dir, snapshot.ID{}.FileName())
}

// The machine receives the zero checkpoint first, through LoadBootstrap and never as committed records, until a
// snapshot replaces it. Retention deletes the zero checkpoint only once the log starts after it.
func TestZeroCheckpoint(t *testing.T) {
	var of *bootstrapJournal
	policy, keep := snapshot.Policy{}, snapshot.Retention{MaxBytes: -1, MaxMs: -1}
	zero := ""
	c := newCluster(t, 1, false, func(cfg *Config) {
		if of = new(bootstrapJournal); zero == "" {
			zero = writeZero(t, cfg.Dir, "first", "second")
		}
		cfg.Machine, cfg.Snapshots, cfg.Retention = of, policy, keep
	})
	check := func(times int) {
		t.Helper()
		records, n, late := of.loadedBootstrap()
		require.Equal(t, times, n)
		require.False(t, late)
		if times > 0 {
			require.Equal(t, []string{"first", "second"}, records)
		}
	}
	c.append("a")
	check(1)
	require.Equal(t, []string{"a"}, of.texts())
	c.kill(0)
	policy.MaxBytes = 1
	c.start(0)
	c.append("b")
	check(1)
	require.Eventually(t, func() bool { return c.nodes[0].State().Snapshot != core.NoSnapshot }, time.Minute, time.Millisecond)
	c.kill(0)
	c.start(0) // there is a snapshot, and nothing is deleted
	c.append("c")
	check(0)
	require.Len(t, of.loaded(), 1)
	require.FileExists(t, zero)
	c.kill(0)
	keep.MaxBytes = 1
	c.start(0)
	c.append("d")
	require.Eventually(t, func() bool { _, err := os.Stat(zero); return errors.Is(err, os.ErrNotExist) }, time.Minute, time.Millisecond)
	check(0)
	require.Eventually(t, func() bool { return c.nodes[0].State().LogStart > 0 }, time.Minute, time.Millisecond)
	c.kill(0)

	// After a crash between advancing the log start and deleting the zero checkpoint, the restart deletes it.
	zero = writeZero(t, c.config(0).Dir, "again")
	c.start(0)
	require.NoFileExists(t, zero)
	check(0)
	require.Equal(t, []string{"a", "b", "c", "d"}, func() []string { c.append("e"); return of.texts()[:4] }())
}

// lateApplier lets the applier open a snapshot only after that has been deleted.
type lateApplier struct {
	fs.FS
	snapshot string
}

func (d lateApplier) Open(name string) (fs.File, error) {
	waits := name == d.snapshot && strings.Contains(string(debug.Stack()), "(*applier)")
	for end := time.Now().Add(time.Minute); waits && fs.Exists(d.FS, name) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	return d.FS.Open(name)
}

// Remove returns late, so the node's state still shows the deleted snapshot for a while.
func (d lateApplier) Remove(name string) error {
	defer time.Sleep(10 * time.Millisecond)
	return d.FS.Remove(name)
}

// earlyLeader notes whether it has heard of a leader before it had a state.
type earlyLeader struct {
	bootstrapJournal
	early atomic.Bool
}

func (m *earlyLeader) LeaderChange(Leadership) {
	if len(m.loaded()) == 0 {
		m.early.Store(true)
	}
}

// The leader's snapshot may replace the zero checkpoint, or an older snapshot, just before the machine loads that.
func TestSnapshotIsReplacedBeforeItIsLoaded(t *testing.T) {
	c := newSteadyCluster(t, 1, false, func(cfg *Config) {
		cfg.Machine, cfg.Snapshots = new(journal), snapshot.Policy{MaxBytes: 1}
		cfg.Retention, cfg.CatchUpBytes = snapshot.Retention{MaxBytes: 1, MaxMs: -1}, -1
	})
	dir := filepath.Join(c.dir, "observer")
	replaced := writeZero(t, dir, "first")
	for _, value := range []string{"a", "b"} {
		end := c.nodes[c.leader()].State().LogEnd
		require.Eventually(t, func() bool { c.append(value); return c.nodes[0].State().LogStart > end }, time.Minute, time.Millisecond)
		m, cfg := new(earlyLeader), c.config(0)
		cfg.ID, cfg.Dir, cfg.Trace, cfg.Machine, cfg.Snapshots = 9, dir, "", m, snapshot.Policy{}
		cfg.FS = lateApplier{fs.OS{}, replaced}
		n, err := Start(cfg)
		require.NoError(t, err)
		t.Cleanup(n.Kill)
		require.Eventually(t, func() bool { return n.Stopping() || len(m.loaded()) > 0 }, time.Minute, time.Millisecond)
		require.NoError(t, n.Close())
		require.False(t, m.early.Load())
		require.NoFileExists(t, replaced)
		replaced = filepath.Join(dir, logDir, stored(n.State().Snapshot).FileName())
	}
}

// A damaged zero checkpoint stops the node, because it may be the only copy of its records.
func TestZeroCheckpointDamaged(t *testing.T) {
	dir := t.TempDir()
	zero := writeZero(t, dir, "first")
	b, err := os.ReadFile(zero)
	require.NoError(t, err)
	b[len(b)-1] ^= 1
	require.NoError(t, os.Remove(zero))
	require.NoError(t, os.WriteFile(zero, b, 0o644))
	_, err = Start(Config{ID: 1, Dir: dir, Voters: []Voter{{ID: 1, Addr: "127.0.0.1:1"}}, Machine: new(bootstrapJournal)})
	require.ErrorContains(t, err, zero)
}

// Under the rules before KIP-1170, the zero checkpoint is loaded like any other snapshot.
func TestZeroCheckpointBeforeKIP1170(t *testing.T) {
	of := new(bootstrapJournal)
	c := newCluster(t, 1, false, func(cfg *Config) {
		writeZero(t, cfg.Dir, "12345678first")
		cfg.Machine, cfg.LoadsZeroAsSnapshot = of, true
	})
	c.append("a")
	require.Equal(t, []string{"first", "a"}, of.texts())
	_, times, _ := of.loadedBootstrap()
	require.Zero(t, times)
}
