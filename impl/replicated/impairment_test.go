package replicated_test

import (
	"context"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// ailingDisk lacks descriptors, or flushes slowly or not at all, while a test says so.
type ailingDisk struct {
	fs.FS
	*ailments
}

type ailments struct {
	noDescriptors atomic.Bool
	flushFails    atomic.Bool
	flushTime     atomic.Int64
}

func (d ailingDisk) open(name string, open func(string) (fs.File, error)) (fs.File, error) {
	if d.noDescriptors.Load() {
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.EMFILE}
	}
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	return ailingFile{f, d.ailments}, nil
}

func (d ailingDisk) Create(name string) (fs.File, error) { return d.open(name, d.FS.Create) }

func (d ailingDisk) Open(name string) (fs.File, error) { return d.open(name, d.FS.Open) }

type ailingFile struct {
	fs.File
	*ailments
}

func (f ailingFile) Sync() error {
	for began := time.Now(); time.Since(began) < time.Duration(f.flushTime.Load()); {
		time.Sleep(10 * time.Millisecond)
	}
	if f.flushFails.Load() {
		return syscall.EIO
	}
	return f.File.Sync()
}

// ailing gives node 1 an ailing disk and a registry of metrics.
func ailing(a *ailments, registry *prometheus.Registry) func(*damageable) {
	return func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			if tune := cfg.Tune; cfg.ID == 1 {
				cfg.Metrics = registry
				cfg.Tune = func(cfg *node.Config) {
					tune(cfg)
					cfg.FS, cfg.Log.SegmentBytes = ailingDisk{cfg.Host.FS, a}, 1<<10
				}
			}
		}
	}
}

// impairedBy returns the causes for which the metric quorate_impaired is 1.
func impairedBy(registry *prometheus.Registry) (causes []string) {
	for _, family := range must(registry.Gather()) {
		for _, m := range family.GetMetric() {
			if family.GetName() == "quorate_impaired" && m.GetGauge().GetValue() == 1 {
				causes = append(causes, m.GetLabel()[0].GetValue())
			}
		}
	}
	return causes
}

func TestBriefShortages(t *testing.T) {
	const shortage = 10 * time.Second
	a, registry := new(ailments), prometheus.NewRegistry()
	for cause, begin := range map[string]func(*damageable){
		node.CauseDescriptors: func(*damageable) {
			a.noDescriptors.Store(true)
			time.AfterFunc(shortage, func() { a.noDescriptors.Store(false) })
		},
		node.CauseDiskFull: func(c *damageable) { c.computers[1].Inject(simhost.FullDisk, shortage) },
	} {
		onDamageable(t, 1, ailing(a, registry), func(c *damageable) {
			begin(c)
			var during []string
			var trouble string
			looked := make(chan struct{})
			time.AfterFunc(shortage/2, func() {
				during, trouble = impairedBy(registry), c.nodes[1].Status().Trouble
				close(looked)
			})
			c.add(1, 50) // they need new segments
			<-looked
			require.Equal(c.t, []string{cause}, during)
			require.Contains(c.t, trouble, "the node waits for")
			time.Sleep(time.Second)
			require.Empty(c.t, impairedBy(registry))
			c.requireCurrent(1)
		})
	}
}

func TestStalledMachineDoesNotHideAShortage(t *testing.T) {
	machine := new(faulty)
	prepare := func(c *damageable) { c.tune = func(cfg *replicated.Config) { cfg.Machine = machine } }
	onDamageable(t, 1, prepare, func(c *damageable) {
		entered, release := machine.hang(c.t, "Apply")
		defer release()
		go c.nodes[1].Apply(c.within(time.Minute), []byte("1"))
		<-entered
		c.computers[1].Inject(simhost.FullDisk, time.Minute)
		_, err := c.nodes[1].Apply(c.within(5*time.Second), zeros(10_000))
		require.Error(c.t, err)
		require.Regexp(c.t, "^the node waits for space.*; the state machine is more than 2s behind", c.nodes[1].Status().Trouble)
	})
}

func TestLastingShortageStopsTheNode(t *testing.T) {
	onDamageable(t, 1, ailing(new(ailments), prometheus.NewRegistry()), func(c *damageable) {
		c.computers[1].Inject(simhost.FullDisk, time.Hour)
		_, err := c.nodes[1].Apply(c.within(2*node.DefaultShortageTimeout), zeros(10_000))
		require.ErrorIs(c.t, err, replicated.ErrStopped)
		require.ErrorIs(c.t, c.nodes[1].Err(), syscall.ENOSPC)
	})
}

// failsWhileRestoring is a counter with a slow Restore, during which the disk fails.
type failsWhileRestoring struct {
	counter
	disk *ailments
}

func (m *failsWhileRestoring) Restore(r io.Reader) error {
	m.disk.flushFails.Store(true)
	time.Sleep(10 * time.Second)
	return m.counter.Restore(r)
}

// The caller of a failed Open has no node to ask for the cause.
func TestOpenReturnsTheCauseWhileTheMachineIsBusy(t *testing.T) {
	a := new(ailments)
	onDamageable(t, 1, ailing(a, prometheus.NewRegistry()), func(c *damageable) {
		c.add(1, 3)
		require.NoError(c.t, c.nodes[1].Snapshot(c.within(time.Minute)))
		c.close(1)
		cfg := c.config(1)
		cfg.Machine = &failsWhileRestoring{disk: a}
		_, err := replicated.Open(c.within(time.Minute), cfg)
		time.Sleep(10 * time.Second) // Restore returns
		require.ErrorContains(c.t, err, "still closing")
		require.ErrorIs(c.t, err, syscall.EIO)
	})
}

func TestRepairOutlastsAFullDisk(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.add(1, 20)
		c.requireCurrent(2)
		time.Sleep(2 * time.Second) // the node saves its offsets
		c.flip(2, ".log", 0.1)
		c.computers[2].Inject(simhost.FullDisk, node.DefaultCheckEvery+node.DefaultShortageTimeout/2)
		time.Sleep(node.DefaultCheckEvery + node.DefaultShortageTimeout/3)
		hasFailed := func() bool { return strings.Contains(c.nodes[2].Status().Trouble, "the repair has failed") }
		require.Eventually(c.t, hasFailed, 2*time.Second, 100*time.Millisecond) // between two attempts
		c.requireCurrent(2)
		c.requireIntact(2)
	})
}

// briefShortage lacks a descriptor for one operation, after it has allowed a number of them.
type briefShortage struct {
	fs.FS
	allowed *atomic.Int64
}

func (d briefShortage) Open(name string) (fs.File, error) {
	if d.allowed.Add(-1) == -1 {
		return nil, syscall.EMFILE
	}
	return d.FS.Open(name)
}

func (d briefShortage) List(dir string) ([]string, error) {
	if d.allowed.Add(-1) == -1 {
		return nil, syscall.EMFILE
	}
	return d.FS.List(dir)
}

func TestRepairOutlastsAShortageAtEachOperation(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	onDamageable(t, 3, nil, func(c *damageable) {
		c.add(1, 10)
		c.requireCurrent(2, 3)
		c.close(3)
		c.flip(3, ".log", 0.5)
		c.remove(3, "quorum-state")
		damaged := fs.NewDouble()
		check(simhost.Copy(damaged, dataDir, c.disk(3), dataDir))

		operations := int64(0)
		for finished := false; !finished; operations++ {
			check(fs.RemoveAll(c.disk(3), dataDir))
			check(simhost.Copy(c.disk(3), dataDir, damaged, dataDir))
			allowed := new(atomic.Int64)
			allowed.Store(operations)
			cfg := c.config(3)
			tune := cfg.Tune
			cfg.Tune = func(cfg *node.Config) {
				tune(cfg)
				cfg.FS = briefShortage{cfg.Host.FS, allowed}
			}
			var err error
			if c.nodes[3], err = replicated.Open(c.within(time.Minute), cfg); err != nil {
				require.ErrorIs(c.t, err, syscall.EMFILE, "after %d operations", operations)
				require.NoError(c.t, c.open(time.Minute, 3))
			}
			finished = allowed.Load() >= 0
			c.requireIntact(3)
			c.close(3)
		}
		require.Greater(c.t, operations, int64(30))
	})
}

func TestLeaderWithoutDescriptorsHandsOver(t *testing.T) {
	a := new(ailments)
	onDamageable(t, 3, ailing(a, prometheus.NewRegistry()), func(c *damageable) {
		defer a.noDescriptors.Store(false)
		a.noDescriptors.Store(true)
		c.add(1, 1) // the leader must now save its committed offset
		time.Sleep(node.DefaultShortageTimeout / 2)
		require.Contains(c.t, []int{2, 3}, c.nodes[2].Status().Leader)
	})
}

func TestIdleLeaderThatCannotAcceptHandsOver(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.add(1, 1)
		time.Sleep(5 * time.Second) // the leader saves its offsets, and then needs no file
		c.computers[1].LimitDescriptors(0, node.DefaultShortageTimeout/2)
		conn, err := c.processes[2].Host.Dial(c.within(time.Second), "tcp", c.addr(1))
		require.NoError(c.t, err)
		defer conn.Close()
		time.Sleep(time.Second)
		require.Contains(c.t, c.nodes[1].Status().Trouble, "the node waits for file descriptors: accept")
		time.Sleep(node.DefaultShortageTimeout / 3)
		require.Contains(c.t, []int{2, 3}, c.nodes[2].Status().Leader)
		c.requireCurrent(1)
	})
}

func TestLeaderThatCannotConnectStepsDown(t *testing.T) {
	a := new(ailments)
	var mu sync.Mutex
	var dialed []net.Conn // by node 1
	prepare := func(c *damageable) {
		ailing(a, prometheus.NewRegistry())(c)
		tune := c.tune
		c.tune = func(cfg *replicated.Config) {
			if tune(cfg); cfg.ID != 1 {
				return
			}
			dial := c.processes[1].Host.Dial
			cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
				if a.noDescriptors.Load() {
					return nil, syscall.EMFILE
				}
				conn, err := dial(ctx, network, addr)
				if err == nil {
					mu.Lock()
					defer mu.Unlock()
					dialed = append(dialed, conn)
				}
				return conn, err
			}
		}
	}
	onDamageable(t, 3, prepare, func(c *damageable) {
		defer a.noDescriptors.Store(false)
		a.noDescriptors.Store(true)
		mu.Lock()
		for _, conn := range dialed {
			conn.Close()
		}
		mu.Unlock()
		c.add(1, 1)
		time.Sleep(node.DefaultShortageTimeout / 2)
		require.Contains(c.t, []int{2, 3}, c.nodes[2].Status().Leader)
	})
}

func TestRecentHandOverDoesNotDelayAnUrgentOne(t *testing.T) {
	a := new(ailments)
	onDamageable(t, 3, ailing(a, prometheus.NewRegistry()), func(c *damageable) {
		defer a.noDescriptors.Store(false)
		defer a.flushTime.Store(0)
		a.flushTime.Store(int64(time.Hour))
		for began := time.Now(); c.nodes[2].Status().Leader == 1; c.add(2, 1) {
			require.Less(c.t, time.Since(began), 15*time.Second)
		}
		a.flushTime.Store(0)
		time.Sleep(2 * time.Second)
		c.add(1, 10) // the disk is quick again
		require.NoError(c.t, c.nodes[1].TransferLeadership(c.within(time.Minute), 1))
		a.noDescriptors.Store(true)
		c.add(1, 1)
		time.Sleep(node.DefaultShortageTimeout / 2)
		require.Contains(c.t, []int{2, 3}, c.nodes[2].Status().Leader)
	})
}

func TestLeaderWithoutDescriptorsStaysIfItsVoteIsNeeded(t *testing.T) {
	a := new(ailments)
	onDamageable(t, 2, ailing(a, prometheus.NewRegistry()), func(c *damageable) {
		defer a.noDescriptors.Store(false)
		a.noDescriptors.Store(true)
		c.add(1, 1)
		time.Sleep(node.DefaultShortageTimeout / 2)
		require.Equal(c.t, 1, c.nodes[2].Status().Leader)
	})
}

func TestLeaderHandsOverOnlyIfItsDiskHangs(t *testing.T) {
	for want, flushTime := range map[string]time.Duration{"the disk hangs": time.Hour, "the disk is slow": time.Second} {
		a, registry := new(ailments), prometheus.NewRegistry()
		onDamageable(t, 3, ailing(a, registry), func(c *damageable) {
			defer a.flushTime.Store(0)
			a.flushTime.Store(int64(flushTime))
			for began := time.Now(); time.Since(began) < 15*time.Second; time.Sleep(100 * time.Millisecond) {
				c.add(2, 1)
			}
			require.Contains(c.t, c.nodes[1].Status().Trouble, want)
			require.Equal(c.t, []string{node.CauseSlowDisk}, impairedBy(registry))
			leaders := map[time.Duration][]int{time.Hour: {2, 3}, time.Second: {1}}
			require.Contains(c.t, leaders[flushTime], c.nodes[2].Status().Leader)

			a.flushTime.Store(0)
			time.Sleep(15 * time.Second)
			c.requireCurrent(1)
			require.Empty(c.t, c.nodes[1].Status().Trouble)
		})
	}
}

// skewed is a counter with a digest, which a test can make differ.
type skewed struct {
	counter
	skew *atomic.Uint64
}

func (s *skewed) StateDigest() (uint64, int64) { return uint64(s.sum) + s.skew.Load(), 8 }

type skewedDatabase struct {
	*database
	skew *atomic.Uint64
}

func (s skewedDatabase) StateDigest() (uint64, int64) { return uint64(s.now.Sum) + s.skew.Load(), 8 }

func TestRunningNodesCompareTheirStates(t *testing.T) {
	for _, c := range []struct{ onDisk, idle bool }{{false, false}, {false, true}, {true, false}} {
		var skews [4]atomic.Uint64
		machines := func(cluster *damageable) {
			cluster.tune = func(cfg *replicated.Config) {
				if cfg.Machine = (&skewed{skew: &skews[cfg.ID]}); c.onDisk {
					cfg.Machine = skewedDatabase{newDatabase(), &skews[cfg.ID]}
				}
			}
		}
		onDamageable(t, 3, machines, func(cluster *damageable) {
			troubles := func() (all []string) {
				for range 20 {
					if time.Sleep(time.Second); !c.idle {
						cluster.add(1, 1)
					}
				}
				for _, id := range cluster.ids() {
					all = append(all, cluster.nodes[id].Status().Trouble)
				}
				return all
			}
			cluster.add(1, 1)
			require.Equal(cluster.t, []string{"", "", ""}, troubles())
			skews[3].Store(1)
			found := troubles()
			require.Contains(cluster.t, found[0], "the state differs from that of nodes [3]", "%+v", c)
			require.Empty(cluster.t, found[1])
			require.Contains(cluster.t, found[2], "the state differs from that of nodes [1]")
			skews[3].Store(0)
			require.Equal(cluster.t, []string{"", "", ""}, troubles())
		})
	}
}

func TestLeaderWhoseStateDiffersHandsOver(t *testing.T) {
	for name, c := range map[string]struct {
		skews     []uint64
		handsOver bool
	}{"the followers agree": {[]uint64{1, 0, 0}, true}, "all differ": {[]uint64{1, 2, 3}, false}} {
		var skews [4]atomic.Uint64
		machines := func(cluster *damageable) {
			cluster.tune = func(cfg *replicated.Config) { cfg.Machine = &skewed{skew: &skews[cfg.ID]} }
		}
		onDamageable(t, 3, machines, func(cluster *damageable) {
			cluster.add(1, 1)
			before := cluster.nodes[2].Status()
			require.EqualValues(cluster.t, 1, before.Leader)
			for i, skew := range c.skews {
				skews[i+1].Store(skew)
			}
			for range 40 {
				time.Sleep(time.Second)
				cluster.add(2, 1)
			}
			after := cluster.nodes[2].Status()
			require.Equal(cluster.t, c.handsOver, after.Leader != 1, name)
			require.LessOrEqual(cluster.t, after.Epoch, before.Epoch+1, name)
		})
	}
}
