package machine

// This file learns the dictionaries of a model with actors, from seeded random walks. A part that they miss is only
// stored less compactly.

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
)

// partDictionaries hold the plain encodings of the common parts of a model with actors, in order.
type partDictionaries struct{ frames, nodes, messages []string }

// name identifies the dictionaries in a checkpoint.
func (d *partDictionaries) name() string {
	sum := crc32.NewIEEE()
	fmt.Fprintf(sum, "%q %q %q", d.frames, d.nodes, d.messages)
	return fmt.Sprintf("parts %08x", sum.Sum32())
}

// waypoint is a state on a walk, in the plain encoding.
type waypoint struct {
	state string
	depth int
}

// partSample takes seeded random walks. Each starts in a state where an earlier one met a new part, since walks from
// the initial states would seldom get far on a lossy network.
type partSample struct {
	worker *Worker
	random *rand.Rand
	starts []waypoint
	sizes  []int // of the states on the walks
	impure error // the first function whose results varied
}

// learnParts returns the dictionaries of a model with actors, and a size that most of its states fit. The error is
// that of a function whose results varied, as they may only on its first call.
func (d *Definition) learnParts(drop droppedGuard) (*partDictionaries, int, error) {
	s := &partSample{worker: d.newProbe(drop), random: rand.New(rand.NewPCG(1, 1))}
	c := newCache(s.worker, new(partDictionaries), new(atomic.Int64))
	s.worker.cache = c
	for _, state := range d.starts {
		s.starts = append(s.starts, waypoint{state: state})
	}
	mostWalks := 16 * SampleSteps
	if d.system.hasLongSample(d) {
		mostWalks *= 8
	}
	// The walks end when the second half of them has met nothing new.
	for walks, needed := 0, SampleSteps/4+1; walks < min(needed, mostWalks); walks++ {
		if before := c.store.partsMade; s.walk() && c.store.partsMade > before {
			needed = max(needed, 2*walks)
		}
	}
	learned := &partDictionaries{plainOf(c.store.frames), plainOf(c.store.nodes...), plainOf(c.store.messages)}

	s.worker = d.newProbe(drop)
	s.worker.cache, s.sizes = newCache(s.worker, learned, new(atomic.Int64)), []int{0}
	for range SampleSteps/4 + 1 {
		s.walk()
	}
	slices.Sort(s.sizes)
	return learned, s.sizes[len(s.sizes)*99/100], s.impure
}

// hasLongSample reports whether a model has roles, handlers by kind or monitors. Other models have to keep a shorter sample,
// since their checkpoints depend on it.
func (a *Actors) hasLongSample(d *Definition) bool {
	return slices.ContainsFunc(a.groups, func(g *Group) bool { return d.isRole(g) || g.HasKinds() || g.monitor != nil })
}

// plainOf returns a dictionary of the parts in some tables.
func plainOf(tables ...partTable) []string {
	all := map[string]*part{}
	for _, t := range tables {
		maps.Copy(all, t.byPlain)
	}
	return slices.Sorted(maps.Keys(all))[:min(len(all), unnumbered-1)]
}

// walk reports whether it ended without a panic.
func (s *partSample) walk() (ok bool) {
	defer func() {
		panicked := recover() // The search will meet any other panic again, and report the path to it.
		if err, varied := panicked.(impure); varied && s.impure == nil {
			s.impure = err
		}
		ok = panicked == nil
	}()
	const length = 16
	w, at := s.worker, s.starts[s.random.IntN(len(s.starts))]
	state := string(w.fromPlain(stringBytes(at.state)))
	var chosen []byte
	for depth := at.depth; depth < min(at.depth+length, 2*SampleSteps); depth++ {
		s.sizes = append(s.sizes, len(state))
		before, steps := w.cache.store.partsMade, 0
		w.Next(stringBytes(state), func(step *Step) {
			if step.Bound > 0 || string(step.State) == state {
				return
			}
			steps++
			if s.random.IntN(steps) == 0 {
				chosen = append(chosen[:0], step.State...)
			}
			if w.cache.store.partsMade > before {
				s.starts = append(s.starts, waypoint{string(w.cache.join(nil, &w.cache.next)), depth + 1})
				before = w.cache.store.partsMade
			}
		})
		if steps == 0 {
			break
		}
		state = string(chosen)
	}
	return true
}
