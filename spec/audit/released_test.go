package audit

import (
	"encoding/json"
	"hash/crc32"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Checkpoints of released versions have a digest of what properties say of themselves, and are
// refused where a word of that is another. New properties stand behind these, and are marked as added.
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
			assert.Equal(t, want, crc32.ChecksumIEEE(text), "%s: put what is new about a property into a comment, and mark a new one as Added", m.Name)
			delete(released, m.Name)
		}
	}
	assert.Empty(t, released)
}
