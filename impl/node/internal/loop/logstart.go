package loop

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// AdvanceLogStart moves the log start to the end of a snapshot, if the replica holds that, and deletes what lies
// before. The caller's goroutine does the work on the disk, so that no commit waits for it. An error stops the node.
func (n *Loop) AdvanceLogStart(id core.SnapshotID) error {
	n.trimming.Lock()
	defer n.trimming.Unlock()
	held := false
	if !n.Ask(func(r *core.Replica) { held = r.HoldsSnapshot(id) }) {
		return lifecycle.ErrStopped
	}
	if !held {
		return nil
	}
	// Only an installation can now take the snapshot away. It moves the start further, and the rest has no effect.
	err := n.cfg.Driver.SaveStart(id)
	if err == nil {
		in := input{Input: core.Input{Kind: core.InputAdvanceLogStart, SnapshotID: id}}
		if !n.ask(func(l *stepper) { l.settle(l.step(&in)) }) || n.group.Stopped() {
			return lifecycle.ErrStopped
		}
		err = n.cfg.Driver.DeleteOld()
	}
	if err != nil {
		err = fmt.Errorf("move the log start to offset %d: %w", id.End, err)
		n.group.Fail(err)
	}
	return err
}
