package snapshot

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// List returns the snapshots in a directory, oldest first.
func List(fsys fs.FS, dir string) ([]ID, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	var ids []ID
	for _, name := range names {
		if id, ok := ParseFileName(name); ok {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, ID.Compare)
	return ids, nil
}

// Latest returns the newest snapshot in a directory; false if there is none.
func Latest(fsys fs.FS, dir string) (ID, bool, error) {
	ids, err := List(fsys, dir)
	if err != nil || len(ids) == 0 {
		return ID{}, false, err
	}
	return ids[len(ids)-1], true, nil
}

// Delete removes a snapshot, renaming it first as Kafka does. The removal is not durable, and need not be: a crash
// may restore the complete snapshot. It returns fs.ErrNotExist or another file system error.
func Delete(fsys fs.FS, dir string, id ID) error {
	name := path.Join(dir, id.FileName())
	gone := path.Join(dir, id.stem()+deletedSuffix)
	if err := fsys.Rename(name, gone); err != nil {
		return fmt.Errorf("delete snapshot %s: %w", id, err)
	}
	return remove(fsys, gone)
}

// Recover must be called at startup. It removes the previous process's leftovers: snapshots that were being written
// or removed, and partly received snapshots that are not newer than the latest one. It makes the names of the
// remaining snapshots durable, since the process may have died between renaming and flushing. It returns the
// snapshots, oldest first. The directory must exist.
func Recover(fsys fs.FS, dir string) ([]ID, error) {
	ids, err := List(fsys, dir)
	if err != nil {
		return nil, err
	}
	if err := fsys.SyncDir(dir); err != nil {
		return nil, fmt.Errorf("flush %s: %w", dir, err)
	}
	names, err := fsys.List(dir)
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	for _, name := range names {
		id, who, k := parse(name)
		left := k == deleted || k == partial && !strings.HasPrefix(who, "-from-") ||
			k == partial && len(ids) > 0 && id.Compare(ids[len(ids)-1]) <= 0
		if left {
			if err := remove(fsys, path.Join(dir, name)); err != nil {
				return nil, err
			}
		}
	}
	return ids, nil
}

// RemoveUnfinished removes the snapshots that an earlier process was writing, receiving or removing. It writes nothing, so it
// also works on a full disk. The directory may be missing.
func RemoveUnfinished(fsys fs.FS, dir string) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range names {
		if _, _, k := parse(name); err == nil && (k == partial || k == deleted) {
			err = remove(fsys, path.Join(dir, name))
		}
	}
	return err
}

// Covering returns the newest snapshot that ends at or after the log start; ids must be sorted oldest first. It
// returns false if there is none and the log starts at 0. It returns an error if no snapshot covers the records
// before the log start.
func Covering(ids []ID, start int64) (ID, bool, error) {
	for _, id := range slices.Backward(ids) {
		if id.End >= start {
			return id, true, nil
		}
	}
	if start > 0 {
		return ID{}, false, fmt.Errorf("the log starts at offset %d, and none of the snapshots %v covers the earlier records", start, ids)
	}
	return ID{}, false, nil
}

// Stale returns the snapshots that end before the log start. The log cannot continue from them, so they may be
// deleted.
func Stale(ids []ID, start int64) []ID {
	var stale []ID
	for _, id := range ids {
		if id.End < start {
			stale = append(stale, id)
		}
	}
	return stale
}
