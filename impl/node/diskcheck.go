package node

import (
	"errors"
	"fmt"
	"log/slog"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file compares a directory with the configuration before anything is written, and a leader's log
// with the records known to be committed. See docs/never.md.

// VotersError reports that the configured voters of a static quorum may lack committed records.
type VotersError = driver.VotersError

// OwnerError refuses to start a node on the directory of another one.
type OwnerError struct {
	// File names the directory's owner.
	File string
	// What is the key that differs from the configuration: node.id, cluster.id or directory.id.
	What, Disk, Configured string
}

func (e *OwnerError) Error() string {
	return fmt.Sprintf("%s has %s %s, and the configuration has %s: the directory is that of another node", e.File, e.What, e.Disk, e.Configured)
}

// CheckDisk compares Dir with the rest of the configuration, and changes nothing. Start does so first.
// It returns a [*VotersError], an [*OwnerError], or an error from reading a file.
func (c *Config) CheckDisk() error {
	err := c.checkDisk()
	var voters *VotersError
	if errors.As(err, &voters) && !voters.Unsafe() {
		return nil
	}
	return err
}

func (c *Config) checkDisk() error {
	fsys := c.FS
	if fsys == nil {
		fsys = fs.OS{}
	}
	if p, err := metaprops.Read(fsys, c.Dir); err == nil {
		e := &OwnerError{File: path.Join(c.Dir, metaprops.FileName)}
		switch own := core.DirectoryID(p.Directory); {
		case p.NodeID != metaprops.NoNode && p.NodeID != int32(c.ID):
			e.What, e.Disk, e.Configured = "node.id", fmt.Sprint(p.NodeID), fmt.Sprint(c.ID)
		case p.ClusterID != "" && c.ClusterID != "" && p.ClusterID != c.ClusterID:
			e.What, e.Disk, e.Configured = "cluster.id", p.ClusterID, c.ClusterID
		case own != core.DirectoryID{} && c.Directory != core.DirectoryID{} && own != c.Directory:
			e.What, e.Disk, e.Configured = "directory.id", own.String(), c.Directory.String()
		}
		if e.What != "" {
			return e
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return driver.CheckVoters(fsys, path.Join(c.Dir, logDir), c.ID, c.voterIDs())
}

func (c *Config) voterIDs() (ids []core.ReplicaID) {
	for _, v := range c.Voters {
		ids = append(ids, v.ID)
	}
	return ids
}

// validateDisk is CheckDisk, and warns about differences that are allowed but may be mistakes.
func (n *Node) validateDisk() error {
	err := n.cfg.checkDisk()
	var voters *VotersError
	if errors.As(err, &voters) && !voters.Unsafe() {
		slog.Warn("the static voter set has changed by one voter: before it changes again, all voters must run with this one, and have caught up",
			"node", int(n.cfg.ID), "file", voters.File, "before", driver.IDs(voters.Disk), "voters", driver.IDs(voters.Configured))
		return nil
	}
	return err
}

// warnAboutLog warns if the log overrides the configured voters, or if a voter's log is empty.
func (l *loop) warnAboutLog() {
	set, own := l.replica.VoterSet(), int(l.n.cfg.ID)
	if len(l.n.cfg.Voters) > 0 && set.Dynamic() {
		var ids []core.ReplicaID
		for _, v := range set.Voters {
			ids = append(ids, v.Key.ID)
		}
		slog.Warn("the voters are in the log, and those of the configuration (controller.quorum.voters) have no effect",
			"node", own, "voters", driver.IDs(ids), "configured", driver.IDs(l.n.cfg.voterIDs()))
	}
	disk := l.driver.Disk()
	gone := l.n.incarnation > 1 && !disk.HasElection
	if _, is := set.Find(l.n.cfg.ID); !is || disk.LogEnd > 0 || len(set.Voters) < 2 && !gone {
		return
	}
	what := "this voter begins with an empty log, as all do in a new quorum"
	if gone {
		what = "this voter has run before, and its log is gone"
	}
	slog.Warn(what+": if another voter has records, stop unless a majority has them, since empty voters elect a leader without them",
		"node", own, "dir", l.n.logDir(), "voters", len(set.Voters))
}

// withRemedy adds what to do to an error about a damaged segment or snapshot.
func withRemedy(err error) error {
	var inLog *log.CorruptError
	var inSnapshot *snapshot.CorruptError
	if !errors.As(err, &inLog) && !errors.As(err, &inSnapshot) {
		return err
	}
	return fmt.Errorf("%w. Nothing was discarded. Back up the directory, then restore the file, run `kraftd recover` if this is a kraftd node, "+
		"or replace the disk while a majority is healthy (docs/never.md)", err)
}

// LossError stops a node whose leader lacks committed records. The node's log was not truncated.
type LossError struct {
	core.Loss
	// Dir is where the log is.
	Dir string
}

func (e *LossError) Error() string {
	return fmt.Sprintf("%s: offsets %d to %d are committed, but replica %d, the leader of epoch %d, lacks them: most voters have lost their disks, or were not voters before. "+
		"Nothing was cut. To keep them, stop all voters and run kraftd recover (docs/recovery.md); to give them up, move the directory away and start again",
		e.Dir, e.From, e.To, e.Leader, e.Epoch)
}

// loss returns a [*LossError] if the leader has asked this node to drop committed records.
func (l *loop) loss() error {
	if loss := l.replica.Loss(); loss != nil {
		return &LossError{*loss, l.n.logDir()}
	}
	return nil
}

// logTruncation logs a truncation. It warns only if the committed offset is unknown, because committed
// records are never truncated.
func (l *loop) logTruncation(was, is *State) {
	if is.LogEnd >= was.LogEnd {
		return
	}
	level, what := slog.LevelInfo, "cut off records that were not committed"
	if was.HighWatermark < 0 && was.Snapshot == core.NoSnapshot && l.driver.Disk().Committed == 0 {
		level, what = slog.LevelWarn, "cut off records that the leader does not have, and that may have been committed"
	}
	slog.Log(l.n.ctx, level, what, "node", int(l.n.cfg.ID), "from", int64(is.LogEnd), "to", int64(was.LogEnd), "leader", int(is.Leader), "epoch", int(is.Epoch))
}

// position is where the log of a replica ends that fetches.
type position struct {
	of            core.ReplicaID
	end           core.Offset
	epoch         core.Epoch
	highWatermark core.Offset
}

// logDivergence logs that a replica has records which the log of this leader has not. That is ordinary
// after a leader was lost, but where the replica knows them to be committed.
func (l *loop) logDivergence(has *position, m *core.Message) {
	level, what := slog.LevelInfo, "a replica must truncate records that this leader lacks"
	if has.highWatermark != core.NoHighWatermark && has.highWatermark > m.Diverging.End {
		level, what = slog.LevelError, "a replica has committed records that this leader lacks: most voters have lost their disks, or were not voters before (docs/never.md)"
	}
	slog.Log(l.n.ctx, level, what, "node", int(l.n.cfg.ID), "replica", int(has.of), "from", int64(m.Diverging.End), "to", int64(has.end), "epoch", int(has.epoch))
}
