package machine

// This file handles the states whose encoding is larger than the engine's fixed size.
//
// A state W holds an encoding and zeros. If the encoding does not fit, W holds its hash, as explore.Oversized
// describes. A breadth-first search stores such encodings itself. For other searches, they stay in a table.

import (
	"crypto/sha256"
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// digest is the start of the SHA-256 of an encoding.
type digest [16]byte

// largeStates is the table of encodings by their digests, which all workers share. It only grows.
type largeStates struct {
	shards [64]struct {
		sync.Mutex
		states map[digest]string
	}
	bytes atomic.Uint64 // an estimate of its memory
}

func (l *largeStates) add(key digest, state []byte) {
	const overhead = 64 // of an entry in a map
	shard := &l.shards[key[0]%64]
	shard.Lock()
	defer shard.Unlock()
	if shard.states == nil {
		shard.states = map[digest]string{}
	}
	if _, ok := shard.states[key]; !ok {
		shard.states[key] = string(state)
		l.bytes.Add(uint64(len(state)) + overhead)
	}
}

func (l *largeStates) get(key digest) []byte {
	shard := &l.shards[key[0]%64]
	shard.Lock()
	defer shard.Unlock()
	state, ok := shard.states[key]
	if !ok {
		panic(errors.New("the checkpoint is of an earlier version, which did not save large states: run this model from the start"))
	}
	return stringBytes(state)
}

// recentStates holds the large states that one worker of a search is working on. The first two are lent to it. The
// others are the most recent successors: two rings of the sink, since symmetry adds a second form of each.
type recentStates struct {
	keys   [2 + 128]digest
	states [2 + 128][]byte
	added  int
}

func (r *recentStates) add(key digest, state []byte) {
	i := 2 + r.added%(len(r.keys)-2)
	r.keys[i], r.states[i], r.added = key, append(r.states[i][:0], state...), r.added+1
}

func bytesOf[W any](w *W) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(w)), unsafe.Sizeof(*w)) }

// pack stores an encoding in w, which it may overlap. If queued is set, w belongs to the ring of a search.
func (s *spec[W]) pack(w *W, state []byte, queued bool) {
	b := bytesOf(w)
	if len(state) < len(b) {
		clear(b[copy(b, state):])
		return
	}
	sum := sha256.Sum256(state)
	key := digest(sum[:])
	if queued && s.recent != nil {
		s.recent.add(key, state)
	} else {
		s.large.add(key, state)
	}
	clear(b[copy(b, key[:]):])
	b[len(b)-1] = 1
}

// unpack is the inverse of pack. Zeros may follow the encoding.
func (s *spec[W]) unpack(w *W) []byte {
	if b := bytesOf(w); b[len(b)-1] == 0 {
		return b
	}
	return s.attachment(w)
}

// Attachment returns the encoding of a state that does not fit W, and otherwise nil.
func (s *spec[W]) Attachment(w explore.State) []byte { return s.attachment(store.As[W](w)) }

func (s *spec[W]) attachment(w *W) []byte {
	if !explore.IsOversized(bytesOf(w)) {
		return nil
	}
	key := digest(bytesOf(w))
	for i := 0; s.recent != nil && i < len(s.recent.keys); i++ {
		if s.recent.keys[i] == key {
			return s.recent.states[i]
		}
	}
	return s.large.get(key)
}

// Attach is the inverse of Attachment.
func (s *spec[W]) Attach(w explore.State, state []byte) {
	if len(state) > 0 {
		s.pack(store.As[W](w), state, true)
	}
}

// Forget implements explore.Oversized.
func (s *spec[W]) Forget() { s.recent = new(recentStates) }

// Lend implements explore.Oversized.
func (s *spec[W]) Lend(w explore.State, state []byte, slot int) {
	s.recent.keys[slot], s.recent.states[slot] = digest(bytesOf(store.As[W](w))), state
}

// Kept implements explore.Oversized.
func (s *spec[W]) Kept() (iter.Seq[string], uint64) {
	return func(yield func(string) bool) {
		for i := range s.large.shards {
			shard := &s.large.shards[i]
			shard.Lock()
			states := slices.Collect(maps.Values(shard.states))
			shard.Unlock()
			for _, state := range states {
				if !yield(state) {
					return
				}
			}
		}
	}, s.large.bytes.Load()
}
