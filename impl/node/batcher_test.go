package node

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/stretchr/testify/require"
)

func TestGathering(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.False(t, newBatcher(1).waiting())
		g := newBatcher(2)
		require.False(t, g.returns())
		require.True(t, g.waiting())
		require.True(t, g.returns())
		require.False(t, g.waiting())
	})
}

// Writers who shared a batch and never take their results hold up nobody.
func TestWritersThatAreGone(t *testing.T) {
	var hangs sync.Mutex
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.FS, cfg.Dir = slowDisk{fs.NewDouble(), fs.OpSync, &hangs}, "/d" })
	c.append("a")
	n := c.nodes[0]
	end := n.State().LogEnd
	write := func(writers core.Offset) {
		for range writers {
			op, err := appending(0, [][]byte{[]byte("b")})
			require.NoError(t, err)
			require.NoError(t, n.submit(t.Context(), op))
		}
		end += writers
	}
	committed := func() bool { return n.State().HighWatermark == end }
	hangs.Lock()
	write(3) // at least two of them share a batch
	hangs.Unlock()
	require.Eventually(t, committed, time.Minute, time.Millisecond)
	write(1)
	require.Eventually(t, committed, time.Minute, time.Millisecond)
}
