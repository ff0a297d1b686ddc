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
	require.NoError(t, apply(metadata.MaxVersion))
	require.ErrorContains(t, apply(metadata.MaxVersion+1), "the log has metadata.version level 36")
}
