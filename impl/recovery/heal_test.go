package recovery

import (
	"bytes"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
)

func TestMissingRanges(t *testing.T) {
	type spans = []copies.Span
	theirs := spans{{Base: 10, End: 20, Epoch: 1}, {Base: 20, End: 30, Epoch: 3}}
	for name, c := range map[string]struct {
		own, want spans
		from      int64
	}{
		"nothing": {own: theirs},
		"a hole":  {own: spans{{Base: 0, End: 14, Epoch: 1}, {Base: 16, End: 20, Epoch: 1}, theirs[1]}, want: spans{{Base: 13, End: 17}}},
		"a tail of another epoch": {
			own: spans{{Base: 0, End: 20, Epoch: 1}, {Base: 20, End: 40, Epoch: 2}}, want: spans{{Base: 19, End: 30}},
		},
		"after a snapshot":            {from: 25, want: spans{{Base: 24, End: 30}}},
		"an epoch after the snapshot": {own: theirs[1:], from: 20},
	} {
		require.Equal(t, c.want, missing(theirs, c.own, c.from), name)
	}
}

// badBlock fails every read that touches the second block of a file.
type badBlock struct {
	fs.File
	content []byte
}

func (f badBlock) ReadAt(b []byte, at int64) (int, error) {
	if at < 8192 && at+int64(len(b)) > 4096 {
		return 0, &os.PathError{Op: "read", Path: "file", Err: syscall.EIO}
	}
	return bytes.NewReader(f.content).ReadAt(b, at)
}

func TestUnreadableBlockIsAHole(t *testing.T) {
	content, read := bytes.Repeat([]byte{1}, 10_000), make([]byte, 12_000)
	n, err := copies.TolerantFile{File: badBlock{content: content}}.ReadAt(read, 100)
	require.ErrorIs(t, err, io.EOF)
	want := bytes.Clone(content)
	copy(want[4096:], bytes.Repeat([]byte{0xff}, 4096))
	require.Equal(t, want[100:], read[:n])
}
