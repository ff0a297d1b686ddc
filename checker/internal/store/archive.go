package store

// This file keeps the whole states of an exact search.

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
)

// In an exact search, a table slot holds the archive position of a packed state in its low bits, and some bits of
// the state's key in its high bits. States are compared only if those key bits match. The slot stores the key's low
// bits, since the high bits already determine the slot.
const (
	placeBits = 40
	placeMask = 1<<placeBits - 1
	PageShift = 20
	PageSize  = 1 << PageShift // bytes per page
)

func exactSlot(key, place uint64) uint64 { return key<<placeBits | place }

// Archive holds the packed states of an exact search. Its pages never move, so all workers can read any state that
// a table slot points to. Each page is filled by one worker.
type Archive struct {
	mu    sync.Mutex
	dir   [1 << (placeBits - PageShift - 10)]*[1 << 10]*StatePage
	Pages atomic.Uint64 // the number of pages in use; numbering starts at 1, so that no position is 0
}

type StatePage struct {
	Used  int
	Bytes *[PageSize]byte
}

func (a *Archive) Page(number uint64) *StatePage { return a.dir[number>>10][number&(1<<10-1)] }

// At returns the bytes from a position to the end of its page.
func (a *Archive) At(place uint64) []byte {
	return a.Page(place >> PageShift).Bytes[place&(PageSize-1):]
}

// Add allocates a page and returns its number.
func (a *Archive) Add() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	number := a.Pages.Load() + 1
	if number >= 1<<(placeBits-PageShift) {
		panic(&Fault{fmt.Errorf("the packed states exceed the limit of %d bytes", uint64(1)<<placeBits)})
	}
	if a.dir[number>>10] == nil {
		a.dir[number>>10] = new([1 << 10]*StatePage)
	}
	a.dir[number>>10][number&(1<<10-1)] = &StatePage{Bytes: (*[PageSize]byte)(BytesOfWords(AllocWords(PageSize / 8)))}
	a.Pages.Store(number)
	return number
}

func (a *Archive) Bytes() uint64 { return a.Pages.Load() * PageSize }

func (a *Archive) Free() {
	for i := range a.Pages.Swap(0) {
		FreeWords(wordsOfBytes(a.Page(i + 1).Bytes[:]))
	}
}

// AddExact inserts the archive position of a state, unless the table already has an equal state. It reports whether
// the state is new.
func (t *Table) AddExact(key, place uint64, same func(place uint64) bool) bool {
	slots, slot := t.Slots, exactSlot(key, place)
	for i := Home(key, len(slots)); ; {
		v := atomic.LoadUint64(&slots[i])
		if v == 0 {
			if atomic.CompareAndSwapUint64(&slots[i], 0, slot) {
				return true
			}
			continue
		}
		if (v^slot)&^placeMask == 0 && same(v&placeMask) {
			return false
		}
		i++
		if i == len(slots) {
			i = 0
		}
	}
}

func (a *Archive) Save(w *bufio.Writer) error {
	for number := uint64(1); number <= a.Pages.Load(); number++ {
		p := a.Page(number)
		if err := binary.Write(w, binary.LittleEndian, uint32(p.Used)); err != nil {
			return err
		}
		if _, err := w.Write(p.Bytes[:p.Used]); err != nil {
			return err
		}
	}
	return nil
}

func (a *Archive) Restore(r *bufio.Reader, pages uint64) error {
	for range pages {
		p := a.Page(a.Add())
		var used uint32
		if err := binary.Read(r, binary.LittleEndian, &used); err != nil {
			return err
		}
		if used > PageSize {
			return fmt.Errorf("an archive page has %d bytes, but the limit is %d", used, PageSize)
		}
		p.Used = int(used)
		if _, err := io.ReadFull(r, p.Bytes[:used]); err != nil {
			return err
		}
	}
	return nil
}
