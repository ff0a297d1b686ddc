package sets

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// Options configures a search.
type Options struct {
	Context context.Context
	// Selected has the properties to check. A violation of one in Final ends the search.
	Selected, Final contract.PropSet
	// Walked has some reachable states, in the order of walks from the initial states. The levels are arranged by them.
	Walked []State
	// Renamings is a group of permutations that the System commutes with, beginning with the identity. It may be empty.
	Renamings []contract.Perm
	// Memory limits [Search.Bytes], and MaxStates ends the search after the visit that reaches it. 0 means no limit.
	Memory, MaxStates uint64
	// Progress, if not nil, is called after each visit.
	Progress func(Progress)
	// CollectAbove is the size of the nodes above which unused ones are freed. Only tests need to set it.
	CollectAbove uint64
}

// Progress describes a running search.
type Progress struct {
	States mdd.Count
	// Keys counts all that were found, and Waiting those that await a visit.
	Keys, Waiting int
}

// Counts are numbers of states. Stuck and AtABound count those without a step: see report.Result.
type Counts struct{ States, Stuck, AtABound mdd.Count }

// Found is the result of a search. If that has ended early, it describes the states that were found by then.
type Found struct {
	Counts
	Initial int
	// LimitedBy is empty, or Canceled, OutOfRoom or ManyStates.
	LimitedBy string
	// Taken marks the actions that occur in some step.
	Taken             [math.MaxUint8 + 1]bool
	Reached, Violated contract.PropSet
	Bounds            Bounds
	PeakBytes         uint64
}

// Search holds the sets of one System.
type Search struct {
	sys     System
	info    *contract.Info
	opt     Options
	initial []State
	found   Found
	// findings has an entry for each property of found.Violated.
	findings [contract.MaxProperties]finding

	// The levels, from the top (levels.go). order lists their processes.
	levels          []*level
	order           []int
	processLevel    [contract.MaxProcesses]int
	connectionLevel map[uint16]int
	linkLevel       map[link]int
	pool            int

	// By process state: 1 more than its value, and its representatives. 0 means that it is not known yet.
	stateValue       []uint32
	representatives  [][contract.NumSights]uint32
	firstWithOutline map[outline]uint32

	// What was learnt of the System's steps (ops.go).
	ops     map[opName]*op
	moves   []move
	effects numbering[effect]
	news    numbering[news]
	changes numbering[change]
	labels  numbering[label]

	// The keys (keys.go). watches is set if they have the watched outlines.
	watches bool
	entries []*keyEntry
	homes   map[key]home
	queue   queue
	ranks   struct{ ghosts, watched depths }

	// renamings has at least the identity. sourceLevels is indexed by renaming and level (symmetry.go).
	renamings    []contract.Perm
	sourceLevels [][]source

	// The diagrams, and the results of operations on them.
	forest                                         *mdd.Forest
	closureCache, stepCache, imageCache, exitCache *mdd.Cache
	inspectionCache, checkCache                    *mdd.Cache
	renameCache, splitCache                        *mdd.Cache

	// Accounting of memory (memory.go).
	nextCollection         uint64
	arrivals, tableEntries int
	mayInterrupt           bool
	// maxLayers limits the search for a path, if it is not 0 (path.go).
	maxLayers int

	// Scratch space.
	firing    firing
	nextEdges []mdd.Edge
}

// Run searches the states of a System. A panic of the System passes through it. The caller must call [Search.Free] on the result.
func Run(sys System, opt Options) (*Search, Found) {
	// Keys without outlines are fewer. They are enough for a System whose steps never call for Observe.
	s, isComplete := runOnce(sys, opt, false)
	if !isComplete {
		s, _ = runOnce(sys, opt, true)
	}
	return s, s.found
}

// runOnce reports false, and returns no Search, if it has to be repeated with watches set.
func runOnce(sys System, opt Options, watches bool) (_ *Search, isComplete bool) {
	s := newSearch(sys, opt, watches)
	defer func() {
		if !isComplete {
			s.Free()
		}
		if p := recover(); p != nil && p != errObserves {
			panic(p)
		}
	}()
	s.found.LimitedBy = s.visitAll()
	s.found.Counts = s.total()
	s.poll(0)
	return s, true
}

func newSearch(sys System, opt Options, watches bool) *Search {
	opt.CollectAbove = cmp.Or(opt.CollectAbove, firstCollection)
	s := &Search{
		sys: sys, info: sys.Info(), opt: opt, initial: sys.Initial(), renamings: opt.Renamings, nextCollection: opt.CollectAbove,
		firstWithOutline: map[outline]uint32{}, ops: map[opName]*op{}, homes: map[key]home{},
		moves: make([]move, noMoves),
	}
	if len(s.renamings) == 0 {
		s.renamings = []contract.Perm{{0, 1, 2, 3, 4, 5, 6}}
	}
	// Reserve the numbers that have a fixed meaning.
	s.effects.number(effect{})
	s.effects.values = append(s.effects.values, effect{}) // stopped
	s.changes.number(change{})
	s.labels.number(label{})

	layout := s.layoutFor(opt.Walked)
	s.watches, s.order = watches || layout.observes, layout.order
	s.arrange(layout)
	for _, p := range s.renamings {
		s.sourceLevels = append(s.sourceLevels, s.sourcesOf(p))
	}

	s.forest = mdd.NewForest(min(maxCacheBytes, cmp.Or(opt.Memory, math.MaxUint64)/cacheShare))
	s.forest.Poll = s.poll
	for _, c := range []**mdd.Cache{
		&s.closureCache, &s.stepCache, &s.imageCache, &s.exitCache, &s.inspectionCache, &s.checkCache, &s.renameCache, &s.splitCache,
	} {
		*c = s.forest.NewCache()
	}
	return s
}

// Free releases the sets.
func (s *Search) Free() { s.forest.Free() }

// visitAll visits keys until none has new states, or a final property is violated. It returns the limit that has ended it sooner.
func (s *Search) visitAll() (limit string) {
	s.found.Initial = s.countInitial()
	for i := range s.initial {
		a := arrival{label: uint32(i)}
		s.arrive(s.keyOf(&s.initial[i]), s.arrivedBy(a), a)
	}
	var states mdd.Count
	for e := s.nextKey(); e != nil; e = s.nextKey() {
		s.forest.BeginTask()
		var v *visit
		before := e.counts.States
		if limit := s.attempt(func() { v = s.absorb(e) }); limit != "" {
			return limit
		}
		if v == nil {
			continue
		}
		if limit := s.attempt(func() { s.expand(v) }); limit != "" {
			return limit
		}
		states = states.Plus(e.counts.States - before)
		if s.opt.Progress != nil {
			s.opt.Progress(Progress{states, len(s.entries), s.queue.length})
		}
		switch hasMore := s.queue.length > 0; {
		case s.found.Violated.And(s.opt.Final).Any():
			return ""
		case hasMore && s.opt.Context.Err() != nil:
			return Canceled
		case hasMore && s.opt.MaxStates > 0 && uint64(states) >= s.opt.MaxStates:
			return ManyStates
		}
	}
	return ""
}

// absorb adds the pending tuples of a key to its set, with all that follow by quiet steps. It returns nil if none is new.
func (s *Search) absorb(e *keyEntry) *visit {
	set := s.saturate(e.set, s.joined(e, e.pending), 0)
	// Nothing below can be interrupted.
	v := &visit{entry: e, set: set, arrivals: e.arrivals}
	e.pending, e.arrivals, e.isQueued = nil, nil, false
	if set == e.set {
		return nil
	}
	e.set, e.visits = set, append(e.visits, v)
	return v
}

// expand checks and counts the states of a visit, and takes the steps that leave its key.
func (s *Search) expand(v *visit) {
	e := v.entry
	s.checkInvariants(v)
	stuck, atABound := s.deadEnds(&e.key, v.set)
	count := func(set mdd.Node) mdd.Count { return s.forest.Count(set).Times(len(s.renamings) / (1 + len(e.fixing))) }
	e.counts = Counts{count(v.set), count(stuck), count(atABound)}

	budgets, usedUp := s.budgetsLeft(&e.key)
	s.found.Bounds.Budgets |= usedUp
	for _, b := range budgets {
		for _, exit := range s.forest.Edges(s.exits(v.set, 0, b)) {
			step := arrival{from: v, label: exit.Value(), budget: b}
			target, violated := s.follow(e.key, step.label, b)
			s.record(violated, finding{visit: v, step: step})
			s.arrive(target, exit.Child(), step)
		}
	}
}

func (s *Search) total() (sum Counts) {
	for _, e := range s.entries {
		sum = Counts{sum.States.Plus(e.counts.States), sum.Stuck.Plus(e.counts.Stuck), sum.AtABound.Plus(e.counts.AtABound)}
	}
	return sum
}

// countInitial returns the number of distinct initial states. With symmetry, they must include their own renamings, or else the
// sets would have states that are not reachable.
func (s *Search) countInitial() int {
	isInitial := map[string]bool{}
	for _, state := range s.initial {
		isInitial[fmt.Sprint(state)] = true
	}
	for _, state := range s.initial {
		for r := range s.renamings {
			if !isInitial[fmt.Sprint(s.renamedState(renaming(r), state))] {
				panic(errInitialDiffer)
			}
		}
	}
	return len(isInitial)
}
