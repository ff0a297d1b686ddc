package recovery

import (
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
)

// A running node writes its next batches over the padding at the end of its last segment. A reader that finds padding,
// and then a batch in the same place or behind it, would take that for damage.
//
// Invariant: each read of an open segment returns the same bytes, unless the node truncates it.

// steadyFS is a file system for reading the log of a node that may be running.
type steadyFS struct{ fs.FS }

// OpenRead opens a segment as it is now.
func (s steadyFS) OpenRead(name string) (fs.File, error) {
	f, err := fs.OpenRead(s.FS, name)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return steady(f), nil
}

// steadyFile has a fixed size, and a copy of the bytes that the node may still overwrite.
type steadyFile struct {
	fs.File
	tailAt int64
	tail   []byte
}

// steady copies pages from the end of a file, until one has more than padding. The node writes in ascending order, so
// all bytes before that page are final. If a read fails, the caller gets the plain file, and meets that error itself.
func steady(f fs.File) fs.File {
	const page, maxPadding = 4 << 10, 1 << 20
	size, err := f.Size()
	if err != nil {
		return f
	}
	var pages [][]byte
	at := size
	for isPadding := true; isPadding && at > max(0, size-maxPadding); {
		b := make([]byte, min(at, page))
		at -= int64(len(b))
		if n, _ := f.ReadAt(b, at); n < len(b) {
			return f
		}
		pages, isPadding = append(pages, b), log.IsPadding(b)
	}
	slices.Reverse(pages)
	return steadyFile{f, at, slices.Concat(pages...)}
}

func (f steadyFile) Size() (int64, error) { return f.tailAt + int64(len(f.tail)), nil }

func (f steadyFile) ReadAt(b []byte, at int64) (n int, err error) {
	if final := min(int64(len(b)), f.tailAt-at); final > 0 {
		if n, err = f.File.ReadAt(b[:final], at); int64(n) < final {
			return n, err
		}
	}
	if from := at + int64(n) - f.tailAt; from >= 0 && from < int64(len(f.tail)) {
		n += copy(b[n:], f.tail[from:])
	}
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}
