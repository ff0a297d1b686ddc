package loop

import (
	"fmt"
	"log/slog"

	"github.com/quorate/quorate/impl/core"
)

// Truncations are normal after a change of the leader, and a disaster if they concern committed records. This file tells the
// operator which it is, on both nodes. The core decides, and never drops a record that it knows to be committed.

// LossError stops a node whose leader lacks committed records. The node's log was not truncated.
type LossError struct {
	core.Loss
	// Dir is the log directory.
	Dir string
}

func (e *LossError) Error() string {
	return fmt.Sprintf("%s: offsets %d to %d are committed, but replica %d, the leader of epoch %d, lacks them: "+
		"most voters have lost their disks, or were not voters before. "+
		"Or else this disk is left from an earlier cluster with the same id, so compare the copies first (quorate metadata check). "+
		"Nothing was truncated, and this may be the only copy of the records. "+
		"To keep them, stop all voters and rebuild the quorum from this directory (docs/recovery.md); "+
		"to discard them, replace this node like a lost disk",
		e.Dir, e.From, e.To, e.Leader, e.Epoch)
}

// loss returns a [*LossError] if the leader has asked this node to drop committed records.
func (st *stepper) loss() error {
	if loss := st.replica.Loss(); loss != nil {
		return &LossError{*loss, st.cfg.LogDir}
	}
	return nil
}

// logTruncation logs a truncation. It warns only if the committed offset is unknown, because committed
// records are never truncated.
func (st *stepper) logTruncation(was, is *State) {
	if is.LogEnd >= was.LogEnd {
		return
	}
	level, what := slog.LevelInfo, "truncated uncommitted records"
	knowsNoCommit := was.HighWatermark < 0 && was.Snapshot == core.NoSnapshot && st.cfg.Driver.Disk().Committed == 0
	if knowsNoCommit {
		level, what = slog.LevelWarn, "truncated records that the leader does not have, and that may have been committed"
	}
	st.group.Log().Log(st.group.Ctx, level, what, "node", int(st.id),
		"from", int64(is.LogEnd), "to", int64(was.LogEnd), "leader", int(is.Leader), "epoch", int(is.Epoch))
}

// position is the log end of a fetching replica.
type position struct {
	of            core.ReplicaID
	end           core.Offset
	epoch         core.Epoch
	highWatermark core.Offset
}

// logDivergence logs that a replica has records that this leader lacks. That is normal after a leader
// change, unless the replica knows them to be committed.
func (st *stepper) logDivergence(has *position, m *core.Message) {
	level, what := slog.LevelInfo, "a replica must truncate records that this leader lacks"
	if has.highWatermark != core.NoHighWatermark && has.highWatermark > m.Diverging.End {
		level, what = slog.LevelError, "a replica has committed records that this leader lacks: "+
			"most voters have lost their disks, or were not voters before (docs/recovery.md)"
	}
	st.group.Log().Log(st.group.Ctx, level, what, "node", int(st.id),
		"replica", int(has.of), "from", int64(m.Diverging.End), "to", int64(has.end), "epoch", int(has.epoch))
}
