package linear

// chain is a doubly linked list of operations. Removed operations can be restored in reverse order.
type chain struct{ next, prev []int32 }

// newChain returns a chain of the listed operations, out of n in total. Index n+k is the sentinel for both ends of list k. The methods
// end and first are for a chain with one list.
func newChain(n int, lists ...[]int32) chain {
	c := chain{make([]int32, n+len(lists)), make([]int32, n+len(lists))}
	for k, list := range lists {
		at := int32(n + k)
		for _, i := range append(list[:len(list):len(list)], at) {
			c.next[at], c.prev[i] = i, at
			at = i
		}
	}
	return c
}

func (c *chain) end() int32   { return int32(len(c.next) - 1) }
func (c *chain) first() int32 { return c.next[c.end()] }
func (c *chain) take(i int32) { c.next[c.prev[i]], c.prev[c.next[i]] = c.next[i], c.prev[i] }
func (c *chain) give(i int32) { c.next[c.prev[i]], c.prev[c.next[i]] = i, i }
