package controller

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
)

// A controller must not lead a cluster whose rules it does not know. Kafka exits too.
func TestRefusesNewerMetadataVersion(t *testing.T) {
	apply := func(v metadata.Version) error {
		return NewReplay().Apply(node.Batch{End: 1, Records: []node.Record{{Value: metadata.AppendFeatureLevel(nil, metadata.VersionFeature, int16(v))}}})
	}
	require.NoError(t, apply(metadata.LatestTesting))
	require.ErrorContains(t, apply(35), "the log has Kafka's metadata.version 4.5-IV1")
	require.ErrorContains(t, apply(metadata.MaxVersion+1), "the log has metadata.version level 36")
}

// legacyID is the record of cluster A as earlier releases wrote it.
var legacyID = []byte("\x01\x1e\x00\x02A\x00")

func snapshotOf(t *testing.T, c *Controller) (m memory) {
	write, err := c.Snapshot()
	require.NoError(t, err)
	require.NoError(t, write(&m))
	return m
}

// An existing cluster keeps the numbers that earlier releases can read, until it is upgraded.
func TestLegacyClusterID(t *testing.T) {
	c := New(Config{})
	lead(t, c, metadata.AppendBeginTransaction(nil, ""), mv(35), legacyID, metadata.AppendEndTransaction(nil))
	require.Equal(t, "A", c.knownID())
	require.EqualValues(t, 35, c.Registered()[0].Max)
	code, message := update(c, metadata.VersionFeature, 35, upgrade)
	require.Zero(t, code, message)
	require.Equal(t, memory{mv(35), legacyID}, snapshotOf(t, c))

	update(c, metadata.VersionFeature, 10034, upgrade)
	require.Equal(t, memory{mv(10034), metadata.AppendClusterID(nil, "A")}, snapshotOf(t, c))
}

// No cluster newly gets level 35, and no node offers it to Kafka's controller.
func TestLegacyVersionIsRefused(t *testing.T) {
	c := New(Config{ClusterID: "A"})
	lead(t, c, mv(33))
	require.EqualValues(t, 34, c.Registered()[0].Max)
	code, message := update(c, metadata.VersionFeature, 35, upgrade)
	require.EqualValues(t, invalidUpdateVersion, code)
	require.Contains(t, message, "If you mean 4.5-IV0-quorate, ask for level 10034.")
	require.Equal(t, memory{mv(33)}, snapshotOf(t, c))

	update(c, metadata.VersionFeature, 10034, upgrade)
	code, _ = update(c, metadata.VersionFeature, 35, unsafeDowngrade)
	require.EqualValues(t, invalidUpdateVersion, code)
	require.Equal(t, memory{mv(10034), metadata.AppendClusterID(nil, "A")}, snapshotOf(t, c))
}

// Kafka's records of type 30 are kept as unknown, even if they could be decoded as a cluster id.
func TestForeignType30(t *testing.T) {
	mirror := []byte("\x01\x1e\x00\x02t\x02m\x03\x00")
	tagged := []byte("\x01\x1e\x00\x02t\x01\x03\x00")
	for id, log := range map[string]memory{"": {mv(34), legacyID, mirror}, "A": {mv(35), legacyID, mirror, tagged}} {
		c := New(Config{})
		require.NoError(t, c.Load(log))
		require.Equal(t, id, c.ClusterID())
		require.Equal(t, log, snapshotOf(t, c))
	}
}
