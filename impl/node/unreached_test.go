package node

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
)

// firewall can keep one node from opening connections.
type firewall struct {
	mu      sync.Mutex
	blocked bool
	open    []net.Conn
}

func (f *firewall) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.blocked {
		return nil, errors.New("no route to host")
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err == nil {
		f.open = append(f.open, conn)
	}
	return conn, err
}

func (f *firewall) block(blocked bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.blocked = blocked
	for _, conn := range f.open {
		conn.Close()
	}
}

func TestLeaderThatCannotConnect(t *testing.T) {
	t.Parallel()
	var firewalls [3]firewall
	c := newCluster(t, 3, true, func(cfg *Config) {
		cfg.Core = core.Config{ElectionTimeout: 300, FetchTimeout: 600_000} // the leader stays, also on a busy machine
		cfg.NoOp, cfg.Dial = []byte("no-op"), firewalls[cfg.ID-1].dial
	})
	c.append("before")
	l := c.settle()
	leader := c.nodes[l]
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	readWrites := func() bool {
		before := int64(leader.State().LogEnd)
		end, err := leader.Read(ctx)
		require.NoError(t, err)
		require.GreaterOrEqual(t, end, before)
		require.GreaterOrEqual(t, leader.State().Applied, end)
		return end > before
	}

	firewalls[l].block(true)
	require.True(t, readWrites())
	leader.noteUnreached(0)
	require.True(t, slices.ContainsFunc(leader.Impairments(), func(i Impairment) bool { return i.Cause == CauseCannotConnect }))
	require.Contains(t, leader.Trouble(), "cannot connect to the voters")

	firewalls[l].block(false)
	for readWrites() {
		time.Sleep(10 * time.Millisecond)
	}
	leader.noteUnreached(0)
	require.Empty(t, leader.Impairments())

	// Without fetches, nothing shows that it still leads.
	for i := range firewalls {
		firewalls[i].block(true)
	}
	before, failed := leader.State().LogEnd, make(chan error)
	go func() {
		_, err := leader.ReadIndex(ctx)
		failed <- err
	}()
	require.Eventually(t, func() bool { return leader.State().LogEnd > before }, time.Minute, time.Millisecond)
	leader.loop.StepDown()
	err := <-failed
	require.ErrorIs(t, err, ErrNotLeader)
	require.NotErrorIs(t, err, ErrUnknown)
	for i := range c.nodes {
		c.kill(i)
	}
	c.checkTraces()
}
