package node

import (
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/stretchr/testify/require"
)

// newStaticCluster returns nodes of which the first are the voters of a static quorum.
func newStaticCluster(t *testing.T, size, voters int) *dynamicCluster {
	c := newDynamicCluster(t, size)
	require.NoError(t, os.RemoveAll(c.path(0))) // remove the node's zero checkpoint
	c.beganStatic = voters
	for i := range voters {
		c.static = append(c.static, Voter{ID: c.key(i).ID, Addr: c.addrs[i]})
	}
	return c
}

// A static quorum refuses the upgrade while a voter is down, becomes dynamic, adds a voter, and
// restarts without its configured voters.
func TestUpgradeKRaftVersion(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c, ctx := newStaticCluster(t, 4, 3), t.Context()
		c.start(0)
		c.start(1)
		c.propose("static")
		refused := func(want string, do func(n *Node) error) {
			c.until(func(n *Node) error {
				err := do(n)
				if !errors.Is(err, ErrNotLeader) {
					require.ErrorContains(t, err, want)
					return nil
				}
				return err
			})
		}
		refused("voter 3 failed the check: the leader cannot reach the voter", func(n *Node) error { return n.UpgradeKRaftVersion(ctx) })

		c.start(2)
		c.start(3)
		c.until(func(n *Node) error { return n.CheckKRaftUpgrade(ctx) })
		_, dynamic := c.leader().Voters()
		require.False(t, dynamic)
		require.ErrorIs(t, c.nodes[3].UpgradeKRaftVersion(ctx), ErrNotLeader)

		c.until(func(n *Node) error { return n.UpgradeKRaftVersion(ctx) })
		c.agree(c.key(0), c.key(1), c.key(2))
		c.add(3)
		c.until(func(n *Node) error { return n.UpgradeKRaftVersion(ctx) }) // changes nothing
		c.agree(c.key(0), c.key(1), c.key(2), c.key(3))

		for i := range c.nodes {
			c.kill(i)
		}
		c.static = nil
		for i := range c.nodes {
			c.start(i)
		}
		c.propose("dynamic")
		c.agree(c.key(0), c.key(1), c.key(2), c.key(3))
	})
}

// A voter without a directory id cannot be written to a voter set.
func TestUpgradeNeedsDirectories(t *testing.T) {
	n, err := Start(Config{ID: 1, Dir: t.TempDir(), Voters: []Voter{{ID: 1, Addr: "127.0.0.1:1"}}})
	require.NoError(t, err)
	defer n.Kill()
	require.Eventually(t, func() bool { return n.State().HighWatermark > 0 }, time.Minute, time.Millisecond)
	require.ErrorContains(t, n.UpgradeKRaftVersion(t.Context()), "voter 1 has no directory id")
}

// upgradeAlone starts the voters, stops the followers, and returns a leader that has then written the upgrade.
func upgradeAlone(t *testing.T, c *dynamicCluster) *Node {
	for i := range c.nodes {
		c.start(i)
	}
	var leader *Node
	var voters []core.Voter
	c.until(func(n *Node) (err error) {
		leader = n
		voters, err = n.describeStaticVoters()
		return cmp.Or(err, n.CheckKRaftUpgrade(t.Context()))
	})
	for i, n := range c.nodes {
		if n != leader {
			c.kill(i)
		}
	}
	require.ErrorIs(t, leader.change(t.Context(), &core.Input{Kind: core.InputUpgradeKRaftVersion, VoterSet: voters}), ErrUnknown)
	return leader
}

// A node whose upgrade was never committed truncates it, and reports kraft.version 0 again.
func TestTruncatedUpgrade(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c := newStaticCluster(t, 3, 3)
		old := upgradeAlone(t, c)
		at := int(old.cfg.ID) - 1
		require.EqualValues(t, 1, old.codec.KRaftVersion())
		require.NoError(t, old.Close())
		c.nodes[at] = nil
		for i := range c.nodes {
			if i != at {
				c.start(i)
			}
		}
		c.propose("without the upgrade")
		old = c.start(at)
		require.Eventually(t, func() bool { return old.State().HighWatermark > 0 }, time.Minute, time.Millisecond)
		require.False(t, old.State().VoterSet.Dynamic())
		require.Zero(t, old.codec.KRaftVersion())

		c.until(func(n *Node) error { return n.UpgradeKRaftVersion(t.Context()) })
		c.agree(c.key(0), c.key(1), c.key(2))
	})
}

// A leader sends itself no UpdateRaftVoter, so the upgrade must write its own endpoints.
func TestUpgradeWritesTheLeadersEndpoints(t *testing.T) {
	c := newStaticCluster(t, 1, 1)
	c.tune = func(cfg *Config) { cfg.Advertised = strings.Replace(cfg.Listen, "127.0.0.1", "localhost", 1) }
	n := c.start(0)
	c.until(func(n *Node) error { return n.UpgradeKRaftVersion(t.Context()) })
	c.agree(c.key(0))
	voters, _ := n.Voters()
	require.Equal(t, "localhost", voters[0].Endpoints[0].Host)
}
