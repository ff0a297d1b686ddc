package recovery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file is the first stage of Heal. It restores small files from their second copies, and finds the damage of the log.

// mayNeedRepair reports whether this node has run on the directory. It takes no lock, which would create a file.
func (d directory) mayNeedRepair(cfg node.Config) (bool, error) {
	if m, err := d.readMark(); m.in != "" || err != nil {
		return m.out == copies.KeptDir, err
	}
	last, err := lastrun.Read(d.fsys, d.path)
	if err != nil || !last.HasRun() || slices.Contains(last.LogNames, backupFile) {
		return false, err
	}
	if slices.Contains(last.Names, metaprops.CopyName) {
		return true, nil
	}
	return fitsConfiguration(cfg)
}

// fitsConfiguration returns false for a backup, and for a directory of another node or of other voters.
func fitsConfiguration(cfg node.Config) (bool, error) {
	err := cfg.CheckDisk()
	if isFault(err) {
		return false, err
	}
	return !errors.Is(err, node.ErrBackup) && !errors.As(err, new(*node.OwnerError)) && !errors.As(err, new(*node.VotersError)), nil
}

// endExchange ends a repair of release f2d244ae, which wrote a new log directory and exchanged the two. It completes that if
// the log has moved, and otherwise undoes it.
func (d directory) endExchange() error {
	m, err := d.readMark()
	if !d.has(metadata.LogDir) && d.has(staged) && d.has(copies.KeptDir) {
		d.rename(staged, metadata.LogDir)
	}
	if m.out == copies.KeptDir {
		d.remove(staged)
		d.setMark("", "")
	} else if m.in != "" {
		return errors.New("a recovery has just been interrupted")
	}
	return cmp.Or(err, d.err())
}

// examine restores the small files, and completes the configuration. If the directory is this node's to repair and has other
// damage, it sets h.damage, and reads what that has left.
func (h *healer) examine(ctx context.Context) error {
	d := h.dir
	if err := d.endExchange(); err != nil {
		return err
	}
	restored, err := metaprops.Restore(d.fsys, d.path, func(id string) bool { return h.peerHasCluster(ctx, id) })
	if err != nil {
		return err
	} else if restored {
		h.noteRestored(d.join(metaprops.FileName))
	}
	if fits, err := fitsConfiguration(h.cfg); !fits {
		return err
	}
	if h.own, err = openReplica(d.fsys, d.path, h.cfg.Log); err != nil || !h.identify() {
		return err
	}
	if err := h.restoreSmallFiles(); err != nil {
		return err
	}
	if fits, err := fitsConfiguration(h.cfg); !fits { // quorum-state has the static voters
		return err
	}
	h.lostVote = h.own.last.CheckVote()
	h.damage = cmp.Or(h.lostVote, h.own.refusal)
	latest, _, err := snapshot.Latest(fs.ReadView{FS: d.fsys}, h.own.logDir)
	if h.NeedsSnapshot && latest.End == 0 {
		h.damage = cmp.Or(h.damage, node.ErrNeedsSnapshot)
	}
	if err != nil {
		return err
	}
	if h.damage == nil {
		h.deleteDownloads() // a crash may have ended a repair just after its last change
		return nil
	}
	if err := h.own.scan(); err != nil {
		return err
	}
	h.learnVoters(h.own.lastVoters())
	h.needsZero = h.own.damagedZero && h.own.remaining().lacksBootstrap(h.cfg, h.own.committed)
	h.own.knowsEnd, h.spans = h.own.knowsEnd && !h.needsZero, spansOf(h.own.runs)
	return nil
}

// identify completes the configuration. It returns false if the node refuses the directory whatever is repaired, because that
// lacks a cluster id or is a partial copy.
func (h *healer) identify() bool {
	meta, last := h.own.meta, h.own.last
	if h.cfg.Properties != "" {
		if meta.ClusterID == "" && meta.NodeID != metaprops.NoNode && h.ClusterID != nil {
			meta.ClusterID = h.ClusterID()
		}
		if meta.ClusterID == "" {
			return false
		}
		h.cfg.ClusterID, h.cfg.Directory = meta.ClusterID, core.DirectoryID(meta.Directory)
	}
	if last.FileIncarnation < 0 && slices.Contains(last.Names, metaprops.CopyName) {
		last.Incarnation = max(last.Incarnation, 1) // the numbers only tell processes apart, so any will do if both copies are lost
	}
	hasIncarnation := last.FileIncarnation >= 0 || last.Incarnation > 0 && !last.IsFirstStart()
	isOnlyKafkas := !slices.Contains(last.Names, lastrun.IncarnationFile) && !slices.Contains(last.LogNames, log.PointFile)
	return last.HasRun() && (hasIncarnation || isOnlyKafkas)
}

// restoreSmallFiles writes incarnation and quorum-state again if they differ from their second copy. It deletes the file
// committed if that is damaged: the node learns the offset from the leader.
func (h *healer) restoreSmallFiles() error {
	last := h.own.last
	if last.Incarnation > max(last.FileIncarnation, 0) {
		h.dir.put(lastrun.IncarnationFile, smallfile.Number(int64(last.Incarnation)))
		h.noteRestored(h.dir.join(lastrun.IncarnationFile))
	}
	if last.Election != nil && !bytes.Equal(last.Election, last.File) {
		h.dir.mkdir(metadata.LogDir).put(quorumstate.FileName, last.Election)
		h.noteRestored(last.ElectionFile())
	}
	if h.own.committedErr != nil {
		h.log.Warn("deleting a damaged file", "error", h.own.committedErr)
		h.dir.sub(metadata.LogDir).remove(driver.CommittedFile)
	}
	return h.dir.err()
}

// noteRestored reports a restored file, unless its write has failed.
func (h *healer) noteRestored(name string) {
	if err := h.announce("restored a damaged file", "file", name); err == nil && h.Restored != nil {
		h.Restored(name)
	}
}

// lacksBootstrap reports whether a history without a zero checkpoint needs one. The first leader copies its voters to the log,
// and then the bootstrap records (KIP-1170). A node must not lead before all those are final, as they are below an offset.
func (h *history) lacksBootstrap(cfg node.Config, final int64) bool {
	switch {
	case h.zero != nil || h.latest() != nil:
		return false
	case cfg.Embedded: // it has no bootstrap records
		return h.voters() == nil
	case len(h.voterIDs()) == 1: // no other leader can truncate the log
		final = h.end().end
	}
	state, err := h.replay(min(final, h.end().end))
	mayBeMetadata := err == nil || err == errNoVersion || isFault(err)
	return mayBeMetadata && state.Image().Version() == 0
}

// logStart returns an offset at or above the one at which the log started before the damage.
func (h *healer) logStart() int64 {
	if start := h.own.last.Marks.Start; start > 0 {
		return start
	}
	startsAtZero := len(h.own.runs) > 0 && h.own.runs[0][0].base == 0
	if h.own.last.Marks.Start == 0 && h.own.last.Marks.Point >= 0 && startsAtZero {
		return 0
	}
	return max(h.own.lastSnapshot.end, h.own.committed, h.own.end.end) // log-start may be lost too
}

func (h *healer) canLoad(latest *snapshot.Reader) bool {
	return h.CanLoad == nil || h.CanLoad(latest, h.logStart())
}

// lastVoters returns the last voter set that can still be read, or nil.
func (r *replica) lastVoters() []log.Voter {
	for _, run := range slices.Backward(r.runs) {
		b := (&history{batches: run}).last((*batch).setsVoters)
		if b != nil && (b.end > r.lastSnapshot.end || r.snapshotVoters == nil) {
			return b.control.voters
		}
	}
	return r.snapshotVoters
}
