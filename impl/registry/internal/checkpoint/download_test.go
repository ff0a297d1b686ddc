package checkpoint

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// An image is decompressed before its digest is verified, so the output is limited to the committed size.
func TestExpandAtMost(t *testing.T) {
	z, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	image := z.EncodeAll(make([]byte, 1<<20), nil)
	to := filepath.Join(t.TempDir(), "db")
	require.NoError(t, expand(bytes.NewReader(image), to, 1<<20, 0))
	require.ErrorIs(t, expand(bytes.NewReader(image), to, 1<<20-1, 0), errTooLong)
	info, err := os.Stat(to)
	require.NoError(t, err)
	require.Less(t, info.Size(), int64(1<<20))
}
