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
	left  atomic.Int32 // appends whose writers have not collected their results
	until time.Time
}

// newBatcher starts waiting for the writers of some appends. It returns nil if there is only one.
func newBatcher(appends []*Op) *batcher {
	isShared := appends[0].collect != nil && len(appends[0].records) > 1
	if len(appends) == 1 && !isShared {
		return nil
	}
	g := &batcher{until: time.Now().Add(batchWait)}
	g.left.Store(int32(len(appends)))
	return g
}

// writerDone records that a writer has its result, and reports whether it was the last.
func (g *batcher) writerDone() bool { return g != nil && g.left.Add(-1) == 0 }

// waiting reports whether the next batch still waits.
func (g *batcher) waiting() bool { return g != nil && g.left.Load() > 0 && time.Now().Before(g.until) }
