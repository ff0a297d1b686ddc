package doctor

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/quorate/quorate/kafka/records"
)

func TestFirstDamage(t *testing.T) {
	var segment []byte
	for _, base := range []int64{0, 1, 7} { // compaction leaves gaps
		segment = records.AppendBatch(segment, records.Batch{Base: base}, []byte("message"))
	}
	batch := len(segment) / 3
	for end := range len(segment) + 1 {
		assert.Empty(t, firstDamage(bytes.NewReader(segment[:end])), "a broker is writing byte %d", end)
	}
	assert.Empty(t, firstDamage(bytes.NewReader(append(bytes.Clone(segment), make([]byte, 100)...))), "a preallocated file")
	for at := batch; at < 2*batch; at++ {
		// No checksum covers the length and the epoch, and a slightly longer batch looks unfinished.
		if in := at - batch; in <= 8 || in >= 16 {
			damaged := bytes.Clone(segment)
			damaged[at] ^= 0x55
			assert.NotEmpty(t, firstDamage(bytes.NewReader(damaged)), "byte %d", at)
		}
	}
	assert.NotEmpty(t, firstDamage(bytes.NewReader(append(segment[:batch-5:batch-5], segment[batch:]...))), "appended to a file that was cut")
}
