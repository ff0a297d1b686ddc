package composed

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Checkpoints hold these bytes.
func TestRecordEncoding(t *testing.T) {
	for stored, r := range map[kraft.RecordKind]record{
		0x01: {Kind: kraft.Data},
		0x04: {Kind: beginRecord},
		0x37: {Kind: versionRecord, Source: bootstrap.OfZero},
		0x38: {Kind: restRecord, Source: bootstrap.OfZero, ID: clusterid.OfA},
		0x29: {Kind: wholeRecord, Source: bootstrap.OfLegacy},
		0x2a: {Kind: upgradeRecord, ID: clusterid.OfB},
		0x1b: {Kind: restRecord, Source: bootstrap.Default, ID: clusterid.Drawn2},
		0x1c: {Kind: wholeRecord, Source: bootstrap.Default, ID: clusterid.Drawn2},
	} {
		assert.Equal(t, stored, r.pack())
		assert.Equal(t, r, recordIn(kraft.Run{Kind: stored, Epoch: 2}))
	}
}
