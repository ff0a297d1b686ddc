package loop

import (
	"sync/atomic"
	"time"
)

// Writers that shared a batch often return together. If the first of them began the next batch at once,
// it would cost a flush at every node, and the others would wait for it. So the next batch waits until
// each has taken its result, but at most batchWait, because a machine may be slow or a writer gone. A
// lone writer causes no wait.

const batchWait = time.Millisecond

// batcher counts the writers of a committed batch.
type batcher struct {
	left  atomic.Int32 // that have yet to take their results
	until time.Time
}

// newBatcher starts waiting for the given number of writers. It returns nil for fewer than two.
func newBatcher(writers int) *batcher {
	if writers < 2 {
		return nil
	}
	g := &batcher{until: time.Now().Add(batchWait)}
	g.left.Store(int32(writers))
	return g
}

// returns records that a writer has its result, and reports whether it was the last.
func (g *batcher) returns() bool { return g != nil && g.left.Add(-1) == 0 }

// waiting reports whether the next batch still waits.
func (g *batcher) waiting() bool { return g != nil && g.left.Load() > 0 && time.Now().Before(g.until) }
