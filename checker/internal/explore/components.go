package explore

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// dictionary is the half of an interned System that knows what the numbers stand
// for. It asks the System what the memos do not have, under a lock.
type dictionary[R, M, G comparable] struct {
	tuples
	sys       contract.System[R, M, G]
	layout    layouts[R, M, G]
	mu        sync.Mutex
	procs     *store.Interner[R]
	messages  *store.Interner[M]
	ghosts    *store.Interner[G]
	outliner  contract.Outliner[R]        // nil: outlines are whole
	outlines  *store.Interner[R]          // without an outliner, procs
	permuter  contract.Symmetric[R, M, G] // nil unless explored up to symmetry
	steps     contract.Steps[R, M]
	fateList  contract.Fates[M]
	scratch   []transition
	bits      PropertyBits
	samples   systemSamples
	propIndex map[judged]uint16
}

// Seeds of content hashes. A process is hashed with its position above
// seedProcess, so that two processes may swap their states and be seen to.
const (
	seedMessage uint64 = 1 + iota
	seedGhost
	seedBudget
	seedOutline
	seedProcess
)

func (s *dictionary[R, M, G]) processHash(process int, r *R) uint64 {
	return store.HashBytes(s.layout.process.bytes(r), seedProcess+uint64(process))
}

func (s *dictionary[R, M, G]) internProcess(process int, r *R) uint32 {
	h := s.processHash(process, r)
	if id := s.procs.Find(h, r); id != 0 {
		return id
	}
	if s.sym != nil {
		return s.processFamily(process).intern(s.sym.symmetry, r)
	}
	s.enterProcess(s.procs.N+1, r, h)
	return s.procs.Put(h, r)
}

// enterProcess writes what the engine must know of process state id.
func (s *dictionary[R, M, G]) enterProcess(id uint32, r *R, h uint64) {
	s.layout.process.requireNilPointers(r)
	p := s.persons.Grow(id)
	p.hash = h
	for of := range contract.NumSights {
		if p.outline[of] = id; s.outliner != nil {
			seen := s.outliner.Outline(r, of)
			p.outline[of] = s.outlines.Intern(store.HashBytes(s.layout.process.bytes(&seen), seedOutline), &seen)
		}
	}
}

func (s *dictionary[R, M, G]) internMessage(m *M) uint32 {
	h := s.messageHash(m)
	if id := s.messages.Find(h, m); id != 0 {
		return id
	}
	if s.sym != nil {
		return s.messageFamily().intern(s.sym.symmetry, m)
	}
	s.enterMessage(s.messages.N+1, m, h)
	return s.messages.Put(h, m)
}

// enterMessage writes what the engine must know of message id.
func (s *dictionary[R, M, G]) enterMessage(id uint32, m *M, h uint64) {
	s.layout.message.requireNilPointers(m)
	way := s.ways.Grow(id)
	way.hash, way.route = h, s.sys.Route(m)
	if int(way.route.Dst) >= s.processes {
		panic(Mistake("message %s goes to process %d of %d: Route.Dst counts from 0, in the order of Info.Processes", s.sys.DescribeMessage(m), way.route.Dst, s.processes))
	}
}

// fillLocal implements components.
func (s *dictionary[R, M, G]) fillLocal(process int, id uint32, b contract.Budget) listing {
	s.mu.Lock()
	defer s.mu.Unlock()
	cell := (*uint64)(unsafe.Pointer(&s.persons.At(id).local[b]))
	if l := *cell; l != 0 {
		return listing(l)
	}
	r := *s.procs.Values.At(id)
	s.reset()
	s.sys.Local(&r, b, &s.steps)
	s.unchanged("Local", id, &r)
	s.record(question{id: id, budget: b})
	l := s.list(process, id)
	atomic.StoreUint64(cell, uint64(l))
	return l
}

// fillDeliver implements components.
func (s *dictionary[R, M, G]) fillDeliver(process int, id, message uint32) listing {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := uint64(id)<<32 | uint64(message)
	if l := s.deliver.get(key); l != 0 {
		return l
	}
	r, m := *s.procs.Values.At(id), *s.messages.Values.At(message)
	s.reset()
	s.sys.Deliver(&r, &m, &s.steps)
	s.unchanged("Deliver", id, &r)
	s.record(question{id: id, message: message})
	l := s.list(process, id)
	s.deliver.put(key, l)
	return l
}

// fillFates implements components.
func (s *dictionary[R, M, G]) fillFates(message uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	way := s.ways.At(message)
	if way.asked.Load() {
		return
	}
	m := *s.messages.Values.At(message)
	s.fateList.List = s.fateList.List[:0]
	s.sys.Network(&m, &s.fateList)
	for _, f := range s.fateList.List {
		to := fate{instance: f.Instance, n: int(f.N), budget: f.Budget}
		s.budgetExists(f.Budget)
		requireNamedAction(s.info, f.Instance.Action)
		for k := range to.n {
			to.becomes[k] = s.internMessage(&f.Becomes[k])
			to.delta += s.ways.At(to.becomes[k]).hash
		}
		way.fates = append(way.fates, to)
	}
	way.asked.Store(true)
}

func (s *dictionary[R, M, G]) reset() { s.steps.List, s.steps.Bounded = s.steps.List[:0], 0 }

func (s *dictionary[R, M, G]) unchanged(method string, id uint32, r *R) {
	if !bytes.Equal(s.layout.process.bytes(r), store.BytesOf(s.procs.Values.At(id))) {
		who := method
		if n := len(s.steps.List); n > 0 { // the first step that ends in the modified process, or the last
			k := slices.IndexFunc(s.steps.List, func(e contract.Step[R, M]) bool { return e.Next == *r })
			who += ", in " + actionName(s.info, s.steps.List[(k+n)%n].Instance.Action) + ","
		}
		panic(Mistake("%s: %s modifies the process that it was given: change a copy instead (step.Next = *r, then change step.Next)", s.info.Name, who))
	}
}

func (s *dictionary[R, M, G]) budgetExists(b contract.Budget) {
	if b != 0 && int(b) >= s.budgets {
		panic(Mistake("budget %d is not among Info.Budgets", b))
	}
}

// list stores s.steps, which are those of process id.
func (s *dictionary[R, M, G]) list(process int, id uint32) listing {
	s.scratch = s.scratch[:0]
	before := s.persons.At(id)
	for k := range s.steps.List {
		e := &s.steps.List[k]
		to := transition{action: e.Instance.Action, args: e.Instance.Args, next: s.internProcess(process, &e.Next)}
		after := s.persons.At(to.next)
		to.delta = after.hash - before.hash
		to.acting = after.outline[contract.SightActing]
		if after.outline[contract.SightChecked] != before.outline[contract.SightChecked] {
			to.flags |= flagChecked
		}
		for j := range e.SendN {
			to.out[j] = s.internMessage(&e.Sends[j])
			way := s.ways.At(to.out[j])
			to.conn[j] = way.route.Conn
			if way.route.Immediate {
				to.flags |= flagImmediate << j
			} else {
				to.delta += way.hash
			}
		}
		if e.Observe {
			to.flags |= flagObserve
		}
		if e.Keep {
			to.flags |= flagKeep
		}
		to.props = s.internProps(judged{e.Violated, e.Reached})
		s.scratch = append(s.scratch, to)
	}
	return s.lists.store(s.scratch, s.steps.Bounded)
}

func (s *dictionary[R, M, G]) internProps(p judged) uint16 {
	if p == (judged{}) {
		return 0
	}
	id, ok := s.propIndex[p]
	if !ok {
		id = uint16(len(s.propIndex) + 1)
		s.propIndex[p] = id
		*s.props.Grow(uint32(id)) = p
	}
	return id
}

// workerObserver implements observer, with scratch memory for one worker.
type workerObserver[R, M, G comparable] struct {
	*dictionary[R, M, G]
	view  contract.View[R]
	ghost G
	again G   // for inspectObserve
	calls int // of Observe
}

func (w *workerObserver[R, M, G]) Observe(t *Tuple, actor int, old uint32) (uint32, contract.Props) {
	s := w.dictionary
	for i := range s.processes {
		w.view.P[i] = s.outlineOf(t[i], contract.SightWatched)
	}
	w.view.P[actor] = s.outlineOf(t[actor], contract.SightActing)
	w.view.N, w.view.Actor, w.view.Old = s.processes, actor, s.outlineOf(old, contract.SightActing)
	before := s.ghosts.Values.At(t.ghost())
	w.ghost = *before
	violated := s.sys.Observe(&w.ghost, &w.view)
	s.bits.require("Observe", violated, 0)
	if w.calls++; w.calls <= inspectFirst || w.calls%256 == 0 {
		w.inspectObserve(t, old, violated)
	}
	if bytes.Equal(s.layout.ghost.bytes(&w.ghost), store.BytesOf(before)) {
		return t.ghost(), violated // the usual case, and cheaper than its hash
	}
	return s.internGhost(&w.ghost), violated
}

func (s *dictionary[R, M, G]) internGhost(g *G) uint32 {
	if id := s.ghosts.Find(s.ghostHashOf(g), g); id != 0 {
		return id
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.internGhostLocked(g)
}

func (s *dictionary[R, M, G]) internGhostLocked(g *G) uint32 {
	h := s.ghostHashOf(g)
	if id := s.ghosts.Find(h, g); id != 0 {
		return id
	}
	s.layout.ghost.requireNilPointers(g)
	if s.sym != nil {
		return s.ghostFamily().intern(s.sym.symmetry, g)
	}
	return s.ghosts.Put(h, g)
}

func (s *dictionary[R, M, G]) ghostHashOf(g *G) uint64 {
	return store.HashBytes(s.layout.ghost.bytes(g), seedGhost)
}

func (s *dictionary[R, M, G]) messageHash(m *M) uint64 {
	return store.HashBytes(s.layout.message.bytes(m), seedMessage)
}

func (s *dictionary[R, M, G]) outlineOf(id uint32, of contract.Sight) *R {
	return s.outlines.Values.At(s.persons.At(id).outline[of])
}

func (w *workerObserver[R, M, G]) checkOne(outline, ghost uint32) contract.Props {
	violated := w.sys.CheckOne(w.outlines.Values.At(outline), w.ghosts.Values.At(ghost))
	w.bits.require("CheckOne", violated, 0)
	return violated
}

func (w *workerObserver[R, M, G]) checkPair(a, b uint32) contract.Props {
	violated := w.sys.CheckPair(w.outlines.Values.At(a), w.outlines.Values.At(b))
	w.bits.require("CheckPair", violated, 0)
	return violated
}

func (w *workerObserver[R, M, G]) describeMessage(id uint32) string {
	return w.sys.DescribeMessage(w.messages.Values.At(id))
}
