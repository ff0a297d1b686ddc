package node

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/internal/node/host"
)

const incarnationFile = lastrun.IncarnationFile

// lockDir creates and locks a replica's directory.
func lockDir(h *host.Host, dir string) (unlock func(), err error) {
	if err := fs.MkdirAll(h.FS, dir); err != nil {
		return nil, err
	}
	if unlock, err = h.Lock(dir); err != nil {
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return unlock, nil
}

// checkLastRun refuses a directory that has lost its vote, and completes an interrupted write of the election state. It does
// so with or without [Config].Repair. The result checks the end of the log.
func checkLastRun(fsys fs.FS, dir string) (*lastrun.Run, error) {
	last, err := lastrun.Read(fsys, dir)
	switch {
	case err != nil:
		return nil, err
	case !last.HasRun():
		return last, nil
	case last.Election == nil:
		return nil, fmt.Errorf("%w: replace the disk while a majority is healthy (docs/recovery.md)", last.CheckVote())
	case last.FileProblem != nil:
		return nil, fmt.Errorf("%w: a repair would restore it from %s (docs/repair.md)", last.FileProblem, smallfile.StateFile)
	case !bytes.Equal(last.File, last.Election):
		return last, smallfile.Replace(fsys, last.ElectionFile(), last.Election)
	}
	return last, nil
}

// nextIncarnation returns the next incarnation number. It must be stored before anything is sent, because
// connection names include the number. The number is durable before this program creates a log, so a directory with
// such a log but no number is incomplete. A log that only Kafka has used has no number, and starts at 1.
func nextIncarnation(fsys fs.FS, dir string) (int32, error) {
	name := path.Join(dir, incarnationFile)
	last, _, err := smallfile.ReadNumber(fsys, name)
	switch {
	case errors.Is(err, smallfile.ErrDamaged):
		return 0, fmt.Errorf("not a valid incarnation number: %w", err)
	case last > math.MaxInt32:
		return 0, fmt.Errorf("%s: %d is not a valid incarnation number", name, last)
	case err == nil:
	case !errors.Is(err, fs.ErrNotExist):
		return 0, fmt.Errorf("read %s: %w", name, err)
	default:
		files, err := fsys.List(path.Join(dir, logDir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, fmt.Errorf("list %s: %w", dir, err)
		}
		if slices.Contains(files, log.PointFile) {
			return 0, fmt.Errorf("%s: the file is missing although a log exists, so the directory is incomplete or a copy, and may lack records and votes: "+
				"use the node's original directory, or replace it like a lost disk (docs/recovery.md)", name)
		}
	}
	next := last + 1
	if last >= math.MaxInt32 {
		return 0, fmt.Errorf("%s: no incarnation numbers are left", name)
	}
	return int32(next), nil
}

// beginIncarnation stores the node's incarnation number, if its log has the end that it should have. A start that is refused
// thus leaves the evidence of the last run as it is.
func (n *Node) beginIncarnation(last *lastrun.Run, tail log.Recovered) error {
	if err := last.CheckEnd(tail); err != nil {
		return err
	}
	if last.IsFirstStart() {
		if err := lastrun.Begin(n.fsys, n.cfg.Dir); err != nil {
			return err
		}
	}
	return fs.WriteFile(n.fsys, path.Join(n.cfg.Dir, incarnationFile), smallfile.Number(int64(n.incarnation)))
}
