package explore

// This file has a single-threaded search whose caller chooses the steps to follow.

import (
	"context"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// survey is a single-threaded breadth-first search that passes every step to a callback, which selects the steps to
// follow. Unlike Run, it can find several nearest states at once, or the nearest state within a part of the model.
type survey struct {
	*Walker
	seen *store.Seen
	log  []store.Ref // how each state was first reached
	// limit is the maximum number of states, or 0 for no limit.
	limit uint64
	// depthLimit is the maximum number of levels, or 0 for no limit.
	depthLimit int
	// actions, if not nil, records the action by which each state was first reached.
	actions   []contract.ActionID
	initials  uint64
	context   context.Context
	levels    []uint64
	limitedBy string
	shown     progress
}

// visit is called for each step, with the child and the ref that leads to it. If the child is a new state, violated
// and reached hold its properties. The results select whether to expand the child, and whether to continue the
// search.
type visit func(k *Child, ref store.Ref, violated, reached contract.PropSet) (follow, more bool)

func newSurvey(w *Walker, ctx context.Context, limit uint64) *survey {
	return &survey{Walker: w, seen: store.NewSeen(12, false), limit: limit, context: ctx}
}

func (s *survey) free() { s.seen.Free() }

func (s *survey) Size() uint64 { return uint64(len(s.log)) }

func (s *survey) run(see visit) {
	const pageBits = 8
	level, next := store.NewList(s.spec.Type, pageBits), store.NewList(s.spec.Type, pageBits)
	var at store.Ordinal
	s.Path = func() []uint32 { return s.edges(s.log[at]) }
	s.Begin()
	more := s.take(store.Initial, &next, see)
	s.initials = s.Size()
	first := uint64(0) // the ordinal of the first state of the level
	for more && next.Len() > 0 {
		s.levels = append(s.levels, uint64(next.Len()))
		if s.depthLimit > 0 && len(s.levels) >= s.depthLimit {
			s.limitedBy = "depth"
			return
		}
		level, next = next, level
		next.Truncate(0)
		s.shown.level.Store(uint64(len(s.levels)))
		s.shown.queue.Store(uint64(level.Len()))
		base := first
		first = s.Size()
		for i := range level.Len() {
			if i%256 == 0 {
				s.shown.distinct.Store(s.Size())
				s.shown.generated.Store(s.Generated)
				if s.context.Err() != nil {
					s.limitedBy = "canceled"
					return
				}
			}
			if s.limit > 0 && s.Size() >= s.limit {
				s.limitedBy = "states"
				return
			}
			at = store.Ordinal(base) + store.Ordinal(i)
			s.expand(level.At(i))
			if !s.take(at, &next, see) {
				return
			}
		}
	}
}

// take passes the children of a state to see, and appends the selected new children to the next level.
func (s *survey) take(parent store.Ordinal, next *store.List, see visit) (more bool) {
	for i := range s.Children {
		k := &s.Children[i]
		_, fresh := s.seen.Add(k.Fp)
		var violated, reached contract.PropSet
		if fresh {
			violated, reached = s.Check(k)
		}
		ref := store.MakeRef(parent, k.Edge)
		follow, more := see(k, ref, violated, reached)
		if fresh && follow {
			if s.Size() >= store.IndexRun-1 {
				panic("checker: too many states for a single-threaded search")
			}
			s.log = append(s.log, ref)
			if s.actions != nil {
				s.actions = append(s.actions, k.Instance.Action)
			}
			next.Append(k.State)
		}
		if !more {
			return false
		}
	}
	return true
}

// edges returns the successor numbers of the behaviour that ends with the given step.
func (s *survey) edges(ref store.Ref) []uint32 {
	edges := []uint32{ref.Edge()}
	for ref.Parent() != store.Initial {
		ref = s.log[ref.Parent()]
		edges = append(edges, ref.Edge())
	}
	slices.Reverse(edges)
	return edges
}
