package store

import (
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
)

// Table is the set of fingerprints seen: open addressing over an array outside
// the heap, inserted into by compare-and-swap.
//
// A slot holds the fingerprint's key, scramble(fp), which is invertible. A key's home slot is at the fraction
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
	// Expected is the number of keys that the table will probably get, 0 if unknown.
	Expected  uint64
	wide      bool
	memory    Region
	tagMemory Region
	Handles   []*Handle
	grow      sync.Mutex
	Claimed   atomic.Int64
	limit     atomic.Int64
	// Spill makes room instead of enlarging the table; nil: it is enlarged.
	Spill func(h *Handle)
	// Refill inserts everything again into a table that was cleared, for slots
	// that are not keys; nil: slots are keys, and are moved.
	Refill func()
}

// Handle is one worker's right to insert.
type Handle struct {
	mu     sync.Mutex
	quota  int
	Worker int
	_      [5]uint64 // keeps handles of different workers on different cache lines
}

const (
	Spread     = 0x9e3779b97f4a7c15
	quotaBlock = 256
	LeastSlots = 1 << 12
)

// Scramble is a bijection, with scramble(0) = 0, whose high bits depend on all
// bits: fingerprints that a specification makes itself may be small numbers.
func Scramble(fp uint64) uint64 {
	return (fp ^ fp>>32) * Spread
}

func NewTable(slots int) *Table {
	t := &Table{}
	t.extend(max(slots, LeastSlots))
	return t
}

// NewWideTable returns a table for fingerprints of 96 bits.
func NewWideTable(slots int) *Table {
	t := &Table{wide: true}
	t.extend(max(slots, LeastSlots))
	return t
}

func (t *Table) Handle() *Handle {
	h := &Handle{Worker: len(t.Handles)}
	t.Handles = append(t.Handles, h)
	return h
}

// Home is the place of a key in n slots.
func Home(key uint64, n int) int {
	i, _ := bits.Mul64(key, uint64(n))
	return int(i)
}

// Insert adds up to 64 fingerprints, none of them 0, and returns a bit for each that is new.
func (t *Table) Insert(h *Handle, fps []uint64) (fresh uint64) {
	left := uint64(1)<<len(fps) - 1
	if useSIMD && 0 < len(fps) && len(fps) <= 64 {
		t.lock(h, len(fps))
		fresh, left = insertSIMD(t.Slots, fps)
	} else {
		t.Enter(h, fps)
	}
	for ; left != 0; left &= left - 1 {
		if i := bits.TrailingZeros64(left); t.Add(Scramble(fps[i])) {
			fresh |= 1 << uint(i)
		}
	}
	t.Leave(h, fresh)
	return fresh
}

// InsertWide is Insert for a wide table. No tag is 0.
func (t *Table) InsertWide(h *Handle, fps []uint64, tags []uint32) (fresh uint64) {
	t.Enter(h, fps)
	for i, fp := range fps {
		if t.AddWide(Scramble(fp), tags[i]) {
			fresh |= 1 << uint(i)
		}
	}
	t.Leave(h, fresh)
	return fresh
}

// lock takes the right to insert n keys.
func (t *Table) lock(h *Handle, n int) {
	h.mu.Lock()
	for h.quota < n {
		h.mu.Unlock()
		got := t.claim(h)
		h.mu.Lock()
		h.quota += got
	}
}

// Enter takes the right to insert fps, and touches their slots so that the cache misses overlap.
func (t *Table) Enter(h *Handle, fps []uint64) {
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

// Leave returns the right back, after those of fresh were inserted.
func (t *Table) Leave(h *Handle, fresh uint64) {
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
		if i++; i == len(slots) {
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
			for atomic.LoadUint32(&t.Tags[i]) == 0 { // the worker that wrote the key is about to write it
				runtime.Gosched()
			}
			if atomic.LoadUint32(&t.Tags[i]) == tag {
				return false
			}
		}
		if i++; i == len(slots) {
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
	t.Alone(func() {
		for t.Claimed.Load()+quotaBlock > t.limit.Load() { // unless another worker has grown it meanwhile
			if t.Spill != nil {
				t.Spill(h)
			} else {
				t.GrowTo(t.Larger())
			}
		}
	})
}

// Alone does something while no worker inserts.
func (t *Table) Alone(do func()) {
	t.grow.Lock()
	defer t.grow.Unlock()
	for _, h := range t.Handles {
		h.mu.Lock()
		defer h.mu.Unlock()
	}
	do()
}

// Bytes is the memory that the table takes.
func (t *Table) Bytes() uint64 { return uint64(len(t.Slots))*8 + uint64(len(t.Tags))*4 }

func (t *Table) Free() {
	t.memory.Free()
	t.tagMemory.Free()
	t.Slots, t.Tags = nil, nil
}

// Count is the number of keys. The caller is the only user of the table.
func (t *Table) Count() (keys uint64) {
	for _, key := range t.Slots {
		keys += (key | -key) >> 63 // a branch would be mispredicted
	}
	return keys
}

// Replace puts empty slots in the place of those in use, which become old. Quotas
// that were claimed before are still good, so there must be room for them too.
func (t *Table) Replace(slots []uint64, old *[]uint64) {
	*old, t.Slots = t.Slots, slots
	owed := int64(len(t.Handles) * quotaBlock)
	for _, h := range t.Handles {
		owed += int64(h.quota)
	}
	t.limit.Store(t.Claimed.Load() + Crowded(len(slots)) - owed)
}
