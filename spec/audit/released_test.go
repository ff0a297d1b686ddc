package audit

import (
	"encoding/json"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Checkpoints of released versions contain a digest of the property texts, and are refused if any word changes. New
// properties must follow the released ones and be marked as added.
func TestReleasedProperties(t *testing.T) {
	released := map[string]uint32{
		"election": 0x4314fc44, "bootstrap": 0xc8d04553, "clusterid": 0x4c483c60,
		"composed": 0x678ba8e8, "kafkasql": 0x63f9a85d, "kafkasqlc": 0xc2d6f803,
	}
	for _, m := range Specifications {
		if want, ok := released[m.Name]; ok {
			old := m.Properties
			for old[len(old)-1].Added {
				old = old[:len(old)-1]
			}
			text, err := json.Marshal(old)
			require.NoError(t, err)
			assert.Equal(t, want, crc32.ChecksumIEEE(text), "%s: do not change a released property's text; put new details in a comment, and mark new properties as Added", m.Name)
			delete(released, m.Name)
		}
	}
	assert.Empty(t, released)
}
