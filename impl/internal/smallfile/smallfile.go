// Package smallfile reads and writes the small files beside a log, and protects their content by a checksum.
//
// The checksum is a last line of white space: one tab or space for each bit of a CRC-32C. Releases that do not know it
// skip it when they read a number or JSON, and drop it when they write the file. So it is never stale.
//
// Reads come from the device, so that they find its damage. Errors never quote a damaged file: after a misdirected write,
// it may hold another file's secrets.
package smallfile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"
	"strconv"

	"github.com/quorate/quorate/impl/fs"
)

// SealSize is the number of bytes that [Seal] adds.
const SealSize = 32 + 1

// ErrDamaged means that a file's content is invalid.
var ErrDamaged = errors.New("the file is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal returns content followed by its checksum.
func Seal(content []byte) []byte {
	sealed := append(make([]byte, 0, len(content)+SealSize), content...)
	sum := crc32.Checksum(content, castagnoli)
	for bit := range 32 {
		sealed = append(sealed, " \t"[sum>>bit&1])
	}
	return append(sealed, '\n')
}

// Unseal returns the content of a file without its checksum, and reports whether it had one. The error is [ErrDamaged] if
// the checksum does not match.
func Unseal(file []byte) (content []byte, sealed bool, err error) {
	at := len(file) - SealSize
	if at < 0 || string(bytes.TrimLeft(file[at:], " \t")) != "\n" {
		return file, false, nil
	}
	if !bytes.Equal(Seal(file[:at]), file) {
		return nil, true, fmt.Errorf("%w: its checksum does not match", ErrDamaged)
	}
	return file[:at], true, nil
}

// Read returns the content of a file that always has a checksum. A file that the disk cannot read is damaged too.
func Read(fsys fs.FS, name string) ([]byte, error) {
	content, sealed, err := read(fsys, name)
	if err == nil && !sealed {
		return nil, fmt.Errorf("%s: %w: it has no checksum", name, ErrDamaged)
	}
	return content, err
}

func read(fsys fs.FS, name string) (content []byte, sealed bool, err error) {
	file, err := fs.ReadUncached(fsys, name)
	if fs.IsUnreadable(err) {
		return nil, false, fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if err != nil {
		return nil, false, err
	}
	if content, sealed, err = Unseal(file); err != nil {
		return nil, sealed, fmt.Errorf("%s: %w", name, err)
	}
	return content, sealed, nil
}

// Number returns the content of a file that holds a number.
func Number(n int64) []byte { return Seal(fmt.Appendln(nil, n)) }

// ReadNumber reads a file that holds a number from 0 up, and reports whether it had a checksum.
func ReadNumber(fsys fs.FS, name string) (n int64, sealed bool, err error) {
	content, sealed, err := read(fsys, name)
	if err != nil {
		return 0, false, err
	}
	text := bytes.TrimSpace(content)
	if n, err = strconv.ParseInt(string(text), 10, 64); err != nil || n < 0 {
		return 0, false, fmt.Errorf("%s: %w: its %d bytes are not a valid number", name, ErrDamaged, len(content))
	}
	return n, sealed, nil
}

// Overwrite durably replaces a file. If the length stays the same, it writes in place, which is atomic within one sector.
// Unlike a rename, that needs no commit of the file system's journal, for which flushes of the log would wait.
func Overwrite(fsys fs.FS, name string, content []byte) error {
	f, err := fsys.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return Replace(fsys, name, content)
	} else if err != nil {
		return err
	}
	defer f.Close()
	if size, err := f.Size(); err != nil {
		return fs.About("read", name, err)
	} else if size != int64(len(content)) {
		return Replace(fsys, name, content)
	}
	if _, err := f.WriteAt(content, 0); err != nil {
		return fs.About("write", name, err)
	}
	if err := f.Sync(); err != nil {
		return fs.About("flush", name, err)
	}
	return nil
}

// Replace durably replaces a file by a new one.
func Replace(fsys fs.FS, name string, content []byte) error { return fs.WriteFile(fsys, name, content) }

// Restore replaces a file unless it has the given content, and reports whether it did.
func Restore(fsys fs.FS, name string, content []byte) (restored bool, err error) {
	have, err := ReadIfIntact(fsys, name)
	if err != nil || bytes.Equal(have, content) {
		return false, err
	}
	return true, Replace(fsys, name, content)
}

// ReadIfIntact returns the bytes of a file, or nil if it is missing or the disk cannot read it.
func ReadIfIntact(fsys fs.FS, name string) ([]byte, error) {
	b, err := fs.ReadUncached(fsys, name)
	if errors.Is(err, fs.ErrNotExist) || fs.IsUnreadable(err) {
		return nil, nil
	}
	return b, err
}

// RetryOnce repeats a read whose error says nothing about its file ([fs.IsInconclusive]). It is for files without which the
// caller goes on, so that one failed call does not decide that.
func RetryOnce(read func() error) (err error) {
	for range 2 {
		if err = read(); !fs.IsInconclusive(err) {
			break
		}
	}
	return err
}

// OneBitApart reports whether two files differ in exactly one bit.
func OneBitApart(a, b []byte) bool { return bits.OnesCount8(onlyDifference(a, b)) == 1 }

// OneByteApart reports whether two files differ in exactly one byte.
func OneByteApart(a, b []byte) bool { return onlyDifference(a, b) != 0 }

// onlyDifference returns the differing bits of two files if those are in one byte, and otherwise 0.
func onlyDifference(a, b []byte) (difference byte) {
	if len(a) != len(b) {
		return 0
	}
	for i := range a {
		if a[i] != b[i] && difference != 0 {
			return 0
		}
		difference |= a[i] ^ b[i]
	}
	return difference
}
