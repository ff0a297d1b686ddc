package metaprops

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/fs"
)

// Persist writes the meta.properties of the directories in the given order: data directories first, and the
// metadata log's directory, if included, last. A data directory that cannot be written goes offline, as it would
// after a later disk failure. A failure in the metadata log's directory is an error. When Persist returns nil, the
// files of all online directories are durable, and only then may their content be used (KIP-1262).
func Persist(fsys fs.FS, write []Dir, metadata string, offline func(Dir, error)) error {
	for _, d := range write {
		err := Write(fsys, d.Path, d.Properties)
		switch {
		case err == nil:
		case d.Path == metadata:
			return fmt.Errorf("metadata directory %s: %w", d.Path, err)
		default:
			offline(d, err)
		}
	}
	return nil
}

// Settle makes the files that a starting node has read durable. The previous process may have been killed between
// renaming a file and flushing its directory, so a power loss could still undo an id that this process is about to
// announce. Directories go offline as in [Persist].
func Settle(fsys fs.FS, dirs []Dir, metadata string, offline func(Dir, error)) error {
	for _, d := range dirs {
		if !d.Formatted {
			continue
		}
		err := fsys.SyncDir(d.Path)
		switch {
		case err == nil:
		case d.Path == metadata:
			return fmt.Errorf("flush metadata directory %s: %w", d.Path, err)
		default:
			offline(d, err)
		}
	}
	return nil
}

// Adopting returns the directories to write after a node has learned its cluster id, in the order that [Persist]
// requires. In dirs, the metadata log's directory comes first. The files get version 1 and keep their other
// properties. Directories that already have the id are omitted.
func Adopting(dirs []Dir, id string) (write []Dir) {
	for _, d := range slices.Backward(dirs) {
		if d.ClusterID == "" {
			d.Version, d.ClusterID = versionFor(id), id
			write = append(write, d)
		}
	}
	return write
}
