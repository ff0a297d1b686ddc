package replay

import (
	"errors"
	"fmt"
	"iter"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

// Snapshot captures the metadata. It writes metadata.version, the other features, the cluster id and then the
// rest. It takes no snapshot before a metadata.version is set, because that snapshot would replace the bootstrap
// snapshot and lose its contents (MaySnapshot in spec/bootstrap). It also takes none inside a transaction, which
// may still abort.
func (s *State) Snapshot(m *image.Image) (func(node.SnapshotWriter) error, error) {
	if m.Version() == 0 || s.Transaction != nil || s.newer {
		return nil, node.ErrNoSnapshot
	}
	m, cluster := m.Copy(), s.Cluster
	all := s.snapshotRecords(m)
	return func(w node.SnapshotWriter) error { return write(w, m, all, cluster) }, nil
}

// written is the number of records that are encoded for each write.
const written = 1000

func write(w node.SnapshotWriter, m *image.Image, all iter.Seq[records.Record], cluster string) error {
	part := make([][]byte, 0, written)
	add := func(b []byte) (err error) {
		part = append(part, b)
		if len(part) == written {
			err = w.Append(part)
			part = part[:0]
		}
		return err
	}
	encoder := image.Encoder{Version: m.Version()}
	for r := range all {
		if _, feature := r.(*records.FeatureLevelRecord); !feature && cluster != "" {
			if err := add(m.Version().AppendClusterID(nil, cluster)); err != nil {
				return err
			}
			cluster = ""
		}
		if err := add(encoder.Encode(r)); err != nil {
			return err
		}
	}
	if cluster != "" {
		part = append(part, m.Version().AppendClusterID(nil, cluster))
	}
	for _, b := range m.Unknown() {
		if err := add(b); err != nil {
			return err
		}
	}
	return w.Append(part)
}

// Load returns the metadata in a snapshot.
func Load(r node.SnapshotReader) (*image.Image, State, error) {
	m, s, n := image.New(), State{loading: true}, 0
	err := r.Records(func(b []byte) error {
		if err := s.Record(m, b, r.ID().End-1); err != nil {
			return fmt.Errorf("record %d: %w", n, err)
		}
		n++
		return nil
	})
	if err == nil && s.Transaction != nil {
		err = errors.New("a snapshot must not contain the start of a transaction")
	}
	if err == nil && r.ID().End > 0 { // bootstrap records may leave the id to the first leader
		err = s.checkLegacyVersion(m)
	}
	s.loading = false
	return m, s, err
}
