package node

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
)

// ErrBackup means that a node's directory is a backup. It has an old log and no vote, so a voter that started on it
// could elect a leader that lacks committed records.
var ErrBackup = errors.New("the directory is a backup, and a node that starts on it can lose acknowledged writes")

// Names that package recovery uses in a backup.
const (
	backupFile = "backup"
	stagedDir  = logDir + ".staged-stray" // the log directory until the backup is complete
)

// checkNotBackup returns ErrBackup if dir is a backup, an unfinished backup, or the log directory of a backup.
func checkNotBackup(fsys fs.FS, dir string) error {
	for _, sub := range []string{logDir, stagedDir, "."} {
		names, err := fsys.List(path.Join(dir, sub))
		if fs.IsInconclusive(err) { // other checks report a directory that is forbidden
			return err
		}
		if slices.Contains(names, backupFile) && (sub != "." || slices.Contains(names, "quorum-state")) {
			return fmt.Errorf("%s: %w. If a majority of the voters runs, replace this node with an empty directory. "+
				"Otherwise restore the backup into a new directory (docs/recovery.md)", dir, ErrBackup)
		}
	}
	return nil
}
