package driver

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// Recovery discards data in four ways: it cuts a torn tail off the log, empties a log that the
// latest snapshot replaces, deletes log and snapshots that a later snapshot covers, and deletes
// unwanted snapshots. The directory records what is committed in the file committed, in the log
// start, and in the names of its snapshots. This file compares the two.

// Check reads a log directory as [Open] does, and all its snapshots, but changes nothing. It returns what Open would cut
// off, and where the log would then end. It does not read the election state.
func Check(fsys fs.FS, dir string, cfg log.Config) (tail log.Recovered, err error) {
	committed, err := ReadCommitted(fsys, dir)
	if err != nil {
		return tail, err
	}
	return CheckLog(fsys, dir, cfg, int64(committed))
}

// CheckLog is [Check] for a caller that knows the committed offset. The directory may be missing or read-only.
func CheckLog(fsys fs.FS, dir string, cfg log.Config, committed int64) (tail log.Recovered, err error) {
	fsys, cfg.NoLookups = fs.ReadView{FS: fsys}, true
	_, _, err = log.OpenChecked(fsys, dir, cfg, func(l *log.Log) error {
		tail = l.Tail()
		return cmp.Or(checkLog(l), checkRecovery(fsys, dir, l, committed, false), checkOlder(fsys, dir), errRead)
	})
	if errors.Is(err, errRead) {
		err = nil
	}
	return tail, err
}

// checkOlder verifies the snapshots before the latest.
func checkOlder(fsys fs.FS, dir string) error {
	ids, err := snapshot.List(fsys, dir)
	for i := 0; err == nil && i < len(ids)-1; i++ {
		err = verify(fsys, dir, ids[i])
	}
	return err
}

// checkRecovery returns an error if recovery would discard committed records, or rely on a damaged
// snapshot. It runs before anything is changed. l is the log without its torn tail. willLoad is set if the caller
// loads the latest snapshot next, which verifies it.
func checkRecovery(fsys fs.FS, dir string, l *log.Log, committed int64, willLoad bool) error {
	ids, err := snapshot.List(fsys, dir)
	if err != nil {
		return err
	}
	start := l.StartOffset()
	latest, found, err := snapshot.Covering(ids, start)
	if err != nil {
		missing := snapshot.ID{End: start, Epoch: l.StartEpoch()}
		return &snapshot.CorruptError{File: path.Join(dir, missing.FileName()), Reason: "the file is missing: " + err.Error()}
	}
	if committed > max(l.EndOffset(), latest.End) {
		return l.EndsTooEarly(fmt.Sprintf("%s shows that the log is committed up to offset %d", path.Join(dir, CommittedFile), committed))
	}
	if !found {
		return nil
	}
	if latest.End > 0 && !contains(l, latest) {
		// The log is about to be emptied. That completes an installation, which only replaces a log
		// whose committed records all precede the snapshot's last one.
		last := min(max(committed, start), latest.End) - 1
		isSnapshotsLast := last == latest.End-1 // the log does not contain the snapshot, so the epochs differ there
		if epoch, ok := l.EpochOf(last); ok && (isSnapshotsLast || epoch > latest.Epoch) {
			return l.CorruptAt(last, fmt.Sprintf("the committed record has epoch %d, which contradicts the snapshot %s",
				epoch, path.Join(dir, latest.FileName())))
		}
	}
	// The state is loaded from the latest snapshot, and the log will start at the first one.
	first := ids[slices.IndexFunc(ids, func(id snapshot.ID) bool { return id.End >= start })]
	if start > 0 && first.End > start && first != latest {
		if err := verify(fsys, dir, first); err != nil {
			return err
		}
	}
	// A snapshot must be verified before the records that it replaces are deleted. For example, a log of the offsets 10 to 50
	// is emptied for a snapshot at 80, whose installation was interrupted. If its first snapshot is at 30, it is trimmed to there.
	emptiesLog := !contains(l, latest) && latest.End != start
	trimsLog := start > 0 && first.End > start
	replacesRecords := emptiesLog || trimsLog
	if willLoad && latest.End > 0 && !replacesRecords {
		return nil
	}
	return verify(fsys, dir, latest)
}

func verify(fsys fs.FS, dir string, id snapshot.ID) error {
	r, err := snapshot.Open(fsys, dir, id)
	if err != nil {
		return err
	}
	return errors.Join(r.VerifyChecksums(), r.Close())
}

// dropUnwanted deletes the latest snapshots as long as [Config].Unwanted selects them and the log,
// with an intact older snapshot if it needs one, holds the same records. It returns the others.
func (d *Driver) dropUnwanted(ids []snapshot.ID) ([]snapshot.ID, error) {
	start := d.log.StartOffset()
	for d.cfg.Unwanted != nil && len(ids) > 0 {
		id, rest := ids[len(ids)-1], ids[:len(ids)-1]
		if !d.cfg.Unwanted(loaded(id)) || id.End <= start || !contains(d.log, id) {
			break
		}
		older, found, err := snapshot.Covering(rest, start)
		if err != nil || found && verify(d.snap.fsys, d.dir, older) != nil {
			break
		}
		if err := d.deleteSnapshot(id); err != nil {
			return nil, err
		}
		ids = rest
	}
	return ids, nil
}
