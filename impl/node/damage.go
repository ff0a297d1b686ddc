package node

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/disk"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/traces/event/calls"
)

// With Config.Repair, a node that finds a damaged segment or snapshot saves what it has in memory, and stops. Its caller
// repairs the directory, and starts another node. So there is one procedure, for a running node and for a stopped one.

// ErrDamaged is wrapped by the error of a node that has stopped for a repair. See [Config].Repair.
var ErrDamaged = errors.New("the directory needs a repair")

// ErrNeedsSnapshot is returned by a machine that cannot replay a repaired log from its beginning, before it has changed its
// state. With [Config].Repair, the node then stops for another repair.
var ErrNeedsSnapshot = errors.New("the leader has sent no snapshot in place of the lost one")

// Resume describes a machine that has outlived its node, for [Config].Resume.
type Resume struct {
	applied, timestamp int64
	epoch              int32
}

// Resume returns the state of the machine after the node is done. It returns nil if that state is undefined, because
// the machine has failed.
func (n *Node) Resume() *Resume {
	a := n.applier
	if a.undefined {
		return nil
	}
	return &Resume{applied: a.applied.Load(), timestamp: a.timestamp, epoch: a.epoch}
}

func isCorrupt(err error) bool {
	return errors.As(err, new(*log.CorruptError)) || errors.As(err, new(*snapshot.CorruptError))
}

// foundDamage handles damage that was found before anything depended on it.
func (n *Node) foundDamage(err error) {
	n.damage.Store(&err)
	n.impair(CauseDamage, fmt.Sprintf("a file is damaged: %v", err))
	if n.cfg.Repair {
		n.loop.Resign()
	}
}

// repairCause returns the damage for which the node stops, or nil if it stops for another reason.
func (n *Node) repairCause() error {
	cause, found := n.group.Err(), n.damage.Load()
	switch {
	case !n.cfg.Repair || n.server == nil: // the latter if Start has failed
	case isCorrupt(cause), n.missesLogFile(cause), errors.Is(cause, ErrNeedsSnapshot):
		return cause
	case cause == nil && found != nil && n.loop.Resigned():
		return *found
	}
	return nil
}

// missesLogFile reports whether an operation has failed because the log directory, or a file in it, is gone.
func (n *Node) missesLogFile(err error) bool {
	var failed *os.PathError
	return errors.Is(err, fs.ErrNotExist) && errors.As(err, &failed) && strings.HasPrefix(failed.Path, n.logDir())
}

// NeedsRepair reports whether the node has begun to stop because of damage. Unless it then fails to close its files,
// [Node.Err] will wrap [ErrDamaged].
func (n *Node) NeedsRepair() bool {
	if !n.group.Stopped() {
		return false
	}
	if err := n.closeErr.Load(); err != nil {
		return errors.Is(*err, ErrDamaged)
	}
	return n.repairCause() != nil
}

// salvage writes a snapshot of the machine after the loop has ended. It replaces all the records that were applied, and
// may be their last intact copy.
func (a *applier) salvage() error {
	n, state := a.n, a.n.loop.State()
	id := core.SnapshotID{End: core.Offset(a.applied.Load()), Epoch: core.Epoch(a.epoch)}
	if a.undefined || id.End <= 0 || id.End < state.Snapshot.End || int64(id.End) > n.storage.Log().FlushedEnd() {
		return nil
	}
	var write func(SnapshotWriter) error
	if err := a.call(func() (err error) { write, err = a.machine.Snapshot(); return err }); err != nil {
		return err
	}
	w, err := a.createSalvaged(id)
	if err != nil {
		a.discard(write, err)
		return err
	}
	if err = a.call(func() error { return write(untilClosed{w, n}) }); err == nil {
		err = w.Freeze()
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	return nil
}

// createSalvaged begins the file of [applier.salvage], whose state the machine has captured.
func (a *applier) createSalvaged(id core.SnapshotID) (*snapshot.Writer, error) {
	n := a.n
	if n.closing.Load() {
		return nil, ErrStopped // the directory may be unlocked already
	}
	n.recordCall(calls.Event{Action: calls.Snapshot, End: int64(id.End), Epoch: a.epoch, State: a.stateDigest()})
	if err := n.restoreLogDir(); err != nil {
		return nil, err
	}
	controls := driver.SnapshotControls(n.loop.FinalVoterSetAt(id.End))
	return snapshot.Replace(n.fsys, n.logDir(), stored(id), a.timestamp, controls...)
}

// restoreLogDir creates the log directory if only that is gone, and not the node's whole volume.
func (n *Node) restoreLogDir() error {
	names, err := fs.ReadView{FS: n.fsys}.List(n.cfg.Dir)
	if slices.Contains(names, logDir) || !slices.Contains(names, incarnationFile) {
		return err
	}
	return fs.MkdirAll(n.fsys, n.logDir())
}

// untilClosed is a snapshot writer that fails once the user closes the node.
type untilClosed struct {
	w *snapshot.Writer
	n *Node
}

func (u untilClosed) Append(records [][]byte) error {
	if u.n.closing.Load() {
		return ErrStopped
	}
	return u.w.Append(records)
}

// prepareRepair saves what the node knows, before its log is closed. A failure only leaves more to the peers. It returns
// an error if the machine is stuck.
func (n *Node) prepareRepair() error {
	warn := func(err error) {
		if err != nil && !errors.Is(err, ErrNoSnapshot) {
			n.group.Log().Warn("cannot save the node's state before a repair", "node", int(n.cfg.ID), "error", err)
		}
	}
	if n.group.Err() != nil { // otherwise the log is yet to be flushed, and its Close notes the end
		warn(n.storage.NoteStopped())
	}
	if !errors.Is(n.group.Err(), ErrNeedsSnapshot) { // only a peer's would do
		n.applier.goroutines.Go(func() { warn(n.applier.salvage()) })
	}
	return n.applier.wait()
}

// repairCanFollow reports whether an error of closing the log leaves only files that a repair replaces or waits for. A
// failed flush is always fatal.
func (n *Node) repairCanFollow(unclosed error) bool {
	l := n.storage.Log()
	return (disk.IsShortage(unclosed) || errors.Is(unclosed, fs.ErrNotExist)) && l.FlushedEnd() == l.EndOffset()
}

// lentListener is a listener that stays open if keep returns true. Close then only interrupts Accept.
type lentListener struct {
	host.Listener
	keep func() bool
}

func (l lentListener) Close() error {
	if l.keep() {
		return l.SetDeadline(time.Unix(1, 0))
	}
	return l.Listener.Close()
}

// lend wraps a listener in a lentListener, if it supports deadlines.
func lend(l net.Listener, keep func() bool) (lent net.Listener, ok bool) {
	socket, ok := l.(host.Listener)
	if !ok {
		return l, false
	}
	socket.SetDeadline(time.Time{}) // an earlier borrower has left one
	return lentListener{socket, keep}, true
}
