package native

import (
	"encoding/binary"
	"errors"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// machine has the states after each applied batch. Its records, hash and snapshots are those of Machine.java.
type machine []machineState

type machineState struct {
	snapshot.ID
	hash uint64
}

// values returns the records with consecutive numbers.
func values(first int64, count int32) (records [][]byte) {
	for i := range int64(count) {
		records = append(records, binary.BigEndian.AppendUint64(nil, uint64(first+i)))
	}
	return records
}

func (p *process) applyCommitted() error {
	state, committed := &p.state.Machine, p.state.HighWatermark
	if state.Applied >= committed {
		return nil
	}
	if state.Applied < p.state.LogStart {
		if err := p.load(snapshot.ID(p.state.Snapshot)); err != nil {
			return err
		}
	}
	for state.Applied < committed {
		var span log.Span
		if err := p.driver.Log().Read(&span, state.Applied, 1<<20, committed); err != nil {
			return err
		}
		for batches := log.NewBatchesAt(span.Bytes, state.Applied, 0); batches.Next(); {
			b := batches.Batch()
			state.Applied, state.Hash = b.End, (state.Hash*31+uint64(b.Base))*31+uint64(b.Epoch)+1
			err := b.Records(func(r log.Record) error {
				if !b.Control {
					state.Hash = state.Hash*31 + binary.BigEndian.Uint64(r.Value)
				}
				return nil
			})
			if err != nil {
				return err
			}
			p.machine = append(p.machine, machineState{snapshot.ID{End: b.End, Epoch: b.Epoch}, state.Hash})
		}
	}
	p.addStep(peer.ByTimer)
	return nil
}

func (p *process) load(id snapshot.ID) error {
	r, err := snapshot.Open(fs.OS{}, p.config.Directory, id)
	if err != nil {
		return err
	}
	p.machine, p.state.Applied = nil, id.End
	return errors.Join(r.Records(func(value []byte) error {
		p.state.Hash = binary.BigEndian.Uint64(value)
		return nil
	}), r.Close())
}

func (p *process) beginSnapshot(batchesAgo int) (err error) {
	if p.writing != nil || batchesAgo >= len(p.machine) {
		return nil
	}
	state := p.machine[len(p.machine)-1-batchesAgo]
	id := core.SnapshotID{End: core.Offset(state.End), Epoch: core.Epoch(state.Epoch)}
	if p.core.MayTakeSnapshot(id) != nil {
		return nil
	}
	p.written = state.ID
	if p.writing, err = snapshot.Create(fs.OS{}, p.config.Directory, state.ID, p.call.Now, driver.SnapshotControls(p.core.VoterSetAt(id.End))...); err != nil {
		return err
	}
	return p.writing.Append(values(int64(state.hash), 1))
}

func (p *process) finishSnapshot() error {
	w := p.writing
	p.writing = nil
	if w == nil {
		return nil
	}
	if err := w.Freeze(); err != nil {
		return err
	}
	r, err := snapshot.Open(fs.OS{}, p.config.Directory, p.written)
	if err != nil {
		return err
	}
	id := core.SnapshotID{End: core.Offset(p.written.End), Epoch: core.Epoch(p.written.Epoch)}
	return errors.Join(p.input(core.Input{Kind: core.InputSnapshotTaken, SnapshotID: id, Size: r.Size()}), r.Close())
}

func (p *process) abortSnapshot() error {
	if p.writing == nil {
		return nil
	}
	return p.writing.Abort()
}
