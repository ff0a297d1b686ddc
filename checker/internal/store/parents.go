package store

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"
	"slices"
)

// ParentLog has the ref of every state that one worker found first. A worker
// expands states in the order of their ordinals, a chunk at a time, so that most
// parents follow the one before closely; such a ref takes one byte.
//
// The bytes are in pages, in memory or, but for the last, in a file.
type ParentLog struct {
	Used   uint64 // refs
	size   int64  // bytes
	blocks []int64
	parent Ordinal // of the last ref
	page   []byte  // the last one, as far as it is filled
	ended  []Piece // the others
	full   [][]byte
	File   *SpillFile // nil: in memory
}

const (
	logPage  = 1 << 16 // bytes
	logBlock = 256     // refs; a block can be read without those before it

	// A ref starts with a byte that holds its edge and, in the low bits, the distance from the previous ref's
	// parent. The maximum value of each means that a varint follows.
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
		l.turn()
	}
	n := len(l.page)
	if step < farStep && edge < farEdge {
		l.page = append(l.page, byte(edge<<stepBits)|byte(step))
	} else {
		l.page = appendFar(l.page, step, edge)
	}
	l.size += int64(len(l.page) - n)
}

// AddSome adds the refs that mask names.
func (l *ParentLog) AddSome(refs []Ref, mask uint64) {
	// The usual refs are written here, with the log's fields in registers.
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

// turn begins a page.
func (l *ParentLog) turn() {
	if l.page != nil {
		l.ended = append(l.ended, Piece{l.size - int64(len(l.page)), uint32(len(l.page)), SumOf(l.page)})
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

// At is the ref of the state with this index.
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
			return Ref{}, fmt.Errorf("the log of parents is damaged at byte %d", end-int64(len(b)))
		}
		b = b[n:]
		parent += Ordinal(step)
		if i == index%logBlock {
			return MakeRef(parent, edge), nil
		}
	}
}

// refAt decodes a ref, of so many bytes, 0 if there is none.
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

// read returns the bytes between two places of the log.
func (l *ParentLog) read(from, to int64) ([]byte, error) {
	b := make([]byte, 0, to-from)
	take := func(page []byte, at int64) {
		if end := at + int64(len(page)); at < to && end > from {
			b = append(b, page[max(from-at, 0):min(to-at, int64(len(page)))]...)
		}
	}
	first, _ := slices.BinarySearchFunc(l.ended, from, func(p Piece, from int64) int {
		return cmp.Compare(p.At+int64(p.Size), from+1)
	})
	for i := first; i < len(l.ended) && l.ended[i].At < to; i++ {
		page, err := l.endedPage(i, nil)
		if err != nil {
			return nil, err
		}
		take(page, l.ended[i].At)
	}
	take(l.page, l.size-int64(len(l.page)))
	return b, nil
}

// endedPage returns a page before the last, read into dst if it is on disk.
func (l *ParentLog) endedPage(i int, dst []byte) ([]byte, error) {
	if l.File == nil {
		return l.full[i], nil
	}
	return l.File.Read(dst, l.ended[i])
}

// Bytes is the memory that the log takes.
func (l *ParentLog) Bytes() uint64 {
	n := uint64(cap(l.page) + 8*cap(l.blocks) + 16*cap(l.ended))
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
	head := []uint64{l.Used, uint64(l.size), uint64(l.parent), uint64(len(l.blocks)), uint64(len(l.ended))}
	var sizes []uint32
	for _, p := range l.ended {
		sizes = append(sizes, p.Size)
	}
	for _, v := range []any{head, l.blocks, sizes} {
		if err := binary.Write(w, binary.LittleEndian, v); err != nil {
			return err
		}
	}
	buffer := make([]byte, logPage)
	for i := range l.ended {
		page, err := l.endedPage(i, buffer)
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
		size := int64(head[1]) - l.size // of the last page
		if len(sizes) > 0 {
			size, sizes = int64(sizes[0]), sizes[1:]
		}
		l.turn()
		l.page = l.page[:size]
		if _, err := io.ReadFull(r, l.page); err != nil {
			return err
		}
		l.size += size
	}
	return nil
}
