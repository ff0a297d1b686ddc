package log

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

// A batch may begin in the last byte of a sector. If a power failure loses only that sector, its checksum still holds.
func TestUnwrittenFirstByteIsATornWrite(t *testing.T) {
	var b Builder
	b.Reset(89, 1, 0)
	b.Add([]byte("a"))
	batch := b.Batch()
	batch[0] = 1
	require.True(t, isWhole(batch, fs.SectorSize-1, 89), "a flipped bit")
	batch[0] = padByte
	require.False(t, isWhole(batch, fs.SectorSize-1, 89))

	clear(batch[:posLength]) // as in a segment without padding
	require.False(t, isWhole(batch, fs.SectorSize-posLength-2, 89))
	require.True(t, isWhole(batch, 0, 89), "the rest of that sector was written")
}
