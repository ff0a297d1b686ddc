package node

import (
	"sync/atomic"
	"time"
)

// Writers who shared a batch often come back together. If the first of them began the next batch at
// once, that would cost a flush at every node, and all others would wait for it. So the next batch waits
// until each has taken its result, and no longer than batchWait: a machine may be slow, or a writer
// gone. A writer who was alone holds nothing up.

const batchWait = time.Millisecond

// batcher is the writers of a batch that is committed.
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
