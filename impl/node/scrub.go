package node

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/snapshot"
)

// DefaultCheckEvery is the [Config].CheckEvery of kraftd and of package replicated.
const DefaultCheckEvery = 10 * time.Second

const (
	// scrubRate is the number of bytes per second that the background check reads, in pieces of scrubBytes.
	scrubRate  = 8 << 20
	scrubBytes = 256 << 10
	// scrubRest is the least pause after a check, as a multiple of its duration.
	scrubRest = 4
)

// scrub checks the node's files in the background, until the node stops.
func (n *Node) scrub() {
	ctx := n.group.Ctx
	for pause := n.cfg.CheckEvery; ; {
		select {
		case <-time.After(pause):
		case id := <-n.loop.Sending:
			n.checkSent(id)
			continue
		case <-ctx.Done():
			return
		}
		began := time.Now()
		switch err := n.checkFiles(ctx); {
		case ctx.Err() != nil:
			return
		case isCorrupt(err):
			n.foundDamage(err)
		case err != nil:
			n.group.Log().Warn("cannot check the node's files, and will retry", "node", int(n.cfg.ID), "error", err)
		case n.cfg.Repair && n.damage.Load() != nil: // found elsewhere, and the node is stopping for the repair
			return
		case n.hasFloor(): // the node stays impaired
			n.checks.Add(1)
		default:
			n.impair(CauseDamage, "")
			n.checks.Add(1)
		}
		pause = max(n.cfg.CheckEvery, scrubRest*time.Since(began))
	}
}

// checkSent checks a snapshot that a replica has begun to fetch again, perhaps because it was corrupt.
func (n *Node) checkSent(id core.SnapshotID) {
	if err := n.checkSnapshot(n.group.Ctx, stored(id)); isCorrupt(err) {
		n.foundDamage(err)
		if !n.cfg.Repair {
			n.group.Fail(err) // as for a damaged batch: another voter then sends its snapshot
		}
	}
}

// checkFiles reads all files of the node once.
func (n *Node) checkFiles(ctx context.Context) error {
	hadAllRecords := n.isRefilled()
	// This comes first, so that no file is restored to a mount point whose volume is gone.
	if err := n.storage.Log().CheckNames(); err != nil {
		return err
	}
	var unrestored error
	if n.cfg.Repair {
		unrestored = n.restoreSmallFiles()
	}
	if err := n.checkLog(ctx); err != nil {
		return err
	}
	if err := n.checkSnapshots(ctx); err != nil {
		return err
	}
	if unrestored != nil || !hadAllRecords {
		return unrestored
	}
	return n.removeDamagedFiles()
}

// notePropertiesFile keeps the content of meta.properties, in case the file and its copy are both lost.
func (n *Node) notePropertiesFile() {
	if content, err := smallfile.Read(n.fsys, path.Join(n.cfg.Dir, metaprops.CopyName)); err == nil {
		n.properties = content
	}
}

// restorePropertiesCopy writes the second copy of meta.properties again, if it is missing or damaged.
func (n *Node) restorePropertiesCopy() (restored bool, err error) {
	n.notePropertiesFile()
	if n.properties == nil {
		return false, nil
	}
	return smallfile.Restore(n.fsys, path.Join(n.cfg.Dir, metaprops.CopyName), smallfile.Seal(n.properties))
}

// restoreSmallFiles writes the small files again if they differ from what the node knows.
func (n *Node) restoreSmallFiles() error {
	restored, err := n.storage.RestoreFiles()
	note := func(name string, done bool, failed error) {
		if err = errors.Join(err, failed); done && failed == nil {
			restored = append(restored, path.Join(n.cfg.Dir, name))
		}
	}
	done, failed := smallfile.Restore(n.fsys, path.Join(n.cfg.Dir, incarnationFile), smallfile.Number(int64(n.incarnation)))
	note(incarnationFile, done, failed)
	done, failed = n.restorePropertiesCopy()
	note(metaprops.CopyName, done, failed)
	// An operator may correct the cluster id before a restart, so only the next start decides about that.
	done, failed = metaprops.Restore(n.fsys, n.cfg.Dir, func(string) bool { return true })
	note(metaprops.FileName, done, failed)
	_, failed = metaprops.SaveCopy(n.fsys, n.cfg.Dir, n.ClusterID())
	for _, name := range restored {
		n.group.Log().Warn("restored a damaged file", "node", int(n.cfg.ID), "file", name)
		n.restored.Add(1)
	}
	return errors.Join(err, failed)
}

// checkLog reads the log up to its present end.
func (n *Node) checkLog(ctx context.Context) error {
	l := n.storage.Log()
	var span log.Span
	for from, end := int64(0), l.EndOffset(); from < end && ctx.Err() == nil; from = span.End {
		from = max(from, l.StartOffset())
		err := l.Check(&span, from, scrubBytes)
		if errors.Is(err, log.ErrOffset) && from < l.StartOffset() {
			continue // the start has just moved
		} else if errors.Is(err, log.ErrOffset) || err == nil && span.End == from {
			return nil // the log was truncated
		} else if err != nil {
			return err
		}
		pace(ctx, len(span.Bytes))
	}
	return ctx.Err()
}

// checkSnapshots reads the snapshots in the directory, and those that must be there.
func (n *Node) checkSnapshots(ctx context.Context) error {
	ids, err := snapshot.List(n.fsys, n.logDir())
	if err != nil {
		return err
	}
	l := n.storage.Log()
	for _, id := range []snapshot.ID{{End: l.StartOffset(), Epoch: l.StartEpoch()}, stored(n.loop.State().Snapshot)} {
		if id.End > 0 && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		if err := n.checkSnapshot(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) checkSnapshot(ctx context.Context, id snapshot.ID) error {
	err := n.readSnapshot(ctx, id)
	if fs.IsUnreadable(err) && !isCorrupt(err) {
		err = fmt.Errorf("%w: %w", &snapshot.CorruptError{File: path.Join(n.logDir(), id.FileName()), Reason: "the file cannot be read"}, err)
	}
	if isCorrupt(err) {
		n.uncache(id)
	}
	return err
}

func (n *Node) readSnapshot(ctx context.Context, id snapshot.ID) error {
	r, err := snapshot.Open(pacedFS{n.fsys, ctx}, n.logDir(), id)
	if errors.Is(err, fs.ErrNotExist) {
		held := false
		wanted := core.SnapshotID{End: core.Offset(id.End), Epoch: core.Epoch(id.Epoch)}
		if !n.loop.Ask(func(r *core.Replica) { held = r.HoldsSnapshot(wanted) }) || !held {
			return nil // it was deleted in the meantime
		}
		return n.missingSnapshot(id)
	} else if err != nil {
		return err
	}
	defer r.Close()
	return r.VerifyChecksums()
}

// uncache drops a snapshot from the cache. Otherwise a repair would see the cached content, and find no damage.
func (n *Node) uncache(id snapshot.ID) {
	if f, err := fs.OpenRead(n.fsys, path.Join(n.logDir(), id.FileName())); err == nil {
		fs.Uncache(f, 0, 0)
		f.Close()
	}
}

func (n *Node) missingSnapshot(id snapshot.ID) error {
	return &snapshot.CorruptError{File: path.Join(n.logDir(), id.FileName()), Reason: "the file is missing"}
}

// pace waits for the time that the background check may take to read some bytes.
func pace(ctx context.Context, bytes int) {
	select {
	case <-time.After(time.Duration(bytes) * time.Second / scrubRate):
	case <-ctx.Done():
	}
}

// pacedFS reads files from the disk instead of its cache, at the rate of the background check.
type pacedFS struct {
	fs.FS
	ctx context.Context
}

func (p pacedFS) OpenRead(name string) (fs.File, error) {
	f, err := fs.OpenUncached(p.FS, name)
	if err != nil {
		return nil, err
	}
	return pacedFile{f, p.ctx}, nil
}

type pacedFile struct {
	fs.File
	ctx context.Context
}

func (f pacedFile) ReadAt(b []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	defer pace(f.ctx, len(b))
	return f.File.ReadAt(b, at)
}
