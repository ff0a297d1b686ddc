package store

import (
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Maximum load factors, in percent. A fuller table is slower, since a search for an absent key spans several cache
// lines. Large tables and tables that spill accept that to save memory.
const (
	fullShare    = 65
	crowdedShare = 80
	largeTable   = 1 << 28 // slots, 2 GiB
)

// Room is how many of n slots may be used.
func Room(n int) int64 {
	if n < largeTable {
		return int64(n) / 100 * fullShare
	}
	return Crowded(n)
}

func Crowded(n int) int64 { return int64(n) / 100 * crowdedShare }

// slotsFor returns the size of a table that has room for n keys.
func slotsFor(n uint64) int {
	if slots := n / fullShare * 100; slots < largeTable {
		return int(slots)
	}
	return max(int(n/crowdedShare*100), largeTable)
}

// Larger is the size to grow to. Small tables grow fast; large ones by steps that
// leave little unused, as each step costs a pass over memory in order and no more.
func (t *Table) Larger() int {
	n := len(t.Slots)
	// An edited specification may end early, so the expected size is trusted only once the search
	// has come near it.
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

// GrowTo makes the table larger. The caller is its only user.
func (t *Table) GrowTo(n int) {
	old := len(t.Slots)
	t.extend(n)
	if t.Refill != nil {
		clear(t.Slots[:old])
		t.Refill()
		return
	}
	t.spreadOut(old)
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
	t.limit.Add(Room(n) - Room(len(t.Slots)))
	t.Slots = slots
}

const GrowPart = 1 << 16 // slots that a helper takes at once

// spreadOut moves the keys of the first old slots to their places in all of them,
// without a second array. The keys whose new places lie beyond the old array go
// first. They come from its top, which is then free for those whose new places lie
// there, and so on downwards. Each such pass may be shared, since it reads and
// writes different parts of the array. A key that collisions have pushed around the
// end of the array lies among smaller ones, and goes to its place with these.
func (t *Table) spreadOut(old int) {
	slots, n := t.Slots, len(t.Slots)
	var aside []entry // keys that are not where such a pass expects them
	var mu sync.Mutex
	put := func(rest []entry) {
		mu.Lock()
		aside = append(aside, rest...)
		mu.Unlock()
	}
	top := old // from here on every key is at its new place
	for top > LeastSlots/4 {
		from := Home(leastAt(top, n), old) // keys from there on have places from top on
		t.Share(from, top, GrowPart, func(first, end int) {
			// The places that no key of another part has.
			low, high := max(top, Home(leastAt(first, old), n)), n
			if end < old {
				high = Home(leastAt(end, old), n)
			}
			put(t.moveUp(first, end, low, high))
		})
		top = from
	}
	for i, key := range slots[:top] {
		if key != 0 {
			aside = append(aside, t.takeOut(i))
		}
	}
	for _, e := range aside {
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

// takeOut empties slot i and returns what it held.
func (t *Table) takeOut(i int) (e entry) {
	e.key, t.Slots[i] = t.Slots[i], 0
	if t.wide {
		e.tag, t.Tags[i] = t.Tags[i], 0
	}
	return e
}

// leastAt is the least key that has its home in slot i of n, or later.
func leastAt(i, n int) uint64 {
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
		used := uint64(0) // found without a branch, which would be mispredicted
		for i, key := range slots[from:min(from+64, end)] {
			used |= (key | -key) >> 63 << (i & 63)
		}
	next:
		for ; used != 0; used &= used - 1 {
			e := t.takeOut(from + bits.TrailingZeros64(used))
			if j := Home(e.key, len(slots)); j >= low {
				for ; j < len(places); j++ {
					if places[j] == 0 {
						if places[j] = e.key; t.wide {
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

// Share processes the range from from to to in parallel, in parts of the given size. The caller holds all workers'
// handles, so their cores are idle.
func (t *Table) Share(from, to, size int, work func(first, end int)) {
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
