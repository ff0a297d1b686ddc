package driver

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/traces/event"
)

// Open turns a directory into the core's DiskState. It first only reads, and refuses a directory from which it would have to
// discard committed records (recovery.go). Then it finishes what a crash has interrupted, and makes the rest durable. So the
// core may treat all that it is given as flushed.

// Open opens the log and the quorum state in a directory, and makes their content durable. It creates the directory
// if necessary, but not its parent. It validates the directory before changing anything, and fails if recovery
// would discard a record known to be committed.
func Open(fsys fs.FS, dir string, cfg Config) (*Driver, error) {
	store := quorumstate.New(fsys, path.Join(dir, quorumstate.FileName), cfg.QuorumState)
	election, found, err := store.Load()
	if err != nil {
		return nil, err
	}
	committed, err := ReadCommitted(fsys, dir)
	if err != nil {
		return nil, err
	}
	l, recovered, err := log.OpenChecked(fsys, dir, cfg.Log, func(l *log.Log) error {
		err := errors.Join(checkLog(l), checkRecovery(fsys, dir, l, int64(committed), cfg.WillLoad))
		if err == nil && cfg.CheckEnd != nil {
			err = cfg.CheckEnd(l.Tail())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	d := &Driver{
		cfg: cfg, dir: dir, log: l, recovered: recovered, store: store,
		node: event.Node{ID: int32(cfg.Core.ID), Dir: cfg.Core.Directory.String()},
		disk: core.DiskState{Election: fromStored(election), HasElection: found, Committed: committed},
		snap: snapshots{fsys: fsys}, noted: committedNote{below: committed},
		second: secondCopy{state: smallfile.State{Committed: int64(committed)}},
	}
	d.disk.Floor = core.Position{End: core.Offset(election.Floor.End), Epoch: core.Epoch(election.Floor.Epoch)}
	if err := d.openSnapshots(); err != nil {
		return nil, errors.Join(fmt.Errorf("snapshots: %w", err), l.Abandon())
	}
	if err := d.openVoterSets(); err != nil {
		return nil, errors.Join(fmt.Errorf("voter sets: %w", err), l.Abandon())
	}
	d.recordedEnd = l.EndOffset()
	d.disk.Epochs = epochs(l)
	return d, nil
}

// epochs returns the offset of each epoch's first record in the log. The log's own list may also have an epoch that
// begins before the log start, or an epoch without records.
func epochs(l *log.Log) (starts []core.EpochStart) {
	all, start, end := l.Epochs(), l.StartOffset(), l.EndOffset()
	for i, e := range all {
		endsBeforeStart := i+1 < len(all) && all[i+1].StartOffset <= start
		if endsBeforeStart || start == end {
			continue
		}
		starts = append(starts, core.EpochStart{Epoch: core.Epoch(e.Epoch), Start: core.Offset(max(e.StartOffset, start))})
	}
	return starts
}

// checkLog rejects a log that the core would reject, such as one with records in epoch 0.
func checkLog(l *log.Log) error {
	if epochs := l.Epochs(); len(epochs) > 0 && epochs[0].Epoch <= 0 {
		return l.CorruptAt(epochs[0].StartOffset, fmt.Sprintf("epoch %d has no records", epochs[0].Epoch))
	}
	return nil
}
