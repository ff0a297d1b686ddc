package explore

// This file caches the results of functions that read only a part of a state.

import (
	"reflect"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// answerCache is a direct-mapped cache of a function's results. A key is a state without the parts that it does not read.
type answerCache[T any] struct {
	hits    int
	entries []answer[T]
}

// answer is one entry of an answerCache.
type answer[T any] struct {
	key    Tuple
	isSet  bool
	result T
}

// The caches have this many bits of index. A value of Env may take kilobytes.
const answerBits, valueBits = 15, 13

// SourcesOf returns the parts of a state from which Env computes some names, or 0 if they are unknown.
func SourcesOf(spec *Erased, names []string) (read contract.Source) {
	system, ok := spec.Original.(interface{ asInterned() *interned })
	if !ok {
		return 0
	}
	for _, name := range names {
		from, isListed := system.asInterned().info.Sources[name]
		if !isListed {
			return 0
		}
		read |= from
	}
	return read
}

// Remembered returns a goal that reuses the results of one that reads only some names of Env. That works for an interned
// System, whose states share most of their parts. The result is safe for concurrent use if goal is.
func Remembered(spec *Erased, names []string, goal func(State) contract.Props) func(State) contract.Props {
	return remembered(spec, names, answerBits, goal, func(a, b contract.Props) bool { return a == b })
}

// RememberedName returns a function that gives the value of one name of Env, and reuses it like [Remembered].
func RememberedName(spec *Erased, name string) func(State) any {
	return remembered(spec, []string{name}, valueBits, func(s State) any { return spec.Env(s)[name] }, reflect.DeepEqual)
}

func remembered[T any](spec *Erased, names []string, bits int, compute func(State) T, equal func(T, T) bool) func(State) T {
	read := SourcesOf(spec, names)
	if read == 0 {
		return compute
	}
	s := spec.Original.(interface{ asInterned() *interned }).asInterned()
	caches := &lender{newValue: func() any { return &answerCache[T]{entries: make([]answer[T], 1<<bits)} }}
	return func(state State) T {
		key, h := s.partsOf(store.As[Tuple](state), read)
		taken := caches.take()
		defer caches.giveBack(taken)
		cache := taken.value.(*answerCache[T])
		e := &cache.entries[h>>(64-bits)]
		if !e.isSet || e.key != key {
			*e = answer[T]{key, true, compute(state)}
			return e.result
		}
		cache.hits++
		if (cache.hits <= inspectFirst || cache.hits%256 == 0) && !equal(compute(state), e.result) {
			panic(ModelErrorf("%s: Env computes one of %v from a part of the state that Info.Sources does not give", s.info.Name, names))
		}
		return e.result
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
