package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/log"
	"github.com/stretchr/testify/require"
)

// A clean stop flushes everything and records that it did, so later damage is never mistaken for a torn write.
func TestDamageAfterCleanStop(t *testing.T) {
	c := newCluster(t, 1, false, nil)
	for i := range 20 {
		c.append(fmt.Sprint(i))
	}
	n := c.nodes[0]
	c.nodes[0] = nil
	require.NoError(t, n.Close())
	segment := filepath.Join(c.config(0).Dir, logDir, "00000000000000000000.log")
	whole, err := os.ReadFile(segment)
	require.NoError(t, err)
	for _, damaged := range [][]byte{nil, whole[:len(whole)-1], append(bytes.Clone(whole[:len(whole)-2]), '?', '?')} {
		require.NoError(t, os.WriteFile(segment, damaged, 0o644))
		_, err = Start(c.config(0))
		var corrupt *log.CorruptError
		require.ErrorAs(t, err, &corrupt)
		require.Equal(t, segment, corrupt.File)
	}
	require.NoError(t, os.WriteFile(segment, whole, 0o644))
	c.start(0)
	c.append("last")
}

// Truncating a torn tail is logged with its location.
func TestTornTailIsReported(t *testing.T) {
	c := newCluster(t, 1, false, nil)
	c.append("a")
	c.kill(0)
	segment := filepath.Join(c.config(0).Dir, logDir, "00000000000000000000.log")
	padded, err := os.ReadFile(segment)
	require.NoError(t, err)
	require.Len(t, padded, 4096)
	whole := bytes.TrimRight(padded, "\x7f")
	require.NoError(t, os.WriteFile(segment, append(bytes.Clone(whole), "torn"...), 0o644))
	var said bytes.Buffer
	before := slog.Default()
	defer slog.SetDefault(before)
	slog.SetDefault(slog.New(slog.NewTextHandler(&said, nil)))
	c.start(0)
	require.Contains(t, said.String(), fmt.Sprintf("file=%s byte=%d bytes=4", segment, len(whole)))
	require.Contains(t, said.String(), "reason=")
	c.append("b")
}

// slowListener is slow to close. As with a real listener, only the first Close call has an effect.
type slowListener struct {
	net.Listener
	closing, closed atomic.Bool
}

func (l *slowListener) Close() error {
	if l.closing.Swap(true) {
		return net.ErrClosed
	}
	err := l.Listener.Close()
	time.Sleep(50 * time.Millisecond)
	l.closed.Store(true)
	return err
}

// Once a node has stopped, another node can listen on its address.
func TestStoppedNodeHasClosedItsListener(t *testing.T) {
	c := newCluster(t, 1, false, nil)
	c.kill(0)
	l, err := net.Listen("tcp", c.voters[0].Addr)
	require.NoError(t, err)
	slow := &slowListener{Listener: l}
	c.startOn(0, slow)
	c.kill(0)
	require.True(t, slow.closed.Load())
}

// Every pending append returns when the node stops, whatever stage it has reached.
func TestAppendsEndWithTheNode(t *testing.T) {
	t.Parallel()
	for i := range 20 {
		c := newCluster(t, 1, false, func(cfg *Config) { cfg.Core.MaxPendingAppends = 8 }) // the other appends block on the full queue
		c.append("a")
		n := c.nodes[0]
		var writers sync.WaitGroup
		for range 32 {
			writers.Go(func() {
				for {
					_, _, err := n.Propose(context.Background(), [][]byte{{1}})
					if errors.Is(err, ErrStopped) {
						return
					}
				}
			})
		}
		time.Sleep(time.Duration(i) * 100 * time.Microsecond)
		c.kill(0)
		writers.Wait()
	}
}
