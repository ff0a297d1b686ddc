package values

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Checkpoints hold these bytes.
func TestRecordEncoding(t *testing.T) {
	for stored, r := range map[kraft.RecordKind]Record{
		0x01: {Kind: kraft.Data},
		0x04: {Kind: BeginRecord},
		0x37: {Kind: VersionRecord, Source: bootstrap.OfZero},
		0x38: {Kind: RestRecord, Source: bootstrap.OfZero, ID: clusterid.OfA},
		0x29: {Kind: WholeRecord, Source: bootstrap.OfLegacy},
		0x2a: {Kind: UpgradeRecord, ID: clusterid.OfB},
		0x1b: {Kind: RestRecord, Source: bootstrap.Default, ID: clusterid.Drawn2},
		0x1c: {Kind: WholeRecord, Source: bootstrap.Default, ID: clusterid.Drawn2},
	} {
		assert.Equal(t, stored, r.Pack())
		assert.Equal(t, r, RecordIn(kraft.Run{Kind: stored, Epoch: 2}))
	}
}
