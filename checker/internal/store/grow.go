package store

// This file grows the table of fingerprints.

import (
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

// These are the maximum load factors, in percent. A fuller table is slower, since a search for an absent key spans
// several cache lines. Large tables and tables that spill accept that to save memory.
const (
	maxLoad      = 65
	maxLoadLarge = 80
	largeTable   = 1 << 28 // slots, 2 GiB
)

// Capacity returns the number of keys that a table with n slots may hold.
func Capacity(n int) int64 {
	if n < largeTable {
		return int64(n) / 100 * maxLoad
	}
	return MaxCapacity(n)
}

// MaxCapacity returns the number of keys that n slots hold at the higher load factor.
func MaxCapacity(n int) int64 { return int64(n) / 100 * maxLoadLarge }

// slotsFor returns the size of a table that has room for n keys.
func slotsFor(n uint64) int {
	if slots := n / maxLoad * 100; slots < largeTable {
		return int(slots)
	}
	return max(int(n/maxLoadLarge*100), largeTable)
}

// NextSize returns the size to which the table should grow. Small tables grow quickly. Large tables grow in small
// steps that waste little memory, since each step costs only one sequential pass.
func (t *Table) NextSize() int {
	n := len(t.Slots)
	// The search of an edited specification may end early, so the table grows to the expected size only after the
	// search has come close to it.
	if want := slotsFor(t.Expected + t.Expected/32 + uint64(len(t.Handles)+1)*quotaBlock); t.Expected > 0 && want > n+n/16 {
		if want <= 64*n {
			return want
		}
		return want / 48
	}
	switch {
	case n < 1<<20:
		return 4 * n
	case n < 1<<22:
		return 2 * n
	case n < largeTable:
		return n / 2 * 3
	default:
		return n / 8 * 9
	}
}

// GrowTo enlarges the table to n slots. The caller must have exclusive access.
func (t *Table) GrowTo(n int) {
	old := len(t.Slots)
	t.extend(n)
	if t.Refill != nil {
		clear(t.Slots[:old])
		t.Refill()
		return
	}
	t.rehash(old)
}

func (t *Table) extend(n int) {
	slots, err := t.memory.Extend(n)
	if err != nil {
		panic(&Fault{err})
	}
	if t.wide {
		words, err := t.tagMemory.Extend((n + 1) / 2)
		if err != nil {
			panic(&Fault{err})
		}
		t.Tags = unsafe.Slice((*uint32)(unsafe.Pointer(&words[0])), n)
	}
	t.limit.Add(Capacity(n) - Capacity(len(t.Slots)))
	t.Slots = slots
}

const GrowPart = 1 << 16 // the number of slots that a goroutine moves at once

// rehash moves the keys in the first old slots to their positions in the enlarged table, without a second array. It
// first moves the keys whose new positions are beyond the old array. These keys come from the top of the old array,
// which frees that range for the next pass, and so on downwards. Each pass can run in parallel, since it reads and
// writes different parts of the array. A key that wrapped around the end of the array is stored among smaller keys,
// and is moved together with them.
func (t *Table) rehash(old int) {
	slots, n := t.Slots, len(t.Slots)
	var displaced []entry // keys that a pass could not place; they are inserted at the end
	var mu sync.Mutex
	put := func(rest []entry) {
		mu.Lock()
		displaced = append(displaced, rest...)
		mu.Unlock()
	}
	top := old // all keys at or above top are in their new positions
	for top > MinSlots/4 {
		from := Home(minKeyAt(top, n), old) // the keys at or above from move to positions at or above top
		t.Parallel(from, top, GrowPart, func(first, end int) {
			// No other part writes to the slots between low and high.
			low, high := max(top, Home(minKeyAt(first, old), n)), n
			if end < old {
				high = Home(minKeyAt(end, old), n)
			}
			put(t.moveUp(first, end, low, high))
		})
		top = from
	}
	for i, key := range slots[:top] {
		if key != 0 {
			displaced = append(displaced, t.remove(i))
		}
	}
	for _, e := range displaced {
		t.add(e)
	}
}

// entry is a key and, in a wide table, its tag.
type entry struct {
	key uint64
	tag uint32
}

func (t *Table) add(e entry) bool {
	if t.wide {
		return t.AddWide(e.key, e.tag)
	}
	return t.Add(e.key)
}

// remove empties slot i and returns its entry.
func (t *Table) remove(i int) (e entry) {
	e.key, t.Slots[i] = t.Slots[i], 0
	if t.wide {
		e.tag, t.Tags[i] = t.Tags[i], 0
	}
	return e
}

// minKeyAt returns the smallest key whose home slot is at least i, in a table with n slots.
func minKeyAt(i, n int) uint64 {
	least, remainder := bits.Div64(uint64(i), 0, uint64(n))
	if remainder > 0 {
		least++
	}
	return least
}

// moveUp moves the keys between first and end to their slots, if those are between low and high, where no other
// worker writes. It returns the remaining keys.
func (t *Table) moveUp(first, end, low, high int) (rest []entry) {
	slots := t.Slots
	places := slots[:high]
	for from := first; from < end; from += 64 {
		used := uint64(0) // computed without branches, which would be mispredicted
		for i, key := range slots[from:min(from+64, end)] {
			used |= (key | -key) >> 63 << (i & 63)
		}
	next:
		for ; used != 0; used &= used - 1 {
			e := t.remove(from + bits.TrailingZeros64(used))
			if j := Home(e.key, len(slots)); j >= low {
				for ; j < len(places); j++ {
					if places[j] == 0 {
						places[j] = e.key
						if t.wide {
							t.Tags[j] = e.tag
						}
						continue next
					}
				}
			}
			rest = append(rest, e)
		}
	}
	return rest
}

// Parallel calls work concurrently on parts of the range [from, to), each of the given size. The caller holds all
// workers' handles, so their cores are idle.
func (t *Table) Parallel(from, to, size int, work func(first, end int)) {
	var next atomic.Int64
	next.Store(int64(from))
	all := func() {
		for {
			at := int(next.Add(int64(size))) - size
			if at >= to {
				return
			}
			work(at, min(at+size, to))
		}
	}
	var wg sync.WaitGroup
	for range min(len(t.Handles), runtime.GOMAXPROCS(0), (to-from)/size) - 1 {
		wg.Go(all)
	}
	all()
	wg.Wait()
}
