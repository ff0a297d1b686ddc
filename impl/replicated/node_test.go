package replicated_test

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/stretchr/testify/require"
)

// member is a test node with the configuration needed to restart it.
type member struct {
	*replicated.Node
	cfg replicated.Config
}

func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// complete fills in the missing fields of a configuration. A test that needs a certain leader or order of events, or has a
// short deadline, calls it in [virtual.Test].
func complete(t testing.TB, cfg replicated.Config) replicated.Config {
	cfg.Dir, cfg.Addr, cfg.Machine = cmp.Or(cfg.Dir, t.TempDir()), cmp.Or(cfg.Addr, loopback.Addr(t)), cmp.Or[replicated.StateMachine](cfg.Machine, new(counter))
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Tune = func(c *node.Config) {
		c.Host = virtual.Host(t)
		c.Core.ElectionTimeout, c.Core.FetchTimeout = 200, 600
		c.Retention = snapshot.Retention{MaxBytes: 1, MaxMs: -1}
	}
	return cfg
}

func open(t *testing.T, cfg replicated.Config) *member {
	t.Helper()
	cfg = complete(t, cfg)
	n, err := replicated.Open(testContext(t), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { n.Close() })
	cfg.Machine = nil
	return &member{n, cfg}
}

// cluster returns members with the ids 0 to size-1.
func cluster(t *testing.T, size int, base replicated.Config) (all []*member) {
	for id := range size {
		cfg := base
		if cfg.ID, cfg.Bootstrap = id, id == 0; id > 0 {
			cfg.Join = []string{all[id-1].cfg.Addr}
		}
		all = append(all, open(t, cfg))
	}
	return all
}

func voterIDs(n *member) (ids []int) {
	for _, v := range n.Status().Voters {
		ids = append(ids, v.ID)
	}
	return ids
}

func TestMembership(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		ctx := testContext(t)
		all := cluster(t, 5, replicated.Config{})
		require.Equal(t, []int{0, 1, 2, 3, 4}, voterIDs(all[4]))
		for _, to := range []int{3, 1} {
			require.Eventually(t, func() bool { return all[2].TransferLeadership(ctx, to) == nil && all[to].Status().Leader == to }, 2*time.Minute, time.Millisecond)
		}
		require.ErrorContains(t, all[0].TransferLeadership(ctx, 7), "node 7 is not a voter")
		require.NoError(t, all[1].Leave(ctx))
		_, err := all[1].Apply(ctx, []byte("1"))
		require.ErrorIs(t, err, replicated.ErrStopped)
		require.NotErrorIs(t, err, replicated.ErrUnknown)

		// A removed node restarts as an observer, and still serves.
		observer := open(t, all[1].cfg)
		require.Equal(t, "3", string(must(observer.Apply(ctx, []byte("3")))))
		require.Equal(t, "3", string(must(observer.Query(ctx, nil))))
		require.Equal(t, []int{0, 2, 3, 4}, voterIDs(observer))

		// A voter loses its disk.
		require.NoError(t, all[4].Close())
		require.ErrorContains(t, all[0].TransferLeadership(ctx, 4), "unreachable or has not caught up")
		empty := all[4].cfg
		empty.Dir = t.TempDir()
		_, err = replicated.Open(ctx, complete(t, empty))
		require.ErrorContains(t, err, "id 4 belongs to the voter at "+empty.Addr)
		require.NoError(t, all[3].Remove(ctx, 4))
		require.NoError(t, all[3].Remove(ctx, 4))
		replaced := open(t, empty)
		require.Equal(t, "3", string(must(replaced.QueryStale(nil))))

		watcher := open(t, replicated.Config{ID: 9, Join: empty.Join, Observer: true})
		require.Equal(t, "3", string(must(watcher.Query(ctx, nil))))
		require.Equal(t, []int{0, 2, 3, 4}, voterIDs(watcher))
	})
}

func TestSessionsSurviveSnapshots(t *testing.T) {
	t.Parallel()
	ctx := testContext(t)
	n := open(t, replicated.Config{Bootstrap: true})
	session := must(n.NewSession(ctx))
	require.Equal(t, "5", string(must(n.ApplyOnce(ctx, session, 7, []byte("5")))))
	require.NoError(t, n.Snapshot(ctx))
	require.Len(t, must(filepath.Glob(filepath.Join(n.cfg.Dir, "*", "*[1-9]-*.checkpoint"))), 1)
	require.ErrorContains(t, n.Leave(ctx), "the only voter")
	require.NoError(t, n.Close())

	n = open(t, n.cfg)
	require.Equal(t, "5", string(must(n.ApplyOnce(ctx, session, 7, []byte("5")))))
	for s, seq := range map[replicated.Session]uint64{session: 6, "1-1": 8, "nonsense": 8} {
		_, err := n.ApplyOnce(ctx, s, seq, []byte("100"))
		require.ErrorIs(t, err, replicated.ErrSession)
	}

	// Apply moves to a new session when its own is evicted.
	require.Equal(t, "6", string(must(n.Apply(ctx, []byte("1")))))
	var clients sync.WaitGroup
	for range 200 {
		clients.Go(func() {
			for range 50 {
				must(n.NewSession(ctx))
			}
		})
	}
	clients.Wait()
	require.Equal(t, "7", string(must(n.Apply(ctx, []byte("1")))))
	_, err := n.ApplyOnce(ctx, session, 7, []byte("5"))
	require.ErrorIs(t, err, replicated.ErrSession)
	require.ErrorIs(t, err, replicated.ErrUnknown)
}

// echo returns its command repeated; the first byte determines how often.
type echo struct{ counter }

func (*echo) Apply(command []byte) []byte {
	if len(command) == 0 {
		return nil
	}
	return bytes.Repeat(command, int(command[0]))
}

func TestLimits(t *testing.T) {
	t.Parallel()
	ctx := testContext(t)
	first := open(t, replicated.Config{Bootstrap: true, Machine: new(echo)})
	second := open(t, replicated.Config{ID: 1, Join: []string{first.cfg.Addr}, Machine: new(echo)})
	largest := bytes.Repeat([]byte{1}, 4<<20)
	require.True(t, bytes.Equal(largest, must(second.Apply(ctx, largest))))
	require.Empty(t, must(second.Apply(ctx, nil)))
	_, err := second.Apply(ctx, append(largest, 1))
	require.ErrorIs(t, err, replicated.ErrTooLarge)
	require.NotErrorIs(t, err, replicated.ErrUnknown)
	_, err = second.Apply(ctx, bytes.Repeat([]byte{255}, 20<<10))
	require.ErrorIs(t, err, replicated.ErrTooLarge)
	require.ErrorIs(t, err, replicated.ErrUnknown)

	// Without a majority nothing completes, but Submit does not block.
	require.NoError(t, first.Close())
	waiting, cancel := context.WithCancel(ctx)
	var futures []*replicated.Future
	for range 10_001 {
		futures = append(futures, second.Submit(waiting, nil))
	}
	_, err = futures[10_000].Result()
	require.ErrorIs(t, err, replicated.ErrBusy)
	cancel()
	<-futures[0].Done()
	_, err = futures[0].Result()
	require.ErrorIs(t, err, context.Canceled)
}

func TestRestore(t *testing.T) {
	t.Parallel()
	ctx := testContext(t)
	old := cluster(t, 2, replicated.Config{})
	must(old[0].Apply(ctx, []byte("4")))
	backup := filepath.Join(t.TempDir(), "new", "backup")
	require.NoError(t, old[1].Backup(ctx, backup))
	require.ErrorContains(t, old[1].Backup(ctx, backup), "not empty")
	must(old[0].Apply(ctx, []byte("100")))
	require.NoError(t, old[0].Close())

	// The restored node reuses the id and address of an old node whose peer is still running.
	first := open(t, replicated.Config{Addr: old[0].cfg.Addr, Restore: backup})
	second := open(t, replicated.Config{ID: 1, Join: []string{first.cfg.Addr}})
	require.Equal(t, "5", string(must(second.Apply(ctx, []byte("1")))))
	require.NoError(t, first.Close())
	_, err := replicated.Open(ctx, complete(t, first.cfg))
	require.ErrorContains(t, err, "already holds a node")

	survivor := open(t, replicated.Config{ID: 5, Restore: old[0].cfg.Dir})
	require.Equal(t, "104", string(must(survivor.Query(ctx, nil))))
	_, err = replicated.Open(ctx, complete(t, replicated.Config{Dir: backup, ID: 1}))
	require.ErrorContains(t, err, "backup")
}

// lockedBuffer is a log that a test can read while nodes write to it.
type lockedBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	return len(p), nil
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.text)
}

func TestLoggerAndMetrics(t *testing.T) {
	t.Parallel()
	var logged lockedBuffer
	registry := prometheus.NewRegistry()
	n := open(t, replicated.Config{Bootstrap: true, Logger: slog.New(slog.NewTextHandler(&logged, nil)), Metrics: registry})
	require.Eventually(t, func() bool { return len(must(registry.Gather())) > 0 }, time.Minute, time.Millisecond)
	_, err := replicated.Open(testContext(t), complete(t, replicated.Config{Bootstrap: true, Metrics: registry}))
	require.ErrorContains(t, err, "duplicate")
	require.NotEmpty(t, must(registry.Gather()))
	for range 2 { // the leader is logged before the second command is applied
		must(n.Apply(testContext(t), []byte("1")))
	}
	require.NoError(t, n.Close())
	require.Empty(t, must(registry.Gather()))
	require.Equal(t, 1, strings.Count(string(logged.text), "using voter set"))
	require.Contains(t, string(logged.text), "new leader")
}

func TestOpenErrors(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		used := open(t, replicated.Config{ID: 1, Bootstrap: true})
		require.NoError(t, used.Close())
		for want, cfg := range map[string]replicated.Config{
			"holds no node":              {},
			"more than one of":           {Bootstrap: true, Restore: "x"},
			"Config.ID is -1":            {ID: -1, Bootstrap: true},
			"that other nodes can reach": {Addr: "0.0.0.0:7", Bootstrap: true},
			`the address "" in`:          {Join: []string{""}},
			"neither a backup nor":       {Restore: t.TempDir()},
			"the directory belongs to":   {ID: 2, Dir: used.cfg.Dir},
			"no member in Config.Join":   {Join: []string{used.cfg.Addr}},
			"Observer needs":             {Observer: true},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			_, err := replicated.Open(ctx, complete(t, cfg))
			cancel()
			require.ErrorContains(t, err, want)
		}
	})
}

// zeros returns a command of some size that adds nothing to a counter.
func zeros(size int) []byte { return bytes.Repeat([]byte("0"), size) }
