package explore

// This file stores the states of a level in packed chunks, in memory or on disk.

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// chunk is a packed part of a level. Its states have consecutive ordinals, starting at base, in the log of the
// worker that found them. In an exact search, data points into the archive, where each state is packed separately.
// Otherwise each state is packed relative to the previous state.
type chunk struct {
	base store.Ordinal
	n    int
	data []byte
	file *store.SpillFile // nil if the bytes are in data
	part store.Piece      // the chunk's location in file
	// place is the archive position of the first state, in an exact search.
	place uint64
}

const (
	// chunkBytes is the capacity of a chunk. Small chunks waste less space at the end of a level, and let several
	// workers share a level of a few thousand states.
	chunkBytes = 4 << 10
	// chunkStates is the maximum number of states in a chunk.
	chunkStates = 512
	// maxPacked is the size of the largest packed state that a chunk can hold.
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

// chunkPool holds the unused chunks. A chunk is returned as soon as it has been expanded, so the next level reuses
// the memory of the current level.
type chunkPool struct {
	mu    sync.Mutex
	room  int // bytes per chunk, or 0 if chunks only point into the archive
	slab  int // bytes to allocate at once
	limit int // the memory limit in bytes if chunks can spill to disk, or 0 for no limit
	held  int
	free  []*chunk
	slabs [][]uint64
}

// chunkRoom returns the chunk size in bytes for states with the given maximum packed size.
func chunkRoom(maxPackedSize int) int {
	return min(max(chunkBytes, 4*maxPackedSize+7)&^7, slabBytes)
}

// get returns an empty chunk. If no chunk is free and the memory limit is reached, it returns nil unless must is
// set.
func (p *chunkPool) get(must bool) *chunk {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.free) == 0 && !must && p.limit > 0 && p.held+p.slab > p.limit {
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

// put returns a chunk to the pool. It ignores chunks on disk, which hold no memory.
func (p *chunkPool) put(c *chunk) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.file == nil {
		p.free = append(p.free, c)
	}
}

// more allocates one slab and splits it into free chunks.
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

// spillBytes is the number of frontier bytes that are written to disk at once.
const spillBytes = 256 << 10

// spillChunks writes the oldest in-memory chunks of the next level to disk.
func (w *worker) spillChunks() {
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

// queueChunks merges the workers' chunks into one queue. Chunks in memory come first, since the next level will
// soon need their space.
func (s *search) queueChunks() error {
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
		if err := w.in.Reset(); err != nil { // the previous level has been expanded
			return err
		}
		w.in, w.out = w.out, w.in
	}
	return nil
}

// share is the range of a level's chunks that one worker takes first.
type share struct {
	next atomic.Int64
	end  int64
	_    [6]uint64 // keeps shares on different cache lines
}

// share divides the level among the workers. Each starts mostly with the states that it found, which are still in
// its caches.
func (s *search) share() {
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

// take claims the next chunk for a worker and returns its index, or -1 if none is left.
func (s *search) take(worker int) int {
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

// checkPackable rejects state types that cannot be restored from their bytes, or that are too large.
func checkPackable(typ *store.Type) error {
	t := typ.Reflect
	if err := store.PackableType(t); err != nil {
		return fmt.Errorf("state type %s: %w", t, err)
	}
	if limit := typ.Codec().MaxSize(); limit > maxPacked {
		return fmt.Errorf("state type %s: a state of %d bytes may need %d bytes packed, the limit is %d", t, t.Size(), limit, maxPacked)
	}
	return nil
}
