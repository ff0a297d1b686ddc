package mdd

import "github.com/quorate/quorate/checker/internal/store"

// Cache remembers the results of an operation on a node and one more number. It is direct-mapped, so it may forget any
// entry, and a collection empties it.
type Cache struct {
	forest *Forest
	// words has a key and a result for each slot. The key 0 marks a free slot, so never store a result for Empty and 0.
	words []uint64
	mask  uint64 // selects the index of a key
	puts  int    // since the cache last grew, or the task began
}

const firstSlots = 1 << 8

// NewCache returns a cache that grows as it is used.
func (f *Forest) NewCache() *Cache {
	c := &Cache{forest: f}
	c.allocate(2 * firstSlots)
	f.caches = append(f.caches, c)
	return c
}

func (c *Cache) allocate(words int) {
	c.words, c.mask, c.puts = store.AllocWords(words), uint64(words-2), 0
}

func (c *Cache) slot(key uint64) *[2]uint64 {
	return (*[2]uint64)(c.words[store.Mix(key, store.Spread)&c.mask:])
}

func keyOf(n Node, arg uint32) uint64 { return uint64(arg)<<32 | uint64(n) }

// Get returns the result that was stored for a node and an argument.
func (c *Cache) Get(n Node, arg uint32) (result Node, ok bool) {
	word, ok := c.getWord(keyOf(n, arg))
	return Node(word), ok
}

// Put stores a result, and returns it. It may call [Forest.Poll].
func (c *Cache) Put(n Node, arg uint32, result Node) Node {
	c.putWord(keyOf(n, arg), uint64(result))
	return result
}

func (c *Cache) getWord(key uint64) (result uint64, ok bool) {
	slot := c.slot(key)
	return slot[1], slot[0] == key
}

func (c *Cache) putWord(key, result uint64) {
	*c.slot(key) = [2]uint64{key, result}
	if c.puts++; c.puts%firstSlots == 0 {
		c.tend()
	}
}

// BeginTask reports that earlier results are now much less likely to be needed. The caches grow only to the size that one task
// needs, since a small cache is much faster.
func (f *Forest) BeginTask() {
	for _, c := range f.caches {
		c.puts = 0
	}
}

// tend polls, and doubles the cache once one task has stored more entries than it has slots. An operation that makes no node
// needs both too.
func (c *Cache) tend() {
	c.forest.poll(0)
	old := c.words
	if c.puts < len(old)/2 || 2*uint64(len(old))*wordBytes > c.forest.MaxCacheBytes {
		return
	}
	c.allocate(2 * len(old))
	for i := 0; i < len(old); i += 2 {
		if old[i] != 0 {
			*c.slot(old[i]) = [2]uint64(old[i:])
		}
	}
	store.FreeWords(old)
}
