package replicated_test

import (
	"context"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/stretchr/testify/require"
)

// files returns the contents of the files below a directory.
func files(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = string(must(os.ReadFile(name)))
		}
		return err
	}))
	return all
}

// refused checks that Open fails and changes no file.
func refused(t *testing.T, cfg replicated.Config, want string) {
	t.Helper()
	cfg = complete(t, cfg)
	before := files(t, cfg.Dir)
	_, err := replicated.Open(testContext(t), cfg)
	require.ErrorContains(t, err, want)
	require.NotContains(t, err.Error(), "kraftd")
	after := files(t, cfg.Dir)
	if len(before) == 0 {
		delete(after, filepath.Join(cfg.Dir, ".lock"))
	}
	require.Equal(t, before, after)
}

func TestIncompleteDirectoriesAreRefused(t *testing.T) {
	t.Parallel()
	n := open(t, replicated.Config{Bootstrap: true})
	must(n.Apply(testContext(t), []byte("1")))
	backup, cfg := t.TempDir(), n.cfg
	require.NoError(t, n.Backup(testContext(t), backup))
	refused(t, replicated.Config{Restore: n.cfg.Dir}, "belongs to a running node")
	refused(t, replicated.Config{Bootstrap: true, Addr: n.cfg.Addr}, "address already in use")
	require.NoError(t, n.Close())

	const logDir = "__cluster_metadata-0"
	require.NoError(t, os.WriteFile(filepath.Join(backup, "incarnation"), []byte("10\n"), 0o600))
	for _, cfg.Dir = range []string{backup, filepath.Join(backup, logDir)} {
		refused(t, cfg, "is a backup")
	}
	cfg.Dir = backup
	require.NoError(t, os.Rename(filepath.Join(backup, logDir), filepath.Join(backup, logDir+".staged-stray")))
	refused(t, cfg, "is a backup") // an interrupted one

	cfg.Dir = filepath.Join(n.cfg.Dir, logDir)
	refused(t, cfg, "set Config.Dir to its parent")
	require.NoError(t, os.RemoveAll(cfg.Dir))
	n.cfg.DisableRepair = true
	refused(t, n.cfg, "has lost its log")
}

func TestDirectoryIsLockedWhileJoining(t *testing.T) {
	t.Parallel()
	first := open(t, replicated.Config{Bootstrap: true})
	dialing, reachable, opened := make(chan struct{}), make(chan struct{}), make(chan error)
	dialed := sync.OnceFunc(func() { close(dialing) })
	slow := complete(t, replicated.Config{ID: 1, Join: []string{first.cfg.Addr}, Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
		dialed()
		<-reachable
		return new(net.Dialer).DialContext(ctx, network, addr)
	}})
	go func() {
		n, err := replicated.Open(testContext(t), slow)
		if err == nil {
			err = n.Close()
		}
		opened <- err
	}()
	<-dialing
	refused(t, replicated.Config{ID: 2, Dir: slow.Dir, Join: slow.Join}, "already using it")
	close(reachable)
	require.NoError(t, <-opened)
}

func TestChangeWithoutLiveMajorityIsRefused(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		ctx := testContext(t)
		all := cluster(t, 3, replicated.Config{})
		require.NoError(t, all[2].Close()) // its last fetch is still recent
		var leaving sync.WaitGroup
		errs := make([]error, 2)
		for i := range errs {
			leaving.Go(func() { errs[i] = all[i].Leave(ctx) })
		}
		leaving.Wait()
		for _, err := range errs {
			require.ErrorIs(t, err, replicated.ErrNoMajority)
			require.ErrorContains(t, err, "[2] are not fetching")
		}
		require.Equal(t, "1", string(must(all[1].Apply(ctx, []byte("1")))))

		// A forced removal commits when the missing voter returns.
		removed := make(chan error)
		go func() { removed <- all[0].ForceRemove(ctx, 1) }()
		require.Eventually(t, func() bool { return len(voterIDs(all[0])) == 2 }, time.Minute, time.Millisecond)
		open(t, all[2].cfg)
		require.NoError(t, <-removed)
		require.Equal(t, []int{0, 2}, voterIDs(all[0]))
	})
}

func TestLeaveSparesSuccessor(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		ctx := testContext(t)
		all := cluster(t, 3, replicated.Config{})
		for _, leads := range []int{0, 2} {
			require.NoError(t, all[0].Remove(ctx, 2))
			old := all[2]
			all[2] = open(t, replicated.Config{ID: 2, Join: []string{all[1].cfg.Addr}}) // which may not know of the removal yet
			require.Eventually(t, func() bool { return all[0].TransferLeadership(ctx, leads) == nil }, time.Minute, time.Millisecond)
			short, cancel := context.WithTimeout(ctx, time.Second)
			t.Log(old.Leave(short))
			cancel()
			must(all[0].Query(ctx, nil))
			require.Equal(t, []int{0, 1, 2}, voterIDs(all[0]))
			require.Equal(t, all[2].Status().Directory, all[0].Status().Voters[2].Directory)
			require.NotEqual(t, old.Status().Directory, all[2].Status().Directory)
		}
		require.NoError(t, all[1].Close())
		all[1].cfg.Observer = true
		require.Contains(t, open(t, all[1].cfg).Status().Trouble, "still votes")
	})
}

// openTogether starts nodes that share Bootstrap and Join, at new addresses.
func openTogether(t *testing.T, dirs []string) []*member {
	addrs := []string{loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)}
	all, errs := make([]*member, len(dirs)), make([]error, len(dirs))
	var opening sync.WaitGroup
	for id, dir := range dirs {
		m := &member{cfg: complete(t, replicated.Config{ID: id, Dir: dir, Addr: addrs[id], Bootstrap: true, Join: addrs})}
		all[id] = m
		opening.Go(func() { m.Node, errs[id] = replicated.Open(testContext(t), m.cfg) })
	}
	opening.Wait()
	for i, m := range all {
		require.NoError(t, errs[i])
		m.cfg.Machine = nil
		t.Cleanup(func() { m.Close() })
	}
	return all
}

func TestOneConfigurationForAllNodes(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		ctx := testContext(t)
		dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		all := openTogether(t, dirs)
		must(all[2].Apply(ctx, []byte("7")))
		for _, m := range all {
			must(m.Query(ctx, nil))
		}
		for _, m := range all {
			require.NoError(t, m.Close())
		}

		// The node that created the cluster loses its disk while the others are down.
		empty := all[0].cfg
		empty.Dir = t.TempDir()
		short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		defer cancel()
		_, err := replicated.Open(short, complete(t, empty))
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Len(t, files(t, empty.Dir), 1) // the lock

		// All addresses change.
		all = openTogether(t, dirs)
		require.Equal(t, "8", string(must(all[1].Apply(ctx, []byte("1")))))

		require.NoError(t, all[0].Close())
		empty = all[0].cfg
		empty.Dir = t.TempDir()
		refused(t, empty, "id 0 belongs to the voter")
		require.NoError(t, all[1].Remove(ctx, 0))
		require.Equal(t, "8", string(must(open(t, empty).Query(ctx, nil))))
	})
}

func TestSharedConfigurationsMustAgree(t *testing.T) {
	t.Parallel()
	a, b, c := loopback.Addr(t), loopback.Addr(t), loopback.Addr(t)
	for want, other := range map[string]replicated.Config{
		"also has id 0":      {Join: []string{a, b}},
		"need the same list": {ID: 1, Join: []string{a, b, c}},
	} {
		ctx, cancel := context.WithCancel(testContext(t))
		other.Addr, other.Bootstrap = b, true
		errs := make(chan error)
		for _, cfg := range []replicated.Config{complete(t, other), complete(t, replicated.Config{Addr: a, Bootstrap: true, Join: []string{b, a}})} {
			go func() { _, err := replicated.Open(ctx, cfg); errs <- err }()
		}
		require.ErrorContains(t, <-errs, want)
		cancel()
		require.Error(t, <-errs)
	}
}

// Advice names the fields of Config, and never the flags or settings of the controller's program.
func TestAdviceIsForLibraryUsers(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		const foreign = `kraftd| -[a-z]|controller\.`
		all := cluster(t, 2, replicated.Config{})
		observer := open(t, replicated.Config{ID: 2, Join: all[1].cfg.Join, Observer: true})
		require.NoError(t, all[0].Close())
		for want, n := range map[string]*member{"Config.Join must list": all[1], "whose Status has the reason": observer} {
			awaitTrouble(t, n, want)
			require.NotRegexp(t, foreign, n.Status().Trouble)
		}

		for _, segment := range must(filepath.Glob(filepath.Join(all[0].cfg.Dir, "*", "*.log"))) {
			require.NoError(t, os.Truncate(segment, 10))
		}
		interrupted := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(interrupted, "meta.properties"), []byte(
			"\n# exchanging log directories: a-stray b-stray\nversion=kraftd recover was interrupted\n"), 0o600))
		for _, cfg := range []replicated.Config{all[0].cfg, {Restore: all[0].cfg.Dir}, {Dir: interrupted, Restore: all[0].cfg.Dir}} {
			_, err := replicated.Open(testContext(t), complete(t, cfg))
			require.Error(t, err)
			require.NotRegexp(t, foreign, err.Error())
			t.Log(err)
		}
	})
}
