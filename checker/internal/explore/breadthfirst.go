package explore

import (
	"cmp"
	"fmt"
	"math/bits"
	"runtime"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// The breadth-first search. Without its parallelism and its options, it is:
//
//	level := the initial states
//	while level is not empty, and no property is violated:      searchLevels
//		for each state of level:                                expandLevel, expandSome, expand
//			for each successor:                                 Spec.Next, into the worker's sink
//				if its fingerprint is new in seen:              insert
//					remember its parent, and add it to next     keep
//					check the properties                        check
//		level := next                                           nextLevel
//
// For example, a counter that may add 1 or 2, up to 4, has the levels {0}, {1, 2} and {3, 4}. The state 3 is generated from
// 1 and from 2, and kept once.
//
// Invariants:
//
//   - Of all insertions of one fingerprint, exactly one finds it new. So each state is expanded once, by one worker.
//   - All workers finish a level before the next begins. So level n holds the states whose shortest path has n steps, a
//     counterexample is as short as possible, and no count depends on the number of workers.
//   - A state is kept only until it is expanded. Afterwards there are its fingerprint, and the step from its parent, from
//     which trace.go finds the path again. Two states with one fingerprint count as one, unless the search is exact.
//
// Checkpoints, disks and ranks are options. Each is a group of fields (setup.go), and the calls that serve it are marked here.

// search holds the state of one breadth-first run. While a level is expanded, workers change only the tables, the atomic
// fields, the first failure, and the entries of level that they have taken.
type search struct {
	spec     *Erased
	info     *contract.Info
	opt      Options
	selected contract.PropSet           // the properties to check
	goal     func(State) contract.Props // for a query, the goals that a state satisfies; nil when checking properties

	seen    *store.Table // the fingerprints of all states so far
	level   []*chunk     // the states to expand; each worker collects its own part of the next level
	workers []*worker
	chunks  *chunkPool

	// The result so far, after the last complete level.
	depth     int
	levels    []uint64                        // the number of states in each level
	reached   contract.PropSet                // the goals that some state or step has satisfied
	known     contract.PropSet                // the properties that are violated
	found     [contract.MaxProperties]finding // the first violation of each of those
	restating contract.PropSet                // the properties that only restate a guard, so that their violation ends no search

	scheduling
	ending
	fingerprinting
	reporting
	spilling
	checkpointing
	distribution
}

// searchLevels searches until no new state is found, a property is violated, or a limit is reached.
func (s *search) searchLevels() error {
	start := s.begin
	if s.resumed != nil { // checkpoints
		start = s.resume
	}
	more, err := start()
	for more && err == nil {
		if err = s.expandLevel(); err != nil {
			break
		}
		if more, err = s.nextLevel(); err != nil {
			break
		}
		err = s.betweenLevels(more) // checkpoints, and tests of the search's own assumptions
	}
	return err
}

// begin makes the initial states the first level, and reports whether to expand it.
func (s *search) begin() (more bool, err error) {
	w := s.workers[0]
	w.begin()
	clear(w.sink.fired[:]) // an initial state is no step
	if err := s.endLevel(); err != nil {
		return false, err
	}
	if more, err = s.nextLevel(); err == nil && s.depth == 0 {
		return false, fmt.Errorf("%s has no initial state", s.info.Name)
	}
	return more, err
}

// expandLevel expands all states of the level, with as many workers as it has chunks.
func (s *search) expandLevel() error {
	s.beginLevel()
	if len(s.level) == 1 { // one worker runs alone, so this can show whether Next writes to shared memory
		defer s.watchSharing()()
	}
	for more := true; more; more = s.peers != nil && s.exchangeRound() { // one round, unless there are ranks
		active := s.active(len(s.level))
		var wg sync.WaitGroup
		for _, w := range active[1:] {
			wg.Go(func() { s.expandSome(w) })
		}
		s.expandSome(active[0])
		wg.Wait()
	}
	if s.failure == nil {
		s.failure = s.auditLevel()
	}
	return s.endLevel()
}

// expandSome lets a worker expand chunks of the level, until none is left or the search halts.
func (s *search) expandSome(w *worker) {
	defer s.recoverWorker(w)
	yields := s.yields()
	for !s.halt.Load() && !w.isOutboxFull() { // only ranks have an outbox
		i := s.take(w.id)
		if i < 0 {
			break
		}
		s.taken.Add(1)
		w.expand(s.level[i])
		s.level[i] = nil
		if yields {
			runtime.Gosched()
		}
		s.haltIfOverfull()
	}
	w.drain() // the last successors have not filled the ring
}

// expand takes the steps of every state of a chunk. The successors collect in the ring of the worker's sink, so that their
// cache misses in seen overlap. Whenever the ring is full, the sink calls drain, and that calls insert.
func (w *worker) expand(c *chunk) {
	packed, err := c.load(w.reading) // disks
	if err != nil {
		panic(&store.Fault{Cause: err})
	}
	clear(w.typ.Bytes(w.unpacked)) // a state is packed as its difference from the previous one, and the first from zero
	rest := packed
	for i := range c.n {
		if i%batchSize == 0 {
			rest = w.unpack(rest, w.batch.Prefix(min(batchSize, c.n-i)))
			if rest == nil {
				panic(&store.Fault{Cause: fmt.Errorf("a chunk of the frontier is damaged at or after state %d", i)})
			}
		}
		state := w.batch.At(i % batchSize)
		w.beginState(state, c.base+store.Ordinal(i))
		if w.unchecked > 0 {
			w.unchecked--
			w.spec.Next(state, w.sink)
			if w.sink.newAction {
				w.inspectNewAction(packed, i, state)
			}
		} else {
			w.nextValidated(state) // the same, for a sample of the states, with tests of the specification
		}
		w.countSteps(state)
	}
	w.finishChunk(c)
}

// insert adds the first n states of the ring to seen, and keeps and checks those that are new. With symmetry, pending is set if
// the states are not canonical yet, although their fingerprints are.
func (w *worker) insert(n int, pending bool) {
	k := w.sink
	fresh := w.markSeen(n) // bit i is set if state i is new
	if pending {
		w.reducer.canonicalize(k.states, k.hints[:], fresh)
	}
	if w.projector != nil || w.tally != nil {
		w.countInserted(n, fresh)
	}
	w.keep(k.states, k.refs[:], fresh)
	for ; fresh != 0; fresh &= fresh - 1 {
		i := bits.TrailingZeros64(fresh) % ringSize // the remainder only saves bounds checks
		w.checking = i + 1                          // lets a panic name its state
		w.check(k.states.At(i), k.fps[i], k.refs[i], k.hints[i])
	}
	w.checking = 0
}

// nextLevel adds the workers' findings to the result, and reports whether to go on with their new states.
func (s *search) nextLevel() (bool, error) {
	if err := s.promoteLevel(); err != nil {
		return false, err
	}
	s.recordMemory()

	all := s.summarize() // of all workers, and all ranks
	s.reached = s.reached.Or(all.Reached)
	for p, f := range all.Findings {
		s.found[p] = f
		s.known = s.known.With(p)
	}
	if all.Width > 0 {
		s.depth++
		s.levels = append(s.levels, all.Width)
		s.publishLevel(&all)
	}
	return s.goesOn(&all), nil
}

// promoteLevel makes the workers' new states the current level.
func (s *search) promoteLevel() error {
	s.level, s.width = s.level[:0], 0
	for _, w := range s.workers {
		w.closeChunk()
		for _, c := range w.next {
			s.width += uint64(c.n)
		}
	}
	return cmp.Or(s.attachments.promote(), s.queueChunks()) // the latter moves the chunks to s.level
}
