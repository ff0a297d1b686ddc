package store

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
)

// In an exact search a slot of the table holds the place of a packed state, below
// some bits of its key. Only states that agree in those bits are compared. They
// are low bits, since the high ones gave the slot.
const (
	placeBits = 40
	placeMask = 1<<placeBits - 1
	PageShift = 20
	StateRoom = 1 << PageShift // bytes of a page
)

func exactSlot(key, place uint64) uint64 { return key<<placeBits | place }

// Archive holds the packed states of an exact search. Its pages never move, so all workers can read any state that
// a table slot points to. Each page is filled by one worker.
type Archive struct {
	mu    sync.Mutex
	dir   [1 << (placeBits - PageShift - 10)]*[1 << 10]*StatePage
	Pages atomic.Uint64 // in use; number 0 is not, so that no place is 0
}

type StatePage struct {
	Used  int
	Bytes *[StateRoom]byte
}

func (a *Archive) Page(number uint64) *StatePage { return a.dir[number>>10][number&(1<<10-1)] }

// At returns the bytes from a place on.
func (a *Archive) At(place uint64) []byte {
	return a.Page(place >> PageShift).Bytes[place&(StateRoom-1):]
}

// Add makes a page, and returns its number.
func (a *Archive) Add() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	number := a.Pages.Load() + 1
	if number >= 1<<(placeBits-PageShift) {
		panic(&Fault{fmt.Errorf("more than %d bytes of packed states", uint64(1)<<placeBits)})
	}
	if a.dir[number>>10] == nil {
		a.dir[number>>10] = new([1 << 10]*StatePage)
	}
	a.dir[number>>10][number&(1<<10-1)] = &StatePage{Bytes: (*[StateRoom]byte)(BytesOfWords(AllocWords(StateRoom / 8)))}
	a.Pages.Store(number)
	return number
}

func (a *Archive) Bytes() uint64 { return a.Pages.Load() * StateRoom }

func (a *Archive) Free() {
	for i := range a.Pages.Swap(0) {
		FreeWords(wordsOfBytes(a.Page(i + 1).Bytes[:]))
	}
}

// AddExact inserts a place unless there is one of the same state.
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
		if i++; i == len(slots) {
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
		if used > StateRoom {
			return fmt.Errorf("a page of %d bytes, at most %d fit", used, StateRoom)
		}
		p.Used = int(used)
		if _, err := io.ReadFull(r, p.Bytes[:used]); err != nil {
			return err
		}
	}
	return nil
}
