package mapped

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"runtime/debug"
)

const (
	// Head is the number of bytes at the start of a file that stay mapped. They hold its header fields.
	Head = 4096
	// window is the minimum size of the mapped window.
	window = 1 << 18
)

// File is a file with a mapped header, and a mapped window that moves forward. It is not safe for concurrent use.
//
//	f.Store(record, end, 8, newEnd)
//
// stores the record first and the new end afterwards. A process that is killed in between leaves some or all of the
// record, and the old end.
type File struct {
	f    *os.File
	size int64
	head []byte // nil if the file uses writes instead of a mapping
	win  []byte // mapped at position at, nil before the first Store
	at   int64
}

// Open opens a file for reading and writing, extends it to at least Head bytes, and maps those. flag and perm are
// as for [os.OpenFile].
func Open(path string, flag int, perm os.FileMode) (*File, error) {
	f, err := os.OpenFile(path, flag|os.O_RDWR, perm)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && info.Size() < Head {
		err = f.Truncate(Head)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	m := &File{f: f, size: max(Head, info.Size())}
	if m.head, err = mapFile(f, 0, Head); err != nil {
		m.head = nil
	}
	return m, nil
}

// ReadAt reads from the file, as [os.File.ReadAt].
func (m *File) ReadAt(b []byte, pos int64) (int, error) { return m.f.ReadAt(b, pos) }

// Size returns the file's size, which may exceed the stored bytes.
func (m *File) Size() int64 { return m.size }

// Store writes b at pos, and then v at offset head of the header, which must be a multiple of 8. v is written
// atomically, in little-endian order. It returns an error if the file cannot grow, or if another process truncated
// it.
func (m *File) Store(b []byte, pos int64, head int, v uint64) error {
	if err := m.reach(pos, len(b)); err != nil {
		return err
	}
	if m.head == nil {
		return m.write(b, pos, head, v)
	}
	return m.guarded(b, pos, head, v)
}

// Replace is like Store, but overwrites existing bytes. The header field is 0 while it does so.
func (m *File) Replace(b []byte, pos int64, head int, v uint64) error {
	if err := m.Store(nil, pos, head, 0); err != nil {
		return err
	}
	return m.Store(b, pos, head, v)
}

// write implements Store for a file that is not mapped.
func (m *File) write(b []byte, pos int64, head int, v uint64) error {
	if _, err := m.f.WriteAt(b, pos); err != nil {
		return err
	}
	var number [8]byte
	binary.LittleEndian.PutUint64(number[:], v)
	_, err := m.f.WriteAt(number[:], int64(head))
	return err
}

// guarded implements Store for mapped bytes. A page fault from a full disk or a truncated file becomes an error,
// and does not kill the process.
func (m *File) guarded(b []byte, pos int64, head int, v uint64) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = &os.PathError{Op: "store", Path: m.f.Name(), Err: fmt.Errorf("the file was truncated, or its disk is full: %v", p)}
		}
	}()
	copy(m.win[pos-m.at:], b)
	var number [8]byte
	binary.LittleEndian.PutUint64(number[:], v)
	put(m.head[head:head+8:head+8], binary.NativeEndian.Uint64(number[:]))
	return nil
}

// put performs a single store, which the compiler does not move before earlier stores. A slower atomic store is not
// needed: no other processor reads the value, and a killed process has completed its stores in order.
//
//go:noinline
func put(at []byte, v uint64) { binary.NativeEndian.PutUint64(at, v) }

// reach moves the window to cover n bytes at pos.
func (m *File) reach(pos int64, n int) error {
	if m.head == nil || pos >= m.at && pos+int64(n) <= m.at+int64(len(m.win)) {
		return nil
	}
	if err := m.unmap(&m.win); err != nil {
		return err
	}
	page := int64(os.Getpagesize())
	m.at = pos &^ (page - 1)
	size := (max(window, pos-m.at+int64(n)) + page - 1) &^ (page - 1)
	if m.at+size > m.size {
		// Writing zeros allocates many pages at once, which is four times as fast as faulting them in after
		// Truncate. It also reports a full disk as an error.
		if _, err := m.f.WriteAt(make([]byte, m.at+size-m.size), m.size); err != nil {
			return err
		}
		m.size = m.at + size
	}
	win, err := mapFile(m.f, m.at, int(size))
	if err != nil {
		return &os.PathError{Op: "mmap", Path: m.f.Name(), Err: err}
	}
	m.win = win
	return nil
}

func (m *File) unmap(b *[]byte) error {
	old := *b
	*b = nil
	if old == nil {
		return nil
	}
	if err := unmapFile(old); err != nil {
		return &os.PathError{Op: "munmap", Path: m.f.Name(), Err: err}
	}
	return nil
}

// Close truncates the file to size bytes, and closes it.
func (m *File) Close(size int64) error {
	err := cmp.Or(m.unmap(&m.win), m.unmap(&m.head))
	if err == nil {
		err = m.f.Truncate(size)
	}
	return cmp.Or(err, m.f.Close())
}
