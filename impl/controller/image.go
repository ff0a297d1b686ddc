package controller

import (
	"fmt"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

// Snapshot implements [node.Machine]. It writes metadata.version, the other features, the cluster id and then the
// rest. It takes no snapshot before a metadata.version is set, because that snapshot would replace the bootstrap
// snapshot and lose its contents (MaySnapshot in spec/bootstrap). It also takes none inside a transaction, which
// may still abort.
func (s *state) Snapshot() (func(node.SnapshotWriter) error, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.image.Version() == 0 || s.transaction != nil || s.newer {
		return nil, node.ErrNoSnapshot
	}
	m, cluster := s.image.Copy(), s.cluster
	return func(w node.SnapshotWriter) error { return write(w, m, cluster) }, nil
}

// written is the number of records that are encoded for each write.
const written = 1000

func write(w node.SnapshotWriter, m *image.Image, cluster string) error {
	part := make([][]byte, 0, written)
	add := func(b []byte) (err error) {
		if part = append(part, b); len(part) == written {
			err = w.Append(part)
			part = part[:0]
		}
		return err
	}
	version := m.Version()
	for r := range m.All() {
		if _, feature := r.(*records.FeatureLevelRecord); !feature && cluster != "" {
			if err := add(metadata.AppendClusterID(nil, cluster)); err != nil {
				return err
			}
			cluster = ""
		}
		if err := add(image.Encode(r, version)); err != nil {
			return err
		}
	}
	if cluster != "" {
		part = append(part, metadata.AppendClusterID(nil, cluster))
	}
	for _, b := range m.Unknown() {
		if err := add(b); err != nil {
			return err
		}
	}
	return w.Append(part)
}

// Load implements [node.Machine].
func (s *state) Load(r node.SnapshotReader) error {
	loaded := newState()
	n, last := 0, r.ID().End-1
	err := r.Records(func(b []byte) error {
		if err := loaded.replay(b, last); err != nil {
			return fmt.Errorf("record %d: %w", n, err)
		}
		n++
		return nil
	})
	if err == nil && loaded.transaction != nil {
		err = fmt.Errorf("a snapshot must not contain the start of a transaction")
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.image, s.cluster, s.last = loaded.image, loaded.cluster, last
	s.transaction, s.newer = nil, loaded.newer
	return nil
}
