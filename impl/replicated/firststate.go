package replicated

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"sync/atomic"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// All machines must begin with the same state, also if the user has loaded data into one. So the first record of a log has a snapshot
// of the founder's machine, and a node whose own snapshot has other bytes restores it. Nothing depends on equal bytes for equal
// states, or on knowing what an empty state looks like. The founder admits no node before that record is committed.
//
// A state that does not fit into a record is logged only as being large. A founder whose machine has no snapshot logs nothing.
//
//	the record has       this node's machine has                  the node
//	the same snapshot    that state                               continues
//	another snapshot     any state, and it could not be founder   restores the founder's state
//	another snapshot     no data that this would remove           restores the founder's state
//	another snapshot     data, and Config.Bootstrap is set        keeps its data, and fails (errOwnFirstState)
//	"large"              a large state                            continues, since it cannot compare them
//	"large"              a small state                            fails (errLacksFirstState)

// The two records are commands of a session that cannot exist, which releases up to 0.11 skip.
var (
	firstStateHeader = session.Header{ID: session.ID{Nonce: 1}}
	largeStateHeader = session.Header{ID: session.ID{Nonce: 1}, Seq: 1}
)

var (
	errLacksFirstState = errors.New("the cluster was created with more data in Config.Machine than a record holds, and this node's " +
		"machine lacks them: load them into it too, or call Snapshot at the leader and let this node join with an empty directory " +
		"(docs/embedding.md#start-from-existing-data)")
	errOwnFirstState = errors.New("Config.Machine holds other data than that of the node which has created the cluster: " +
		"unset Config.Bootstrap to replace them by the cluster's, or create another cluster with the same data at every node")
)

// beginning is what a node knows of the start of its log.
type beginning struct {
	// createsTogether is set if the node has joined with Config.Bootstrap. It could have been the founder, so its data count as much.
	createsTogether bool
	// hasRecords is set once the machine has got a record or a snapshot.
	hasRecords atomic.Bool
	// toLog is the state of an only voter that leads an empty log.
	toLog atomic.Pointer[savedState]
	// isSettled is set once Open has logged that state, or has found that it need not.
	isSettled atomic.Bool
}

// isFounding reports whether this node may still have to log the first state.
func (n *Node) isFounding() bool {
	return !n.beginning.isSettled.Load() && !n.beginning.hasRecords.Load() && n.isOnlyVoter(n.node.State())
}

// offerFirstState is called on the machine's goroutine when this node leads, and has applied all earlier records.
func (n *Node) offerFirstState() {
	if n.isFounding() && n.beginning.toLog.Load() == nil {
		n.beginning.toLog.Store(n.ownFirstState())
	}
}

// logFirstState is the part of Open that begins an empty log. It also follows a crash between the creation and that record.
func (n *Node) logFirstState(ctx context.Context) error {
	isDecided := func(node.State) bool { return !n.isFounding() || n.beginning.toLog.Load() != nil }
	if err := n.await(ctx, "the first snapshot of the state machine", isDecided); err != nil {
		return err
	}
	if first := n.beginning.toLog.Load(); first != nil && (first.err == nil || n.isLarge(first)) {
		h, state := firstStateHeader, first.snapshot
		if n.isLarge(first) {
			h, state = largeStateHeader, nil
		}
		if _, _, err := n.node.Propose(ctx, [][]byte{session.AppendCommandRecord(nil, h, state)}); err != nil {
			return fmt.Errorf("log the first state of the machine: %w", err)
		}
	}
	n.beginning.isSettled.Store(true)
	return nil
}

// isLarge reports whether a state does not fit into a record. The founder and the other nodes must use the same limit.
func (n *Node) isLarge(s *savedState) bool {
	limit := session.MaxCommand
	if batch := n.cfg.Core.MaxBatchBytes; batch > 0 {
		limit = min(limit, batch-session.MaxHeader)
	}
	return errors.Is(s.err, errLargeFirstState) || len(s.snapshot) > limit
}

// ownFirstState returns the state with which this node's machine has begun. It belongs to the machine's goroutine.
func (n *Node) ownFirstState() *savedState {
	if n.machine.OnDisk() {
		return captureFirst(n.machine)
	}
	return n.rollback.firstState(n.machine)
}

// adoptFirstState is called before each batch, and acts on the first record of the log.
func (n *Node) adoptFirstState(b node.Batch) error {
	if n.beginning.hasRecords.Load() || len(b.Records) == 0 || bytes.Equal(b.Records[0].Value, n.cfg.NoOp) {
		return nil
	}
	if err := n.useFirstRecord(b.Records[0].Value); err != nil {
		return err
	}
	n.beginning.hasRecords.Store(true) // only now, so that the Open of an only voter reports that error
	return nil
}

// useFirstRecord gives the machine the founder's state, if the record has one.
func (n *Node) useFirstRecord(record []byte) error {
	hasLoggedIt := n.beginning.toLog.Load() != nil
	h, founders, _ := session.ParseCommand(record)
	if hasLoggedIt || h.ID != firstStateHeader.ID || n.machine.Index() > 0 {
		return nil
	}
	own := n.ownFirstState()
	switch {
	case h == largeStateHeader && n.isLarge(own): // each node has loaded the data itself
		return nil
	case h == largeStateHeader:
		return errLacksFirstState
	case own.err == nil && bytes.Equal(own.snapshot, founders):
		return nil
	case n.beginning.createsTogether && n.isLarge(own):
		return errOwnFirstState
	}
	n.rollback.leaveFirstState(n.machine)
	if !n.beginning.createsTogether || own.err != nil {
		return n.adopt(founders)
	}
	if !n.machine.OnDisk() {
		return n.keepOwnData(own.snapshot, founders)
	}
	return n.keepOwnDataOnDisk(own, founders)
}

// keepOwnDataOnDisk is keepOwnData for a DiskMachine, whose storage may be the only copy of its data.
func (n *Node) keepOwnDataOnDisk(own *savedState, founders []byte) error {
	if err := fs.WriteFile(n.waitingFS(), path.Join(n.cfg.Dir, ownDataFile), own.snapshot); err != nil {
		return err
	}
	err := n.keepOwnData(own.snapshot, founders)
	if err != nil && err != errOwnFirstState {
		return err // the machine may have either state, so the file stays for returnOwnData
	}
	return cmp.Or(n.dropOwnData(n.waitingFS()), err)
}

// ownDataFile has the snapshot of a DiskMachine while the founder's state is tried on it. A crash then leaves its data nowhere else.
const ownDataFile = "own-first-state"

// returnOwnData undoes such a trial that a crash or a failure has interrupted. It precedes the start.
func (n *Node) returnOwnData() error {
	if !n.machine.OnDisk() {
		return nil
	}
	own, err := fs.ReadFile(fileSystem(&n.cfg), path.Join(n.cfg.Dir, ownDataFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && n.machine.Index() == 0 {
		err = n.adopt(own)
	}
	if err != nil {
		return err
	}
	return n.dropOwnData(fileSystem(&n.cfg))
}

// dropOwnData deletes ownDataFile, once the machine's state is durable.
func (n *Node) dropOwnData(fsys fs.FS) error {
	if _, err := n.machine.Sync(0); err != nil {
		return err
	}
	if err := fsys.Remove(path.Join(n.cfg.Dir, ownDataFile)); err != nil {
		return err
	}
	return fsys.SyncDir(n.cfg.Dir)
}

// adopt replaces the machine's state by a snapshot.
func (n *Node) adopt(snapshot []byte) error {
	err := n.machine.Adopt(func(w io.Writer) error {
		_, err := w.Write(snapshot)
		return err
	})
	if err != nil {
		return fmt.Errorf("restore the first state of the cluster into Config.Machine: %w", err)
	}
	return nil
}

// keepOwnData adopts the founder's state. If that has removed data, it puts them back, and fails. It compares only
// this machine's snapshots with each other, since a snapshot may name its host or version.
func (n *Node) keepOwnData(own, founders []byte) error {
	if err := n.adopt(founders); err != nil {
		return err
	}
	adopted := captureFirst(n.machine)
	switch {
	case adopted.err != nil: // there is nothing to compare
		return nil
	case len(own) < len(adopted.snapshot): // the founder has more, so this machine counts as empty
		return nil
	case isPermutation(own, adopted.snapshot): // the same data
		return nil
	}
	if err := n.adopt(own); err != nil {
		return err
	}
	// Snapshots of one state may differ, for example by a time. Then only a large difference shows data.
	isReproducible := isPermutation(own, captureFirst(n.machine).snapshot)
	if isMuchLonger := len(own) > 2*len(adopted.snapshot)+1024; isReproducible || isMuchLonger {
		return errOwnFirstState
	}
	return n.adopt(founders)
}

// isPermutation reports whether two snapshots have the same bytes in any order, since a snapshot may list a map in any order.
func isPermutation(a, b []byte) bool {
	var surplus [256]int
	for _, c := range a {
		surplus[c]++
	}
	for _, c := range b {
		surplus[c]--
	}
	return surplus == [256]int{}
}
