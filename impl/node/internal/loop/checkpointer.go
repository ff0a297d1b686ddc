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
func (c *checkpointer) run(l *Loop) {
	for range l.group.Every(checkpointEvery) {
		// A follower acknowledges what it has flushed, and may never learn that it is committed.
		if err := l.cfg.Driver.Log().SaveRecoveryPoint(); err != nil {
			l.group.Fail(err)
			return
		}
		switch err := c.saveCommitted(l); {
		case err == nil:
			c.failed.Store(nil)
		case !l.cfg.RetryCheckpoints:
			l.group.Fail(err)
			return
		case c.failed.Swap(&err) == nil && !l.group.Stopped(): // warn only at the first failure of a series
			l.group.Log().Warn("a background write has failed, and will be retried", "node", int(l.id), "error", err)
		}
	}
}

// CheckpointError returns the error with which saving the committed offset keeps failing, or nil.
func (l *Loop) CheckpointError() error {
	if err := l.checkpointer.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// saveCommitted saves the offset below which this node's disk has only committed records, if that has risen. A record that is
// not flushed must not count: the next start would take its absence for damage.
func (c *checkpointer) saveCommitted(l *Loop) error {
	s := l.state.Load()
	below := min(s.Committed, s.Flushed) // a new leader has no high watermark, but knows the earlier commits
	if below <= c.committed {
		return nil
	}
	if err := l.cfg.Driver.NoteCommitted(below); err != nil {
		return fmt.Errorf("save the committed offset: %w", err)
	}
	c.committed = below
	return nil
}
