package replicated_test

import (
	"fmt"
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const copyAddr = "copy.test:1"

// copyDisk returns another computer with a node's files.
func (c *damageable) copyDisk(id int) *simhost.Computer {
	time.Sleep(time.Second) // until the node writes no more
	other := c.world.NewComputer("copy.test")
	require.NoError(c.t, simhost.Copy(other.Disk(), dataDir, c.disk(id), dataDir))
	return other
}

// openOn opens a node on another computer, where it advertises addr. It returns the node, and the outcome of a write within 5 s.
func (c *damageable) openOn(other *simhost.Computer, id int, addr string) (*replicated.Node, error) {
	own, process := c.computers[id], c.processes[id]
	c.computers[id] = other
	cfg := c.config(id)
	c.computers[id], c.processes[id], c.processes[-len(c.processes)] = own, process, c.processes[id]
	cfg.Addr, cfg.Listen, cfg.Join, cfg.Bootstrap = addr, copyAddr, nil, false
	n, err := replicated.Open(c.within(time.Minute), cfg)
	if err != nil {
		return nil, err
	}
	c.t.Cleanup(func() { n.Close() })
	_, err = n.Apply(c.within(5*time.Second), []byte("0"))
	return n, err
}

func onLeaderAndFollower(t *testing.T, name string, test func(c *damageable, id int)) {
	for _, id := range []int{1, 3} {
		t.Run(fmt.Sprint(name, id), func(t *testing.T) {
			onDamageable(t, 3, nil, func(c *damageable) {
				c.add(2, 1)
				test(c, id)
			})
		})
	}
}

func TestCopyOfARunningVoterStopsForGood(t *testing.T) {
	onLeaderAndFollower(t, "node", func(c *damageable, id int) {
		other, before := c.copyDisk(id), c.nodes[2].Status()
		other.Cut(c.computers[id], time.Hour) // so that only its peers can tell
		n, err := c.openOn(other, id, copyAddr)
		require.Error(c.t, err)
		require.ErrorIs(c.t, n.Err(), node.ErrCopy)
		n.Close()
		require.Equal(c.t, before.Epoch, c.nodes[2].Status().Epoch)
		require.Equal(c.t, before.Voters, c.nodes[2].Status().Voters)

		c.close(id)
		_, err = c.openOn(other, id, copyAddr)
		mark := path.Join(dataDir, "refused-copy")
		require.ErrorContains(c.t, err, "stop the other process and remove only the file "+mark+". Otherwise ")
		require.NoError(c.t, other.Disk().Remove(mark))
		_, err = c.openOn(other, id, copyAddr)
		require.NoError(c.t, err)
	})
}

func TestCopyOfTheOnlyVoterStops(t *testing.T) {
	onDamageable(t, 1, nil, func(c *damageable) {
		other := c.copyDisk(1)
		c.openOn(other, 1, copyAddr)
		time.Sleep(time.Second)
		_, err := c.openOn(other, 1, copyAddr)
		require.ErrorIs(t, err, node.ErrCopy)
	})
}

func TestRefusedNodeThatMayBeTheOriginalWaits(t *testing.T) {
	requireWaits := func(c *damageable, id int, other *simhost.Computer, addr string) {
		n, err := c.openOn(other, id, addr)
		require.Error(c.t, err)
		require.NoError(c.t, n.Err())
		require.Contains(c.t, n.Status().Trouble, fmt.Sprint("another process runs as node ", id))
		require.Empty(c.t, c.nodes[1].Status().Trouble)
		c.requireCurrent(1, 2, 3)
	}
	onLeaderAndFollower(t, "same address", func(c *damageable, id int) { requireWaits(c, id, c.copyDisk(id), c.addr(id)) })
	t.Run("the peer has no connection from the original", func(t *testing.T) {
		onDamageable(t, 3, nil, func(c *damageable) {
			other := c.copyDisk(3)
			c.close(2)
			require.NoError(t, c.open(time.Minute, 2))
			other.Cut(c.computers[1], time.Hour)
			other.Cut(c.computers[3], time.Hour)
			requireWaits(c, 3, other, c.addr(3))
		})
	})
	t.Run("the original only fetches", func(t *testing.T) {
		onDamageable(t, 3, nil, func(c *damageable) {
			other := c.copyDisk(3)
			c.world.NewComputer("node3.test") // takes the name
			other.Cut(c.computers[2], time.Hour)
			requireWaits(c, 3, other, copyAddr)
		})
	})
}

func TestRealMoveIsQuick(t *testing.T) {
	for name, row := range map[string]struct {
		end              func(c *damageable, id int)
		follower, leader time.Duration
	}{
		"stopped": {func(c *damageable, id int) { c.close(id) }, 100 * time.Millisecond, 100 * time.Millisecond},
		"silent": {func(c *damageable, id int) {
			c.close(id)
			time.Sleep(10 * time.Millisecond)
			c.computers[id].PowerOff(time.Hour)
		}, 400 * time.Millisecond, 400 * time.Millisecond},
		"vanished": {func(c *damageable, id int) { c.computers[id].PowerOff(time.Hour) }, 1600 * time.Millisecond, 2000 * time.Millisecond},
		"long gone": {func(c *damageable, id int) {
			c.computers[id].PowerOff(time.Hour)
			time.Sleep(5 * time.Second)
		}, 400 * time.Millisecond, 400 * time.Millisecond},
	} {
		onLeaderAndFollower(t, name, func(c *damageable, id int) {
			time.Sleep(time.Second)
			row.end(c, id)
			other, began := c.world.NewComputer("copy.test"), time.Now()
			require.NoError(c.t, simhost.Copy(other.Disk(), dataDir, c.disk(id), dataDir))
			_, err := c.openOn(other, id, copyAddr)
			require.NoError(c.t, err)
			c.t.Log(time.Since(began))
			require.Less(c.t, time.Since(began), map[int]time.Duration{1: row.leader, 3: row.follower}[id])
		})
	}
}

func TestPausedProcessWaitsForItsSuccessor(t *testing.T) {
	onLeaderAndFollower(t, "node", func(c *damageable, id int) {
		other := c.copyDisk(id)
		c.computers[id].Inject(simhost.Paused, 10*time.Second)
		successor, err := c.openOn(other, id, copyAddr)
		require.NoError(c.t, err)
		time.Sleep(20 * time.Second)
		require.NoError(c.t, successor.Err())
		require.Empty(c.t, successor.Status().Trouble)
		require.Contains(c.t, c.nodes[id].Status().Trouble, "the peers refuse this node")

		successor.Close()
		c.add(id, 1)
		c.requireCurrent(1, 2, 3)
	})
}

// The peers then wait longer for a sign of life than the moved node waits for their answer.
func TestMoveWithALongFetchTimeout(t *testing.T) {
	patient := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) {
			tune := cfg.Tune
			cfg.Tune = func(cfg *node.Config) {
				tune(cfg)
				cfg.Core.FetchTimeout = 30_000
			}
		}
	}
	for _, id := range []int{1, 3} {
		onDamageable(t, 3, patient, func(c *damageable) {
			other := c.copyDisk(id)
			c.computers[id].PowerOff(time.Hour)
			began := time.Now()
			n, _ := c.openOn(other, id, copyAddr)
			_, err := n.Apply(c.within(time.Minute), []byte("0"))
			require.NoError(t, err)
			require.Less(t, time.Since(began), 30*time.Second)
		})
	}
}
