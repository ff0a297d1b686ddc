package node

import (
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/stretchr/testify/require"
)

// Writers that shared a batch and never collect their results do not block later writes.
func TestDepartedWritersDoNotBlock(t *testing.T) {
	var hangs sync.Mutex
	c := newCluster(t, 1, false, func(cfg *Config) { cfg.FS, cfg.Dir = slowDisk{fs.NewDouble(), fs.OpSync, &hangs}, "/d" })
	c.append("a")
	n := c.nodes[0]
	end := n.State().LogEnd
	write := func(writers core.Offset) {
		for range writers {
			op, err := n.loop.NewAppend(0, [][]byte{[]byte("b")}, nil)
			require.Nil(t, err)
			require.Nil(t, n.loop.Submit(t.Context(), op))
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
