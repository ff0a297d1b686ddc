package linear

import (
	"cmp"
	"slices"

	"github.com/anishathalye/porcupine"
)

// sweep searches for a linearization of operations that only read or overwrite. Such an order is a sequence of
// blocks, each a write with the reads that saw it. A block can be delayed until one of its operations returns or
// the next block begins. So however many operations overlap, the one that returns first has only two choices: its
// block begins now, or its block ended just before the previous block began. It is always safe for the block to
// take all reads of its value that were called by then, and the write that returns first.
type sweep struct {
	*order
	alike chain // one list of reads and one of writes for each value, by call time
	way   []int32
}

// plain reports whether every operation reads one value or writes one unconditionally.
func (o *order) plain() bool {
	return !slices.ContainsFunc(o.kinds, func(k kind) bool { return !k.writes && (!k.reads || k.sees == 0) })
}

func newSweep(o *order) *sweep {
	s := &sweep{order: o}
	lists := make([][]int32, 2*len(o.values))
	for i, k := range o.kinds {
		at := 2 * k.sees
		if k.writes {
			at = 2*k.leaves + 1
		}
		lists[at] = append(lists[at], int32(i))
	}
	var all []int32
	for at, list := range lists {
		slices.SortStableFunc(list, func(a, b int32) int { return cmp.Compare(o.ops[a].Call, o.ops[b].Call) })
		all = append(append(all, int32(len(o.ops)+at)), list...)
	}
	s.alike = newChain(len(all), all)
	return s
}

// read and write return the first remaining read or write of a value, or the list's sentinel if none remains.
func (s *sweep) read(v uint32) int32  { return s.alike.next[len(s.ops)+2*int(v)] }
func (s *sweep) write(v uint32) int32 { return s.alike.next[len(s.ops)+2*int(v)+1] }

// called reports whether i is a valid operation that was called by the given time.
func (s *sweep) called(i int32, by int64) bool { return int(i) < len(s.ops) && s.ops[i].Call <= by }

func (s *sweep) done() bool { return s.ends.first() == s.ends.end() }
func (s *sweep) now() int64 { return s.ops[s.ends.first()].Return }

func (s *sweep) do(i int32) {
	s.take(i)
	s.alike.take(i)
	s.way = append(s.way, i)
}

// undo backtracks until only n operations have taken effect.
func (s *sweep) undo(n int) {
	for _, i := range slices.Backward(s.way[n:]) {
		s.alike.give(i)
		s.give(i)
	}
	s.way = s.way[:n]
}

// maxUncounted is the longest order whose prefixes do not count towards the limit of the cache. It bounds the depth of the stack.
const maxUncounted = 1 << 20

// from reports whether the remaining operations can be ordered after a block of one value that began at the given
// time.
func (s *sweep) from(state uint32, began int64) bool {
	for !s.done() && s.called(s.read(state), s.now()) {
		s.do(s.read(state))
	}
	if s.done() {
		return true
	}
	first, now, n := s.ends.first(), s.now(), len(s.way)
	v := max(s.kinds[first].sees, s.kinds[first].leaves)
	stays := v != state && s.lasts(state, began)
	s.ahead = min(max(s.ahead, n), maxUncounted)
	key := visited{taken: s.taken}
	if stays {
		key.state, key.hidden = state, began
	}
	if _, ok := s.visited[key]; ok || s.limitReached() {
		return false
	}
	s.visited[key] = struct{}{}
	if s.returns(state) && s.block(first, v, now) && s.from(v, now) {
		return true
	}
	s.undo(n)
	return stays && s.block(first, v, began) && s.returns(v) && s.from(state, began)
}

// block places a write and the reads of its value at the given time.
func (s *sweep) block(write int32, v uint32, at int64) bool {
	if !s.kinds[write].writes {
		write = s.write(v)
		for i := write; s.called(i, at); i = s.alike.next[i] {
			if s.ops[i].Return < s.ops[write].Return {
				write = i
			}
		}
	}
	if !s.called(write, at) {
		return false
	}
	for s.do(write); s.called(s.read(v), at); {
		s.do(s.read(v))
	}
	return true
}

// lasts reports whether a block can extend until the next read of its value is called, that is, whether every
// operation that returns earlier can precede the block. Otherwise extending it gains nothing.
func (s *sweep) lasts(state uint32, began int64) bool {
	read := s.read(state)
	if !s.called(read, never) {
		return false
	}
	for i := s.ends.first(); s.ops[i].Return < s.ops[read].Call; i = s.ends.next[i] {
		if !s.called(i, began) {
			return false
		}
	}
	return true
}

// returns reports whether a value can be written again before any read of it returns.
func (s *sweep) returns(v uint32) bool {
	write := s.write(v)
	for i := s.read(v); s.called(i, never) && !s.called(write, s.ops[i].Call); i = s.alike.next[i] {
		if !s.called(write, s.ops[i].Return) {
			return false
		}
	}
	return true
}

// refuted reports whether the writes have no order even with only the reads of one time interval. In that case they
// have none with all reads, and the choices before that interval need not be tried.
func (o *order) refuted(in hints) bool {
	const stretches = 16 // each interval is tried together with the next
	var reads, writes []porcupine.Operation
	for i, op := range o.ops {
		if o.kinds[i].writes {
			writes = append(writes, op)
		} else {
			reads = append(reads, op)
		}
	}
	slices.SortStableFunc(reads, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	for n := len(reads)/stretches + 1; len(reads) > n && !o.late; reads = reads[n:] {
		part := newOrder(o.model, in, slices.Concat(writes, reads[:min(2*n, len(reads))]))
		part.until = o.until
		if v, _ := part.find(min(o.most, len(o.ops)+o.most/stretches)); v == NotLinearizable {
			return true
		}
		o.late = part.late
	}
	return false
}
