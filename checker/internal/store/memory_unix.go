//go:build (linux || darwin) && !race

package store

import (
	"fmt"
	"os"
	"sync"
	"syscall"
)

// AllocWords returns n zeroed words outside the Go heap. The garbage collector then does not account for gigabytes
// of pointer-free data, and the memory can be freed immediately. AllocWords panics with a Fault if the memory is
// not available.
func AllocWords(n int) []uint64 {
	b, err := mapBytes(n*8, syscall.PROT_READ|syscall.PROT_WRITE, 0)
	if err != nil {
		panic(&Fault{fmt.Errorf("map %d bytes of memory: %w", n*8, err)})
	}
	advise(b)
	return wordsOfBytes(b)
}

// spareBytes is the amount of address space (ulimit -v) that is left for the Go runtime, which needs it for thread
// stacks and for 64 MB heap arenas. If the runtime runs out, the process crashes before the checker can report an
// error.
const spareBytes = 192 << 20

func mapBytes(n, protection, flags int) ([]byte, error) {
	flags |= syscall.MAP_ANON | syscall.MAP_PRIVATE
	room, err := syscall.Mmap(-1, 0, n+spareBytes, syscall.PROT_NONE, flags|syscall.MAP_NORESERVE)
	if err != nil {
		return nil, err
	}
	_ = syscall.Munmap(room)
	return syscall.Mmap(-1, 0, n, protection, flags)
}

func FreeWords(w []uint64) {
	if len(w) > 0 {
		_ = syscall.Munmap(BytesOfWords(w))
	}
}

// Region is an array of words that can grow without moving. It reserves a very large address range, and commits
// memory as it grows. If the range is full or the address space is limited, it grows by moving.
type Region struct {
	reserved []byte
	usable   int // the number of committed bytes in reserved
}

const reserveBytes = 1 << 40

// addressLimited reports whether the address space is limited, so that a large reservation could starve other
// allocations.
var addressLimited = sync.OnceValue(func() bool {
	var l syscall.Rlimit
	return syscall.Getrlimit(syscall.RLIMIT_AS, &l) == nil && l.Cur < 64*reserveBytes
})

// Extend grows the region to n words. It keeps the contents and zeroes the new words.
func (r *Region) Extend(n int) ([]uint64, error) {
	page := os.Getpagesize()
	need := (n*8 + page - 1) / page * page
	if need > len(r.reserved) {
		if err := r.reserve(need); err != nil {
			return nil, err
		}
	}
	if need > r.usable {
		more := r.reserved[r.usable:need]
		if err := syscall.Mprotect(more, syscall.PROT_READ|syscall.PROT_WRITE); err != nil {
			return nil, fmt.Errorf("commit %d bytes of memory: %w", len(more), err)
		}
		r.usable = need
		advise(r.reserved[:need])
	}
	return wordsOfBytes(r.reserved[:n*8]), nil
}

// reserve maps a range of at least need bytes and moves the contents to it.
func (r *Region) reserve(need int) error {
	size := max(reserveBytes, need)
	if addressLimited() {
		size = need
	}
	for ; ; size = max(size/4, need) {
		b, err := mapBytes(size, syscall.PROT_NONE, syscall.MAP_NORESERVE)
		if err != nil && size > need {
			continue
		}
		if err != nil {
			return fmt.Errorf("reserve %d bytes of memory: %w", size, err)
		}
		old := *r
		*r = Region{reserved: b}
		if old.usable > 0 {
			if _, err := r.Extend(old.usable / 8); err != nil {
				return err
			}
			copy(r.reserved, old.reserved[:old.usable])
		}
		old.Free()
		return nil
	}
}

func (r *Region) Free() {
	if r.reserved != nil {
		_ = syscall.Munmap(r.reserved)
	}
	*r = Region{}
}
