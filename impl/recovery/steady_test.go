package recovery

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
)

func TestOpenSegmentDoesNotChange(t *testing.T) {
	for _, size := range []struct{ batches, padding int }{{0, 0}, {100, 0}, {0, 5000}, {100, 3996}, {9000, 256 << 10}} {
		disk := fs.NewDouble()
		before := append(bytes.Repeat([]byte{1}, size.batches), bytes.Repeat([]byte{0x7f}, size.padding)...)
		require.NoError(t, fs.WriteFile(disk, "/0.log", before))
		reader, err := fs.OpenRead(steadyFS{disk}, "/0.log")
		require.NoError(t, err)

		writer, err := disk.Open("/0.log")
		require.NoError(t, err)
		_, err = writer.WriteAt(bytes.Repeat([]byte{2}, 6000), int64(size.batches))
		require.NoError(t, err)

		read, err := io.ReadAll(io.NewSectionReader(reader, 0, 1<<20))
		require.NoError(t, err)
		require.True(t, bytes.Equal(before, read), "%+v", size)
	}
}
