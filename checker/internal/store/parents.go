package store

// This file stores how each state was first reached, from which a counterexample is rebuilt.

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"
	"slices"
)

// ParentLog stores the ref of every state that one worker discovered. A worker expands the states of a chunk in
// ordinal order, so the parent of a ref is usually close to the parent of the previous ref. Such a ref takes one
// byte.
//
// The log is stored in pages. If File is set, all pages except the last are on disk.
type ParentLog struct {
	Used   uint64 // the number of refs
	size   int64  // the number of bytes
	blocks []int64
	parent Ordinal // the parent of the last ref
	page   []byte  // the filled part of the last page
	closed []Piece // the earlier pages
	full   [][]byte
	File   *SpillFile // nil if the pages are in memory
}

const (
	logPage  = 1 << 16 // bytes per page
	logBlock = 256     // refs per block; each block can be decoded independently

	// A ref starts with a byte that holds its edge and, in the low bits, the distance from the previous ref's
	// parent. The maximum value in either field means that a varint follows.
	stepBits    = 3
	farStep     = 1<<stepBits - 1
	farEdge     = 1<<(8-stepBits) - 1
	maxRefBytes = 1 + 2*binary.MaxVarintLen64
)

func (l *ParentLog) Add(r Ref) {
	if l.Used%logBlock == 0 {
		l.blocks = append(l.blocks, l.size)
		l.parent = 0
	}
	l.Used++
	step, edge := uint64(r.Parent()-l.parent), r.Edge()
	l.parent = r.Parent()
	if len(l.page)+maxRefBytes > cap(l.page) {
		l.newPage()
	}
	n := len(l.page)
	if step < farStep && edge < farEdge {
		l.page = append(l.page, byte(edge<<stepBits)|byte(step))
	} else {
		l.page = appendFar(l.page, step, edge)
	}
	l.size += int64(len(l.page) - n)
}

// AddSome adds the refs that mask selects.
func (l *ParentLog) AddSome(refs []Ref, mask uint64) {
	// This fast path writes one-byte refs, and keeps the log's fields in registers.
	for mask != 0 {
		page, parent, n := l.page[len(l.page):cap(l.page)], l.parent, 0
		for most := min(len(page)-maxRefBytes, int(-l.Used%logBlock)); mask != 0 && n < most; mask &= mask - 1 {
			r := refs[bits.TrailingZeros64(mask)]
			step := uint64(r.parent - parent)
			if step >= farStep || r.edge >= farEdge {
				break
			}
			page[n], parent = byte(r.edge<<stepBits)|byte(step), r.parent
			n++
		}
		l.page, l.parent, l.size, l.Used = l.page[:len(l.page)+n], parent, l.size+int64(n), l.Used+uint64(n)
		if mask != 0 {
			l.Add(refs[bits.TrailingZeros64(mask)])
			mask &= mask - 1
		}
	}
}

func appendFar(b []byte, step uint64, edge uint32) []byte {
	head := byte(min(edge, farEdge)<<stepBits) | byte(min(step, farStep))
	b = append(b, head)
	if step >= farStep {
		b = binary.AppendVarint(b, int64(step))
	}
	if edge >= farEdge {
		b = binary.AppendUvarint(b, uint64(edge))
	}
	return b
}

// newPage closes the current page and starts a new page.
func (l *ParentLog) newPage() {
	if l.page != nil {
		l.closed = append(l.closed, Piece{l.size - int64(len(l.page)), uint32(len(l.page)), SumOf(l.page)})
		if l.File != nil {
			if err := l.File.Write(l.page); err != nil {
				panic(&Fault{err})
			}
			l.page = l.page[:0]
			return
		}
		l.full = append(l.full, l.page)
	}
	l.page = BytesOfWords(AllocWords(logPage / 8))[:0]
}

// At returns the ref of the state with the given index.
func (l *ParentLog) At(index uint64) (Ref, error) {
	block := int(index / logBlock)
	end := l.size
	if block+1 < len(l.blocks) {
		end = l.blocks[block+1]
	}
	b, err := l.read(l.blocks[block], end)
	if err != nil {
		return Ref{}, err
	}
	parent := Ordinal(0)
	for i := uint64(0); ; i++ {
		step, edge, n := refAt(b)
		if n == 0 {
			return Ref{}, fmt.Errorf("the parent log is damaged at byte %d", end-int64(len(b)))
		}
		b = b[n:]
		parent += Ordinal(step)
		if i == index%logBlock {
			return MakeRef(parent, edge), nil
		}
	}
}

// refAt decodes the ref at the start of b. n is its length in bytes, or 0 if b is empty or malformed.
func refAt(b []byte) (step uint64, edge uint32, n int) {
	if len(b) == 0 {
		return 0, 0, 0
	}
	step, edge, n = uint64(b[0]&farStep), uint32(b[0]>>stepBits), 1
	if step == farStep {
		v, k := binary.Varint(b[n:])
		if k <= 0 {
			return 0, 0, 0
		}
		step, n = uint64(v), n+k
	}
	if edge == farEdge {
		v, k := binary.Uvarint(b[n:])
		if k <= 0 || v > MaxEdge {
			return 0, 0, 0
		}
		edge, n = uint32(v), n+k
	}
	return step, edge, n
}

// read returns the bytes between two offsets of the log.
func (l *ParentLog) read(from, to int64) ([]byte, error) {
	b := make([]byte, 0, to-from)
	take := func(page []byte, at int64) {
		if end := at + int64(len(page)); at < to && end > from {
			b = append(b, page[max(from-at, 0):min(to-at, int64(len(page)))]...)
		}
	}
	first, _ := slices.BinarySearchFunc(l.closed, from, func(p Piece, from int64) int {
		return cmp.Compare(p.At+int64(p.Size), from+1)
	})
	for i := first; i < len(l.closed) && l.closed[i].At < to; i++ {
		page, err := l.closedPage(i, nil)
		if err != nil {
			return nil, err
		}
		take(page, l.closed[i].At)
	}
	take(l.page, l.size-int64(len(l.page)))
	return b, nil
}

// closedPage returns page i, which must not be the last page. A page on disk is read into dst.
func (l *ParentLog) closedPage(i int, dst []byte) ([]byte, error) {
	if l.File == nil {
		return l.full[i], nil
	}
	return l.File.Read(dst, l.closed[i])
}

// Bytes returns the memory that the log uses.
func (l *ParentLog) Bytes() uint64 {
	n := uint64(cap(l.page) + 8*cap(l.blocks) + 16*cap(l.closed))
	for _, p := range l.full {
		n += uint64(cap(p))
	}
	return n
}

func (l *ParentLog) Free() {
	for _, p := range append(l.full, l.page) {
		FreeWords(wordsOfBytes(p[:cap(p)]))
	}
	l.full, l.page = nil, nil
}

func (l *ParentLog) Save(w *bufio.Writer) error {
	head := []uint64{l.Used, uint64(l.size), uint64(l.parent), uint64(len(l.blocks)), uint64(len(l.closed))}
	var sizes []uint32
	for _, p := range l.closed {
		sizes = append(sizes, p.Size)
	}
	for _, v := range []any{head, l.blocks, sizes} {
		if err := binary.Write(w, binary.LittleEndian, v); err != nil {
			return err
		}
	}
	buffer := make([]byte, logPage)
	for i := range l.closed {
		page, err := l.closedPage(i, buffer)
		if err != nil {
			return err
		}
		if _, err := w.Write(page); err != nil {
			return err
		}
	}
	_, err := w.Write(l.page)
	return err
}

func (l *ParentLog) Restore(r *bufio.Reader) error {
	head := make([]uint64, 5)
	if err := binary.Read(r, binary.LittleEndian, head); err != nil {
		return err
	}
	l.Used, l.parent = head[0], Ordinal(head[2])
	l.blocks = make([]int64, head[3])
	sizes := make([]uint32, head[4])
	for _, v := range []any{l.blocks, sizes} {
		if err := binary.Read(r, binary.LittleEndian, v); err != nil {
			return err
		}
	}
	for l.size < int64(head[1]) {
		size := int64(head[1]) - l.size // the size of the last page
		if len(sizes) > 0 {
			size, sizes = int64(sizes[0]), sizes[1:]
		}
		l.newPage()
		l.page = l.page[:size]
		if _, err := io.ReadFull(r, l.page); err != nil {
			return err
		}
		l.size += size
	}
	return nil
}
