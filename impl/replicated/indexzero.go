package replicated

import (
	"errors"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// Before its first command, a DiskMachine has index 0. So has one whose storage is lost, and one whose Restore was interrupted. Those
// need the first state again. But to restore it at each start would undo a migration that the program has run on the storage since.
// The node can store nothing in the machine without a command, so it keeps what it knows in a file until then.
//
//	the file says       the machine says   a start at index 0
//	nothing, or doubt   anything           restores the first state
//	whole               the same           keeps the storage
//	whole, with data    empty              restores the first state, since the storage is lost
//	whole, and empty    not empty          fails, since only this node has those data
//
// New storage in the place of a first state without data looks like migrated storage, and is kept.
//
// Invariant: the file says "whole" only while the machine durably has the first state, or one that commands have made of it.

// storageFile holds a storageState. If it is lost or damaged, the first state is only restored once more.
const storageFile = "first-state"

// storageState is what the node knows of the storage of a DiskMachine. The numbers are stored.
type storageState int64

const (
	storageUnknown  storageState = iota // there is no file
	storageInDoubt                      // a Restore has begun, or is due
	storageEmpty                        // it has the first state, and the machine calls that empty
	storageWithData                     // it has the first state, with data
)

func (s storageState) isWhole() bool { return s == storageEmpty || s == storageWithData }

var errLoadedLate = errors.New("Config.Machine has data that no command has written, although its cluster began empty: " +
	"use an empty machine, or create a new cluster with this one, in a new Config.Dir")

func (n *Node) storagePath() string { return path.Join(n.cfg.Dir, storageFile) }

// readStorage reads storageFile, before the start.
func (n *Node) readStorage() error {
	if !n.machine.OnDisk() {
		return nil
	}
	number, _, err := smallfile.ReadNumber(fileSystem(&n.cfg), n.storagePath())
	switch {
	case errors.Is(err, smallfile.ErrDamaged):
		number = int64(storageInDoubt)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	n.beginning.storage = storageState(number)
	return nil
}

func (n *Node) setStorage(fsys fs.FS, s storageState) error {
	if err := smallfile.Replace(fsys, n.storagePath(), smallfile.Number(int64(s))); err != nil {
		return err
	}
	n.beginning.storage = s
	return nil
}

// checkStorage applies the table above to storage that was whole.
func (n *Node) checkStorage(isEmpty bool) error {
	switch was := n.beginning.storage; {
	case was == storageWithData && isEmpty:
		return n.setStorage(fileSystem(&n.cfg), storageInDoubt)
	case was == storageEmpty && !isEmpty:
		return errLoadedLate
	}
	return nil
}

// doubtStorage precedes the Restore of a snapshot, which a crash may leave half done at index 0.
func (n *Node) doubtStorage() error {
	if !n.beginning.storage.isWhole() {
		return nil
	}
	return n.setStorage(n.waitingFS(), storageInDoubt)
}

// noteFirstState records that the machine has the first state, if it has that and no command. It must be durable.
func (n *Node) noteFirstState(fsys fs.FS) error {
	isAtFirstState := n.beginning.hasRecords.Load() && n.machine.PrecedesCommands() && n.machine.Index() == 0
	if !isAtFirstState || n.beginning.storage.isWhole() {
		return nil
	}
	isEmpty, err := n.machine.IsEmpty()
	if err != nil {
		return err
	}
	if isEmpty {
		return n.setStorage(fsys, storageEmpty)
	}
	return n.setStorage(fsys, storageWithData)
}

// forgetStorage deletes storageFile once the machine durably has a command. From then on, index 0 means that the storage is lost.
// It follows each batch, and so leaves a failure or a running query to the next one.
func (n *Node) forgetStorage() {
	if n.beginning.storage == storageUnknown || n.machine.Index() == 0 {
		return
	}
	_, resume := n.machine.PauseQueries()
	defer resume()
	if !n.machine.QueriesAreIdle() {
		return
	}
	fsys := fileSystem(&n.cfg)
	if _, err := n.syncMachine(fsys); err != nil { // the next checkpoint reports a lasting failure
		return
	}
	if err := fsys.Remove(n.storagePath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if fsys.SyncDir(n.cfg.Dir) == nil {
		n.beginning.storage = storageUnknown
	}
}
