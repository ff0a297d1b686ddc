package linear

// chain is a doubly linked list of operations. Removed operations can be restored in reverse order.
type chain struct{ next, prev []int32 }

// newChain returns a chain of the listed operations, out of n in total. Index n is the sentinel for both ends.
func newChain(n int, list []int32) chain {
	c := chain{make([]int32, n+1), make([]int32, n+1)}
	at := int32(n)
	for _, i := range append(list[:len(list):len(list)], int32(n)) {
		c.next[at], c.prev[i] = i, at
		at = i
	}
	return c
}

func (c *chain) end() int32   { return int32(len(c.next) - 1) }
func (c *chain) first() int32 { return c.next[c.end()] }
func (c *chain) take(i int32) { c.next[c.prev[i]], c.prev[c.next[i]] = c.next[i], c.prev[i] }
func (c *chain) give(i int32) { c.next[c.prev[i]], c.prev[c.next[i]] = i, i }
