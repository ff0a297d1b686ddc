package explore

// This file caches the steps of each process state, and of each pair of a process state and a message.

import (
	"fmt"
	"math/bits"
	"sync/atomic"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// transition is one process's step, in component numbers.
type transition struct {
	delta  uint64 // the change to the sum of hashes
	next   uint32 // the number of the process state after the step
	acting uint32 // the number of the new state's SightActing outline
	out    [2]uint32
	conn   [2]uint16 // the connection of each message in out
	dst    [2]uint8  // the receiver of each message in out
	args   uint32
	props  uint16 // index into tuples.props, or 0 for none
	action contract.ActionID
	flags  uint8
}

func (e *transition) instance() contract.Instance {
	return contract.Instance{Action: e.action, Args: e.args}
}

// sendsOne reports whether the step puts exactly one message in flight, and sends nothing else.
func (e transition) sendsOne() bool { return e.out[0] != 0 && e.flags&flagSlow == 0 }

// inFlight returns the number of messages that the step puts in flight.
func (e *transition) inFlight() int {
	return int(min(e.out[0], 1)+min(e.out[1], 1)) - bits.OnesCount8(e.flags&(flagImmediate|flagImmediate<<1))
}

// hint returns the hint bit of process i if the step changes a field that the invariants read, and otherwise 0.
func (e *transition) hint(i int) uint32 { return uint32(e.flags&flagChecked/flagChecked) << (i & 7) }

const (
	flagObserve uint8 = 1 << iota
	flagKeep
	// flagChecked means that the step changes a field that the invariants read.
	flagChecked
	// flagImmediate<<i means that out[i] is delivered within the step.
	flagImmediate
	_
	// flagSlow means that the step sends two messages, or an immediate message.
	flagSlow
	// flagPlain means that the step violates no property, does not need Observe, and sends either nothing or one
	// immediate message to another process.
	flagPlain
)

// listing refers to a cached list of transitions. It packs the list's position in the arena (the low 32 bits), its
// length (12 bits), and the index of the mask of bounds that disabled other transitions. The value 0 means that the
// list has not been computed yet.
type listing uint64

const (
	listedBit listing = 1 << 63

	arenaBits = 12
	arenaLen  = 1 << arenaBits
)

func (l listing) len() int { return int(l >> 32 % arenaLen) }

// arena keeps lists of transitions in pages that do not move.
type arena struct {
	last, used int
	// masks holds the distinct bit masks of bounds.
	masks     store.Pages[uint32]
	maskIndex map[uint32]listing
	page      [1 << 16]*[arenaLen]transition
}

// store copies a list into the arena. The caller holds the lock.
func (a *arena) store(list []transition, bounded uint32) listing {
	mask, ok := a.maskIndex[bounded]
	if !ok {
		mask = listing(len(a.maskIndex))
		if mask == 1<<19 {
			panic(fmt.Errorf("checker: more than %d combinations of bounds", mask))
		}
		a.maskIndex[bounded], *a.masks.Grow(uint32(mask)) = mask, bounded
	}
	if len(list) >= arenaLen {
		panic(fmt.Errorf("checker: a process has %d steps at once, the limit is %d", len(list), arenaLen-1))
	}
	if a.used+len(list) >= arenaLen {
		a.last, a.used = a.last+1, 0
	}
	if a.page[a.last] == nil {
		a.page[a.last] = new([arenaLen]transition)
	}
	l := listedBit | mask<<44 | listing(len(list))<<32 | listing(a.last)<<16 | listing(a.used)
	a.used += copy(a.page[a.last][a.used:], list)
	return l
}

// list returns the transitions of l.
func (a *arena) list(l listing) []transition {
	from := int(l % arenaLen)
	return a.page[uint16(l>>16)][from : from+l.len()]
}

// bounds returns the mask of the bounds that excluded steps from l.
func (a *arena) bounds(l listing) uint64 { return uint64(*a.masks.At(uint32(l >> 44 % (1 << 19)))) }

// memo is a hash map from keys to listings. get takes no lock, but the caller of put must hold one.
type memo struct {
	entries atomic.Pointer[[]memoEntry]
	n       int
}

// memoEntry holds the cached steps of one key.
type memoEntry struct {
	key  uint64
	list listing
}

func newMemo() *memo {
	m := &memo{}
	entries := make([]memoEntry, 1<<10)
	m.entries.Store(&entries)
	return m
}

// get returns the list of key, or 0.
func (m *memo) get(key uint64) listing {
	entries := *m.entries.Load()
	mask := uint64(len(entries) - 1)
	for i := store.Mix(key, store.Spread) & mask; ; i = (i + 1) & mask {
		e := &entries[i]
		k := atomic.LoadUint64(&e.key)
		if k == key {
			return e.list
		}
		if k == 0 {
			return 0
		}
	}
}

// put adds a key, which must be nonzero and not yet in the map.
func (m *memo) put(key uint64, list listing) {
	entries := *m.entries.Load()
	m.n++
	if 2*m.n > len(entries) {
		larger := make([]memoEntry, 2*len(entries))
		for _, e := range entries {
			if e.key != 0 {
				putEntry(larger, e.key, e.list)
			}
		}
		putEntry(larger, key, list)
		m.entries.Store(&larger)
		return
	}
	putEntry(entries, key, list)
}

func putEntry(entries []memoEntry, key uint64, list listing) {
	mask := uint64(len(entries) - 1)
	i := store.Mix(key, store.Spread) & mask
	for entries[i].key != 0 {
		i = (i + 1) & mask
	}
	entries[i].list = list
	atomic.StoreUint64(&entries[i].key, key) // publish the key last, since readers take no lock
}
