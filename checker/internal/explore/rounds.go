package explore

// This file exchanges the successors that the ranks of a search have found for each other.

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// In a distributed search each state belongs to one rank, chosen by its fingerprint. A level takes one or more
// rounds. In a round, each worker expands states until its outbox is full. The ranks then exchange outboxes, and
// the workers insert the received states.
//
// A rank's message is a byte of flags, its new components, and a batch for each of its workers. A
// batch is a count, the packed states, and for each state its ref and hint as varints.
//
// Neighbouring states in a level share most components, which makes the step caches effective. To preserve this
// order, a rank also sends its own states to itself, and interleaves the batches that come from the same worker
// number on every rank.
const (
	outboxBytes = 4 << 20
	sentBits    = 14

	moreFlag = 1 // the rank has states left to expand
	haltFlag = 2
)

// detached is implemented by specifications that store a part of some states in a process-local table.
type detached interface {
	// Attachment returns the part of a state that is in the table, or nil.
	Attachment(s State) []byte
	// Attach adds an attachment from another process to the local table.
	Attach(s State, attachment []byte)
}

// outbox holds the successors that a worker has found in this round, by destination rank.
type outbox struct {
	to       []batch
	bytes    int
	detached detached
	// sent filters out most duplicates. It holds recent fingerprints, mixed with a second hash.
	sent [1 << sentBits]uint64
}

type batch struct {
	n            uint64
	states, refs []byte
	parent       store.Ordinal // the parent of the last state
	mask         uint64        // the states of the ring that route is about to add
	last         State
}

func newOutbox(spec *Erased, ranks int) *outbox {
	o := &outbox{to: make([]batch, ranks)}
	o.detached, _ = spec.Original.(detached)
	last := spec.Type.ScratchArray(ranks)
	for i := range o.to {
		o.to[i].last = last.At(i)
	}
	return o
}

// ownerOf returns the rank that owns a state. The rank must not correlate with the state's slot in the table.
func ownerOf(fp uint64, ranks int) int {
	return store.Home(store.Mix(fp, store.HashK3)*store.Spread, ranks)
}

// route moves the first n states of the ring to the outbox, and returns the number of states that stay in the ring.
// Only initial states stay: every rank generates all of them, so it keeps its own and sends none.
func (w *worker) route(n int) (kept int) {
	k, o := w.sink, w.outbox
	if k.parent == store.Initial {
		for i, fp := range k.fps[:n] {
			if ownerOf(fp, len(o.to)) == w.run.peers.rank() {
				w.typ.Copy(k.states.At(kept), k.states.At(i))
				k.fps[kept], k.refs[kept], k.hints[kept] = fp, k.refs[i], k.hints[i]
				kept++
			}
		}
		return kept
	}
	var owners [ringSize]uint16
	var unsent uint64
	var hashes [ringSize]uint64 // independent of the fingerprints, which may collide in a large search
	if w.tagger != nil {
		k.states.Hash(hashes[:n]) // cheaper than tags
	} else if w.run.wide {
		w.tagRing(n)
		for i, tag := range k.tags[:n] {
			hashes[i] = uint64(tag) * store.Spread
		}
	}
	for i, fp := range k.fps[:n] {
		to, bit := ownerOf(fp, len(o.to)), uint64(1)<<(i%ringSize)
		sent, mixed := &o.sent[store.Scramble(fp)>>(64-sentBits)], fp^hashes[i]
		if *sent == mixed && mixed != 0 && w.run.archive == nil {
			bit = 0
		}
		*sent, owners[i], unsent = mixed, uint16(to), unsent|bit
		o.to[to].mask |= bit
	}
	if w.run.numbers != nil {
		w.run.numbers.export(k.states, unsent)
	}
	for unsent != 0 {
		b := &o.to[owners[bits.TrailingZeros64(unsent)]]
		w.addToBatch(b)
		unsent, b.mask = unsent&^b.mask, 0
	}
	return 0
}

func (w *worker) addToBatch(b *batch) {
	k, before := w.sink, len(b.states)+len(b.refs)
	if need := ringSize * w.codec.MaxSize(); cap(b.states)-len(b.states) < need {
		b.states = append(make([]byte, 0, 2*cap(b.states)+need), b.states...)
	}
	b.states = w.codec.PackSome(b.states, b.last, k.states, b.mask)
	refs, parent := b.refs, b.parent
	for mask := b.mask; mask != 0; mask &= mask - 1 {
		i := bits.TrailingZeros64(mask)
		r := k.refs[i]
		refs = binary.AppendUvarint(binary.AppendUvarint(refs, uint64(r.Parent()-parent)), uint64(r.Edge()))
		parent = r.Parent()
		if w.hinted != nil {
			refs = binary.AppendUvarint(refs, uint64(k.hints[i]))
		}
		if d := w.outbox.detached; d != nil {
			refs = appendField(refs, d.Attachment(k.states.At(i)))
		}
	}
	b.refs, b.parent, b.n = refs, parent, b.n+uint64(bits.OnesCount64(b.mask))
	w.outbox.bytes += len(b.states) + len(b.refs) - before
}

func appendField(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

// message is the unread part of a message from another rank.
type message []byte

var errMessage = &store.Fault{Cause: errors.New("a message from another rank is damaged: check that all ranks run the same program")}

func (m *message) number() uint64 {
	if b := *m; len(b) > 0 && b[0] < 0x80 {
		*m = b[1:]
		return uint64(b[0])
	}
	return m.longNumber()
}

func (m *message) longNumber() uint64 {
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
	from, n, read int
	states, refs  message
	parent        store.Ordinal // the parent of the last state that was read
	last          State
}

// exchangeRound ends a round, and reports whether the level needs another.
func (s *search) exchangeRound() (more bool) {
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
			b := &w.outbox.to[to]
			m = appendField(appendField(binary.AppendUvarint(m, b.n), b.states), b.refs)
			*b, w.outbox.bytes = batch{states: b.states[:0], refs: b.refs[:0], last: b.last}, 0
			clear(w.typ.Bytes(b.last))
		}
		s.outgoing[to] = m
	}
	var arrivals [][]arrival // indexed by the sending worker
	for from, b := range s.peers.exchange(s.outgoing) {
		m := message(b)
		flags |= byte(m.number())
		if components := m.field(); s.numbers != nil {
			s.numbers.learn(from, components)
		}
		for worker := 0; len(m) > 0; worker++ {
			if worker == len(arrivals) {
				arrivals = append(arrivals, nil)
			}
			arrivals[worker] = append(arrivals[worker], arrival{from: from, n: int(m.number()), states: m.field(), refs: m.field()})
		}
	}
	if s.failure == nil { // after a failure, keep the rings intact to locate the failing state
		s.receive(arrivals)
	}
	if flags&haltFlag != 0 {
		s.halt.Store(true)
	}
	return flags == moreFlag
}

// receive inserts the received batches, using all workers.
func (s *search) receive(arrivals [][]arrival) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for _, w := range s.active(len(arrivals)) {
		wg.Go(func() {
			defer s.recoverWorker(w)
			for i := next.Add(1); int(i) <= len(arrivals); i = next.Add(1) {
				w.merge(arrivals[i-1])
			}
			w.distinctNow.Store(w.log.Used)
		})
	}
	wg.Wait()
}

// merge inserts the batches interleaved. Each turn takes the same fraction of every batch.
func (w *worker) merge(batches []arrival) {
	turns, last := 0, w.typ.ScratchArray(len(batches))
	for i := range batches {
		batches[i].last = last.At(i)
		turns = max(turns, (batches[i].n+ringSize-1)/ringSize)
	}
	for turn := 1; turn <= turns; turn++ {
		for i := range batches {
			if a := &batches[i]; a.read < a.n*turn/turns {
				w.receive(a, min(a.n-a.read, ringSize))
			}
		}
	}
}

// receive inserts the next n states of a batch.
func (w *worker) receive(a *arrival, n int) {
	k := w.sink
	a.states = w.codec.UnpackAll(a.states, a.last, k.states.Prefix(n))
	if a.states == nil {
		panic(errMessage)
	}
	a.read += n
	for i := range n {
		a.parent += store.Ordinal(a.refs.number())
		k.refs[i] = store.MakeRef(a.parent, uint32(a.refs.number()))
		if w.hinted != nil {
			k.hints[i] = uint32(a.refs.number())
		}
		if d := w.outbox.detached; d != nil {
			d.Attach(k.states.At(i), a.refs.field())
		}
	}
	if w.run.numbers != nil {
		w.run.numbers.adopt(a.from, k.states.Prefix(n), k.fps[:n], k.tags[:n])
	} else {
		w.hashRing(n)
		if w.run.wide {
			w.tagRing(n)
		}
	}
	w.insert(n, false)
}
