package ask

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// A comparison on fields checks whether both sides have the same sequences of observed changes. Steps that change
// no observed field are invisible, so many behaviours can have the same observation. Each side is therefore tracked
// as the set of states consistent with the observation so far (the subset construction), and the pairs of sets are
// searched breadth first. A change that only one side can produce ends a shortest distinguishing sequence. The
// result is exact if the sets fit in memory.

// Default limits for a comparison on fields.
const (
	maxObservedStates = 10_000_000 // total for both sides
	maxMembers        = 100_000_000
)

// outOfBudget names the limit that ended a comparison.
type outOfBudget string

func compareOn(a, b observable, c *Comparison, opt *DiffOptions) (err error) {
	began := time.Now()
	l := newProjection(opt.On, opt.Actions)
	c.On, c.Actions = opt.On, opt.Actions
	f := &subsetSearch{opt: opt, c: c, look: l, known: map[[2]int32]bool{}}
	for i, side := range []observable{a, b} {
		f.sides[i] = &sets{side: side, charge: f.charge, number: map[uint64][]int32{}}
	}
	defer func() {
		c.Seconds = time.Since(began).Seconds()
		if p := recover(); p != nil {
			why, ok := p.(outOfBudget)
			if !ok {
				panic(p)
			}
			c.LimitedBy = string(why)
			f.conclude()
		}
	}()
	// An explicitly named field may exist on only one side.
	named := !slices.Equal(opt.On, opt.Default)
	for i, s := range f.sides {
		if err := s.side.Observe(l); err != nil {
			return err
		}
		if !named || i == 1 {
			if err := l.missing(s.side.Info()); err != nil {
				return err
			}
			clear(l.seen)
		}
	}
	if err := f.search(); err != nil {
		return err
	}
	f.conclude()
	return nil
}

// subsetSearch searches the pairs of state sets.
type subsetSearch struct {
	opt     *DiffOptions
	c       *Comparison
	look    *projection
	sides   [2]*sets
	pairs   []setPair
	known   map[[2]int32]bool
	members int
	only    [2]*Divergence // each side's divergence, once found
}

// setPair holds the possible states of both sides after a sequence of observed changes, and the last change.
type setPair struct {
	set    [2]int32
	parent int32
	event  uint64
}

func (f *subsetSearch) charge(members int) {
	f.members += members
	states := f.sides[0].side.Size() + f.sides[1].side.Size()
	switch {
	case explore.ContextOf(&f.opt.Options).Err() != nil:
		panic(outOfBudget("canceled"))
	case f.opt.MaxDistinct > 0 && uint64(states) > f.opt.MaxDistinct || states > maxObservedStates:
		panic(outOfBudget("states"))
	case f.members > maxMembers:
		panic(outOfBudget("sets of states"))
	}
}

// enough reports whether all requested differences were found.
func (f *subsetSearch) enough() bool {
	a, b := f.only[0] != nil, f.only[1] != nil
	return a && b || f.opt.First && (a || b)
}

func (f *subsetSearch) search() error {
	begin := [2]map[uint64]int32{f.sides[0].begin(), f.sides[1].begin()}
	if err := f.expand(-1, begin); err != nil {
		return err
	}
	depth, level := 0, len(f.pairs)
	for i := 0; i < len(f.pairs); i++ {
		if f.enough() {
			return nil
		}
		if i == level {
			depth, level = depth+1, len(f.pairs)
		}
		if f.opt.MaxDepth > 0 && depth >= f.opt.MaxDepth {
			panic(outOfBudget("depth"))
		}
		p := f.pairs[i]
		next := [2]map[uint64]int32{f.sides[0].next(p.set[0]), f.sides[1].next(p.set[1])}
		if err := f.expand(int32(i), next); err != nil {
			return err
		}
	}
	return nil
}

// expand visits the observed changes that either side can produce next.
func (f *subsetSearch) expand(from int32, next [2]map[uint64]int32) error {
	events := slices.AppendSeq(slices.Collect(maps.Keys(next[0])), maps.Keys(next[1]))
	slices.Sort(events) // break ties between equally short differences deterministically
	for _, e := range slices.Compact(events) {
		a, okA := next[0][e]
		b, okB := next[1][e]
		var err error
		switch key := [2]int32{a, b}; {
		case !okB:
			err = f.found(0, from, e)
		case !okA:
			err = f.found(1, from, e)
		case !f.known[key]:
			f.known[key] = true
			f.pairs = append(f.pairs, setPair{key, from, e})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// found records a sequence of changes that only one side can produce: the path to the pair from, followed by event.
func (f *subsetSearch) found(side int, from int32, event uint64) error {
	if f.only[side] != nil {
		return nil
	}
	events := []uint64{event}
	for i := from; i >= 0; i = f.pairs[i].parent {
		events = append(events, f.pairs[i].event)
	}
	slices.Reverse(events)
	trace, err := shortestBehaviour(f.sides[side].side, events)
	if err != nil {
		return err
	}
	v := &Divergence{Trace: trace, Observed: f.look.formatObserved(trace)}
	f.only[side] = v
	if from >= 0 {
		other := 1 - side
		f.sides[other].side.blame(v, f.look, f.sides[other].list[f.pairs[from].set[other]].members)
	}
	return nil
}

func (f *subsetSearch) conclude() {
	c := f.c
	c.Compared = uint64(len(f.pairs))
	open := c.LimitedBy != "" || f.enough()
	c.OnlyA, c.OnlyB = f.only[0], f.only[1]
	c.OnlyAOpen, c.OnlyBOpen = open && c.OnlyA == nil, open && c.OnlyB == nil
	c.Status = c.status()
}

// formatObserved formats the observed changes of a behaviour.
func (l *projection) formatObserved(trace []report.TraceStep) []string {
	var list []string
	for i := 1; i < len(trace); i++ {
		for _, c := range report.Changes(l.fields(trace[i-1].Fields), l.fields(trace[i].Fields)) {
			list = append(list, c.String())
		}
	}
	return list
}

// shortestBehaviour returns the shortest behaviour of a side that produces exactly these events. The first event is
// an initial state.
func shortestBehaviour(o observable, events []uint64) ([]report.TraceStep, error) {
	type place struct {
		state int32
		at    int32 // events shown
	}
	type way struct {
		from int32 // in places
		by   move
	}
	var places []place
	var ways []way
	known := map[place]bool{}
	add := func(p place, w way) {
		if !known[p] {
			known[p] = true
			places, ways = append(places, p), append(ways, w)
		}
	}
	for _, id := range o.Initial() {
		if o.view(id) == events[0] {
			add(place{id, 1}, way{from: -1})
		}
	}
	for i := 0; i < len(places); i++ {
		p := places[i]
		if int(p.at) == len(events) {
			var moves []move
			at := i
			for ; ways[at].from >= 0; at = int(ways[at].from) {
				moves = append(moves, ways[at].by)
			}
			slices.Reverse(moves)
			return o.Trace(places[at].state, moves)
		}
		for _, m := range o.moves(p.state) {
			switch m.event {
			case 0:
				add(place{m.to, p.at}, way{int32(i), m})
			case events[p.at]:
				add(place{m.to, p.at + 1}, way{int32(i), m})
			}
		}
	}
	return nil, errors.New("internal error: an observed behaviour cannot be reproduced")
}

// sets holds the sets of possible states of one side, numbered in order of discovery.
type sets struct {
	side   observable
	charge func(members int)
	list   []set
	number map[uint64][]int32 // by hash
	// stamps records, for each state, the number of the last closure that included it.
	stamps []uint32
	stamp  uint32
}

// set is a set of states that is closed under invisible steps.
type set struct {
	members []int32 // ascending
	next    map[uint64]int32
}

// begin returns the sets of initial states, grouped by observation.
func (s *sets) begin() map[uint64]int32 {
	groups := map[uint64][]int32{}
	for _, id := range s.side.Initial() {
		groups[s.side.view(id)] = append(groups[s.side.view(id)], id)
	}
	return s.closed(groups)
}

// next returns the successor sets of a set, grouped by observation.
func (s *sets) next(id int32) map[uint64]int32 {
	if n := s.list[id].next; n != nil {
		return n
	}
	groups := map[uint64][]int32{}
	for _, member := range s.list[id].members {
		for _, m := range s.side.moves(member) {
			if m.event != 0 {
				groups[m.event] = append(groups[m.event], m.to)
			}
		}
	}
	n := s.closed(groups)
	s.list[id].next = n
	return n
}

func (s *sets) closed(groups map[uint64][]int32) map[uint64]int32 {
	out := make(map[uint64]int32, len(groups))
	for e, list := range groups {
		out[e] = s.closure(list)
	}
	return out
}

func (s *sets) closure(list []int32) int32 {
	s.stamp++
	var members []int32
	add := func(id int32) {
		for int(id) >= len(s.stamps) {
			s.stamps = append(s.stamps, make([]uint32, s.side.Size()+1024)...)
		}
		if s.stamps[id] != s.stamp {
			s.stamps[id] = s.stamp
			members = append(members, id)
		}
	}
	for _, id := range list {
		add(id)
	}
	for i := 0; i < len(members); i++ {
		for _, m := range s.side.moves(members[i]) {
			if m.event == 0 {
				add(m.to)
			}
		}
		if i&0xfff == 0 {
			s.charge(0)
		}
	}
	slices.Sort(members)
	h := uint64(store.HashK1)
	for _, id := range members {
		h = store.Mix(h^uint64(id), store.HashK2)
	}
	for _, n := range s.number[h] {
		if slices.Equal(s.list[n].members, members) {
			return n
		}
	}
	s.charge(len(members))
	n := int32(len(s.list))
	s.number[h] = append(s.number[h], n)
	s.list = append(s.list, set{members: slices.Clip(members)})
	return n
}
