package ndjson

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// A decoder that was used in a bubble works outside it, also if more files were open than the pool has decoders.
func TestDecodersAfterBubble(t *testing.T) {
	encoder, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	packed := encoder.EncodeAll([]byte("{}\n"), nil)
	readAtOnce := func(t *testing.T) {
		for range 40 {
			var l Lines
			text, err := l.text(bytes.NewReader(packed))
			require.NoError(t, err)
			content, err := io.ReadAll(text)
			require.NoError(t, err)
			require.Equal(t, "{}\n", string(content))
			defer func() { require.NoError(t, l.Close()) }()
		}
	}
	synctest.Test(t, readAtOnce)
	readAtOnce(t)
}
