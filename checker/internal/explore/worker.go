package explore

import (
	"fmt"
	"math/bits"
	"sync/atomic"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// hinted is implemented by specifications that can check less of a state if
// they know what changed in it, by the hint given to Sink.commit.
type hinted[S any] interface {
	checkChanged(s *S, hint uint32) (violated, reached contract.Props)
}

// worker expands states: it owns a sink, the log of the states that it found,
// and the chunks of the next level that hold them.
type worker[S any] struct {
	run       *search[S]
	id        int
	spec      Spec[S]
	valid     *Validator[S]
	unchecked int // states to expand before valid is used again
	checking  int // 1 + the place in the ring of the state that is being checked; 0: none
	hinted    hinted[S]
	finger    contract.Fingerprinter[S]
	canon     contract.SymmetricSpec[S] // nil: states stand for themselves
	sink      *Sink[S]
	tally     *actionMeter // nil unless coverage is counted
	seen      *store.Handle
	log       store.ParentLog
	codec     store.Codec[S]
	state     S      // that is being expanded
	before    S      // the last one packed into cur
	blank     S      // zero, for codec
	cur       *chunk // to which new states go; nil: none yet
	next      []*chunk
	spare     []*chunk // that it expanded, whose memory its caches still have
	spilled   int      // of next, from its beginning
	spilling  []byte
	reading   []byte           // for chunks on disk
	in, out   *store.SpillFile // chunks of this level and of the next; nil: all in memory
	suspects  suspects[S]      // used if there is a disk
	shelf     shelf            // filled if the search is exact

	projector    contract.Projector[S]
	projectedFPs [ringSize]uint64
	seenToo      *store.Handle
	projected    uint64

	bits           [BoundBits]uint64
	cuts           *cutTally[S] // nil: not counted
	stuck, stopped uint64
	deadEnd        deadEnd
	generated      uint64
	expanded       uint64 // of this level
	findings       [64]finding
	foundNow       contract.Props

	// published for the progress report and for limits
	distinctNow, generatedNow atomic.Uint64
}

// finding is a violation: the fingerprint of the state, that of the state
// before it if the step counts too, and how it was reached. Of several in one
// level the least is kept, so that it does not matter who finds which first. A checkpoint
// has it by these names.
type finding struct {
	FP, Tie uint64
	Ref     store.Ref
}

func (f finding) less(g finding) bool { return f.FP < g.FP || f.FP == g.FP && f.Tie < g.Tie }

func (w *worker[S]) fingerprint(s *S) uint64 { return fingerprint(w.finger, s) }

// fingerprint is never 0, which stands for none.
func fingerprint[S any](f contract.Fingerprinter[S], s *S) uint64 {
	fp := uint64(0)
	if f != nil {
		fp = f.Fingerprint(s)
	} else {
		fp = store.HashWords(store.WordsOf(s))
	}
	return max(fp, 1)
}

// begin emits the initial states. Init finds zeros in each slot.
func (w *worker[S]) begin() {
	defer w.run.recoverWorker(w)
	w.sink.parent = store.Initial
	w.valid.Init(NewCollector(func(c Successor[S]) {
		*w.sink.Slot() = *c.State
		w.sink.Commit(c.Process, c.Instance, c.Violated, c.reached)
	}))
	w.drain()
}

// expand takes the steps of every state of c.
func (w *worker[S]) expand(c *chunk) {
	data, err := c.load(w.reading)
	if err != nil {
		panic(&store.Fault{Cause: err})
	}
	k, start := w.sink, data
	clear(store.BytesOf(&w.state))
	for i := range c.n {
		if w.run.archive != nil {
			clear(store.BytesOf(&w.state))
		}
		if data = w.codec.Unpack(data, &w.state); data == nil {
			panic(&store.Fault{Cause: fmt.Errorf("state %d of a chunk of the frontier is damaged", i)})
		}
		k.parent, k.Edge, k.Met = c.base+store.Ordinal(i), 0, 0
		k.current = &w.state
		if w.unchecked > 0 {
			w.unchecked--
			if w.spec.Next(&w.state, k); k.novel {
				k.novel = false
				w.reload(start, i)
				w.valid.inspect(&w.state)
			}
		} else if w.tally == nil {
			w.valid.Next(&w.state, k)
			w.unchecked = w.valid.takeWait()
		} else {
			w.tally.begin(w.run.depth)
			w.valid.Next(&w.state, k)
			w.tally.end()
		}
		w.generated += uint64(k.Edge)
		if k.Edge > store.MaxEdge {
			panic("checker: a state has more successors than an edge number can hold")
		}
		if k.Edge == 0 {
			if k.Met == 0 {
				w.noteStuck()
			} else {
				w.stopped++
			}
		}
		if w.cuts != nil && k.Met != 0 {
			w.cuts.add(&w.state)
		}
		for b := k.Met; b != 0; b &= b - 1 {
			w.bits[bits.TrailingZeros64(b)]++
		}
	}
	w.expanded += uint64(c.n)
	w.distinctNow.Store(w.log.Used)
	w.generatedNow.Store(w.generated)
	if c.file == nil && len(w.spare) < mostSpare {
		w.spare = append(w.spare, c)
	} else {
		w.run.chunks.put(c)
	}
}

// reload unpacks state i of a chunk again, in case Next has modified it.
func (w *worker[S]) reload(data []byte, i int) {
	for n := range i + 1 {
		if n == 0 || w.run.archive != nil {
			clear(store.BytesOf(&w.state))
		}
		data = w.codec.Unpack(data, &w.state)
	}
}

// drain empties the ring of the sink: what is new goes to the next level.
func (w *worker[S]) drain() {
	k := w.sink
	n := k.n
	k.n = 0
	if n == 0 {
		return
	}
	if w.tally != nil {
		w.tally.beginDrain()
		defer w.tally.endDrain()
	}
	var fresh uint64
	switch {
	case w.run.archive != nil:
		fresh = w.insertExact(n)
	case w.run.disk != nil:
		fresh = w.insertSpilling(n)
	default:
		fresh = w.run.seen.Insert(w.seen, k.fps[:n])
	}
	if w.seen.Ahead {
		k.near = w.seen.Slots
	}
	if w.projector != nil {
		w.project(fresh)
	}
	if w.tally != nil {
		w.tally.inserted(n, fresh)
	}
	for ; fresh != 0; fresh &= fresh - 1 {
		i := bits.TrailingZeros64(fresh)
		w.keep(&k.ring[i], w.shelf.places[i])
		w.log.Add(k.refs[i])
		w.checking = i + 1
		w.check(&k.ring[i], k.fps[i], k.refs[i], k.hints[i])
	}
	w.checking = 0
}

const mostSpare = 64

// keep puts a new state into the next level; place is where the archive has it.
func (w *worker[S]) keep(s *S, place uint64) {
	if w.log.Used >= 1<<store.IndexBits {
		panic(&store.Fault{Cause: fmt.Errorf("a worker has more states than the %d that it can number", uint64(1)<<store.IndexBits)})
	}
	if w.run.archive != nil {
		w.point(place)
		return
	}
	if w.cur == nil || w.cur.n == chunkStates || cap(w.cur.data)-len(w.cur.data) < w.run.mostPacked {
		w.openChunk()
		clear(store.BytesOf(&w.before))
	}
	w.cur.data = w.codec.Pack(w.cur.data, &w.before, s)
	w.cur.n++
}

// point is keep for a state that is in the archive. A chunk is a part of a page.
func (w *worker[S]) point(place uint64) {
	if w.cur == nil || w.cur.n == chunkStates || w.cur.place>>store.PageShift != place>>store.PageShift {
		w.openChunk()
		w.cur.place = place
		w.cur.data = w.run.archive.At(place)
	}
	w.cur.n++
}

func (w *worker[S]) openChunk() {
	w.closeChunk()
	if n := len(w.spare); n > 0 {
		w.cur, w.spare = w.spare[n-1], w.spare[:n-1]
		w.cur.n, w.cur.data = 0, w.cur.data[:0]
	} else if w.cur = w.run.chunks.get(false); w.cur == nil {
		w.spillChunks()
		w.cur = w.run.chunks.get(true)
	}
	w.cur.base = store.MakeOrdinal(w.id, uint32(w.log.Used))
}

func (w *worker[S]) closeChunk() {
	if w.cur != nil {
		w.next = append(w.next, w.cur)
		w.cur = nil
	}
}

func (w *worker[S]) check(s *S, fp uint64, r store.Ref, hint uint32) {
	if w.run.goal != nil {
		if answers := w.run.goal(s); answers != 0 {
			w.note(answers, finding{FP: fp, Ref: r})
		}
		return
	}
	var violated, reached contract.Props
	if w.hinted != nil {
		violated, reached = w.hinted.checkChanged(s, hint)
	} else {
		violated, reached = w.spec.Check(s)
	}
	if violated|reached != 0 {
		w.valid.Bits.require("Check", violated, reached)
		w.sink.reached |= reached
		w.note(violated, finding{FP: fp, Ref: r})
	}
}

// stepViolates records properties violated by the step that is being committed.
func (w *worker[S]) stepViolates(violated contract.Props, fp uint64, process int, i contract.Instance) {
	if w.run.goal != nil {
		return // a question judges no properties
	}
	k := w.sink
	tie := store.Mix(uint64(i.Args)<<8^uint64(i.Action)^store.HashK1, uint64(process+1)^store.HashK2)
	if k.current != nil {
		tie = store.Mix(tie^w.fingerprint(k.current), store.HashK3)
	}
	w.note(violated, finding{FP: fp, Tie: tie, Ref: store.MakeRef(k.parent, k.Edge)})
}

func (w *worker[S]) note(violated contract.Props, f finding) {
	violated &= w.run.selected &^ w.run.known
	for ; violated != 0; violated &= violated - 1 {
		p := bits.TrailingZeros64(uint64(violated))
		if w.foundNow>>p&1 == 0 || f.less(w.findings[p]) {
			w.foundNow |= 1 << p
			w.findings[p] = f
		}
	}
}

// project counts the new states that are new without their budgets too.
func (w *worker[S]) project(fresh uint64) {
	fps := w.projectedFPs[:0]
	for ; fresh != 0; fresh &= fresh - 1 {
		i := bits.TrailingZeros64(fresh)
		fps = append(fps, max(w.projector.FingerprintWithoutBudgets(&w.sink.ring[i]), 1))
	}
	w.projected += uint64(bits.OnesCount64(w.run.seenToo.Insert(w.seenToo, fps)))
}
