package explore

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// In a distributed search each state belongs to one rank, chosen by its fingerprint. A level takes
// one or more rounds. In a round, each worker expands states until its outbox is full, then the
// ranks exchange outboxes, then the workers insert what has arrived.
//
// A rank's message is a byte of flags, its new components, and a batch for each of its workers. A
// batch is a count, the packed states, and for each state its ref and hint as varints.
const (
	outboxBytes = 4 << 20
	sentBits    = 16

	moreFlag = 1 // the rank has states left to expand
	haltFlag = 2
)

// detached is implemented by specifications that keep a part of some states in a table of the process.
type detached[S any] interface {
	// Attachment returns the part of a state that is in the table, or nil.
	Attachment(s *S) []byte
	// Attach adds it to the table of another process.
	Attach(s *S, attachment []byte)
}

// outbox has the successors that a worker has found for other ranks in this round.
type outbox[S any] struct {
	to       []batch[S]
	bytes    int
	detached detached[S]
	// sent filters out most duplicates. It has recent fingerprints, mixed with their tags.
	sent [1 << sentBits]uint64
}

type batch[S any] struct {
	n            uint64
	states, refs []byte
	parent       store.Ordinal // of the last state
	mask         uint64        // the states of the ring that route is about to add
	last         S
}

// ownerOf returns the rank of a state. It must not correlate with the state's place in the table.
func ownerOf(fp uint64, ranks int) int {
	return store.Home(store.Mix(fp, store.HashK3)*store.Spread, ranks)
}

// route moves the states of other ranks from the ring to the outbox, and returns how many are left.
func (w *worker[S]) route(n int) (left int) {
	k, o, me := w.sink, w.outbox, w.run.peers.rank()
	var owners [ringSize]uint16
	var own, remote uint64
	for i, fp := range k.fps[:n] {
		to, bit := ownerOf(fp, len(o.to)), uint64(1)<<(i%ringSize)
		sent, mixed := &o.sent[store.Scramble(fp)>>(64-sentBits)], fp^uint64(k.tags[i])*store.Spread
		unsent, mine := bit, uint64(0)
		if *sent == mixed && mixed != 0 && w.run.archive == nil {
			unsent = 0
		}
		if to == me {
			mine = unsent
		}
		*sent, owners[i], own, remote = mixed, uint16(to), own|mine, remote|unsent&^mine
		o.to[to].mask |= unsent &^ mine
	}
	if w.run.numbers != nil {
		w.run.numbers.export(k.ring[:], remote)
	}
	for remote != 0 {
		b := &o.to[owners[bits.TrailingZeros64(remote)]]
		if k.parent != store.Initial { // every rank finds the initial states itself
			w.addToBatch(b)
		}
		remote, b.mask = remote&^b.mask, 0
	}
	for ; own != 0; own &= own - 1 {
		i := bits.TrailingZeros64(own)
		k.ring[left], k.fps[left], k.tags[left], k.refs[left], k.hints[left] = k.ring[i], k.fps[i], k.tags[i], k.refs[i], k.hints[i]
		left++
	}
	return left
}

func (w *worker[S]) addToBatch(b *batch[S]) {
	k, before := w.sink, len(b.states)+len(b.refs)
	if need := ringSize * w.codec.Most(); cap(b.states)-len(b.states) < need {
		b.states = append(make([]byte, 0, 2*cap(b.states)+need), b.states...)
	}
	b.states = w.codec.PackSome(b.states, &b.last, k.ring[:], b.mask)
	refs, parent := b.refs, b.parent
	for mask := b.mask; mask != 0; mask &= mask - 1 {
		i := bits.TrailingZeros64(mask)
		r := k.refs[i]
		refs = binary.AppendUvarint(binary.AppendUvarint(refs, uint64(r.Parent()-parent)), uint64(r.Edge()))
		if parent = r.Parent(); w.hinted != nil {
			refs = binary.AppendUvarint(refs, uint64(k.hints[i]))
		}
		if d := w.outbox.detached; d != nil {
			refs = appendField(refs, d.Attachment(&k.ring[i]))
		}
	}
	b.refs, b.parent, b.n = refs, parent, b.n+uint64(bits.OnesCount64(b.mask))
	w.outbox.bytes += len(b.states) + len(b.refs) - before
}

func appendField(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

// message reads what another rank has sent.
type message []byte

var errMessage = &store.Fault{Cause: errors.New("a message of another rank is damaged: check that all ranks run the same program")}

func (m *message) number() uint64 {
	x, n := binary.Uvarint(*m)
	if n <= 0 {
		panic(errMessage)
	}
	*m = (*m)[n:]
	return x
}

func (m *message) field() (field []byte) {
	n := m.number()
	if n > uint64(len(*m)) {
		panic(errMessage)
	}
	field, *m = (*m)[:n], (*m)[n:]
	return field
}

// arrival is a batch that has been received.
type arrival struct {
	from, n      int
	states, refs message
}

// exchangeRound ends a round, and reports whether the level needs another.
func (s *search[S]) exchangeRound() (more bool) {
	var flags byte
	var components []byte
	if s.taken.Load() < s.sizeNow.Load() {
		flags |= moreFlag
	}
	if s.halt.Load() {
		flags |= haltFlag
	}
	if s.numbers != nil {
		components = s.numbers.announce()
	}
	for to := range s.outgoing {
		m := appendField(append(s.outgoing[to][:0], flags), components)
		for _, w := range s.workers {
			if b := &w.outbox.to[to]; b.n > 0 {
				m = appendField(appendField(binary.AppendUvarint(m, b.n), b.states), b.refs)
				*b = batch[S]{states: b.states[:0], refs: b.refs[:0]}
			}
			w.outbox.bytes = 0
		}
		s.outgoing[to] = m
	}
	var arrivals []arrival
	for from, b := range s.peers.exchange(s.outgoing) {
		m := message(b)
		flags |= byte(m.number())
		if components := m.field(); s.numbers != nil {
			s.numbers.learn(from, components)
		}
		for len(m) > 0 {
			arrivals = append(arrivals, arrival{from, int(m.number()), m.field(), m.field()})
		}
	}
	if s.failure == nil { // or else the rings are needed to locate it
		s.receive(arrivals)
	}
	if flags&haltFlag != 0 {
		s.halt.Store(true)
	}
	return flags == moreFlag
}

// receive has the workers insert batches.
func (s *search[S]) receive(arrivals []arrival) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for _, w := range s.active(len(arrivals)) {
		wg.Go(func() {
			defer s.recoverWorker(w)
			for i := next.Add(1); int(i) <= len(arrivals); i = next.Add(1) {
				w.receive(arrivals[i-1])
			}
			w.distinctNow.Store(w.log.Used)
		})
	}
	wg.Wait()
}

func (w *worker[S]) receive(a arrival) {
	k, parent := w.sink, store.Ordinal(0)
	clear(store.BytesOf(&w.unpacked))
	for ; a.n > 0; a.n -= ringSize {
		n := min(a.n, ringSize)
		if a.states = w.codec.UnpackAll(a.states, &w.unpacked, k.ring[:n]); a.states == nil {
			panic(errMessage)
		}
		for i := range n {
			parent += store.Ordinal(a.refs.number())
			if k.refs[i] = store.MakeRef(parent, uint32(a.refs.number())); w.hinted != nil {
				k.hints[i] = uint32(a.refs.number())
			}
			if d := w.outbox.detached; d != nil {
				d.Attach(&k.ring[i], a.refs.field())
			}
		}
		if w.run.numbers != nil {
			w.run.numbers.adopt(a.from, k.ring[:n])
		}
		if w.hashRing(n); w.run.wide {
			w.tagRing(n)
		}
		w.insert(n, false)
	}
}
