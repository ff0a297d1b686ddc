package core

import (
	"errors"
	"slices"
	"strconv"
)

// New refuses a [DiskState] that breaks what the core relies on: the epochs cover the log in ascending order, each snapshot
// and voter set lies within the log, and the election state exists if any record does.

// check rejects an inconsistent disk state, which indicates a driver bug or mismatched files.
func (d *DiskState) check(c *Config) error {
	switch {
	case d.HasElection && (d.Election.Epoch < 0 || d.Election.Epoch > MaxEpoch):
		return errors.New("core: the epoch " + strconv.Itoa(int(d.Election.Epoch)) + " of the quorum state is invalid")
	case d.LogEnd < 0:
		return errors.New("core: the log end is negative")
	case d.LogStart < 0 || d.LogStart > d.LogEnd:
		return errors.New("core: the log starts at " + strconv.FormatInt(int64(d.LogStart), 10) +
			" and ends at " + strconv.FormatInt(int64(d.LogEnd), 10))
	case d.LogEnd > 0 && !d.HasElection:
		// The election is durable before anything is appended.
		return errors.New("core: quorum-state is missing, but the log ends at " +
			strconv.FormatInt(int64(d.LogEnd), 10) + ": the vote and the epoch are lost")
	case d.LogEnd > d.LogStart && len(d.Epochs) == 0:
		return errors.New("core: the log has records but no epochs")
	case d.HasElection && d.Election.Voted.ID != NoReplica && c.ID == NoReplica:
		return errors.New("core: quorum-state holds a vote, but the replica has no id")
	}
	for i, e := range d.Epochs {
		if e.Epoch > MaxEpoch {
			return errors.New("core: the epoch " + strconv.Itoa(int(e.Epoch)) + " of the log is invalid")
		}
		if e.Epoch <= 0 || e.Start < 0 || e.Start >= d.LogEnd {
			return errors.New("core: an epoch of the log has no records")
		}
		isInOrder := e.Start == d.LogStart
		if i > 0 {
			previous := d.Epochs[i-1]
			isInOrder = e.Epoch > previous.Epoch && e.Start > previous.Start
		}
		if !isInOrder {
			return errors.New("core: the epochs of the log are not in ascending order")
		}
	}
	return d.checkSnapshots()
}

// checkSnapshots validates that each snapshot ends in the log or at its start.
func (d *DiskState) checkSnapshots() error {
	if d.LogStart > 0 && (len(d.Snapshots) == 0 || d.Snapshots[0].ID.End != d.LogStart) {
		return errors.New("core: the log starts at " + strconv.FormatInt(int64(d.LogStart), 10) +
			", and no snapshot ends there")
	}
	log := logState{start: d.LogStart, end: d.LogEnd, epochs: d.Epochs, snapshots: d.Snapshots}
	for i, s := range d.Snapshots {
		name := "core: the snapshot that ends at " + strconv.FormatInt(int64(s.ID.End), 10) +
			" in epoch " + strconv.Itoa(int(s.ID.Epoch))
		switch {
		case s.ID.End <= 0 || s.ID.Epoch <= 0 || s.ID.Epoch > MaxEpoch || s.Size <= 0:
			return errors.New(name + " is invalid")
		case i > 0 && s.ID.End <= d.Snapshots[i-1].ID.End:
			return errors.New(name + " is out of order")
		case !log.contains(s.ID):
			return errors.New(name + " does not match the log")
		}
	}
	if len(d.Epochs) > 0 && log.startEpoch() > d.Epochs[0].Epoch {
		return errors.New("core: the log's first epoch is lower than its snapshot's epoch")
	}
	return nil
}

// checkVoters refuses an impossible history of voter sets.
func (d *DiskState) checkVoters() error {
	for i, s := range d.VoterSets {
		name := "core: the voter set at offset " + strconv.FormatInt(int64(s.Offset), 10)
		followsLoggedSet := i > 0 && d.VoterSets[i-1].Offset >= 0
		isRecovered := slices.Contains(d.Recovered, s.Offset)
		switch {
		case s.Offset < ZeroCheckpoint || s.Offset >= max(d.LogEnd, 0):
			return errors.New(name + " is outside the log")
		case i > 0 && s.Offset <= d.VoterSets[i-1].Offset:
			return errors.New(name + " is out of order")
		case followsLoggedSet && !isRecovered && !overlap(d.VoterSets[i-1].Voters, s.Voters):
			return errors.New(name + " differs from the previous set by more than one voter")
		}
		if reason := checkVoters(s.Voters); reason != "" {
			return errors.New(name + ": " + reason)
		}
	}
	return nil
}
