package loop

import (
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// flusher flushes a leader's log outside the loop. Requests that arrive during a flush are served by the
// next one.
type flusher struct {
	mu   sync.Mutex
	id   core.FlushID // 0 if no flush is requested; guarded by mu
	end  core.Offset  // guarded by mu
	busy bool         // a flush is under way; guarded by mu
}

func (f *flusher) ask(id core.FlushID, end core.Offset) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.id, f.end = id, end
}

// waits reports whether a flush is requested and no goroutine is flushing.
func (f *flusher) waits() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id != 0 && !f.busy
}

// next returns the requested flush. Once a goroutine has begun flushing, it continues until no request is left, and
// no other goroutine starts.
func (f *flusher) next(begun bool) (flushed core.Input, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.busy && !begun {
		return core.Input{}, false
	}
	flushed = core.Input{Kind: core.InputFlushed, Flush: f.id, End: f.end}
	f.busy, f.id = f.id != 0, 0
	return flushed, f.busy
}

// run flushes the log until no flush is requested.
func (f *flusher) run(n *Loop) {
	for begun := false; ; begun = true {
		flushed, ok := f.next(begun)
		if !ok {
			return
		}
		if err := n.flushLog(); err != nil {
			n.group.Fail(err)
			return
		}
		if !n.Give(flushed) {
			return
		}
	}
}

func (n *Loop) flushLog() error {
	if err := n.cfg.Driver.Flush(); err != nil {
		return fmt.Errorf("flush the log: %w", err)
	}
	return nil
}

// checkpointEvery is how often the flushed and committed offsets are saved. It leaves half a second
// for the write, so that the next start can tell damage from a torn write in all but the last second.
const checkpointEvery = 500 * time.Millisecond

// checkpointer saves the flushed and committed offsets for the next start. No commit waits for it.
type checkpointer struct {
	committed core.Offset // as saved
}

// run saves until the node stops.
func (c *checkpointer) run(n *Loop) {
	for range n.group.Every(checkpointEvery) {
		// A follower acknowledges what it has flushed, and may never learn that it is committed.
		err := n.cfg.Driver.Log().SaveRecoveryPoint()
		if err == nil {
			err = c.saveCommitted(n)
		}
		if err != nil {
			n.group.Fail(err)
			return
		}
	}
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
