package explore

import (
	"cmp"
	"runtime"
	"slices"
	"sync"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/store"
)

// suspects has states of one worker that are not in the tables but may be on disk:
// the filter does not exclude it. They are looked up many at a time.
type suspects[S any] struct {
	keys  []uint64
	refs  []store.Ref
	hints []uint32
	known []bool // found on disk
	data  []byte // packed one against the other
	codec store.Codec[S]
	last  S
	most  int // of keys
}

// suspectBytes is the size of a suspect without its packed state.
const suspectBytes = 8 + 16 + 4 + 1

func (p *suspects[S]) init(bytes, mostPacked int) {
	// Packed states typically take about twenty bytes, so that either limit may end a batch.
	p.most = max(bytes/(suspectBytes+20+16), 2*ringSize) // 16: see lookUp
	p.keys, p.refs = make([]uint64, 0, p.most), make([]store.Ref, 0, p.most)
	p.hints, p.known = make([]uint32, 0, p.most), make([]bool, 0, p.most)
	p.data = make([]byte, 0, max(p.most*20, 2*ringSize*mostPacked))
}

// full reports that another batch might not fit.
func (p *suspects[S]) full() bool {
	return len(p.keys)+ringSize > p.most || cap(p.data)-len(p.data) < ringSize*p.codec.Most()
}

func (p *suspects[S]) add(key uint64, s *S, r store.Ref, hint uint32) {
	p.keys = append(p.keys, key)
	p.refs = append(p.refs, r)
	p.hints = append(p.hints, hint)
	p.data = p.codec.Pack(p.data, &p.last, s)
}

func (p *suspects[S]) bytes() uint64 {
	return uint64(cap(p.keys)*suspectBytes + cap(p.data))
}

func (p *suspects[S]) clear() {
	p.keys, p.refs, p.hints, p.data = p.keys[:0], p.refs[:0], p.hints[:0], p.data[:0]
	clear(store.BytesOf(&p.last))
}

// each calls yield for those that are not on disk.
func (p *suspects[S]) each(yield func(s *S, key uint64, r store.Ref, hint uint32)) {
	var s S
	data := p.data
	for i, key := range p.keys {
		data = p.codec.Unpack(data, &s)
		if !p.known[i] {
			yield(&s, key, p.refs[i], p.hints[i])
		}
	}
}

// aside is the key of a suspect and where it is.
type aside struct {
	key    uint64
	worker uint32
	index  uint32
}

// lookUp determines which suspects are on disk. The caller has exclusive use of the tables.
func (s *search[S]) lookUp() error {
	total := 0
	for _, w := range s.workers {
		p := &w.suspects
		p.known = p.known[:len(p.keys)]
		clear(p.known)
		total += len(p.keys)
	}
	if total == 0 {
		return nil
	}
	// Each helper takes keys of a range of its own, so reads other parts of the runs.
	helpers := max(1, min(len(s.workers), runtime.GOMAXPROCS(0), total/1024))
	errs := make([]error, helpers)
	var wg sync.WaitGroup
	for h := range helpers {
		wg.Go(func() { errs[h] = s.lookUpRange(h, helpers, total/helpers) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (s *search[S]) lookUpRange(part, parts, about int) error {
	list := make([]aside, 0, about+about/8)
	for id, w := range s.workers {
		for i, key := range w.suspects.keys {
			if store.Home(key, parts) == part {
				list = append(list, aside{key, uint32(id), uint32(i)})
			}
		}
	}
	slices.SortFunc(list, func(a, b aside) int { return cmp.Compare(a.key, b.key) })
	const batch = 1 << 14
	keys, found := make([]uint64, 0, batch), make([]bool, batch)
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
			s.workers[a.worker].suspects.known[a.index] = found[i]
		}
	}
	return nil
}

// settle resolves all suspects during a level. The caller holds all workers' handles, and admits the new states.
func (s *search[S]) settle(by *worker[S]) {
	if err := s.lookUp(); err != nil {
		panic(&store.Fault{Cause: err})
	}
	for _, w := range s.workers {
		w.suspects.each(by.admit)
		w.suspects.clear()
	}
}

// settleLevel is settle at the end of a level, where each worker admits its own.
func (s *search[S]) settleLevel() error {
	if s.disk == nil {
		return nil
	}
	if err := s.lookUp(); err != nil {
		return err
	}
	var wg sync.WaitGroup
	for _, w := range s.workers {
		if len(w.suspects.keys) > 0 {
			wg.Go(func() {
				defer s.recoverInto()
				w.suspects.each(w.admit)
				w.suspects.clear()
			})
		}
	}
	wg.Wait()
	return s.failure
}

// admit adds a state that has proved to be new.
func (w *worker[S]) admit(s *S, key uint64, r store.Ref, hint uint32) {
	w.keep(unsafe.Slice(s, 1), []store.Ref{r}, 1)
	w.check(s, unscramble(key), r, hint)
}
