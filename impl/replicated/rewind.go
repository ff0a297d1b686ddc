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

// A repair can move a node's log start back, which is called a rewind. This file keeps a DiskMachine correct across that.
//
// Such a machine stores the result of each command. When a start replays the log, it skips the commands up to the machine's
// index, and rebuilds the sessions from those stored results. The machine may delete the results below the log start (Sync).
//
// For example, the log starts at the checkpoint at offset 500, and the machine has index 700 and the results from 500 on. That
// checkpoint is damaged, so the repair drops the log, and notes 500 (noteRewind). What follows depends on the leader:
//
//	it sends a checkpoint at 600   the replay from there finds all results
//	it sends one at 400            the results from 400 to 499 are gone, so the machine also takes the leader's state (loadOnDisk)
//	it sends its log from 0        the replay fails (checkResults), and the next repair asks the leader for a checkpoint
//
// Invariant: no command is skipped whose result the machine may have deleted.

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

// noteRewind durably notes the old log start, before a repair gives it up. It implements Rewinding of [recovery.HealOptions].
func (n *Node) noteRewind(logStart int64) error {
	offset := max(logStart, n.lacksResultsBelow.Load()) // an earlier rewind may not have ended
	n.lacksResultsBelow.Store(offset)
	return smallfile.Replace(fileSystem(&n.cfg), n.resultsFromPath(), smallfile.Number(offset))
}

// endRewind records that the machine has all results since the checkpoint that it has loaded.
func (n *Node) endRewind() error {
	if n.lacksResultsBelow.Load() == 0 {
		return nil
	}
	if _, err := n.syncMachine(n.waitingFS()); err != nil { // first, or a crash could bring the old state back without the file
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
	below := n.lacksResultsBelow.Load()
	if offset >= below {
		return nil
	}
	if wouldSkip := offset <= n.machine.Index(); wouldSkip { // a later command is executed, and so has a fresh result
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
