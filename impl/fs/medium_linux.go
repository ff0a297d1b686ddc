package fs

import "golang.org/x/sys/unix"

// Uncache implements the optional method of [Uncache]. It is only advice, so errors are ignored.
func (f osFile) Uncache(from, size int64) {
	if raw, err := f.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { unix.Fadvise(int(fd), from, size, unix.FADV_DONTNEED) })
	}
}
