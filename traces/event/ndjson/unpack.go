package ndjson

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"
)

// Limits for compressed files. Output beyond MostUnpacked is refused if it exceeds MostRatio times the input so
// far. Recorded runs have ratios from 10 to 160.
const (
	MostUnpacked = 32 << 20
	MostRatio    = 250
	maxWindow    = 128 << 20 // largest zstd window, as with --long=27
)

var (
	errTooDense = fmt.Errorf("the file expands to more than %d MiB and more than %d times its size, which is unlikely for a recording: if it is one, unpack it first", MostUnpacked>>20, MostRatio)
	errWindow   = fmt.Errorf("the zstd window is larger than %d MiB (--long=28 and above): compress the file again with --long=27 or without --long", maxWindow>>20)
)

// expanding counts the input and output of a decompressor.
type expanding struct {
	packed, unpacked io.Reader
	in, out          int64
}

// Read reads the decompressed output.
func (e *expanding) Read(b []byte) (int, error) {
	if e.unpacked == nil {
		return 0, zstd.ErrDecoderClosed
	}
	n, err := e.unpacked.Read(b)
	e.out += int64(n)
	if e.out > MostUnpacked && e.out/MostRatio > e.in {
		return 0, errTooDense
	}
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		err = errWindow
	}
	return n, err
}

// countingInput counts the bytes that the decompressor reads.
type countingInput struct{ *expanding }

func (t countingInput) Read(b []byte) (int, error) {
	n, err := t.packed.Read(b)
	t.in += int64(n)
	return n, err
}

// others lists unsupported formats by their first bytes, with the tool that unpacks each.
var others = []struct{ magic, what string }{
	{"\xfd7zXZ\x00", "xz compression is not supported: unpack it with unxz"},
	{"PK\x03\x04", "zip archives are not supported: unpack it with unzip"},
	{"\x04\x22\x4d\x18", "lz4 compression is not supported: unpack it with unlz4"},
	{"SQLite format", "a database"},
}

// text returns a file's content as UTF-8, without a byte order mark. It detects gzip (RFC 1952, 2.3.1), bzip2, zstd
// and UTF-16 from the first bytes.
func (l *Lines) text(r io.Reader) (io.Reader, error) {
	in := bufio.NewReaderSize(r, 1<<16)
	head, _ := in.Peek(512) // a later read returns the error again
	is := func(magic string) bool { return strings.HasPrefix(string(head), magic) }
	x := &expanding{packed: in}
	var err error
	switch {
	case is("\x1f\x8b"):
		x.unpacked, err = gzip.NewReader(countingInput{x})
	case is("BZh"):
		x.unpacked = bzip2.NewReader(countingInput{x})
	case is("\x28\xb5\x2f\xfd"), strings.HasSuffix(l.name, ".zst"):
		err = l.unpackZstd(x)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decompress the file: %w", err)
	}
	l.compressed = x.unpacked != nil
	if l.compressed {
		in = bufio.NewReaderSize(x, 1<<16)
		head, _ = in.Peek(512)
	}
	for _, o := range others {
		if is(o.magic) {
			return nil, errors.New(o.what)
		}
	}
	switch {
	case len(head) >= 262 && string(head[257:262]) == "ustar":
		return nil, errors.New("tar archives are not supported: unpack it, and pass its directory")
	case is("\xff\xfe"), is("\xfe\xff"):
		low := int(^head[0] & 1)
		in.Discard(2) // never fails after Peek
		return &wide{in: in, low: low}, nil
	case is("\ufeff"):
		l.next = 3
		in.Discard(3)
	}
	return ended(in), nil
}

// unpackZstd gives x a decoder until the file is closed.
func (l *Lines) unpackZstd(x *expanding) error {
	z, release := decoders.get()
	x.unpacked = z
	l.close = append(l.close, func() error {
		x.unpacked = nil
		return release()
	})
	return z.Reset(countingInput{x})
}

// ended converts lines that end in carriage returns to lines that end in newlines.
func ended(in *bufio.Reader) io.Reader {
	if head, _ := in.Peek(1 << 16); bytes.IndexByte(head, '\n') >= 0 || bytes.IndexByte(head, '\r') < 0 {
		return in
	}
	return returns{in}
}

type returns struct{ in io.Reader }

func (r returns) Read(b []byte) (int, error) {
	n, err := r.in.Read(b)
	for i := range b[:n] {
		if b[i] == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

// wide converts UTF-16, which PowerShell writes for `kubectl logs > FILE`, to UTF-8.
type wide struct {
	in   *bufio.Reader
	low  int // the index of a code unit's low byte
	rest []byte
}

func (w *wide) Read(b []byte) (int, error) {
	for len(w.rest) == 0 {
		units := make([]uint16, 0, 1<<12)
		for len(units) < cap(units)-1 || units[len(units)-1]>>10 == 0xd800>>10 && len(units) < cap(units) {
			var unit [2]byte
			if _, err := io.ReadFull(w.in, unit[:]); err != nil {
				if len(units) == 0 {
					return 0, err
				}
				break
			}
			units = append(units, uint16(unit[1-w.low])<<8|uint16(unit[w.low]))
		}
		w.rest = []byte(string(utf16.Decode(units)))
	}
	n := copy(b, w.rest)
	w.rest = w.rest[n:]
	return n, nil
}
