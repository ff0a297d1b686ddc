package explore

import (
	"bytes"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// exactBuffer is where one worker puts the states that it finds.
type exactBuffer struct {
	number uint64 // of its page; 0: none yet
	page   *store.StatePage
	places [ringSize]uint64 // of the new states of a batch
	packed []byte
}

// insertExact is table.insert for the first n states of the ring, comparing whole states. A state is written before
// its slot points to it. If another worker was faster, the space is reused for the next.
func (w *worker[S]) insertExact(n int) (fresh uint64) {
	k, t, buffer := w.sink, w.run.seen, &w.buffer
	t.Enter(w.seen, k.fps[:n])
	for i, fp := range k.fps[:n] {
		clear(store.BytesOf(&w.blank))
		packed := w.codec.Pack(buffer.packed[:0], &w.blank, &k.ring[i])
		if buffer.page == nil || buffer.page.Used+len(packed) > store.StateRoom {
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
	t.Leave(w.seen, fresh)
	return fresh
}

// refill inserts all states again into a table that was cleared. It reads them in
// the order in which they lie, which is much faster than to ask for the key of one
// slot after the other.
func (s *search[S]) refill() {
	s.seen.Share(1, int(s.archive.Pages.Load())+1, 1, func(number, _ int) { s.refillPage(uint64(number)) })
}

func (s *search[S]) refillPage(number uint64) {
	var keys, places [ringSize]uint64
	page, never := s.archive.Page(number), func(uint64) bool { return false }
	for at := 0; at < page.Used; {
		n := 0
		for n < ringSize && at < page.Used {
			var state S
			rest := store.Codec[S]{}.Unpack(page.Bytes[at:page.Used], &state)
			keys[n], places[n] = store.Scramble(fingerprint(s.finger, &state)), number<<store.PageShift|uint64(at)
			atomic.LoadUint64(&s.seen.Slots[store.Home(keys[n], len(s.seen.Slots))]) // as table.enter
			at = page.Used - len(rest)
			n++
		}
		for i, key := range keys[:n] {
			s.seen.AddExact(key, places[i], never)
		}
	}
}
