package replicated_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const (
	dataDir    = "/data"
	dataLogDir = dataDir + "/__cluster_metadata-0"
)

// damageable is a cluster of counters on simulated computers, whose files a test changes. Nodes are numbered from 1.
type damageable struct {
	t         *testing.T
	world     *simhost.World
	computers map[int]*simhost.Computer
	processes map[int]*simhost.Process
	nodes     map[int]*replicated.Node
	databases map[int]*database // nil unless the machines are on disk
	tune      func(*replicated.Config)
	sum       int
	logs      lockedBuffer
}

// onDamageable runs a test on a virtual clock, with a cluster that node 1 leads. prepare may be nil.
func onDamageable(t *testing.T, size int, prepare, test func(c *damageable)) {
	synctest.Test(t, func(t *testing.T) {
		world := simhost.NewWorld(1, simhost.Hardware{Latency: time.Millisecond, Flush: time.Millisecond, Window: 1 << 20})
		c := &damageable{
			t: t, world: world,
			computers: map[int]*simhost.Computer{}, processes: map[int]*simhost.Process{}, nodes: map[int]*replicated.Node{},
		}
		defer func() {
			for _, p := range c.processes {
				p.Kill()
			}
			c.close(c.ids()...)
			if t.Failed() {
				t.Log(c.logs.String())
			}
		}()
		for id := 1; id <= size; id++ {
			c.computers[id] = world.NewComputer(fmt.Sprintf("node%d.test", id))
		}
		if prepare != nil {
			prepare(c)
		}
		require.NoError(t, c.open(time.Minute, c.ids()...))
		require.NoError(t, c.nodes[1].TransferLeadership(c.within(time.Minute), 1))
		test(c)
	})
}

func (c *damageable) ids() (ids []int) {
	for id := 1; id <= len(c.computers); id++ {
		ids = append(ids, id)
	}
	return ids
}

func (c *damageable) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	c.t.Cleanup(cancel)
	return ctx
}

func (c *damageable) addr(id int) string { return fmt.Sprintf("node%d.test:1", id) }

// config starts a process for a node, and returns its configuration.
func (c *damageable) config(id int) replicated.Config {
	p := c.computers[id].Start()
	c.processes[id] = p
	cfg := replicated.Config{
		ID: id, Dir: dataDir, Addr: c.addr(id), Machine: new(counter), Bootstrap: true,
		Logger: slog.New(slog.NewTextHandler(&c.logs, nil)),
		Tune: func(cfg *node.Config) {
			cfg.Host, cfg.Retention = p.Host, snapshot.Retention{MaxBytes: 1, MaxMs: -1}
		},
	}
	for _, other := range c.ids() {
		cfg.Join = append(cfg.Join, c.addr(other))
	}
	if d := c.databases[id]; d != nil {
		cfg.Machine = d
	}
	if c.tune != nil {
		c.tune(&cfg)
	}
	return cfg
}

// open opens some nodes at the same time.
func (c *damageable) open(limit time.Duration, ids ...int) error {
	opened, errs := make([]*replicated.Node, len(ids)), make([]error, len(ids))
	var opening sync.WaitGroup
	for i, id := range ids {
		cfg, ctx := c.config(id), c.within(limit)
		opening.Go(func() { opened[i], errs[i] = replicated.Open(ctx, cfg) })
	}
	opening.Wait()
	for i, id := range ids {
		c.nodes[id] = opened[i]
	}
	return errors.Join(errs...)
}

func (c *damageable) close(ids ...int) {
	for _, id := range ids {
		if n := c.nodes[id]; n != nil {
			n.Close()
			c.nodes[id] = nil
		}
	}
}

// kill ends the processes of some nodes, without a clean stop.
func (c *damageable) kill(ids ...int) {
	for _, id := range ids {
		c.processes[id].Kill()
	}
	c.close(ids...)
}

// add applies some increments through a node.
func (c *damageable) add(id, count int) {
	for range count {
		_, err := c.nodes[id].Apply(c.within(time.Minute), []byte("1"))
		require.NoError(c.t, err)
		c.sum++
	}
}

// requireCurrent requires that some nodes have every acknowledged increment.
func (c *damageable) requireCurrent(ids ...int) {
	for _, id := range ids {
		sum, err := c.nodes[id].Query(c.within(time.Minute), nil)
		require.NoError(c.t, err, "node %d", id)
		require.Equal(c.t, strconv.Itoa(c.sum), string(sum), "node %d", id)
	}
}

// trim makes a node take a snapshot, and waits until its log starts there.
func (c *damageable) trim(id int) {
	c.requireCurrent(id)
	require.NoError(c.t, c.nodes[id].Snapshot(c.within(time.Minute)))
	time.Sleep(time.Minute) // a leader keeps its log for a follower that has just stopped
	require.NotEmpty(c.t, c.read(id, "log-start"))
}

func (c *damageable) disk(id int) *fs.Double { return c.computers[id].Disk().(*fs.Double) }

// path returns the last file of a node's log directory whose name has a suffix, or the file of that name beside it.
func (c *damageable) path(id int, suffix string) string {
	if beside := path.Join(dataDir, suffix); fs.Exists(c.disk(id), beside) {
		return beside
	}
	names, err := c.disk(id).List(dataLogDir)
	require.NoError(c.t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, suffix) })
	require.NotEmpty(c.t, names, suffix)
	return path.Join(dataLogDir, names[len(names)-1])
}

func (c *damageable) read(id int, suffix string) []byte {
	content, err := fs.ReadFile(c.disk(id), c.path(id, suffix))
	require.NoError(c.t, err)
	return content
}

// write replaces a file of a stopped node.
func (c *damageable) write(id int, suffix string, content []byte) {
	require.NoError(c.t, fs.WriteFile(c.disk(id), c.path(id, suffix), content))
}

func (c *damageable) remove(id int, suffixes ...string) {
	for _, suffix := range suffixes {
		require.NoError(c.t, c.disk(id).Remove(c.path(id, suffix)))
	}
	require.NoError(c.t, c.disk(id).SyncDir(dataLogDir))
	require.NoError(c.t, c.disk(id).SyncDir(dataDir))
}

// batchEnds returns the positions at which the batches of a file end.
func (c *damageable) batchEnds(id int, suffix string) (ends []int) {
	for it := log.NewBatches(c.read(id, suffix)); it.Next(); {
		ends = append(ends, it.Pos())
	}
	return ends
}

// flip inverts a bit in the batch at a share of a segment or snapshot, also while its node runs.
func (c *damageable) flip(id int, suffix string, share float64) {
	ends := c.batchEnds(id, suffix)
	end := ends[min(int(share*float64(len(ends))), len(ends)-1)]
	require.NoError(c.t, c.disk(id).Flip(c.path(id, suffix), int64(end-2), 1))
}

// contents returns the files of a node's log directory.
func (c *damageable) contents(id int) map[string]string {
	names, err := c.disk(id).List(dataLogDir)
	require.NoError(c.t, err)
	all := map[string]string{}
	for _, name := range names {
		all[name] = string(c.read(id, name))
	}
	return all
}

// requireIntact restarts some nodes with repairs turned off, so that they refuse any damage.
func (c *damageable) requireIntact(ids ...int) {
	for _, id := range ids {
		if c.nodes[id] != nil {
			c.requireCurrent(id)
		}
	}
	c.close(ids...)
	tune := c.tune
	c.tune = func(cfg *replicated.Config) { cfg.DisableRepair = true }
	require.NoError(c.t, c.open(time.Minute, ids...))
	c.tune = tune
	c.requireCurrent(ids...)
}
