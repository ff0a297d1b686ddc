package explore

import (
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// chunk is a piece of a level, packed. Its states follow each other in the log of
// the worker that found them, from base on. In an exact search the bytes are
// those of the states that the worker keeps, each packed by itself; otherwise
// each state is packed against the one before it.
type chunk struct {
	base store.Ordinal
	n    int
	data []byte
	file *store.SpillFile // nil: data has the bytes
	part store.Piece      // of the file
	// place is where the archive has the first state, in an exact search.
	place uint64
}

const (
	// chunkBytes is the room in a chunk. Small ones waste less at the end of a level,
	// and a level of a few thousand states still has one for each of some workers.
	chunkBytes = 4 << 10
	// chunkStates is how many states a worker takes at once, at most.
	chunkStates = 512
	// maxPacked is the largest packing of a state that a chunk can hold.
	maxPacked = slabBytes
	slabBytes = 1 << 20
)

// load returns the bytes of c, read into dst if they are on disk.
func (c *chunk) load(dst []byte) ([]byte, error) {
	if c.file == nil {
		return c.data, nil
	}
	return c.file.Read(dst, c.part)
}

// chunkPool has the chunks that are not in use. One that was expanded goes back to
// it at once, so that a level gives its memory to the next while it shrinks.
type chunkPool struct {
	mu    sync.Mutex
	room  int // bytes of a chunk; 0: chunks only refer to bytes that are elsewhere
	slab  int // bytes to make chunks of at once
	most  int // bytes in memory, if there is a disk; 0: no limit
	held  int
	free  []*chunk
	slabs [][]uint64
}

// chunkRoom is the bytes of a chunk, for states whose packing has at most so many.
func chunkRoom(mostPacked int) int {
	return min(max(chunkBytes, 4*mostPacked+7)&^7, slabBytes)
}

// get returns an empty chunk. If there is none and no memory for more, it returns nil,
// unless it must have one.
func (p *chunkPool) get(must bool) *chunk {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.free) == 0 && !must && p.most > 0 && p.held+p.slab > p.most {
		return nil
	}
	if len(p.free) == 0 {
		p.more()
	}
	c := p.free[len(p.free)-1]
	p.free = p.free[:len(p.free)-1]
	c.n, c.data = 0, c.data[:0]
	return c
}

// put takes back the memory of a chunk that is no longer needed; one on disk has none.
func (p *chunkPool) put(c *chunk) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.file == nil {
		p.free = append(p.free, c)
	}
}

// more makes chunks of one slab of memory.
func (p *chunkPool) more() {
	if p.room == 0 {
		p.free = append(p.free, new(chunk))
		return
	}
	words := store.AllocWords(p.slab / 8)
	p.slabs = append(p.slabs, words)
	p.held += p.slab
	slab := store.BytesOfWords(words)
	list := make([]chunk, p.slab/p.room)
	for i := range list {
		list[i].data = slab[i*p.room : i*p.room : (i+1)*p.room]
		p.free = append(p.free, &list[i])
	}
}

func (p *chunkPool) release() {
	for _, s := range p.slabs {
		store.FreeWords(s)
	}
	p.slabs, p.free = nil, nil
}

// spillBytes is how much of the frontier is written at once.
const spillBytes = 256 << 10

// spillChunks writes chunks of the next level to disk, the oldest in memory first.
func (w *worker[S]) spillChunks() {
	from := w.spilled
	n := from
	w.spilling = w.spilling[:0]
	for n < len(w.next) && (n == from || len(w.spilling)+len(w.next[n].data) <= spillBytes) {
		w.spilling = append(w.spilling, w.next[n].data...)
		n++
	}
	at := w.out.Size
	if err := w.out.Write(w.spilling); err != nil {
		panic(&store.Fault{Cause: err})
	}
	for i, c := range w.next[from:n] {
		part := store.Piece{At: at, Size: uint32(len(c.data)), Sum: store.SumOf(c.data)}
		at += int64(part.Size)
		w.next[from+i] = &chunk{base: c.base, n: c.n, file: w.out, part: part}
		w.run.chunks.put(c)
	}
	w.spilled = n
}

// line merges the workers' chunks into one queue. Chunks in memory come first, since the next level soon needs
// their space.
func (s *search[S]) line() error {
	for _, onDisk := range []bool{false, true} {
		for _, w := range s.workers {
			for _, c := range w.next {
				if (c.file != nil) == onDisk {
					s.level = append(s.level, c)
				}
			}
		}
	}
	for _, w := range s.workers {
		clear(w.next)
		w.next, w.spilled = w.next[:0], 0
		if w.out == nil {
			continue
		}
		if err := w.in.Reset(); err != nil { // the level before is expanded
			return err
		}
		w.in, w.out = w.out, w.in
	}
	return nil
}

// share is a part of a level that one worker takes chunks from first.
type share struct {
	next atomic.Int64
	end  int64
	_    [6]uint64 // shares are on different cache lines
}

// share divides the level among the workers. Each starts mostly with the states that it found, which are still in
// its caches.
func (s *search[S]) share() {
	inMemory := 0
	for inMemory < len(s.level) && s.level[inMemory].file == nil {
		inMemory++
	}
	n := len(s.workers)
	for i, r := range [2][2]int{{0, inMemory}, {inMemory, len(s.level)}} {
		if s.shares[i] == nil {
			s.shares[i] = make([]share, n)
		}
		for k := range n {
			s.shares[i][k].next.Store(int64(r[0] + (r[1]-r[0])*k/n))
			s.shares[i][k].end = int64(r[0] + (r[1]-r[0])*(k+1)/n)
		}
	}
}

// take returns the index of a chunk that nobody has taken, or -1.
func (s *search[S]) take(worker int) int {
	for _, shares := range s.shares {
		for k := range shares {
			h := &shares[(worker+k)%len(shares)]
			if h.next.Load() < h.end {
				if i := h.next.Add(1) - 1; i < h.end {
					return int(i)
				}
			}
		}
	}
	return -1
}

// checkPackable refuses state types that bytes alone cannot bring back.
func checkPackable[S any]() error {
	t := reflect.TypeFor[S]()
	if err := store.PackableType(t); err != nil {
		return fmt.Errorf("state type %s: %w", t, err)
	}
	if most := (store.Codec[S]{}).Most(); most > maxPacked {
		return fmt.Errorf("state type %s: a state of %d bytes may need %d bytes packed, the limit is %d", t, t.Size(), most, maxPacked)
	}
	return nil
}
