package loop

import (
	"slices"
	"sync"
)

// A committed append returns only once this node's state machine has applied it, and a read once the machine has reached its
// offset. So a caller finds its own write in the machine. A turn adds operations here, and the applier releases them.

// committedOps holds the committed operations that are waiting for the state machine.
type committedOps struct {
	mu      sync.Mutex
	waiting []committedOp // guarded by mu
}

type committedOp struct {
	op     *Op
	result Result
	need   int64 // the offset below which all records must be applied
}

func (c *committedOps) add(op *Op, r Result, need int64) {
	c.mu.Lock()
	c.waiting = append(c.waiting, committedOp{op: op, result: r, need: need})
	c.mu.Unlock()
}

// abandon fails the operations when the node has stopped.
func (c *committedOps) abandon() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.waiting {
		w.op.stop(true)
	}
	c.waiting = nil
}

// FailCommitted fails the operations that wait for the state machine.
func (l *Loop) FailCommitted(f Failure) {
	c := &l.committed
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.waiting {
		failure := f
		failure.Unknown = w.op.writes()
		w.op.done <- Result{Err: &failure}
	}
	c.waiting = nil
}

// Release completes the operations whose records are applied. The queue is nearly in commit order, and
// all offsets in it are committed, so an operation behind another waits only briefly.
func (l *Loop) Release(applied int64) {
	c := &l.committed
	c.mu.Lock()
	defer c.mu.Unlock()
	i := 0
	for ; i < len(c.waiting) && c.waiting[i].need <= applied; i++ {
		c.waiting[i].op.done <- c.waiting[i].result
	}
	c.waiting = slices.Delete(c.waiting, 0, i)
}
