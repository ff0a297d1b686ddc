package controller

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

// resource identifies a topic, broker or other owner of configurations.
type resource struct {
	kind int8
	name string
}

// state is the result of the records so far, without those of an open transaction. Only the state machine's
// goroutine changes it.
type state struct {
	mu      sync.RWMutex
	image   *image.Image // guarded by mu
	cluster string       // the id in the ClusterIdRecord; guarded by mu
	last    int64        // offset of the last record; guarded by mu

	// Only the state machine's goroutine uses the following fields.
	transaction [][]byte // the records of the open transaction, starting with its first
	decoder     records.Decoder
	newer       bool // a record had unknown fields, which a snapshot would lose
}

func newState() state { return state{image: image.New()} }

// version returns the metadata.version, or 0 if there is none yet.
func (s *state) version() metadata.Version {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.image.Version()
}

// copyImage returns a copy of the metadata, and the offset after its last record. Long reads use a copy, so that they
// do not hold s.mu.
func (s *state) copyImage() (m *image.Image, next int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.image.Copy(), s.last + 1
}

// ClusterID returns the id in the committed ClusterIdRecord, or "".
func (s *state) ClusterID() string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.cluster
}

// Apply implements [node.Machine].
func (s *state) Apply(b node.Batch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range b.Records {
		if err := s.replay(r.Value, r.Offset); err != nil {
			return fmt.Errorf("record %d: %w", r.Offset, err)
		}
	}
	s.last = b.End - 1
	return nil
}

// replay applies a record (QuorumController.replay).
func (s *state) replay(b []byte, offset int64) error {
	r, _, unknown := s.decoder.Decode(b)
	if unknown != nil && !errors.Is(unknown, records.ErrUnknown) {
		return unknown
	}
	switch r.(type) {
	case *records.BeginTransactionRecord:
		if s.transaction != nil {
			return fmt.Errorf("%s within a transaction", records.Name(r))
		}
		s.transaction = [][]byte{slices.Clone(b)}
		return nil
	case *records.AbortTransactionRecord, *records.EndTransactionRecord:
		all := s.transaction
		if all == nil {
			return fmt.Errorf("%s without a transaction", records.Name(r))
		}
		if s.transaction = nil; r.Type() == metadata.TypeAbortTransaction {
			return nil
		}
		for _, b := range all[1:] {
			if err := s.replay(b, offset); err != nil {
				return err
			}
		}
		return nil
	}
	switch {
	case s.transaction != nil:
		s.transaction = append(s.transaction, slices.Clone(b))
		return nil
	case r == nil:
		return s.takeUnknown(b)
	case unknown != nil && !s.newer:
		s.newer = true
		slog.Warn("the log has records from a newer Kafka: snapshots are disabled, because they would lose the unknown data", "record", unknown.Error())
	}
	if err := s.image.Replay(r, offset); err != nil {
		return err
	}
	if v := s.image.Version(); v > metadata.MaxVersion {
		return fmt.Errorf("the log has %s %s, and this release supports up to %s: run a newer release", metadata.VersionFeature, v, metadata.MaxVersion)
	}
	if s.image.Version() < metadata.ClusterIDVersion {
		s.cluster = "" // that is what such a downgrade loses
	}
	return nil
}

// takeUnknown applies a record whose type is not in Kafka's schemas. That is a ClusterIdRecord, or a record of a
// newer Kafka, which is preserved unchanged.
func (s *state) takeUnknown(b []byte) error {
	r, err := metadata.Decode(b)
	switch {
	case err != nil:
		return err
	case r.ClusterID == "":
		s.image.Keep(slices.Clone(b))
		return nil
	case s.image.Version() < metadata.ClusterIDVersion:
		return fmt.Errorf("%s is not supported at metadata.version %s", r, s.image.Version())
	case s.cluster != "" && s.cluster != r.ClusterID:
		return fmt.Errorf("%s, but the cluster id is %q", r, s.cluster)
	}
	s.cluster = r.ClusterID
	return nil
}
