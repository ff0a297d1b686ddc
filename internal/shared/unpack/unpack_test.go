package unpack

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

func zipped(t *testing.T, text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := io.WriteString(z, text)
	require.NoError(t, err)
	require.NoError(t, z.Close())
	return b.String()
}

func TestFormats(t *testing.T) {
	const text = "text\n"
	const bzipped = "\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\xc0\x6f\xe0\x65\x00\x00\x01\xc1\x80\x00\x10\x02\x00\x04\x40\x20\x00\x21\x8c\x83\x34\xd0\x88\xf1\x77\x24\x53\x85\x09\x0c\x06\xfe\x06\x50"
	for _, data := range []string{text, zipped(t, text), bzipped, string(zstd.EncodeTo(nil, []byte(text)))} {
		r, err := NewReader(strings.NewReader(data), false)
		require.NoError(t, err)
		require.Equal(t, data != text, r.Compressed)
		read, err := io.ReadAll(r)
		require.NoError(t, err)
		require.Equal(t, text, string(read))
		require.NoError(t, r.Close())
		require.NoError(t, r.Close())
	}
	for _, u := range unsupported {
		for _, data := range []string{u.magic, zipped(t, u.magic)} {
			_, err := NewReader(strings.NewReader(data), false)
			require.EqualError(t, err, u.problem)
		}
	}
}
