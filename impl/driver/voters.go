package driver

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// The core keeps a voter's endpoints and versions as an opaque string: a KRaftVoters record of that
// voter alone, without its key.

// Info encodes a voter's endpoints and versions for core.Voter.Info.
func Info(v log.Voter) string {
	v.ID, v.Directory = 0, [16]byte{}
	return string(log.KRaftVotersControl([]log.Voter{v}).Value)
}

// CoreVoter converts a voter from its record form to the core's form.
func CoreVoter(v log.Voter) core.Voter {
	return core.Voter{Key: core.ReplicaKey{ID: core.ReplicaID(v.ID), Directory: v.Directory}, Info: Info(v)}
}

// Voter converts a voter from the core's form to its record form. A static voter has no Info, and so gets no
// endpoints or versions.
func Voter(v core.Voter) log.Voter {
	var known log.Voter
	if v.Info != "" {
		all, err := log.ParseKRaftVoters([]byte(v.Info))
		if err != nil || len(all) != 1 {
			panic(fmt.Sprintf("driver: cannot decode the Info of voter %d: %v", v.Key.ID, err))
		}
		known = all[0]
	}
	known.ID, known.Directory = int32(v.Key.ID), v.Key.Directory
	return known
}

func coreVoters(voters []log.Voter) (set []core.Voter) {
	for _, v := range voters {
		set = append(set, CoreVoter(v))
	}
	return set
}

// Voters applies [Voter] to each member of a voter set.
func Voters(set []core.Voter) (voters []log.Voter) {
	for _, v := range set {
		voters = append(voters, Voter(v))
	}
	return voters
}

// SnapshotControls returns the control records that follow a snapshot's header: the voter set at the snapshot's
// end, if kraft.version is 1.
func SnapshotControls(set *core.VoterSet) []log.ControlRecord {
	if !set.Dynamic() {
		return nil
	}
	return []log.ControlRecord{log.KRaftVersionControl(1), log.KRaftVotersControl(Voters(set.Voters))}
}

// dynamicSet returns the control records for kraft.version 1 and a voter set.
func dynamicSet(set []core.Voter) []log.ControlRecord {
	return SnapshotControls(&core.VoterSet{Voters: set})
}

// openVoterSets adds the voter set at the log start and the sets in the log to DiskState.
// (KRaftControlRecordStateMachine.updateState)
func (d *Driver) openVoterSets() error {
	before, offset := snapshot.ID{}, core.ZeroCheckpoint // the snapshot that precedes the log, and the offset of its set
	if d.disk.LogStart > 0 {
		before, offset = stored(d.disk.Snapshots[0].ID), d.disk.LogStart-1
	}
	r, err := snapshot.Open(d.snap.fsys, d.dir, before)
	switch {
	case errors.Is(err, fs.ErrNotExist) && before.End == 0: // no zero checkpoint
	case err != nil:
		return err
	default:
		voters := r.Voters()
		if err := r.Close(); err != nil {
			return err
		}
		if voters != nil {
			d.disk.VoterSets = append(d.disk.VoterSets, core.VoterSet{Offset: offset, Voters: coreVoters(voters)})
		}
	}
	for _, s := range d.log.VoterSets() {
		if s.Offset >= int64(d.disk.LogStart) && s.Offset < int64(d.disk.LogEnd) {
			d.disk.VoterSets = append(d.disk.VoterSets, core.VoterSet{Offset: core.Offset(s.Offset), Voters: coreVoters(s.Voters)})
			if err := d.noteRecovered(s.Offset); err != nil {
				return err
			}
		}
	}
	return nil
}

// isRecoveryBatch reports whether a batch starts an epoch without any votes. Only a recovery writes such a batch.
func isRecoveryBatch(b log.Batch) bool {
	change, err := b.LeaderChange()
	return err == nil && len(change.Granting) == 0
}

// noteRecovered adds a voter set to DiskState.Recovered if a recovery wrote it.
func (d *Driver) noteRecovered(offset int64) error {
	var span log.Span
	if err := d.log.Read(&span, offset, 1, d.log.EndOffset()); err != nil {
		return err
	}
	if it := log.NewBatches(span.Bytes); it.Next() && isRecoveryBatch(it.Batch()) {
		d.disk.Recovered = append(d.disk.Recovered, core.Offset(offset))
	}
	return nil
}

// VerifiedVoters returns the voters in the header of the last verified snapshot, or nil. They are for
// InputSnapshotVerified.
func (d *Driver) VerifiedVoters() []core.Voter {
	d.snap.mu.Lock()
	defer d.snap.mu.Unlock()
	if d.snap.part == nil {
		return nil
	}
	return coreVoters(d.snap.part.Voters())
}

// controls returns the records of a control batch, or nil if it holds only a LeaderChange record.
func controls(b log.Batch) (list []core.ControlRecord, err error) {
	more := false
	err = b.Controls(func(r log.Record, voters []log.Voter) error {
		c := core.ControlRecord{}
		switch r.Control() {
		case log.ControlKRaftVersion:
			c.Kind, more = core.KRaftVersionRecord, true
		case log.ControlKRaftVoters:
			c.Kind, c.Voters, more = core.KRaftVotersRecord, coreVoters(voters), true
		}
		list = append(list, c)
		return nil
	})
	if !more {
		list = nil
	}
	return list, err
}
