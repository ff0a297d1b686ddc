package linear

import "slices"

// lastPlaced returns, for each client, a list with an entry for each of its answered operations: the index in c.order of the
// one that lies last in the log, among that operation and those before it.
func (c *check) lastPlaced() map[int32][]int {
	all := map[int32][]int{}
	for n, p := range c.order {
		if t := c.turns[p.op]; t.position != unanswered {
			for len(all[t.client]) <= int(t.position) {
				all[t.client] = append(all[t.client], 0)
			}
			all[t.client][t.position] = n
		}
	}
	for _, own := range all {
		for i := 1; i < len(own); i++ {
			own[i] = max(own[i], own[i-1])
		}
	}
	return all
}

// placedBefore returns the number of entries of c.order that must precede an operation because of its client's order.
func (c *check) placedBefore(op int32) int {
	if c.turns == nil || c.turns[op].after == 0 {
		return 0
	}
	if c.lastOfClient == nil {
		c.lastOfClient = c.lastPlaced()
	}
	return c.lastOfClient[c.turns[op].client][c.turns[op].after-1] + 1
}

// ownOrder checks that each client's operations lie in the log in their order. Reads of one end offset can have any order.
func (c *check) ownOrder() *Violation {
	if c.turns == nil {
		return nil
	}
	for _, p := range c.order {
		n := c.placedBefore(p.op)
		if n == 0 || c.order[n-1].key <= p.key {
			continue
		}
		earlier := c.order[n-1].op
		v := c.violation(c.misplaced(p.op), p.op, earlier, "by their offsets, %s must come before %s, but that client ran them in the opposite order",
			c.describe(p.op), c.describe(earlier))
		v.Contradiction.NeedsClientOrder = true
		return v
	}
	return c.matchHolesInOwnOrder()
}

// matchHolesInOwnOrder is like matchHoles, but an append fits only the holes after its client's earlier operations.
func (c *check) matchHolesInOwnOrder() *Violation {
	if c.opt.Gaps {
		return nil
	}
	fitFrom := make([]int64, len(c.holes)+1) // the number of appends for which each hole is the first that fits
	for _, i := range c.free {
		first, _ := slices.BinarySearchFunc(c.holes, i, func(h hole, i int32) int {
			if h.bound < c.ops[i].Call || h.before < c.placedBefore(i) {
				return -1
			}
			return 1
		})
		fitFrom[first]++
	}
	spare := int64(0)
	for n, h := range c.holes {
		if spare += fitFrom[n] - (h.to - h.from); spare < 0 {
			later := c.order[h.before].op
			return c.violation(unfilled, -1, later, "offset %d must hold a record according to %s, but the remaining appends with an unknown outcome were called later",
				h.to+spare, c.describe(later))
		}
	}
	return nil
}
