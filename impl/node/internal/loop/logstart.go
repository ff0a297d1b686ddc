package loop

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// Moving the log start takes two slow writes, which no commit should wait for. So it has three parts, of which only the second
// is a step: save the new start, let the core take it, and delete the files before it. After a crash between any two, the
// next start finds the new log start, and deletes the rest.

// AdvanceLogStart moves the log start to the end of a snapshot, if the replica holds that, and deletes what lies
// before. The caller's goroutine does the work on the disk, so that no commit waits for it. An error stops the node.
func (l *Loop) AdvanceLogStart(id core.SnapshotID) error {
	l.trimming.Lock()
	defer l.trimming.Unlock()
	held := false
	if !l.Ask(func(r *core.Replica) { held = r.HoldsSnapshot(id) }) {
		return lifecycle.ErrStopped
	}
	if !held {
		return nil
	}
	// Only an installation can now take the snapshot away. It moves the start further, and the rest has no effect.
	err := l.cfg.Driver.SaveStart(id)
	if err == nil {
		in := input{Kind: core.InputAdvanceLogStart, SnapshotID: id}
		if !l.ask(func(st *stepper) { st.settle(st.step(&in)) }) || l.group.Stopped() {
			return lifecycle.ErrStopped
		}
		err = l.cfg.Driver.DeleteOld()
	}
	if err != nil {
		err = fmt.Errorf("move the log start to offset %d: %w", id.End, err)
		l.group.Fail(err)
	}
	return err
}
