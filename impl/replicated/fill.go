package replicated

import (
	"errors"

	"github.com/quorate/quorate/impl/fs"
)

// This file writes the label and the note of an admitted storage (admit.go). The order of the writes keeps two things
// true through a crash:
//
//   - A storage that the node has changed has this cluster's label, unless its Restore has dropped that. So a founder
//     labels its import before it writes Dir. A survivor is labelled afterwards, since a repetition needs its old label.
//   - The label and the note both say "whole" only while the state is.

// fill is the only way to the machine's Restore.
func (n *Node) fill(restore func() error) error {
	switch {
	case !n.machine.OnDisk():
		return restore()
	case n.storage.use == storageLoaded:
		return errHasData
	}
	if err := n.labelFilling(); err != nil {
		return err
	}
	if err := noteFilling.write(n.waitingFS(), n.cfg.Dir); err != nil {
		return err
	}
	if err := restore(); err != nil {
		// The node may only be stopping, as when the deadline of Open passes. The next one must recognize the storage.
		if text, failed := n.machine.Label(); failed == nil && parseLabel(text).cluster != n.cfg.ClusterID {
			err = errors.Join(err, n.labelFilling())
		}
		return err
	}
	if err := n.confirmWhole(n.waitingFS()); err != nil {
		return err
	}
	_, err := n.syncMachine(n.waitingFS()) // for the staged states that it deletes
	return err
}

func (n *Node) labelFilling() error {
	n.storage.use = storageToFill
	return n.machine.SetLabel(label{phaseFilling, n.cfg.ClusterID, n.storage.origin}.String())
}

// labelWhole makes the state durable, with a label that calls it a whole state of this cluster.
func (n *Node) labelWhole() error {
	wasEmpty, err := n.isStorageEmpty()
	if err != nil {
		return err
	}
	n.storage.use = storageWhole
	return n.machine.SetLabelChecked(label{phaseOf(wasEmpty), n.cfg.ClusterID, n.storage.origin}.String(), wasEmpty)
}

func (n *Node) confirmWhole(fsys fs.FS) error {
	if err := n.labelWhole(); err != nil {
		return err
	}
	return noteWhole.write(fsys, n.cfg.Dir)
}

// takeOver labels a whole storage that has another label, or whose note is out of date. It precedes the start.
func (n *Node) takeOver() error {
	s := n.storage
	if s.use != storageWhole || s.found.cluster == n.cfg.ClusterID && s.noted == noteWhole {
		return nil
	}
	return n.confirmWhole(fileSystem(&n.cfg))
}

// settleStorage follows the log's first record or snapshot. Storage that these have not filled is the first state itself.
func (n *Node) settleStorage() error {
	if !n.machine.OnDisk() || n.storage.use == storageWhole {
		return nil
	}
	return n.confirmWhole(n.waitingFS())
}
