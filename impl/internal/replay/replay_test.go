package replay

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

func batchOf(values ...[]byte) (b node.Batch) {
	for _, v := range values {
		b.Records = append(b.Records, node.Record{Value: v})
	}
	return b
}

func versionRecord(v metadata.Version) []byte {
	return metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(v))
}

// A snapshot would lack the transaction's first records, and its node could not apply the others.
func TestNoSnapshotWithinATransaction(t *testing.T) {
	m, s := image.New(), new(State)
	require.NoError(t, s.Batch(m, batchOf(versionRecord(21), metadata.AppendBeginTransaction(nil, ""))))
	_, err := s.Snapshot(m)
	require.ErrorIs(t, err, node.ErrNoSnapshot)

	require.NoError(t, s.Batch(m, batchOf(metadata.AppendEndTransaction(nil))))
	_, err = s.Snapshot(m)
	require.NoError(t, err)
}

func TestLegacyVersionNeedsItsClusterID(t *testing.T) {
	const legacy = metadata.LegacyClusterIDVersion
	require.ErrorContains(t, new(State).Batch(image.New(), batchOf(versionRecord(legacy))), "the log has Kafka's")

	s := new(State)
	require.NoError(t, s.Batch(image.New(), batchOf(versionRecord(legacy), legacy.AppendClusterID(nil, "id"))))
	require.Equal(t, "id", s.Cluster)
}
