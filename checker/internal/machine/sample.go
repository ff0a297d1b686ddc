package machine

// This file takes seeded random walks through a model before its search. Any change to how they draw changes the
// encoding of stored checkpoints.

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"

	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/internal/value"
)

// SampleSteps is the length of a walk. Tests lower it, to get incomplete dictionaries and states that do not fit.
var SampleSteps = 64

// sample holds the states of seeded random walks. They determine the state size and the dictionaries, and so the
// contents of checkpoints.
type sample struct {
	d          *Definition
	worker     *Worker
	random     *rand.Rand
	successors map[string][]string // of each state on a walk
	first      map[string]outcome  // the outcome of each state when it was first evaluated
	found      []string            // the initial states and all successors
	seen       map[string]bool     // found as a set
	size       int                 // of the largest state on a walk
}

func newSample(d *Definition, drop droppedGuard) *sample {
	s := &sample{
		d: d, worker: d.newProbe(drop), random: rand.New(rand.NewPCG(1, 1)),
		successors: map[string][]string{}, first: map[string]outcome{}, seen: map[string]bool{},
	}
	s.walk()
	return s
}

func (s *sample) add(state string) {
	if !s.seen[state] {
		s.seen[state], s.found = true, append(s.found, state)
	}
}

// walk adds some walks from initial states.
func (s *sample) walk() {
	defer func() { _ = recover() }() // The search will meet the same panic, and report the path to it.
	const walks = 16
	for range walks {
		state := s.d.starts[s.random.IntN(len(s.d.starts))]
		s.add(state)
		for range SampleSteps {
			s.size = max(s.size, len(state))
			list, known := s.successors[state]
			if !known {
				s.first[state] = s.worker.outcomeOf(state, func(step *Step) {
					if step.Bound == 0 && string(step.State) != state {
						list = append(list, string(step.State))
						s.add(list[len(list)-1])
					}
				})
				s.successors[state] = list
			}
			for i, next := range list {
				if s.random.IntN(i+1) == 0 {
					state = next
				}
			}
		}
	}
}

// fillDictionaries takes more walks until they add nothing to the dictionaries.
func (s *sample) fillDictionaries(d *value.Dictionaries) {
	const maxRounds = 8
	for round, taught := 1, 0; ; round++ {
		learned := false
		for ; taught < len(s.found); taught++ {
			learned = d.Learn(stringBytes(s.found[taught])) || learned
		}
		if !learned || round == maxRounds {
			return
		}
		s.walk()
	}
}

// behaviour returns a hash of the state's type and of the outcomes on the walks so far. Most edits of a model change it.
func (s *sample) behaviour() string {
	var shape strings.Builder
	writeShape(&shape, s.d.typ, map[reflect.Type]bool{})
	sum := store.HashBytes([]byte(shape.String()), 0)
	for state, o := range s.first {
		sum += store.HashBytes(stringBytes(state), store.HashWords([]uint64{
			o.steps, uint64(o.violated.First), uint64(o.violated.More), uint64(o.reached.First), uint64(o.reached.More),
		}))
	}
	for _, state := range s.d.starts {
		sum += store.HashBytes(stringBytes(state), 1)
	}
	return fmt.Sprintf("%016x", sum)
}

// writeShape describes what the encoding of a type depends on.
func writeShape(b *strings.Builder, t reflect.Type, enclosing map[reflect.Type]bool) {
	if enclosing[t] {
		return
	}
	enclosing[t] = true
	defer delete(enclosing, t)
	fmt.Fprint(b, t.Kind(), "(")
	switch t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			fmt.Fprint(b, f.Name, " ", value.IndexedBy(f), " ")
			writeShape(b, f.Type, enclosing)
		}
	case reflect.Map:
		writeShape(b, t.Key(), enclosing)
		writeShape(b, t.Elem(), enclosing)
	case reflect.Array:
		fmt.Fprint(b, t.Len())
		fallthrough
	case reflect.Slice:
		writeShape(b, t.Elem(), enclosing)
	}
	b.WriteString(")")
}
