package explore

// This file inserts states by comparing them whole, for a search that does not rely on fingerprints.

import (
	"bytes"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// exactBuffer is the archive page to which one worker writes its new states.
type exactBuffer struct {
	number uint64 // the page number, or 0 before the first page
	page   *store.StatePage
	places [ringSize]uint64 // archive positions of the new states of a batch
	packed []byte
}

// insertExact is like Table.Insert for the first n states of the ring, but compares whole states. A state is
// written to the archive before a slot points to it. If the state turns out to be a duplicate, the next state
// reuses its space.
func (w *worker) insertExact(n int) (fresh uint64) {
	k, t, buffer := w.sink, w.run.seen, &w.buffer
	t.Acquire(w.seen, k.fps[:n])
	for i, fp := range k.fps[:n] {
		clear(w.typ.Bytes(w.blank))
		packed := w.codec.Pack(buffer.packed[:0], w.blank, k.states.At(i))
		if buffer.page == nil || buffer.page.Used+len(packed) > store.PageSize {
			buffer.number = w.run.archive.Add()
			buffer.page = w.run.archive.Page(buffer.number)
		}
		copy(buffer.page.Bytes[buffer.page.Used:], packed)
		place := buffer.number<<store.PageShift | uint64(buffer.page.Used)
		if t.AddExact(store.Scramble(fp), place, func(other uint64) bool {
			return bytes.HasPrefix(w.run.archive.At(other), packed)
		}) {
			fresh |= 1 << uint(i)
			buffer.places[i] = place
			buffer.page.Used += len(packed)
		}
	}
	t.Release(w.seen, fresh)
	return fresh
}

// refill inserts all states again after the table was cleared. It reads the archive sequentially, which is much
// faster than recomputing the key of each slot in table order.
func (s *search) refill() {
	s.seen.Parallel(1, int(s.archive.Pages.Load())+1, 1, func(number, _ int) { s.refillPage(uint64(number)) })
}

func (s *search) refillPage(number uint64) {
	var keys, places [ringSize]uint64
	state, codec := s.spec.Type.Scratch(), s.spec.Type.Codec()
	page, never := s.archive.Page(number), func(uint64) bool { return false }
	for at := 0; at < page.Used; {
		n := 0
		for n < ringSize && at < page.Used {
			clear(s.spec.Type.Bytes(state))
			rest := codec.Unpack(page.Bytes[at:page.Used], state)
			keys[n], places[n] = store.Scramble(s.spec.fingerprint(state)), number<<store.PageShift|uint64(at)
			atomic.LoadUint64(&s.seen.Slots[store.Home(keys[n], len(s.seen.Slots))]) // prefetch, as in Table.Acquire
			at = page.Used - len(rest)
			n++
		}
		for i, key := range keys[:n] {
			s.seen.AddExact(key, places[i], never)
		}
	}
}
