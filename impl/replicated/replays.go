package replicated

import (
	"errors"
	"sync"
	"sync/atomic"
)

// A log of an earlier release may have no first state. Its replay begins with whatever the program has loaded into its
// machine in memory. At a later Open in the same process, that machine may instead hold the log's own commands: a counter
// to which the log adds 5 would reach 10. So the process keeps the state with which the first replay began.
//
// Invariant: all replays of a directory's log in one process begin with the same state, or the node stops.

// replays has a *replay for each replayKey. A node that begins with a snapshot adds none.
var replays sync.Map

// replayKey identifies a directory. Its own id would not do, since a repair may replace that.
type replayKey struct {
	cluster string
	node    int32
}

type replay struct {
	first *savedState
	// hasCommands is set once a machine has executed a command of the log.
	hasCommands atomic.Bool
}

var errUsedMachine = errors.New("Config.Machine is not empty, and this log has no first state to replace its data: " +
	"use an empty machine, or restart the program")

// beginReplay precedes the first record of such a log.
func (n *Node) beginReplay() error {
	if n.machine.OnDisk() {
		return nil
	}
	r := replayOf(n.replayKey())
	if r == nil && n.source.dir != "" { // the restored log is the same
		ids, _ := readIDs(fileSystem(&n.cfg), n.source.dir) // a source without ids has run no node
		r = replayOf(replayKey{ids.ClusterID, ids.NodeID})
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

// replayOf returns nil unless an earlier replay has changed a machine.
func replayOf(key replayKey) *replay {
	stored, _ := replays.Load(key)
	if r, ok := stored.(*replay); ok && r.hasCommands.Load() {
		return r
	}
	return nil
}

// noteReplayed follows each batch, also one in which the machine has failed.
func (n *Node) noteReplayed() {
	if r := n.beginning.replay; r != nil && (n.machine.Executed() > 0 || n.machine.IsBroken()) {
		r.hasCommands.Store(true)
		n.beginning.replay = nil
	}
}
