package store

// This file has an array that grows while others read it.

import (
	"bytes"
	"fmt"
	"sync/atomic"
	"unsafe"
)

const (
	pageBits = 10
	pageLen  = 1 << pageBits
	maxPages = 1 << 14
	maxIDs   = pageLen*maxPages - 1
)

// Pages is an array that grows without moving. An entry can be read without a lock, since it is written before its
// id is published.
type Pages[T any] struct {
	page [maxPages]*[pageLen]T
}

func (p *Pages[T]) At(id uint32) *T { return &p.page[id>>pageBits%maxPages][id%pageLen] }

// Grow makes room for id and returns its entry. The caller must hold the lock that serializes writers.
func (p *Pages[T]) Grow(id uint32) *T {
	if p.page[id>>pageBits] == nil {
		p.page[id>>pageBits] = new([pageLen]T)
	}
	return p.At(id)
}

// Interner numbers distinct values of one size, starting at 1. It stores values as bytes, which the garbage
// collector does not scan. Lookups take no lock, but the caller of Put must hold one.
type Interner struct {
	pages        [maxPages]unsafe.Pointer
	size, stride uintptr
	Hashes       Pages[uint64]
	index        atomic.Pointer[[]uint32] // open addressing; 0 marks a free slot
	N            uint32
}

// NewInterner returns an interner for values of size bytes.
func NewInterner(size uintptr) *Interner {
	t := &Interner{size: size, stride: max(8, (size+7)&^7)}
	index := make([]uint32, 1<<8)
	t.index.Store(&index)
	return t
}

// At returns the address of a value. The address never changes.
func (t *Interner) At(id uint32) unsafe.Pointer {
	return unsafe.Add(t.pages[id>>pageBits%maxPages], uintptr(id%pageLen)*t.stride)
}

// Bytes returns the bytes of a value.
func (t *Interner) Bytes(id uint32) []byte { return unsafe.Slice((*byte)(t.At(id)), t.size) }

// Find returns the id of a value with hash h, or 0.
func (t *Interner) Find(h uint64, x []byte) uint32 {
	index := *t.index.Load()
	mask := uint64(len(index) - 1)
	for i := h & mask; ; i = (i + 1) & mask {
		id := atomic.LoadUint32(&index[i])
		if id == 0 {
			return 0
		}
		if *t.Hashes.At(id) == h && bytes.Equal(t.Bytes(id), x) {
			return id
		}
	}
}

// Intern returns the id of a value with hash h, and adds the value if it is new.
func (t *Interner) Intern(h uint64, x []byte) uint32 {
	if id := t.Find(h, x); id != 0 {
		return id
	}
	return t.Put(h, x)
}

// CheckRoom panics unless n more values fit.
func (t *Interner) CheckRoom(n int) {
	if int(t.N)+n > maxIDs {
		panic(fmt.Errorf("checker: more than %d distinct values of one component", maxIDs))
	}
}

// Put adds a value that is not yet interned, and returns its id.
func (t *Interner) Put(h uint64, x []byte) uint32 {
	t.CheckRoom(1)
	id := t.N + 1
	if page := &t.pages[id>>pageBits]; *page == nil {
		*page = unsafe.Pointer(&make([]uint64, pageLen*t.stride/8)[0])
	}
	copy(t.Bytes(id), x)
	*t.Hashes.Grow(id) = h
	t.N = id
	index := *t.index.Load()
	if 2*int(id) > len(index) {
		larger := make([]uint32, 2*len(index))
		for k := uint32(1); k < id; k++ {
			place(larger, *t.Hashes.At(k), k)
		}
		place(larger, h, id)
		t.index.Store(&larger)
		return id
	}
	place(index, h, id)
	return id
}

func place(index []uint32, h uint64, id uint32) {
	mask := uint64(len(index) - 1)
	i := h & mask
	for index[i] != 0 {
		i = (i + 1) & mask
	}
	atomic.StoreUint32(&index[i], id)
}
