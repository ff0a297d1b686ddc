package doctor

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/kafka/records"
)

func TestFirstDamage(t *testing.T) {
	damageIn := func(segment []byte) string {
		problem, err := firstDamage(bytes.NewReader(segment))
		assert.NoError(t, err)
		return problem
	}
	var segment []byte
	for _, base := range []int64{0, 1, 7} { // compaction leaves gaps
		segment = records.AppendBatch(segment, records.Batch{Base: base}, []byte("message"))
	}
	batch := len(segment) / 3
	for end := range len(segment) + 1 {
		assert.Empty(t, damageIn(segment[:end]), "a broker is writing byte %d", end)
	}
	assert.Empty(t, damageIn(append(bytes.Clone(segment), make([]byte, 100)...)), "a preallocated file")
	for at := batch; at < 2*batch; at++ {
		// No checksum covers the length and the epoch, and a slightly longer batch looks unfinished.
		if in := at - batch; in <= 8 || in >= 16 {
			damaged := bytes.Clone(segment)
			damaged[at] ^= 0x55
			assert.NotEmpty(t, damageIn(damaged), "byte %d", at)
		}
	}
	assert.NotEmpty(t, damageIn(append(segment[:batch-5:batch-5], segment[batch:]...)), "appended to a file that was cut")
	assert.NotEmpty(t, damageIn(slices.Concat(segment[:batch], make([]byte, batch), segment[2*batch:])), "a hole")

	body := []byte{0, 0, 255, 255, 255, 255, 0, 0, 0, 1, 'm'} // format 0, without a key
	old := slices.Concat([]byte{7: 9, 11: 15}, binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body)), body)
	assert.Empty(t, damageIn(slices.Concat(segment, old)))
	old[len(old)-1]++
	assert.NotEmpty(t, damageIn(slices.Concat(segment, old)))

	for end := range len(segment) {
		_, err := firstDamage(io.MultiReader(bytes.NewReader(segment[:end]), iotest.ErrReader(assert.AnError)))
		assert.ErrorIs(t, err, assert.AnError, "the disk fails at byte %d", end)
	}
}
