// Package replay applies the records of Kafka's metadata log to an image, for the controller and for tools that read
// a stopped node's log. Nothing in it is safe for concurrent use.
package replay

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

// State is the result of the records so far, apart from the image.
type State struct {
	// Cluster is the id in the ClusterIdRecord.
	Cluster string
	// Transaction holds the records of the open transaction, starting with its first.
	Transaction [][]byte

	// controllerOffsets holds the offset of each controller's latest registration. After a snapshot is loaded, the
	// offsets are only right in comparison with that of the broker with the same id.
	controllerOffsets map[int32]int64

	loading bool // the records come from a snapshot
	decoder records.Decoder
	newer   bool // a record had unknown fields, which a snapshot would lose
}

// Batch applies a batch to the metadata.
func (s *State) Batch(m *image.Image, b node.Batch) error {
	changed := func(r node.Record) (image.PartitionID, bool) { return image.ChangedPartition(r.Value) }
	for i, r := range b.Records {
		image.Prefetch(m, b.Records, i, changed)
		if err := s.Record(m, r.Value, r.Offset); err != nil {
			return fmt.Errorf("record %d: %w", r.Offset, err)
		}
	}
	return s.checkLegacyVersion(m)
}

// checkLegacyVersion refuses Kafka's own 4.5-IV1. kraftd always wrote that level together with the cluster id.
func (s *State) checkLegacyVersion(m *image.Image) error {
	if v := m.Version(); v == metadata.LegacyClusterIDVersion && s.Cluster == "" {
		return fmt.Errorf("the log has Kafka's %s %s, and this release supports up to %s: run a newer release",
			metadata.VersionFeature, v, metadata.LatestTesting)
	}
	return nil
}

// Record applies a record to the metadata (QuorumController.replay).
func (s *State) Record(m *image.Image, b []byte, offset int64) error {
	r, _, unknown := s.decoder.Decode(b)
	if unknown != nil && !errors.Is(unknown, records.ErrUnknown) {
		return unknown
	}
	switch r.(type) {
	case *records.BeginTransactionRecord:
		if s.Transaction != nil {
			return fmt.Errorf("%s within a transaction", records.Name(r))
		}
		s.Transaction = [][]byte{slices.Clone(b)}
		return nil
	case *records.AbortTransactionRecord, *records.EndTransactionRecord:
		all := s.Transaction
		if all == nil {
			return fmt.Errorf("%s without a transaction", records.Name(r))
		}
		s.Transaction = nil
		if r.Type() == metadata.TypeAbortTransaction {
			return nil
		}
		for _, b := range all[1:] {
			if err := s.Record(m, b, offset); err != nil {
				return err
			}
		}
		return nil
	}
	switch {
	case s.Transaction != nil:
		s.Transaction = append(s.Transaction, slices.Clone(b))
		return nil
	case r == nil:
		return s.takeUnknown(m, b)
	case unknown != nil && !s.newer:
		s.newer = true
		slog.Warn("the log has records from a newer Kafka: snapshots are disabled, because they would lose the unknown data", "record", unknown.Error())
	}
	if err := m.Replay(r, offset); err != nil {
		return err
	}
	if c, ok := r.(*records.RegisterControllerRecord); ok {
		s.noteController(m, c.ControllerID, offset)
	}
	if v := m.Version(); !v.Known() && v > metadata.MaxVersion {
		return fmt.Errorf("the log has %s %s, and this release supports up to %s: run a newer release", metadata.VersionFeature, v, metadata.LatestTesting)
	}
	if !m.Version().StoresClusterID() {
		s.Cluster = "" // that is what such a downgrade loses
	}
	return nil
}

// takeUnknown applies a record whose type is not in Kafka's schemas. That is a ClusterIdRecord, or a record of a
// newer Kafka, which is preserved unchanged.
func (s *State) takeUnknown(m *image.Image, b []byte) error {
	r, err := metadata.Decode(b)
	switch {
	case err != nil:
		return err
	case r.ClusterIDAt(m.Version()) == "":
		m.Keep(slices.Clone(b))
		return nil
	case !m.Version().StoresClusterID():
		return fmt.Errorf("%s is not supported at metadata.version %s", r, m.Version())
	case s.Cluster != "" && s.Cluster != r.ClusterID:
		return fmt.Errorf("%s, but the cluster id is %q", r, s.Cluster)
	}
	s.Cluster = r.ClusterID
	return nil
}
