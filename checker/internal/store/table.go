package store

// This file has the set of visited states that all workers of a search share.

import (
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
)

// Table is the set of visited fingerprints. It is an open-addressing hash table outside the Go heap, and inserts
// with compare-and-swap.
//
// A slot holds the fingerprint's key, Scramble(fp), which is invertible. A key's home slot is at the fraction
// key/2^64 of the array. Keys are therefore in ascending order, except for collisions, at any array size. The size
// need not be a power of two, and the array can grow in place (grow.go).
//
// A wide table has a tag beside each key, 32 more bits of the fingerprint. Equal keys with different
// tags are different entries.
//
// The table may grow while workers insert. Each worker inserts in batches while holding the lock of its own handle,
// which is uncontended except when a worker takes all handles to grow the table. A worker never inserts more than
// the quota that it has claimed, so no schedule can overfill the table.
type Table struct {
	Slots []uint64
	Tags  []uint32 // nil unless the table is wide
	// Expected is the estimated final number of keys, or 0 if unknown.
	Expected  uint64
	wide      bool
	memory    Region
	tagMemory Region
	Handles   []*Handle
	grow      sync.Mutex
	Claimed   atomic.Int64
	limit     atomic.Int64
	// Spill, if not nil, is called to make room instead of growing the table.
	Spill func(h *Handle)
	// Refill, if not nil, reinserts all entries after the table has grown and been cleared. It is needed if slots
	// do not hold plain keys, which the table could move itself.
	Refill func()
}

// Handle holds one worker's lock and quota for inserting into a table.
type Handle struct {
	mu     sync.Mutex
	quota  int
	Worker int
	_      [5]uint64 // keeps handles of different workers on different cache lines
}

const (
	Spread     = 0x9e3779b97f4a7c15
	quotaBlock = 256
	MinSlots   = 1 << 12
)

// Scramble is a bijection that maps 0 to 0, and whose high bits depend on all input bits. This is needed because a
// specification's own fingerprints may be small numbers.
func Scramble(fp uint64) uint64 {
	return (fp ^ fp>>32) * Spread
}

func NewTable(slots int) *Table {
	t := &Table{}
	t.extend(max(slots, MinSlots))
	return t
}

// NewWideTable returns a table for fingerprints of 96 bits.
func NewWideTable(slots int) *Table {
	t := &Table{wide: true}
	t.extend(max(slots, MinSlots))
	return t
}

func (t *Table) Handle() *Handle {
	h := &Handle{Worker: len(t.Handles)}
	t.Handles = append(t.Handles, h)
	return h
}

// Home returns the home slot of a key in a table with n slots.
func Home(key uint64, n int) int {
	i, _ := bits.Mul64(key, uint64(n))
	return int(i)
}

// Insert adds up to 64 nonzero fingerprints, and returns a mask of those that are new.
func (t *Table) Insert(h *Handle, fps []uint64) (fresh uint64) {
	left := uint64(1)<<len(fps) - 1
	if useSIMD && 0 < len(fps) && len(fps) <= 64 {
		t.lock(h, len(fps))
		fresh, left = insertSIMD(t.Slots, fps)
	} else {
		t.Acquire(h, fps)
	}
	for ; left != 0; left &= left - 1 {
		if i := bits.TrailingZeros64(left); t.Add(Scramble(fps[i])) {
			fresh |= 1 << uint(i)
		}
	}
	t.Release(h, fresh)
	return fresh
}

// InsertWide is like Insert, for a wide table. Tags must be nonzero.
func (t *Table) InsertWide(h *Handle, fps []uint64, tags []uint32) (fresh uint64) {
	t.Acquire(h, fps)
	for i, fp := range fps {
		if t.AddWide(Scramble(fp), tags[i]) {
			fresh |= 1 << uint(i)
		}
	}
	t.Release(h, fresh)
	return fresh
}

// lock locks h, and claims enough quota to insert n keys.
func (t *Table) lock(h *Handle, n int) {
	h.mu.Lock()
	for h.quota < n {
		h.mu.Unlock()
		got := t.claim(h)
		h.mu.Lock()
		h.quota += got
	}
}

// Acquire locks h for inserting fps, and prefetches their slots so that the cache misses overlap.
func (t *Table) Acquire(h *Handle, fps []uint64) {
	t.lock(h, len(fps))
	if useSIMD && t.wide {
		prefetchSIMD(t.Slots, t.Tags, fps)
		return
	}
	slots := t.Slots
	for _, fp := range fps {
		atomic.LoadUint64(&slots[Home(Scramble(fp), len(slots))])
	}
}

// Release unlocks h, and deducts the inserted keys from its quota. fresh has one bit for each inserted key.
func (t *Table) Release(h *Handle, fresh uint64) {
	h.quota -= bits.OnesCount64(fresh)
	h.mu.Unlock()
}

// Add inserts a key and reports whether it is new.
func (t *Table) Add(key uint64) bool {
	slots := t.Slots
	for i := Home(key, len(slots)); ; {
		v := atomic.LoadUint64(&slots[i])
		if v == key {
			return false
		}
		if v == 0 {
			if atomic.CompareAndSwapUint64(&slots[i], 0, key) {
				return true
			}
			continue
		}
		i++
		if i == len(slots) {
			i = 0
		}
	}
}

// AddWide inserts a key with its tag, and reports whether the pair is new.
func (t *Table) AddWide(key uint64, tag uint32) bool {
	slots := t.Slots
	for i := Home(key, len(slots)); ; {
		switch atomic.LoadUint64(&slots[i]) {
		case 0:
			if atomic.CompareAndSwapUint64(&slots[i], 0, key) {
				atomic.StoreUint32(&t.Tags[i], tag)
				return true
			}
			continue
		case key:
			for atomic.LoadUint32(&t.Tags[i]) == 0 { // the worker that wrote the key is about to write the tag
				runtime.Gosched()
			}
			if atomic.LoadUint32(&t.Tags[i]) == tag {
				return false
			}
		}
		i++
		if i == len(slots) {
			i = 0
		}
	}
}

// claim takes a block of free slots, and grows the table if none is left.
func (t *Table) claim(h *Handle) int {
	for {
		c := t.Claimed.Load()
		if c+quotaBlock > t.limit.Load() {
			t.enlarge(h)
		} else if t.Claimed.CompareAndSwap(c, c+quotaBlock) {
			return quotaBlock
		}
	}
}

func (t *Table) enlarge(h *Handle) {
	t.Exclusive(func() {
		for t.Claimed.Load()+quotaBlock > t.limit.Load() { // another worker may have grown the table in the meantime
			if t.Spill != nil {
				t.Spill(h)
			} else {
				t.GrowTo(t.NextSize())
			}
		}
	})
}

// Exclusive calls do while no worker can insert.
func (t *Table) Exclusive(do func()) {
	t.grow.Lock()
	defer t.grow.Unlock()
	for _, h := range t.Handles {
		h.mu.Lock()
		defer h.mu.Unlock()
	}
	do()
}

// Bytes returns the memory that the table uses.
func (t *Table) Bytes() uint64 { return uint64(len(t.Slots))*8 + uint64(len(t.Tags))*4 }

func (t *Table) Free() {
	t.memory.Free()
	t.tagMemory.Free()
	t.Slots, t.Tags = nil, nil
}

// Count returns the number of keys. The caller must have exclusive access.
func (t *Table) Count() (keys uint64) {
	for _, key := range t.Slots {
		keys += (key | -key) >> 63 // a branch would be mispredicted
	}
	return keys
}

// Replace switches the table to the given empty slots, and stores the previous slots in *old. Quotas that were
// already claimed remain valid, so the new limit leaves room for them.
func (t *Table) Replace(slots []uint64, old *[]uint64) {
	*old, t.Slots = t.Slots, slots
	reserved := int64(len(t.Handles) * quotaBlock)
	for _, h := range t.Handles {
		reserved += int64(h.quota)
	}
	t.limit.Store(t.Claimed.Load() + MaxCapacity(len(slots)) - reserved)
}
