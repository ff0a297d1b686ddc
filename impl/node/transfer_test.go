package node

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/virtual"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

// cutConn is a connection that breaks after some bytes of responses.
type cutConn struct {
	net.Conn
	left io.LimitedReader
	cuts *atomic.Int64
}

func (c *cutConn) Read(b []byte) (int, error) {
	if c.left.N == 0 {
		c.cuts.Add(1)
	}
	return c.left.Read(b)
}

// A follower that has lost its disk or is far behind recovers from the leader's snapshot, for any chunk and
// snapshot size, and then fetches the rest of the log. If its connections keep breaking, the transfer resumes at
// the same position.
func TestFetchSnapshot(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name  string
		value int // bytes
		chunk int32
		cut   int64 // cut connections after this many bytes; 0 for never
		wiped bool
	}{
		{"in one chunk", 100, 8 << 20, 0, true},
		{"in many chunks", 100, 97, 0, true},
		{"of many batches", 30_000, 70_001, 0, true},
		{"far behind", 1000, 1777, 0, false},
		{"over connections that are cut", 3000, 1777, 50_000, true},
	} {
		if testing.Short() && test.chunk != 97 && test.cut == 0 {
			continue
		}
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			virtual.Test(t, func(t *testing.T) { fetchSnapshot(t, test.value, test.chunk, test.cut, test.wiped) })
		})
	}
}

func fetchSnapshot(t *testing.T, value int, chunk int32, cut int64, wiped bool) {
	const lost = 2 // index of the lost node
	var dialOfLost func(ctx context.Context, network, addr string) (net.Conn, error)
	of, adjust := journals(3, func(cfg *Config) {
		cfg.Core.MaxSnapshotBytes = chunk
		cfg.Snapshots = snapshot.Policy{MaxBytes: int64(8 * value)}
		cfg.Retention = snapshot.Retention{MaxBytes: 1, MaxMs: -1}
		if cfg.ID == lost+1 {
			cfg.Dial = dialOfLost
		}
	})
	c := newCluster(t, 3, true, adjust)
	for c.leader() == lost { // another leads
		c.kill(lost)
		c.start(lost)
	}
	var want []string
	add := func(n int) {
		for range n {
			want = append(want, fmt.Sprintf("%d %s", len(want), strings.Repeat("x", value)))
			c.append(want[len(want)-1])
		}
	}
	add(3)
	c.kill(lost)
	add(40)
	require.Eventually(t, func() bool { return c.nodes[c.leader()].State().LogStart > 10 }, time.Minute, time.Millisecond)
	if wiped {
		require.NoError(t, os.RemoveAll(filepath.Join(c.dir, fmt.Sprint(lost+1))))
	}
	var cuts atomic.Int64
	if cut > 0 {
		dialOfLost = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := virtual.Host(t).Dial(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return &cutConn{conn, io.LimitedReader{R: conn, N: cut}, &cuts}, nil
		}
	}
	c.start(lost)
	// An append is repeated if the leader changes, so a value may occur twice.
	hasAll := func() bool { return slices.Equal(want, slices.Compact(of[lost].texts())) }
	require.Eventually(t, hasAll, time.Minute, time.Millisecond)
	require.NotEmpty(t, of[lost].loaded())
	require.Positive(t, c.nodes[lost].State().LogStart)
	add(2)
	require.Eventually(t, hasAll, time.Minute, time.Millisecond)
	if cut > 0 {
		require.Positive(t, cuts.Load())
	}
	for i := range c.nodes {
		c.kill(i)
	}
	c.checkTraces()

	// The trace shows each position of the transfer, followed by the install.
	r, err := event.Open(filepath.Join(c.dir, fmt.Sprintf("%d.ndjson", lost+1)))
	require.NoError(t, err)
	defer r.Close()
	var received, size, again int64
	chunks, installed := 0, false
	for e, err := range r.All() {
		require.NoError(t, err)
		switch e.Action {
		case "SendFetchSnapshot":
			if e.Send[0].Position < received {
				again++ // restarted for another leader or a later snapshot
			}
		case "HandleFetchSnapshotResponse":
			if m := e.Recv; m.Error == 0 && !installed {
				require.LessOrEqual(t, m.Bytes, int64(chunk))
				received, size = m.Position+m.Bytes, m.Size
				chunks++
			}
		case "InstallSnapshot":
			require.Equal(t, size, received)
			installed = true
		}
	}
	require.True(t, installed)
	require.LessOrEqual(t, again, int64(1), "the transfer resumes at the same position")
	require.GreaterOrEqual(t, int64(chunks), (size+int64(chunk)-1)/int64(chunk))
}
