// Package unpack recognizes compression and archives by their first bytes, and decompresses gzip, bzip2 and zstd.
package unpack

import (
	"bufio"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
)

const (
	bufferSize = 64 << 10
	maxWindow  = 128 << 20 // largest zstd window, as with --long=27
)

// ErrWindow is returned for zstd data that would need too much memory.
var ErrWindow = fmt.Errorf("the zstd window is larger than %d MiB (--long=28 and above): compress the file again with --long=27 or without --long", maxWindow>>20)

// unsupported are formats that are recognized, but not read.
var unsupported = []struct{ magic, problem string }{
	{"\xfd7zXZ\x00", "xz compression is not supported: unpack it with unxz, or with tar xf if it is a tar archive"},
	{"\x04\x22\x4d\x18", "lz4 compression is not supported: unpack it with unlz4"},
	{"7z\xbc\xaf\x27\x1c", "7z archives are not supported: unpack it with 7z x"},
	{"Rar!\x1a\x07", "rar archives are not supported: unpack it with unrar x"},
	{"070701", "cpio archives are not supported: unpack it with cpio -id"},
}

// Reader reads decompressed data.
type Reader struct {
	*bufio.Reader
	// Compressed says whether the input is compressed.
	Compressed bool
	zstd       zstdReader
}

// NewReader reads in, and decompresses it if necessary. With isZstd, input that begins like no other compressed
// data is taken for zstd, so that damage at its start is reported as such.
func NewReader(in io.Reader, isZstd bool) (*Reader, error) {
	r := &Reader{Reader: bufio.NewReaderSize(in, bufferSize)}
	var z io.Reader
	var err error
	switch {
	case r.Begins("\x1f\x8b"):
		z, err = gzip.NewReader(r.Reader)
	case r.Begins("BZh"):
		z = bzip2.NewReader(r.Reader)
	case r.Begins("\x28\xb5\x2f\xfd"), isZstd:
		r.zstd.decoder, r.zstd.release = decoders.get()
		z, err = &r.zstd, r.zstd.decoder.Reset(r.Reader)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot decompress the file: %w", err), r.Close())
	}
	if z != nil {
		r.Reader, r.Compressed = bufio.NewReaderSize(z, bufferSize), true
	}
	for _, u := range unsupported {
		if r.Begins(u.magic) {
			return nil, errors.Join(errors.New(u.problem), r.Close())
		}
	}
	return r, nil
}

// Begins reports whether the unread data begins with magic.
func (r *Reader) Begins(magic string) bool {
	head, _ := r.Peek(len(magic)) // Read returns the same error later
	return string(head) == magic
}

// IsZip reports whether the unread data is a zip archive.
func (r *Reader) IsZip() bool { return r.Begins("PK\x03\x04") || r.Begins("PK\x05\x06") }

// IsTar reports whether the unread data is a tar archive.
func (r *Reader) IsTar() bool {
	head, _ := r.Peek(262)
	return len(head) == 262 && string(head[257:]) == "ustar"
}

// Close releases the decompressor. It does not close the input.
func (r *Reader) Close() error {
	if r.zstd.decoder == nil {
		return nil
	}
	r.zstd.decoder = nil
	return r.zstd.release()
}

// zstdReader reads from a decoder until that is released, after which it may serve another file.
type zstdReader struct {
	decoder *zstd.Decoder
	release func() error
}

func (z *zstdReader) Read(b []byte) (int, error) {
	if z.decoder == nil {
		return 0, zstd.ErrDecoderClosed
	}
	n, err := z.decoder.Read(b)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		err = ErrWindow
	}
	return n, err
}
