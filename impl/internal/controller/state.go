package controller

import (
	"sync"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/internal/replay"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

// resource identifies a topic, broker or other owner of configurations.
type resource struct {
	kind int8
	name string
}

// state is the result of the records so far, without those of an open transaction. Only the state machine's
// goroutine changes it.
type state struct {
	mu    sync.RWMutex
	image *image.Image // guarded by mu
	log   replay.State // guarded by mu
	last  int64        // offset of the last record; guarded by mu
}

func newState() state { return state{image: image.New()} }

// version returns the metadata.version, or 0 if there is none yet.
func (s *state) version() metadata.Version {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.image.Version()
}

// uncleanElections returns the number of unclean elections since the last snapshot was loaded.
func (s *state) uncleanElections() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.image.Elections.Unclean
}

// view returns a copy of the metadata without the partitions. Long reads use a copy, so that they do not hold s.mu.
func (s *state) view() *image.Image {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.image.WithoutPartitions()
}

// lend returns a copy of the metadata that is valid until release is called, and the offset after its last record.
func (s *state) lend() (m *image.Image, next int64, release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m, end := s.image.Lend()
	return m, s.last + 1, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		end()
	}
}

// ClusterID returns the id in the committed ClusterIdRecord, or "".
func (s *state) ClusterID() string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.Cluster
}

// Apply implements [node.Machine].
func (s *state) Apply(b node.Batch) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.log.Batch(s.image, b); err != nil {
		return err
	}
	s.last = b.End - 1
	return nil
}

// replay applies a record.
func (s *state) replay(b []byte, offset int64) error { return s.log.Record(s.image, b, offset) }

// Snapshot implements [node.Machine].
func (s *state) Snapshot() (func(node.SnapshotWriter) error, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Snapshot(s.image)
}

// Load implements [node.Machine].
func (s *state) Load(r node.SnapshotReader) error {
	m, log, err := replay.Load(r)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.image, s.log, s.last = m, log, r.ID().End-1
	return nil
}
