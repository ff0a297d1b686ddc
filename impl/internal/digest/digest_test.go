package digest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const key = "0123456789abcdef0123456789abcdef"

// The expected values come from openssl dgst -sha256 -hmac.
func TestDigestsAreHMACs(t *testing.T) {
	h := New([]byte(key))
	assert.Equal(t, "060a5201675447f5", h.KeyID())
	for range 2 {
		assert.Equal(t, uint64(0xed4efc9314ccd904), h.Log(7))
		assert.Zero(t, h.Log(0))
	}
	assert.Equal(t, uint64(0xf5c8078a07ed9dc3), h.Log(6))
	assert.Equal(t, uint64(0x357ac923da9f29f2), h.State(5, 7))
	assert.Equal(t, uint64(0x6d7f2c0c332e741d), h.Batch(5, 7))
	assert.Equal(t, uint64(0xaa509299358716ff), h.Value(7))
}

func TestWithoutAKey(t *testing.T) {
	assert.Equal(t, New(nil).KeyID(), New(nil).KeyID())
	assert.NotEqual(t, New(make([]byte, MinKeyBytes)).KeyID(), New(nil).KeyID())
}

func TestKeyIn(t *testing.T) {
	for _, content := range []string{key, key + "\n", "\ufeff" + key + " \r\n\r\n"} {
		got, err := KeyIn([]byte(content))
		require.NoError(t, err)
		assert.Equal(t, key, string(got))
	}
	_, err := KeyIn([]byte(strings.Repeat("\xff", MinKeyBytes-1) + "\n"))
	assert.NoError(t, err, "every byte of a binary key counts")
	_, err = KeyIn([]byte("Winter2026" + strings.Repeat("\n", MinKeyBytes)))
	assert.ErrorContains(t, err, "the key has 10 bytes")
}
