package conform

// This file shows that the events within one unit of a coarse clock commute, so that one merge of them stands for all.
//
// Four logs with a thousand such events each have 10^12 combinations of places. But a log repeats few kinds of events. So each log is
// replaced by a graph of which kind follows which, whose paths include the log. If any two kinds of different logs commute wherever
// those graphs lead, each merge can be turned into any other by exchanging neighbours, and all end in the same states, or in none.

import (
	"encoding/binary"
	"slices"
	"time"
)

// planTie tests the events of the next unit of time once, if several may come next. If they commute, due yields one at a time.
func (r *run) planTie() {
	if len(r.streams) < 2 || r.options.Skew > 0 || !r.haveTakenTheSame() {
		return
	}
	consumed := r.candidates[0].consumed
	var end time.Time
	unit, due := time.Duration(0), 0
	for i, s := range r.streams {
		if s.at(consumed[i]) != nil {
			unit = max(unit, s.unit)
		}
	}
	for _, e := range r.due(consumed) {
		if due++; due == 1 || e.time.Before(end) {
			end = e.time
		}
	}
	if end = end.Truncate(unit).Add(unit); due < 2 || !end.After(r.plannedUntil) {
		return
	}
	r.plannedUntil = end
	parts := r.eventsBefore(end, consumed)
	starts := r.ties.merges
	if starts == nil {
		starts = r.mergesOfCandidates()
	}
	if parts == nil || !r.commute(starts, parts) {
		return
	}
	r.serialUntil = r.result.Events
	for i, s := range r.streams {
		r.serialUntil += len(parts[i])
		s.offered = max(s.offered, consumed[i]+len(parts[i]))
	}
}

// eventsBefore returns each log's next events up to a time. It returns nil if one has no time, or if they are not all read yet.
func (r *run) eventsBefore(end time.Time, consumed []int) (parts [][]*event) {
	for i, s := range r.streams {
		events := s.events[consumed[i]-s.first:]
		n := slices.IndexFunc(events, func(e *event) bool { return e.time.IsZero() || !e.time.Before(end) })
		switch {
		case n < 0 && s.ended:
			n = len(events)
		case n < 0 || events[n].time.IsZero():
			return nil
		}
		parts = append(parts, events[:n])
	}
	return parts
}

// commute reports whether all merges of some parts of the logs are known to lead from each start to the same states.
func (r *run) commute(starts []merge, parts [][]*event) bool {
	// The graphs may repeat a step more often than the program did, and a model may rely on its bounds, for example to index an array.
	defer func() { _ = recover() }()
	for {
		// The kinds are too coarse if the model turns out to compare a further attribute.
		known := len(r.known)
		if commutes := r.newKindGraphs(parts).commuteFrom(starts); len(r.known) == known {
			return commutes
		}
	}
}

// kind stands for the events of one log that differ only in values that the model does not compare.
type kind struct {
	example *event
	next    []int // the kinds that follow it
}

// noKind stands for the end of a part.
const noKind = -1

// kindGraphs has a graph for each part of a log, and the sets of states to which their kinds have led. Set 0 is empty.
type kindGraphs struct {
	*run
	kinds  []kind
	firsts []int // for each part
	// events counts those of all parts, and places their combinations, up to MaxCandidates.
	events, places int

	sets    [][]string
	setIDs  map[string]int
	states  int            // in all sets
	results map[[2]int]int // by a set and a kind
}

func (r *run) newKindGraphs(parts [][]*event) *kindGraphs {
	g := &kindGraphs{run: r, places: 1, sets: [][]string{nil}, setIDs: map[string]int{"": 0}, results: map[[2]int]int{}}
	var key []byte
	for _, part := range parts {
		ids, follows, next := map[string]int{}, map[[2]int]bool{}, noKind
		for _, e := range slices.Backward(part) {
			key = r.appendKind(binary.AppendVarint(key[:0], int64(e.action)), e.action, e.attributes)
			id, isKnown := ids[string(key)]
			if !isKnown {
				id, g.kinds = len(g.kinds), append(g.kinds, kind{example: e})
				ids[string(key)] = id
			}
			if pair := [2]int{id, next}; next != noKind && !follows[pair] {
				follows[pair], g.kinds[id].next = true, append(g.kinds[id].next, next)
			}
			next = id
		}
		g.firsts, g.events = append(g.firsts, next), g.events+len(part)
		g.places = int(min(float64(g.places)*float64(len(part)+1), float64(r.options.MaxCandidates), 1<<30))
	}
	for i := range g.kinds {
		if g.kinds[i].next == nil { // Otherwise a part that has ended is like one whose next event is never taken.
			g.kinds[i].next = []int{noKind}
		}
	}
	return g
}

// appendKind appends the keys of some attributes, and the values of those that the model is known to compare.
func (r *run) appendKind(b []byte, action int, attributes []attribute) []byte {
	arguments, hasArguments := r.Subject.(Arguments)
	text := func(s string) { b = append(binary.AppendUvarint(b, uint64(len(s))), s...) }
	b = binary.AppendUvarint(b, uint64(len(attributes)))
	for _, a := range attributes {
		text(a.key)
		if r.known[use{action, a.key}] || hasArguments && arguments.IsArgument(action, a.key) {
			text(a.value.Raw)
		} else {
			b = r.appendKind(b, action, r.within(a))
		}
	}
	return b
}

func (g *kindGraphs) setOf(states []string) int {
	key := joined(states)
	id, isKnown := g.setIDs[key]
	if !isKnown {
		id, g.sets, g.states = len(g.sets), append(g.sets, states), g.states+len(states)
		g.setIDs[key] = id
	}
	return id
}

// take returns the set to which a kind leads.
func (g *kindGraphs) take(set, kind int) int {
	result, isKnown := g.results[[2]int{set, kind}]
	if !isKnown && g.states <= g.options.MaxCandidates {
		result = g.setOf(g.after(g.sets[set], g.kinds[kind].example))
		g.results[[2]int{set, kind}] = result
	}
	return result
}

// commuteFrom searches the graphs breadth first, as deep as the parts are long. It gives up where it would cost more than their merges.
func (g *kindGraphs) commuteFrom(starts []merge) bool {
	var level, deeper [][]int // Each place has the next kind of each part, and then a set.
	seen := map[string]bool{}
	visit := func(place []int) {
		if key := g.keyOf("", place); !seen[string(key)] {
			seen[string(key)], deeper = true, append(deeper, slices.Clone(place))
		}
	}
	for _, start := range starts {
		visit(append(slices.Clone(g.firsts), g.setOf(start.states)))
	}
	parts, mostPlaces := len(g.firsts), min(g.places*len(starts), g.options.MaxCandidates)
	for taken := 0; taken+2 <= g.events && deeper != nil; taken++ {
		level, deeper = deeper, nil
		for _, place := range level {
			set, moved := place[parts], slices.Clone(place)
			for i, a := range place[:parts] {
				if a == noKind {
					continue
				}
				moved[parts] = g.take(set, a)
				for _, b := range place[i+1 : parts] {
					if b != noKind && g.take(moved[parts], b) != g.take(g.take(set, b), a) {
						return false
					}
				}
				for _, moved[i] = range g.kinds[a].next {
					if moved[parts] != 0 {
						visit(moved)
					}
				}
				moved[i] = a
			}
			if len(seen) > mostPlaces || g.states > g.options.MaxCandidates {
				return false
			}
		}
	}
	return true
}
