package replicated

import (
	"errors"
	"sync"
	"sync/atomic"
)

// Some replays begin with whatever the program has loaded into its machine in memory: that of an earlier release's log
// without a first state, and that of a large first state whose snapshot is lost. At a later Open in the same process, the
// machine may instead hold the log's own commands: a counter to which the log adds 5 would reach 10. So the process notes
// which directories have changed a machine, and keeps the state with which such a replay began.
//
// Invariant: all replays of a directory's log in one process begin with the same state, or the node stops.

// replays has a *replay for each replayKey whose node has used a machine in memory. Only those replays keep a state.
var replays sync.Map

// replayKey identifies a directory. Its own id would not do, since a repair may replace that.
type replayKey struct {
	cluster string
	node    int32
}

type replay struct {
	first *savedState
	// hasChanged is set once a machine may have left that state.
	hasChanged atomic.Bool
}

var errUsedMachine = errors.New("Config.Machine is not empty, and this log has no first state to replace its data: " +
	"use an empty machine, or restart the program")

// beginReplay precedes the first record of such a replay.
func (n *Node) beginReplay() error {
	if n.machine.OnDisk() {
		return nil
	}
	r := changedBy(n.replayKey())
	if r == nil && n.source.dir != "" {
		r = n.changedInSource()
	}
	if r == nil {
		n.keepForReplays(n.ownFirstState())
		return nil
	}
	replays.Store(n.replayKey(), r)
	switch {
	case r.first.err == nil:
		return n.adopt(r.first.snapshot)
	case !n.beginning.isEmpty:
		return errUsedMachine
	}
	return nil
}

func (n *Node) replayKey() replayKey { return replayKey{n.cfg.ClusterID, int32(n.cfg.ID)} }

func (n *Node) keepForReplays(first *savedState) {
	n.beginning.replay = &replay{first: first}
	replays.Store(n.replayKey(), n.beginning.replay)
}

// changedBy returns nil unless an earlier node of a directory has changed a machine.
func changedBy(key replayKey) *replay {
	stored, _ := replays.Load(key)
	if r, ok := stored.(*replay); ok && r.hasChanged.Load() {
		return r
	}
	return nil
}

// changedInSource is changedBy for any node of the cluster that this one is restored from. It prefers one with a state.
func (n *Node) changedInSource() (found *replay) {
	ids, _ := readIDs(fileSystem(&n.cfg), n.source.dir) // without them, no entry matches
	for stored := range replays.Range {
		key := stored.(replayKey)
		if r := changedBy(key); r != nil && key.cluster == ids.ClusterID && (found == nil || r.first.err == nil) {
			found = r
		}
	}
	return found
}

// noteReplaced precedes the replacement of the state by the cluster's first state, or by a snapshot.
func (n *Node) noteReplaced() {
	if !n.machine.OnDisk() {
		stored, _ := replays.LoadOrStore(n.replayKey(), &replay{first: &savedState{err: errUsedMachine}})
		stored.(*replay).hasChanged.Store(true)
	}
}

// noteReplayed follows each batch, also one in which the machine has failed.
func (n *Node) noteReplayed() {
	if r := n.beginning.replay; r != nil && (n.machine.Executed() > 0 || n.machine.IsBroken()) {
		r.hasChanged.Store(true)
		n.beginning.replay = nil
	}
}
