package loop

import (
	"sync/atomic"
	"time"
)

// Writers that shared a batch often write again together. If the first of them started the next batch immediately,
// that batch would cost a flush on every node and delay the other writers. So the next batch waits until every
// writer has collected its result, but at most batchWait, because the state machine may be slow or a writer may
// have left. A single writer causes no wait.

const batchWait = time.Millisecond

// batcher counts the writers of a committed batch.
type batcher struct {
	left  atomic.Int32 // writers that have not collected their results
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

// writerDone records that a writer has its result, and reports whether it was the last.
func (g *batcher) writerDone() bool { return g != nil && g.left.Add(-1) == 0 }

// waiting reports whether the next batch still waits.
func (g *batcher) waiting() bool { return g != nil && g.left.Load() > 0 && time.Now().Before(g.until) }
