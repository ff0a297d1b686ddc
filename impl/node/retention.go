package node

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/snapshot"
)

const (
	// heldCheck is how often retention is checked while it is held back for a replica.
	heldCheck = 250 * time.Millisecond
	// minSegmentBytes and minSnapshotGap keep a tiny retention from causing a segment or a
	// snapshot for every batch.
	minSegmentBytes = 256 << 10
	minSnapshotGap  = 1 << 20
)

// boundsBytes reports whether the configuration limits the size of the directory.
func (c *Config) boundsBytes() bool {
	return c.Snapshots != (snapshot.Policy{}) && c.Retention.MaxBytes >= 0
}

// segmentBytes returns the size of segments. Only whole segments are deleted, so they must be
// small compared with the retention.
func (c *Config) segmentBytes() int64 {
	if !c.boundsBytes() {
		return c.Log.SegmentBytes
	}
	configured := c.Log.SegmentBytes
	if configured <= 0 {
		configured = 1 << 30
	}
	return min(configured, max(c.Retention.MaxBytes/4, minSegmentBytes))
}

// snapshotPolicy returns the policy, with a snapshot due before the log alone exceeds the
// retention, unless that would write more snapshot than log.
func (c *Config) snapshotPolicy(snapshotBytes int64) snapshot.Policy {
	p := c.Snapshots
	if gap := max(c.Retention.MaxBytes/2, snapshotBytes, minSnapshotGap); c.boundsBytes() && (p.MaxBytes <= 0 || p.MaxBytes > gap) {
		p.MaxBytes = gap
	}
	if c.ScaleSnapshots && p.MaxBytes > 0 {
		p.MaxBytes = max(p.MaxBytes, 2*snapshotBytes) // see minSpread
	}
	return p
}

// cleaner advances the log start after each snapshot, and periodically.
func (n *Node) cleaner() {
	timer := time.NewTimer(n.cfg.RetentionCheck)
	defer timer.Stop()
	held := 0 // consecutive checks
	for {
		select {
		case <-timer.C:
		case <-n.loop.Snapshotted:
		case <-n.group.Ctx.Done():
			return
		}
		d, err := n.retain()
		if n.outlasts(err) {
			timer.Reset(heldCheck)
			continue
		} else if err != nil {
			n.group.Fail(fmt.Errorf("retention: %w", err))
			return
		}
		if d.Start.End > 0 {
			id := core.SnapshotID{End: core.Offset(d.Start.End), Epoch: core.Epoch(d.Start.Epoch)}
			if n.loop.AdvanceLogStart(id) != nil {
				return // the node has stopped
			}
		}
		if n.applier.postponed.Swap(d.HeldFor != core.NoReplica) {
			n.applier.awake()
		}
		if d.HeldFor == core.NoReplica {
			held = 0
			timer.Reset(n.cfg.RetentionCheck)
			continue
		}
		held++
		if held == 8 {
			n.group.Log().Info("retaining more log and postponing snapshots until a replica has caught up", "node", int(n.cfg.ID), "replica", int(d.HeldFor))
		}
		timer.Reset(heldCheck)
	}
}

// retain decides where the log should start.
func (n *Node) retain() (catchup.Decision, error) {
	stays := catchup.Decision{HeldFor: core.NoReplica}
	all, err := n.appliedSnapshots()
	if err != nil || len(all) == 0 {
		return stays, err
	}
	var ids []snapshot.ID
	for _, s := range all {
		ids = append(ids, s.ID)
	}
	l := n.storage.Log()
	due, ok := n.cfg.Retention.Keep(all, l.Segments(), time.Now().UnixMilli())
	if !ok && ids[0].End > l.StartOffset() && n.cfg.boundsBytes() {
		// Retention.Keep deletes segments only together with an older snapshot. None exists for the start of this
		// log, so pass an empty one in its place.
		bytes := snapshot.Retention{MaxBytes: n.cfg.Retention.MaxBytes, MaxMs: -1}
		due, ok = bytes.Keep(append([]snapshot.Stored{{}}, all...), l.Segments(), 0)
	}
	if latest := len(all) - 1; ok && due == ids[latest] && n.keepsLogBehind(all[latest]) {
		due, ok = ids[max(latest-1, 0)], latest > 0 && ids[latest-1].End > l.StartOffset()
	}
	if !ok {
		return stays, nil
	}
	var needs []catchup.Need
	if n.cfg.CatchUpBytes >= 0 {
		needs = n.loop.Needs()
	}
	size := all[len(all)-1].Size
	budget := cmp.Or(n.cfg.CatchUpBytes, catchup.DefaultBudget(size, n.cfg.snapshotPolicy(size).MaxBytes))
	d := catchup.Retain(l, ids, due, needs, budget)
	for _, id := range d.OverBudget {
		n.group.Log().Warn("deleting records that a replica needs, because its backlog exceeds the catch-up budget: the replica must start over with a newer snapshot. "+
			"If this repeats, its link or disk is slower than the writes", "node", int(n.cfg.ID), "replica", int(id), "budgetBytes", budget)
	}
	return d, nil
}

// keepBehind is how long a node with [Config].ScaleSnapshots may keep the log behind a large snapshot.
const keepBehind = time.Hour

// keepsLogBehind reports whether the log should not yet start at the latest snapshot. A large one takes up the retention by
// itself, so that a replica which has missed a few records would have to fetch all of it.
func (n *Node) keepsLogBehind(latest snapshot.Stored) bool {
	half := n.cfg.Retention.MaxBytes / 2
	isRecent := time.Since(time.UnixMilli(latest.LastTimestamp)) < keepBehind
	if !n.cfg.ScaleSnapshots || !n.cfg.boundsBytes() || latest.Size <= half || !isRecent {
		return false
	}
	var after int64
	for _, s := range n.storage.Log().Segments() {
		if s.Base >= latest.ID.End {
			after += s.Size
		}
	}
	return after < half
}

// appliedSnapshots returns the stored snapshots whose records the machine has applied, oldest first. Unapplied
// records are kept regardless of the limits.
func (n *Node) appliedSnapshots() (all []snapshot.Stored, err error) {
	s := n.State()
	ids, err := snapshot.List(n.fsys, n.logDir())
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		if id.End > int64(s.Snapshot.End) || id.End > s.Applied {
			continue
		}
		r, err := snapshot.Open(n.fsys, n.logDir(), id)
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted since
		}
		if err != nil {
			return nil, err
		}
		all = append(all, snapshot.Stored{ID: id, Size: r.Size(), LastTimestamp: r.LastTimestamp()})
		if err := r.Close(); err != nil {
			return nil, err
		}
	}
	return all, nil
}
