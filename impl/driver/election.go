package driver

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/quorumstate"
)

// The election state is stored in Kafka's quorum-state file, and is durable when persist returns. secondcopy.go writes it.

func (d *Driver) persist(op *core.Op) error {
	e, file := op.Election, toStored(op.Election)
	file.Floor = quorumstate.Floor{End: int64(op.Floor.End), Epoch: int32(op.Floor.Epoch)}
	if err := d.saveElection(file, d.dataVersion(op.Dynamic)); err != nil {
		return err
	}
	d.saved, d.hasSaved = e, true
	return nil
}

// dataVersion returns the format version of the quorum-state file. The file lists the voters only while the quorum
// is static.
func (d *Driver) dataVersion(dynamic bool) int16 {
	if dynamic {
		return 1
	}
	return d.cfg.QuorumState.Version
}

func toStored(e core.Election) quorumstate.Election {
	return quorumstate.Election{
		Epoch: int32(e.Epoch), Leader: int32(e.Leader),
		Voted: int32(e.Voted.ID), VotedDirectory: e.Voted.Directory,
	}
}

func fromStored(e quorumstate.Election) core.Election {
	return core.Election{
		Epoch: core.Epoch(e.Epoch), Leader: core.ReplicaID(e.Leader),
		Voted: core.ReplicaKey{ID: core.ReplicaID(e.Voted), Directory: e.VotedDirectory},
	}
}
