package replicated

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
)

// A machine on disk has its results only from its node's log start on, and the sessions need them when the log is replayed.
// If a repair loses the checkpoint there, the leader may send an older one. The machine then takes the leader's state too. If
// the leader sends none, the node repeats the repair, which asks it to take one.

// resultsFromFile holds that log start, until the machine has the results for the node's new log.
const resultsFromFile = "results-from"

func (n *Node) resultsFromPath() string { return path.Join(n.cfg.Dir, resultsFromFile) }

// readResultsFrom sets lacksResultsBelow. If the file is damaged, no result is known to exist.
func (n *Node) readResultsFrom() error {
	offset, _, err := smallfile.ReadNumber(fileSystem(&n.cfg), n.resultsFromPath())
	switch {
	case errors.Is(err, smallfile.ErrDamaged):
		offset = n.machine.Index() + 1
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	n.lacksResultsBelow.Store(offset)
	return nil
}

// noteRewind implements Rewinding of [recovery.HealOptions].
func (n *Node) noteRewind(logStart int64) error {
	offset := max(logStart, n.lacksResultsBelow.Load())
	n.lacksResultsBelow.Store(offset)
	return smallfile.Replace(fileSystem(&n.cfg), n.resultsFromPath(), smallfile.Number(offset))
}

// endRewind records that the machine has all results since the checkpoint that it has loaded.
func (n *Node) endRewind() error {
	if n.lacksResultsBelow.Load() == 0 {
		return nil
	}
	if _, err := n.syncMachine(n.waitingFS()); err != nil {
		return err
	}
	n.lacksResultsBelow.Store(0)
	if err := n.waitingFS().Remove(n.resultsFromPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// checkResults returns an error if the machine would have to replay a command whose result it no longer has.
func (n *Node) checkResults(offset int64) error {
	if below := n.lacksResultsBelow.Load(); offset < below && offset <= n.machine.Index() {
		return fmt.Errorf("the state machine has no results below index %d, and %w", below, node.ErrNeedsSnapshot)
	}
	return nil
}

// canLoad reports whether a machine on disk can continue from one of its node's checkpoints, or from an empty log if that is
// nil. A checkpoint without a state needs a machine that has reached it.
func (n *Node) canLoad(latest *snapshot.Reader, logStart int64) bool {
	if latest == nil {
		hasAllResults := max(logStart, n.lacksResultsBelow.Load()) == 0
		return hasAllResults || n.machine.Index() == 0 // a replay from offset 0 needs the result of each skipped command
	}
	header, err := readHeader(latest)
	return err == nil && (header.HasState || header.Need <= n.machine.Index())
}
