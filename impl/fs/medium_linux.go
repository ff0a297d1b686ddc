package fs

import (
	"errors"
	"io"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// directAlignment is a multiple of the alignment that O_DIRECT needs for the buffer, the position and the length.
const directAlignment = 4096

// OpenUncached implements the optional method of [OpenUncached]. On a file system without direct reads, such as an older
// tmpfs, it drops the file from the cache instead.
func (OS) OpenUncached(name string) (File, error) {
	f, err := os.OpenFile(name, os.O_RDONLY|unix.O_DIRECT, 0)
	if errors.Is(err, unix.EINVAL) {
		return openEvicted(name)
	} else if err != nil {
		return nil, err
	}
	return &directFile{osFile: osFile{f}}, nil
}

func openEvicted(name string) (File, error) {
	f, err := openOS(name, os.O_RDONLY)
	if err == nil {
		Uncache(f, 0, 0)
	}
	return f, err
}

// directFile is a file that is open with O_DIRECT. It is not safe for concurrent use.
type directFile struct {
	osFile
	buffer []byte // aligned
}

func (f *directFile) ReadAt(b []byte, at int64) (int, error) {
	skipped := int(at % directAlignment)
	blocks := f.alignedBuffer(skipped + len(b))
	// os.File would continue a short read at an unaligned position.
	got, err := unix.Pread(int(f.Fd()), blocks, at-int64(skipped))
	if err == unix.EINVAL || err == unix.EINTR { // the former from a device with larger blocks
		return f.readEvicted(b, at)
	} else if err != nil {
		return 0, &os.PathError{Op: "read", Path: f.Name(), Err: err}
	}
	n := copy(b, blocks[min(skipped, got):got])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *directFile) readEvicted(b []byte, at int64) (int, error) {
	cached, err := openEvicted(f.Name())
	if err != nil {
		return 0, err
	}
	defer cached.Close()
	return cached.ReadAt(b, at)
}

// alignedBuffer returns an aligned buffer of whole blocks, with at least size bytes.
func (f *directFile) alignedBuffer(size int) []byte {
	size += -size & (directAlignment - 1)
	if len(f.buffer) < size {
		memory := make([]byte, size+directAlignment)
		padding := -uintptr(unsafe.Pointer(&memory[0])) & (directAlignment - 1)
		f.buffer = memory[padding:]
	}
	return f.buffer[:size]
}

// Uncache implements the optional method of [Uncache]. It is only advice, so errors are ignored.
func (f osFile) Uncache(from, size int64) {
	if raw, err := f.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { unix.Fadvise(int(fd), from, size, unix.FADV_DONTNEED) })
	}
}
