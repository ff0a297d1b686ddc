package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/simulation/virtual"
)

// The requests of overlapping reads are sent even if they were queued while their connection was being opened.
func TestReadsOverlapOnNewConnections(t *testing.T) {
	t.Parallel()
	var opened sync.Map // from a connection to the node that has dialled it
	c := distantCluster(t, func(cfg *Config) {
		cfg.Core.FetchTimeout, cfg.Core.RequestTimeout = 600_000, 600_000 // no retry hides a lost request
		cfg.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			if err == nil {
				opened.Store(conn, int(cfg.ID)-1)
			}
			return conn, err
		}
	})
	c.append("x")
	leader := c.leader()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for range 5 {
		var readers sync.WaitGroup
		for i := range 8 {
			readers.Go(func() {
				time.Sleep(time.Duration(5+i) * time.Millisecond) // spreads the reads over a round trip
				_, err := c.nodes[leader].Read(ctx)
				assert.NoError(t, err)
			})
		}
		readers.Wait()
		time.Sleep(30 * time.Millisecond) // after losing a request, the leader would send only one at first
		for conn, from := range opened.Range {
			if from == leader {
				conn.(net.Conn).Close()
			}
		}
	}
	for _, n := range c.nodes {
		n.Kill()
	}
	c.checkTraces()
}

func TestUnconfirmedReadWritesNothingWithoutANoOp(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T) {
		c := newSteadyCluster(t, 2, false, func(cfg *Config) { cfg.Core.ReturnReads = true })
		l := c.settle()
		leader := c.nodes[l]
		c.kill(1 - l)
		before := leader.State().LogEnd
		_, err := leader.Read(t.Context())
		refusal, _ := errors.AsType[*OpError](err)
		require.NotNil(t, refusal, err)
		require.Equal(t, core.BrokerNotAvailable, refusal.Code, err)
		require.Equal(t, before, leader.State().LogEnd)
	})
}
