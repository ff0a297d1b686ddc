package loop

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// checkpointEvery is how often the flushed and committed offsets are saved. It leaves half a second
// for the write, so that the next start can tell damage from a torn write in all but the last second.
const checkpointEvery = 500 * time.Millisecond

// checkpointer saves the flushed and committed offsets for the next start. No commit waits for it.
type checkpointer struct {
	committed core.Offset           // as saved
	failed    atomic.Pointer[error] // the error of the last attempt, if that will be repeated
}

// run saves until the node stops.
func (c *checkpointer) run(n *Loop) {
	for range n.group.Every(checkpointEvery) {
		// A follower acknowledges what it has flushed, and may never learn that it is committed.
		if err := n.cfg.Driver.Log().SaveRecoveryPoint(); err != nil {
			n.group.Fail(err)
			return
		}
		switch err := c.saveCommitted(n); {
		case err == nil:
			c.failed.Store(nil)
		case !n.cfg.RetryCheckpoints:
			n.group.Fail(err)
			return
		case c.failed.Swap(&err) == nil && !n.group.Stopped():
			n.group.Log().Warn("a background write has failed, and will be retried", "node", int(n.id), "error", err)
		}
	}
}

// CheckpointError returns the error with which saving the committed offset keeps failing, or nil.
func (n *Loop) CheckpointError() error {
	if err := n.checkpointer.failed.Load(); err != nil {
		return *err
	}
	return nil
}

func (c *checkpointer) saveCommitted(n *Loop) error {
	s := n.state.Load()
	below := min(s.HighWatermark, s.Flushed)
	if below <= c.committed {
		return nil
	}
	if err := n.cfg.Driver.NoteCommitted(below); err != nil {
		return fmt.Errorf("save the committed offset: %w", err)
	}
	c.committed = below
	return nil
}
