package replicated_test

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// detours redirects the new connections of node 2, as an outdated name does. Its open connections keep working.
type detours struct {
	to sync.Map // by address
	// join lists further addresses for its Config.Join.
	join []string
}

func (d *detours) prepare(c *damageable) {
	c.tune = func(cfg *replicated.Config) {
		if cfg.ID != 2 {
			return
		}
		cfg.Join = append(cfg.Join, d.join...)
		dial := c.processes[2].Host.Dial
		cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if other, ok := d.to.Load(addr); ok {
				addr = other.(string)
			}
			return dial(ctx, network, addr)
		}
	}
}

// stranger opens a further node with the id 1, and returns its address.
func (c *damageable) stranger(change func(*replicated.Config)) string {
	const addr = "stranger.test:1"
	p := c.world.NewComputer("stranger.test").Start()
	cfg := c.config(1)
	cfg.Addr, cfg.Tune = addr, func(cfg *node.Config) { cfg.Host = p.Host }
	change(&cfg)
	n := must(replicated.Open(c.within(time.Minute), cfg))
	c.t.Cleanup(func() { n.Close() })
	return addr
}

func TestForwardedCallsReturnToTheLeader(t *testing.T) {
	for want, wrongNode := range map[string]func(*damageable) string{
		"node 3 responds at node1.test:1": func(c *damageable) string { return c.addr(3) },
		"node 1 of another cluster responds at node1.test:1": func(c *damageable) string {
			return c.stranger(func(cfg *replicated.Config) { cfg.Join = nil })
		},
	} {
		t.Run(want, func(t *testing.T) {
			d := new(detours)
			onDamageable(t, 3, d.prepare, func(c *damageable) {
				c.close(2) // the next run has no pooled connections
				require.NoError(t, c.open(time.Minute, 2))
				time.Sleep(time.Second)
				d.to.Store(c.addr(1), wrongNode(c))
				_, err := c.nodes[2].Apply(c.within(time.Second), []byte("1"))
				require.ErrorContains(t, err, want)
				require.NotErrorIs(t, err, replicated.ErrUnknown)
				d.to.Clear()
				c.add(2, 1)
				c.requireCurrent(1, 2, 3)
			})
		})
	}
}

const nowhere = "node3.test:2"

func TestForwardedCallsTryTheLeadersOtherAddresses(t *testing.T) {
	for _, wrong := range []string{"node3.test:1", nowhere} {
		d := new(detours)
		d.to.Store("alias.test:1", "node1.test:1")
		onDamageable(t, 3, d.prepare, func(c *damageable) {
			c.close(2)
			d.join = []string{"alias.test:1"}
			require.NoError(t, c.open(time.Minute, 2))
			time.Sleep(time.Second)
			d.to.Store(c.addr(1), wrong)
			for range 3 {
				_, err := c.nodes[2].Apply(c.within(time.Second/4), []byte("1"))
				require.NoError(t, err, wrong)
			}
		})
	}
}

// The handshake cannot tell the leader from the removed node whose id it has taken over.
func TestForwardedCallsLeaveARemovedNode(t *testing.T) {
	d := new(detours)
	onDamageable(t, 3, d.prepare, func(c *damageable) {
		require.NoError(t, c.nodes[3].Remove(c.within(time.Minute), 1))
		successor := c.stranger(func(cfg *replicated.Config) { cfg.Bootstrap, cfg.Join = false, []string{c.addr(3)} })
		require.NoError(t, c.nodes[3].TransferLeadership(c.within(time.Minute), 1))
		c.close(2)
		require.NoError(t, c.open(time.Minute, 2))
		time.Sleep(10 * time.Second)
		d.to.Store(successor, c.addr(1))
		_, err := c.nodes[2].Apply(c.within(time.Second), []byte("1"))
		require.ErrorContains(t, err, "there is no leader")

		d.to.Store(successor, nowhere) // the removed node is an alternative, since Join lists it
		time.AfterFunc(50*time.Millisecond, d.to.Clear)
		_, err = c.nodes[2].Apply(c.within(time.Second/2), []byte("1"))
		require.NoError(t, err)
	})
}

func TestFirstWriteNamesARefusedConnection(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.close(2)
		require.NoError(t, c.open(time.Minute, 2))
		time.Sleep(time.Second)
		c.kill(3, 1)
		_, err := c.nodes[2].Apply(c.within(5*time.Millisecond), []byte("1"))
		require.Regexp(t, "was not proposed: .*(connection refused|there is no leader)", err.Error())
	})
}
