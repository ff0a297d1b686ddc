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

// Limits of a comparison on fields if the options have none.
const (
	maxObservedStates = 10_000_000 // of both sides
	maxMembers        = 100_000_000
)

// outOfBudget ends a comparison.
type outOfBudget string

func compareOn(a, b observable, c *Comparison, opt *DiffOptions) (err error) {
	began := time.Now()
	l := newLookout(opt.On, opt.Actions)
	c.On, c.Actions = opt.On, opt.Actions
	f := &follower{opt: opt, c: c, look: l, known: map[[2]int32]bool{}}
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
	// A field that is asked for by name may be one that only one side ever shows.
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

// follower searches the pairs of sets.
type follower struct {
	opt     *DiffOptions
	c       *Comparison
	look    *lookout
	sides   [2]*sets
	pairs   []followed
	known   map[[2]int32]bool
	members int
	only    [2]*Divergence // of each side, if one is found
}

// followed holds the possible states of both sides after a sequence of observed changes, and the last change.
type followed struct {
	set    [2]int32
	parent int32
	event  uint64
}

func (f *follower) charge(members int) {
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
func (f *follower) enough() bool {
	a, b := f.only[0] != nil, f.only[1] != nil
	return a && b || f.opt.First && (a || b)
}

func (f *follower) search() error {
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

// expand looks at the changes that either side may show next.
func (f *follower) expand(from int32, next [2]map[uint64]int32) error {
	events := slices.AppendSeq(slices.Collect(maps.Keys(next[0])), maps.Keys(next[1]))
	slices.Sort(events) // so that equally short differences are always the same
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
			f.pairs = append(f.pairs, followed{key, from, e})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// found notes a sequence of changes that only one side has: up to pair from, and then
// the event.
func (f *follower) found(side int, from int32, event uint64) error {
	if f.only[side] != nil {
		return nil
	}
	events := []uint64{event}
	for i := from; i >= 0; i = f.pairs[i].parent {
		events = append(events, f.pairs[i].event)
	}
	slices.Reverse(events)
	trace, err := behaviourThat(f.sides[side].side, events)
	if err != nil {
		return err
	}
	v := &Divergence{Trace: trace, Observed: f.look.told(trace)}
	f.only[side] = v
	if from >= 0 {
		other := 1 - side
		f.sides[other].side.blame(v, f.look, f.sides[other].list[f.pairs[from].set[other]].members)
	}
	return nil
}

func (f *follower) conclude() {
	c := f.c
	c.Compared = uint64(len(f.pairs))
	open := c.LimitedBy != "" || f.enough()
	c.OnlyA, c.OnlyB = f.only[0], f.only[1]
	c.OnlyAOpen, c.OnlyBOpen = open && c.OnlyA == nil, open && c.OnlyB == nil
	c.Status = c.status()
}

// told formats the observed changes of a behaviour.
func (l *lookout) told(trace []report.TraceStep) []string {
	var list []string
	for i := 1; i < len(trace); i++ {
		for _, c := range report.Changes(l.fields(trace[i-1].Fields), l.fields(trace[i].Fields)) {
			list = append(list, c.String())
		}
	}
	return list
}

// behaviourThat is the shortest behaviour of a side that shows just these events,
// the first of which is an initial state.
func behaviourThat(o observable, events []uint64) ([]report.TraceStep, error) {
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

// sets are the sets of states that a side may be in, numbered as they are found.
type sets struct {
	side   observable
	charge func(members int)
	list   []set
	number map[uint64][]int32 // by hash
	// stamps has, for each state, the number of the last closure that it was in.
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
