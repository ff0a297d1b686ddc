package explore

// This file collects the states that may be among those on disk, and looks them up in batches.

import (
	"cmp"
	"runtime"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/internal/store"
)

// deferredStates holds one worker's states that are not in the tables but, according to the filter, may be on disk.
// They are looked up in batches.
type deferredStates struct {
	keys  []uint64
	refs  []store.Ref
	hints []uint32
	known []bool // whether each state was found on disk
	data  []byte // the states, each packed relative to the previous state
	codec store.Codec
	typ   *store.Type
	last  State
	limit int // the maximum number of keys
}

// deferredBytes is the size of a deferred entry, excluding its packed state.
const deferredBytes = 8 + 16 + 4 + 1

func (p *deferredStates) init(bytes int, t *store.Type) {
	p.typ, p.codec, p.last = t, t.Codec(), t.Scratch()
	// Packed states typically take about 20 bytes, so the key limit and the data limit are reached at about the
	// same time.
	p.limit = max(bytes/(deferredBytes+20+16), 2*ringSize) // 16 is the size of a deferredKey
	p.keys, p.refs = make([]uint64, 0, p.limit), make([]store.Ref, 0, p.limit)
	p.hints, p.known = make([]uint32, 0, p.limit), make([]bool, 0, p.limit)
	p.data = make([]byte, 0, max(p.limit*20, 2*ringSize*p.codec.MaxSize()))
}

// full reports whether another batch might not fit.
func (p *deferredStates) full() bool {
	return len(p.keys)+ringSize > p.limit || cap(p.data)-len(p.data) < ringSize*p.codec.MaxSize()
}

func (p *deferredStates) add(key uint64, s State, r store.Ref, hint uint32) {
	p.keys = append(p.keys, key)
	p.refs = append(p.refs, r)
	p.hints = append(p.hints, hint)
	p.data = p.codec.Pack(p.data, p.last, s)
}

func (p *deferredStates) bytes() uint64 {
	return uint64(cap(p.keys)*deferredBytes + cap(p.data))
}

func (p *deferredStates) clear() {
	p.keys, p.refs, p.hints, p.data = p.keys[:0], p.refs[:0], p.hints[:0], p.data[:0]
	clear(p.typ.Bytes(p.last))
}

// each calls yield for the states that were not found on disk.
func (p *deferredStates) each(yield func(s State, key uint64, r store.Ref, hint uint32)) {
	s := p.typ.Scratch()
	data := p.data
	for i, key := range p.keys {
		data = p.codec.Unpack(data, s)
		if !p.known[i] {
			yield(s, key, p.refs[i], p.hints[i])
		}
	}
}

// deferredKey is the key of a deferred state, with its worker and index.
type deferredKey struct {
	key    uint64
	worker uint32
	index  uint32
}

// lookUp determines which deferred states are on disk. The caller has exclusive use of the tables.
func (s *search) lookUp() error {
	total := 0
	for _, w := range s.workers {
		p := &w.deferred
		p.known = p.known[:len(p.keys)]
		clear(p.known)
		total += len(p.keys)
	}
	if total == 0 {
		return nil
	}
	// Each goroutine takes its own key range, so the goroutines read different parts of the runs.
	goroutines := max(1, min(len(s.workers), runtime.GOMAXPROCS(0), total/1024))
	errs := make([]error, goroutines)
	var wg sync.WaitGroup
	for h := range goroutines {
		wg.Go(func() { errs[h] = s.lookUpRange(h, goroutines, total/goroutines) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (s *search) lookUpRange(part, parts, about int) error {
	list := make([]deferredKey, 0, about+about/8)
	for id, w := range s.workers {
		for i, key := range w.deferred.keys {
			if store.Home(key, parts) == part {
				list = append(list, deferredKey{key, uint32(id), uint32(i)})
			}
		}
	}
	slices.SortFunc(list, func(a, b deferredKey) int { return cmp.Compare(a.key, b.key) })
	const batch = 1 << 14
	room := min(batch, len(list))
	keys, found := make([]uint64, 0, room), make([]bool, room)
	for some := range slices.Chunk(list, batch) {
		keys = keys[:0]
		for _, a := range some {
			keys = append(keys, a.key)
		}
		clear(found)
		if err := s.disk.runs.Lookup(keys, found[:len(some)]); err != nil {
			return err
		}
		for i, a := range some {
			s.workers[a.worker].deferred.known[a.index] = found[i]
		}
	}
	return nil
}

// resolveDeferred resolves all deferred states during a level. The worker by admits the new states, and must hold
// the handles of all workers.
func (s *search) resolveDeferred(by *worker) {
	if err := s.lookUp(); err != nil {
		panic(&store.Fault{Cause: err})
	}
	for _, w := range s.workers {
		w.deferred.each(by.admit)
		w.deferred.clear()
	}
}

// resolveLevel is like resolveDeferred at the end of a level, where each worker admits its own states.
func (s *search) resolveLevel() error {
	if s.disk == nil {
		return nil
	}
	if err := s.lookUp(); err != nil {
		return err
	}
	var wg sync.WaitGroup
	for _, w := range s.workers {
		if len(w.deferred.keys) > 0 {
			wg.Go(func() {
				defer s.recoverFailure()
				w.deferred.each(w.admit)
				w.deferred.clear()
			})
		}
	}
	wg.Wait()
	return s.failure
}

// admit adds a deferred state that turned out to be new.
func (w *worker) admit(s State, key uint64, r store.Ref, hint uint32) {
	w.keep(w.typ.Single(s), []store.Ref{r}, 1)
	if w.isOversized(s) {
		s = w.typ.Clone(s) // The next deferred state is unpacked relative to s.
		w.lend(s, w.run.attachments.next, 1)
	}
	w.check(s, unscramble(key), r, hint)
}
