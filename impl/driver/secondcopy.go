package driver

import (
	"cmp"
	"errors"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/quorumstate"
)

// quorum-state has no checksum, and a node that loses it could vote twice. So the election state is also kept in replica-state,
// from which a start or a running node restores it. That file also notes an offset that is committed, and after a clean stop
// the end of the log, so that a log which has lost its end is recognized.
//
// Invariant: replica-state never has an older election state than quorum-state, unless Kafka has run on the directory since.

// secondCopy mirrors the file replica-state, for [Config].SecondCopy.
type secondCopy struct {
	mu    iolock.Mutex    // held while that file or quorum-state is read or written
	state smallfile.State // its Election is nil until the first one is saved
	// cleared is set once the log directory has nothing of that name.
	cleared bool
	// committedIn is the epoch of the record before state.Committed, if this process has noted that.
	committedIn int32
}

// saveElection saves the election state, and before it its second copy. So that is never the older one.
func (d *Driver) saveElection(e quorumstate.Election, version int16) (err error) {
	d.second.mu.Lock()
	defer d.second.mu.Unlock()
	var saveCopy func() error
	if d.cfg.SecondCopy {
		state := smallfile.State{Incarnation: d.cfg.Incarnation, Repaired: d.cfg.Repaired && d.second.state.Election == nil}
		state.Committed = d.second.state.Committed
		if state.Election, err = quorumstate.Encode(e, version, d.cfg.QuorumState.Voters); err != nil {
			return err
		}
		saveCopy = func() error { return d.writeState(state) }
	}
	d.store.UseVersion(version)
	if err := d.store.SaveAfter(e, saveCopy); err != nil {
		return err
	}
	if hasFloor := e.Floor != (quorumstate.Floor{}); hasFloor {
		return nil // a release that does not know floors must still refuse this directory
	}
	return d.clearFormerPlace()
}

func (d *Driver) secondCopyName() string {
	return path.Join(cmp.Or(d.cfg.SecondCopyDir, d.dir), smallfile.StateFile)
}

// clearFormerPlace removes the second copy that an earlier release kept in the log directory, or what has kept that release
// from starting while there was a floor.
func (d *Driver) clearFormerPlace() error {
	former := path.Join(d.dir, smallfile.StateFile)
	if d.second.cleared || !d.cfg.SecondCopy || former == d.secondCopyName() {
		return nil
	}
	d.second.cleared = true
	if isThere, err := fs.Has(d.snap.fsys, former); !isThere {
		return err
	}
	return d.snap.fsys.Remove(former)
}

func (d *Driver) writeState(state smallfile.State) error {
	d.second.state = state
	return smallfile.Overwrite(d.snap.fsys, d.secondCopyName(), state.Encode())
}

// copyCommitted adds the first committed offset of each epoch to the second copy. Later ones would cost a flush each.
func (d *Driver) copyCommitted(below int64) error {
	epoch, _ := d.log.EpochOf(below - 1)
	d.second.mu.Lock()
	defer d.second.mu.Unlock()
	state := d.second.state
	if state.Election == nil || epoch <= d.second.committedIn {
		return nil
	}
	state.Committed, d.second.committedIn = below, epoch
	return d.writeState(state)
}

// NoteStopped records where the flushed log ends, so that damage to its end is never taken for a torn write. The replica must
// not take another step. [Driver.Close] calls it.
func (d *Driver) NoteStopped() error {
	d.second.mu.Lock()
	defer d.second.mu.Unlock()
	state := d.second.state
	if state.Election == nil {
		return nil
	}
	if isEmptied, err := d.isEmptied(); isEmptied || err != nil {
		return err // the file would keep the node from taking the directory for a new disk
	}
	state.Repaired, state.Stopped = false, &smallfile.LogEnd{Offset: d.log.FlushedEnd()}
	state.Stopped.Epoch, _ = d.log.EpochOf(state.Stopped.Offset - 1)
	return d.writeState(state)
}

// isEmptied reports whether the node's whole directory has lost its files.
func (d *Driver) isEmptied() (bool, error) {
	names, err := d.snap.fsys.List(path.Dir(d.secondCopyName()))
	isOwn := func(name string) bool { return !smallfile.IsIncidental(name) }
	return err == nil && !slices.ContainsFunc(names, isOwn), err
}

// RestoreFiles writes the small files of the directory again if they are missing or have changed, and returns their
// names. It may run concurrently with other methods, but not with Close.
func (d *Driver) RestoreFiles() (restored []string, err error) {
	for _, restore := range []func() ([]string, error){d.log.RestoreFiles, d.restoreCommitted, d.restoreElection} {
		names, failed := restore()
		if err = errors.Join(err, failed); failed == nil {
			restored = append(restored, names...)
		}
	}
	return restored, err
}

func (d *Driver) restoreElection() (restored []string, err error) {
	d.second.mu.Lock()
	defer d.second.mu.Unlock()
	state := &d.second.state
	if state.Election == nil {
		return nil, nil
	}
	for _, file := range []struct {
		name    string
		content []byte
	}{{d.secondCopyName(), state.Encode()}, {path.Join(d.dir, quorumstate.FileName), state.Election}} {
		if done, err := smallfile.Restore(d.snap.fsys, file.name, file.content); err != nil {
			return nil, err
		} else if done {
			restored = append(restored, file.name)
		}
	}
	return restored, nil
}
