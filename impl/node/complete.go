package node

import (
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// completer calls [Config].CompleteSnapshot for the snapshots that replicas ask for, one at a time.
//
// The completed snapshot keeps its id. A new one would need a high watermark, which a leader lacks if the waiting
// replica is the voter that its majority needs.
type completer struct {
	n      *Node
	wanted chan core.SnapshotID // nil without Config.CompleteSnapshot
	// refresh receives the requests of damaged peers for a new snapshot, one at a time.
	refresh chan struct{}
	// sizes has the snapshots that this process has completed. They must not change again, since they are being sent.
	sizes map[core.SnapshotID]int64
	// failed is the error of the last attempt, while a replica is waiting.
	failed atomic.Pointer[error]
	// rewrites is that of [copies.Report]. It begins with the time, so that a restart changes it too.
	rewrites atomic.Int64
}

func newCompleter(n *Node) *completer {
	c := &completer{n: n, refresh: make(chan struct{}, 1), sizes: map[core.SnapshotID]int64{}}
	if n.cfg.CompleteSnapshot != nil {
		c.wanted = make(chan core.SnapshotID, 1)
		c.rewrites.Store(2 * time.Now().UnixMicro())
	}
	return c
}

// run completes snapshots until the node stops.
func (c *completer) run() {
	group, delay := c.n.group, minSnapshotRetry
	for {
		if len(c.wanted) == 0 {
			c.failed.Store(nil)
		}
		var err error
		select {
		case id := <-c.wanted:
			err = c.complete(id)
		case <-c.refresh:
			err = c.refreshSnapshot()
		case <-group.Ctx.Done():
			return
		}
		if err == nil || group.Stopped() {
			delay = minSnapshotRetry
			continue
		}
		c.failed.Store(&err)
		group.Log().Warn("cannot complete a snapshot for a replica, and will retry",
			"node", int(c.n.cfg.ID), "after", delay, "error", err)
		select {
		case <-time.After(delay):
			delay = min(2*delay, maxSnapshotRetry)
		case <-group.Ctx.Done():
			return
		}
	}
}

// complete replaces the file of a snapshot by a complete one, if necessary, and lets the leader send it.
func (c *completer) complete(id core.SnapshotID) error {
	n := c.n
	var held bool
	var voters *core.VoterSet
	n.loop.Ask(func(r *core.Replica) {
		held, voters = r.HoldsSnapshot(id), r.VoterSetAt(id.End)
		maps.DeleteFunc(c.sizes, func(id core.SnapshotID, _ int64) bool { return !r.HoldsSnapshot(id) })
	})
	if !held {
		return nil
	}
	if _, done := c.sizes[id]; !done {
		size, err := c.rewrite(stored(id), voters)
		if err != nil {
			return fmt.Errorf("snapshot %s: %w", stored(id), err)
		}
		c.sizes[id] = size
	}
	dropped := n.loop.Completed(core.Snapshot{ID: id, Size: c.sizes[id]})
	if !dropped {
		return nil
	}
	err := snapshot.Delete(n.fsys, n.logDir(), stored(id)) // the rewrite may have brought the file back
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// rewrite returns the size of the complete file.
func (c *completer) rewrite(id snapshot.ID, voters *core.VoterSet) (size int64, err error) {
	n := c.n
	r, err := snapshot.Open(n.fsys, n.logDir(), id)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	var write func(SnapshotWriter) error
	err = n.applier.call(func() (err error) {
		write, err = n.cfg.CompleteSnapshot(r)
		return err
	})
	if err != nil || write == nil {
		return r.Size(), err
	}
	if n.group.Stopped() { // the directory may be unlocked already
		n.applier.discard(write, ErrStopped)
		return 0, ErrStopped
	}
	w, err := snapshot.Replace(n.fsys, n.logDir(), id, r.LastTimestamp(), driver.SnapshotControls(voters)...)
	if err != nil {
		n.applier.discard(write, err)
		return 0, err
	}
	if err := c.replace(w, write); err != nil {
		return 0, err
	}
	n.group.Log().Info("completed a snapshot for a replica",
		"node", int(n.cfg.ID), "snapshot", id.String(), "bytes", w.Size())
	return w.Size(), nil
}

// replace writes the complete snapshot and renames it. Only during the latter is rewrites odd, so that a slow machine holds up no
// repair.
func (c *completer) replace(w *snapshot.Writer, write func(SnapshotWriter) error) error {
	before := c.rewrites.Load()
	defer c.rewrites.CompareAndSwap(before+1, before+2)
	_, err := c.n.applier.fill(w, func(records SnapshotWriter) error {
		if err := write(records); err != nil {
			return err
		}
		c.rewrites.Store(before + 1)
		return nil
	})
	return err
}

// trouble explains why a replica does not get its snapshot, or is empty.
func (c *completer) trouble() string {
	if err := c.failed.Load(); err != nil {
		return fmt.Sprintf("a replica cannot catch up until this node has completed a snapshot: %v", *err)
	}
	return ""
}
