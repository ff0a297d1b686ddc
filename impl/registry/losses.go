package registry

// This file keeps an instance from discarding records that its journal has lost, and from giving their ids again.

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/impl/registry/internal/checkpoint"
	"github.com/quorate/quorate/impl/registry/internal/state"
)

const wayOut = "Repair the journal and restart. Otherwise export the schemas, and import them after a start with " +
	"--accept-new-journal"

// Stranded returns nil, unless the journal lacks records of the database that this instance found at its start. That
// may be the last copy. The instance then keeps it open for reading, and never becomes ready.
func (i *Instance) Stranded() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.stranded
}

// checkLosses returns nil once the database in a file may be replaced, and the journal may give new ids.
func (i *Instance) checkLosses(path string) error {
	own, err := i.formerDatabase(path)
	if err != nil {
		return err
	}
	v, err := i.manager.View(i.ctx)
	if err != nil {
		return err
	}
	var lack error
	if own.Offset >= 0 {
		lack = v.Lacks(own.Journal, own.Offset, own.Epoch)
	}
	if lack != nil && !i.cfg.AcceptNewJournal {
		return i.strand(path, own, lack)
	}
	hasOwnRecords := own.Offset >= 0 && lack == nil // then an earlier start has checked this journal
	losses, err := i.manager.FindLosses(i.ctx)
	switch {
	case err != nil:
		return err
	case losses.Unread != nil && i.cfg.Objects != nil && !hasOwnRecords:
		return fmt.Errorf("read the images, which may have ids that the journal lacks: %w", losses.Unread)
	case lack == nil && losses.Err == nil:
		return nil
	case !i.cfg.AcceptNewJournal:
		return fmt.Errorf("%w. %s", losses.Err, wayOut)
	case lack == nil:
		return i.accept(v.Journal, losses)
	}
	losses.Notes = append(losses.Notes, own)
	if err := i.accept(v.Journal, losses); err != nil {
		return err
	}
	return setAside(path, lack)
}

// formerDatabase describes the database that an earlier start has left. Its offset is -1 if there is none. One that
// is damaged, as after a power failure, is set aside.
func (i *Instance) formerDatabase(path string) (checkpoint.Note, error) {
	none := checkpoint.Note{Offset: -1}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return none, nil
	}
	e, err := state.ExtentOf(i.ctx, path)
	switch {
	case i.ctx.Err() != nil:
		return none, i.ctx.Err()
	case state.IsDamage(err):
		return none, setAside(path, err)
	case err != nil:
		return none, fmt.Errorf("read %s, which you may move away if it is lost: %w", path, err)
	}
	return checkpoint.Note{Journal: e.Journal, Offset: e.Offset, Epoch: e.Epoch, NextID: e.NextID}, nil
}

// strand serves a database for reading until the instance stops. Its note keeps other instances from starting.
func (i *Instance) strand(path string, own checkpoint.Note, lack error) error {
	db, err := state.Open(i.ctx, path, i.cfg.Schema)
	if err != nil {
		return errors.Join(lack, err)
	}
	why := fmt.Errorf("%w: %w. %s", ErrNotReady, lack, wayOut)
	slog.Error("the database may be the last copy: serving only GET requests", "instance", i.id, "err", why)
	i.mu.Lock()
	i.db, i.stranded = db, why
	i.mu.Unlock()
	i.note(own)
	<-i.ctx.Done()
	return i.ctx.Err()
}

// note tries to add a note to the list of checkpoints, until that succeeds or the instance stops.
func (i *Instance) note(n checkpoint.Note) {
	for wait := time.Second; ; wait = min(2*wait, time.Hour) {
		err := i.manager.AddNote(i.ctx, n)
		if err == nil || i.ctx.Err() != nil {
			return
		}
		slog.Warn("cannot write to the list of checkpoints, from which new instances would learn of a loss", "err", err)
		select {
		case <-time.After(wait):
		case <-i.ctx.Done():
			return
		}
	}
}

// accept makes the journal skip the lost ids. Only then does it record the acceptance, so that a crash loses neither.
func (i *Instance) accept(journal string, losses checkpoint.Losses) error {
	next, err := i.manager.NextID(i.ctx, losses)
	if err != nil {
		return err
	}
	if next > 1 {
		record, err := (&state.Op{Type: state.OpSkipIDs, NextID: next}).Encode()
		if err == nil {
			_, err = i.cfg.Journal.Append(i.ctx, record)
		}
		if err != nil {
			return fmt.Errorf("skip the ids below %d: %w", next, err)
		}
	}
	slog.Warn("accepting a journal that lacks records", "journal", journal, "nextId", max(next, 1))
	return i.manager.Accept(i.ctx, journal, losses)
}

// setAside moves a database into a new directory, which `registry run --dir` can open.
func setAside(path string, why error) error {
	dir, err := os.MkdirTemp(filepath.Dir(path), "kept-")
	if err != nil {
		return err
	}
	to := filepath.Join(dir, Subdirectory, filepath.Base(path))
	if err := os.Mkdir(filepath.Dir(to), 0o750); err != nil {
		return err
	}
	for _, suffix := range []string{"", "-wal"} {
		if err := os.Rename(path+suffix, to+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	slog.Warn("the former database is kept: delete it once you no longer need it", "dir", dir, "reason", why)
	return nil
}
