package replicated

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metadata"
)

// A join replaces the machine's state, so only an empty machine may join. The machine's answer only guards its data: the founder's
// state is replicated even if that machine is empty, since it may have a schema or a seed.
//
// Invariant: a joining machine is asked at each start until its node has received a state. From then on it may hold the cluster's
// own data, or after a crash in Restore a part of them, and still have index 0.

var (
	errLacksIsEmpty = errors.New("Config.Machine is a DiskMachine without the method IsEmpty() (bool, error): add it (docs/upgrade.md)")
	errOtherIsEmpty = errors.New("the method IsEmpty of Config.Machine cannot be called: declare it as IsEmpty() (bool, error) " +
		"on the machine's own type, and pass a pointer if that is its receiver")
	errHasData = errors.New("Config.Machine is not empty, and the cluster's state would replace its data: use an empty machine, " +
		"or create a new cluster at this node, with only Config.Bootstrap")
)

// resumeBeginning is checkEmpty for an old directory, whose files may say more about the machine.
func (n *Node) resumeBeginning(d *directory) error {
	if err := n.returnOwnData(); err != nil {
		return err
	}
	if err := n.readStorage(); err != nil {
		return err
	}
	return n.checkEmpty(d)
}

// checkEmpty refuses a machine whose data the cluster's state would replace. It precedes the start, and the first write to a new
// directory.
func (n *Node) checkEmpty(d *directory) error {
	if !n.machine.TellsIfEmpty() || n.machine.Index() > 0 {
		return nil
	}
	isEmpty, err := n.machine.IsEmpty()
	if err != nil {
		return err
	}
	n.beginning.isEmpty = isEmpty
	if n.beginning.storage.isWhole() {
		return n.checkStorage(isEmpty)
	}
	if isEmpty || !d.joining {
		return nil
	}
	if d.isNew {
		return errHasData
	}
	hasReceived, err := n.hasReceivedState()
	if err != nil || hasReceived {
		return err
	}
	return errHasData
}

// hasReceivedState reports whether an earlier start of a joining node may have filled its machine. None has in a directory where
// 0.12 has refused the machine.
func (n *Node) hasReceivedState() (bool, error) {
	isUsedInMemory := n.rollback.earlier != nil
	if isUsedInMemory || n.beginning.storage != storageUnknown {
		return true, nil
	}
	fsys := fileSystem(&n.cfg)
	text, err := fs.ReadFile(fsys, path.Join(n.cfg.Dir, joiningFile))
	if err != nil {
		return false, err
	}
	snapshots, err := listSnapshots(fsys, path.Join(n.cfg.Dir, metadata.LogDir))
	return string(text) != neverCaughtUp || len(snapshots) > 0, err
}

// ownDataFile is where 0.12 kept the snapshot of a joining DiskMachine, while it tried the founder's state on that. After a crash,
// those data may be nowhere else.
const ownDataFile = "own-first-state"

// returnOwnData gives the machine those data back, and deletes the file once they are durable. It precedes checkEmpty.
func (n *Node) returnOwnData() error {
	if !n.machine.OnDisk() {
		return nil
	}
	fsys, name := fileSystem(&n.cfg), path.Join(n.cfg.Dir, ownDataFile)
	own, err := fs.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && n.machine.Index() == 0 {
		err = n.adopt(own)
	}
	if err != nil {
		return fmt.Errorf("restore %s into Config.Machine: %w", name, err)
	}
	if _, err := n.machine.Sync(0); err != nil {
		return err
	}
	if err := fsys.Remove(name); err != nil {
		return err
	}
	return fsys.SyncDir(n.cfg.Dir)
}
