package node

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/simulation/virtual"
)

// lead moves the leadership to a node.
func (c *dynamicCluster) lead(i int) {
	c.until(func(n *Node) error {
		if n == c.nodes[i] {
			return nil
		}
		return n.TransferLeadership(context.Background(), c.key(i).ID)
	})
}

// replace removes a voter, and adds one with the same id, another disk and another address. The old node runs on.
func (c *dynamicCluster) replace(i int) {
	old := c.nodes[i]
	c.t.Cleanup(old.Kill)
	c.remove(c.key(i))
	c.disks[i], c.addrs[i] = c.disks[i]+1, loopback.Addr(c.t)
	c.start(i)
	c.add(i)
}

// A node's log may list the leader's id at an old address. The node reaches the leader anyway, and so gets the rest of
// the log.
func TestLeaderHasOldAddressInLog(t *testing.T) {
	t.Parallel()
	const refuses, silent, runs = "nothing is at the old address", "it is silent", "the removed node still runs"
	for _, name := range []string{refuses, silent, runs} {
		t.Run(name, func(t *testing.T) {
			c := newDynamicCluster(t, 4)
			c.calm, c.trace = true, false
			for i := range c.nodes {
				c.start(i)
			}
			c.add(1)
			c.add(2)
			c.add(3)
			c.agree(c.key(0), c.key(1), c.key(2), c.key(3))
			c.lead(0)
			c.kill(2)
			oldAddr, old := c.addrs[1], c.nodes[1]
			c.replace(1)
			if name != runs {
				old.Kill()
			}
			if name == silent {
				c.tune = func(cfg *Config) { cfg.Dial = silentAt(t, oldAddr) }
			}
			c.lead(1)
			c.start(2)
			c.agree(c.key(0), c.key(1), c.key(2), c.key(3))
		})
	}
}

// A joining node gets the log in parts. The first has the only voter at an address that it has left.
func TestJoinAfterLeaderMoved(t *testing.T) {
	t.Parallel()
	c := newDynamicCluster(t, 2)
	c.trace = false
	c.start(0)
	for range 20 {
		c.propose(strings.Repeat("x", 500_000))
	}
	c.kill(0)
	c.addrs[0] = loopback.Addr(t)
	c.start(0)
	c.start(1)
	c.add(1)
	c.agree(c.key(0), c.key(1))
}

// silentAt returns a dialer for which an address never responds.
func silentAt(t testing.TB, silent string) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr == silent {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return virtual.Host(t).Dial(ctx, network, addr)
	}
}

// Only the voter that stays can be elected, and its configuration lacks the other's new address.
func TestOneOfTwoVotersMoves(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c := newDynamicCluster(t, 2)
		old := slices.Clone(c.addrs)
		c.start(0)
		c.start(1)
		c.add(1)
		c.agree(c.key(0), c.key(1))
		c.lead(0)
		moving := c.nodes[1]
		c.kill(1)
		_, _, err := c.nodes[0].Propose(t.Context(), [][]byte{[]byte("makes the log longer")})
		require.Error(t, err)
		require.Greater(t, c.nodes[0].State().LogEnd, moving.State().LogEnd)
		c.kill(0)
		c.addrs[1] = loopback.Addr(t)
		c.tune = func(cfg *Config) { cfg.Bootstrap, cfg.Dial = old, silentAt(t, old[1]) }
		c.start(0)
		c.start(1)
		c.propose("a")
	})
}
