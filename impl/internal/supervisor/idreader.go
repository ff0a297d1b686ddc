package supervisor

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
	record "github.com/quorate/quorate/impl/internal/setup"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/traces/event/setup"
)

// idReader looks for a cluster id in the committed batches of one connection. It implements copies.Reader.
type idReader struct {
	node       core.ReplicaID
	connection int
	record     func(setup.Event)
	// progress is called for each batch, and with lacksID if all are read and a bootstrap has taken effect.
	progress func(lacksID bool)

	staticVoters []int32

	begun    bool
	snapshot core.SnapshotID // the last one
	// latest is the effect of all records. settled omits an open transaction, which a later leader may abort.
	latest, settled identity
	inTransaction   bool
}

// identity is the part of the metadata that concerns the cluster id.
type identity struct {
	version metadata.Version
	id      string
}

// StaticVoters refuses a leader that would count this node's fetches as those of one of its voters.
func (r *idReader) StaticVoters(ids []int32) error {
	r.staticVoters = ids
	if slices.Contains(ids, int32(r.node)) {
		return fmt.Errorf("its quorum has a static voter with node id %d: correct this node's addresses or its node.id", r.node)
	}
	return nil
}

func (r *idReader) LogBatch(b log.Batch, highWatermark core.Offset) (done bool, err error) {
	return r.read(b, setup.Event{Base: b.Base, End: b.End, Epoch: b.Epoch, HighWatermark: max(0, int64(highWatermark))})
}

func (r *idReader) SnapshotBatch(b log.Batch, of core.SnapshotID) (done bool, err error) {
	if of != r.snapshot {
		r.snapshot, r.begun = of, false
		r.latest, r.settled, r.inTransaction = identity{}, identity{}, false
	}
	return r.read(b, setup.Event{Snap: &setup.Snap{End: int64(of.End), Epoch: int32(of.Epoch)}})
}

func (r *idReader) CaughtUp() { r.progress(r.settled.version != 0) }

// read applies a batch. It records the first one, and each that has a record of the specification.
func (r *idReader) read(b log.Batch, e setup.Event) (done bool, err error) {
	r.progress(false)
	skipped := 0
	if !b.Control {
		err = b.Records(func(one log.Record) error {
			described := record.RecordOf(one.Value)
			if described.Kind == setup.Data {
				skipped++
				return nil
			}
			if skipped > 0 {
				e.Records = append(e.Records, setup.Record{Kind: setup.Data, Count: skipped})
			}
			e.Records, skipped = append(e.Records, described), 0
			return r.apply(one.Value)
		})
	}
	if err != nil {
		return false, fmt.Errorf("batch at offset %d: %w", b.Base, err)
	}
	if !r.begun {
		e.StaticVoters = r.staticVoters
	}
	if !r.begun || e.Records != nil {
		e.Connection, r.begun = r.connection, true
		r.record(e)
	}
	return r.settled.id != "", nil
}

func (r *idReader) apply(value []byte) error {
	switch one, err := metadata.Decode(value); {
	case err != nil:
		return err
	case one.Type == metadata.TypeBeginTransaction:
		r.inTransaction = true
	case one.Type == metadata.TypeEndTransaction:
		r.inTransaction = false
	case one.Type == metadata.TypeAbortTransaction:
		r.inTransaction, r.latest = false, r.settled
	case one.Feature == metadata.VersionFeature:
		r.latest.version = metadata.Version(one.Level)
	case one.ClusterIDAt(r.latest.version) != "":
		r.latest.id = one.ClusterID
	}
	if !r.inTransaction {
		r.settled = r.latest
	}
	return nil
}
