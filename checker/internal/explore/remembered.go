package explore

import (
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// answerCache is a direct-mapped cache of a goal's results. A key is a state without the parts that the goal does not read.
type answerCache struct {
	hits    int
	entries [1 << answerBits]struct {
		key     Tuple
		isSet   bool
		answers contract.Props
	}
}

const answerBits = 15

// Remembered returns a goal that reuses the results of one that reads only some names of Env. That works for an interned
// System, whose states share most of their parts. The result is safe for concurrent use if goal is.
func Remembered(spec *Erased, names []string, goal func(State) contract.Props) func(State) contract.Props {
	system, ok := spec.Original.(interface{ asInterned() *interned })
	if !ok {
		return goal
	}
	s := system.asInterned()
	var read contract.Source
	for _, name := range names {
		from, isListed := s.info.Sources[name]
		if !isListed {
			return goal
		}
		read |= from
	}
	caches := sync.Pool{New: func() any { return new(answerCache) }}
	return func(state State) contract.Props {
		key, h := s.partsOf(store.As[Tuple](state), read)
		cache := caches.Get().(*answerCache)
		defer caches.Put(cache)
		e := &cache.entries[h>>(64-answerBits)]
		if !e.isSet || e.key != key {
			e.answers = goal(state)
			e.key, e.isSet = key, true
			return e.answers
		}
		cache.hits++
		if (cache.hits <= inspectFirst || cache.hits%256 == 0) && goal(state) != e.answers {
			panic(ModelErrorf("%s: Env computes one of %v from a part of the state that Info.Sources does not give", s.info.Name, names))
		}
		return e.answers
	}
}

// partsOf returns a tuple that has only some parts of t, and its hash.
func (e *tuples) partsOf(t *Tuple, parts contract.Source) (only Tuple, hash uint64) {
	if parts&contract.FromProcesses != 0 {
		copy(only[:e.size], t[:])
	}
	if parts&contract.FromNetwork != 0 {
		copy(only[e.net:tupleGhost], t[e.net:])
	}
	if parts&contract.FromGhost != 0 {
		only[tupleGhost] = t.ghost()
	}
	return only, store.HashBytes(store.BytesOf(&only), 0)
}
