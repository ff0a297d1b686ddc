package store

// This file has the checksummed file to which a search spills.

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// SpillFile is an append-only file that is read in pieces, whose checksums are kept in memory. Its errors include
// the file name.
type SpillFile struct {
	F    *os.File
	Size int64
}

// Piece is the location and checksum of a part of a SpillFile.
type Piece struct {
	At   int64
	Size uint32
	Sum  uint32
}

func SumOf(b []byte) uint32 { return crc32.Checksum(b, Castagnoli) }

// Write appends b.
func (f *SpillFile) Write(b []byte) error {
	_, err := f.F.WriteAt(b, f.Size)
	if err == nil {
		f.Size += int64(len(b))
	}
	return err
}

// Read returns the bytes of a piece, and verifies its checksum. It reuses dst if dst is large enough.
func (f *SpillFile) Read(dst []byte, p Piece) ([]byte, error) {
	if cap(dst) < int(p.Size) {
		dst = make([]byte, p.Size)
	}
	dst = dst[:p.Size]
	if _, err := f.F.ReadAt(dst, p.At); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, fmt.Errorf("%s: %d bytes at %d: %w", f.F.Name(), p.Size, p.At, err)
	}
	if SumOf(dst) != p.Sum {
		return nil, fmt.Errorf("%s: the %d bytes at %d are damaged", f.F.Name(), p.Size, p.At)
	}
	return dst, nil
}

// Reset empties the file.
func (f *SpillFile) Reset() error {
	if f.Size == 0 {
		return nil
	}
	f.Size = 0
	return f.F.Truncate(0)
}
