package explore

import (
	"context"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sets"
	"github.com/quorate/quorate/checker/internal/store"
)

// A path through rounds is no behaviour: its processes enter a round without a cause, and hear of it without a message. So the
// ordinary engine searches the System itself, and the path only guides it. The steps of the path that change a rest, the ghost or
// a message that is not incidental are waypoints, which the search must pass in their order. Between them it may take any other
// step. It ends at the first violation.

const (
	// maxIncidental is the most incidental messages in flight. The search tries lower limits first, which are much faster.
	maxIncidental = 2
	// maxReplayStates limits the search for each of those limits.
	maxReplayStates = 1 << 19
)

// likeness is what a state of the path and one of the System must have in common.
type likeness struct {
	shapes sets.Processes
	// routes is the sum of the hashes of the routes of all messages that are not incidental.
	routes uint64
}

// view is what a replay sees of a state.
type view struct {
	likeness
	ghost uint32
	// contents is like routes, for whole messages. It differs between the two Systems.
	contents   uint64
	incidental int
}

// waypoint is a step of the path.
type waypoint struct {
	likeness
	round int
	// action is set if the shapes do not tell the step. sends is set if its parameters matter too, since they shape a message.
	action *contract.Instance
	sends  bool
}

// viewer computes the views of one System's states.
type viewer struct {
	sys    *numberedSystem
	round  *numberedRound
	shapes map[uint32]uint32
}

func (v *viewer) viewOf(t *Tuple) view {
	w := view{ghost: t.ghost()}
	for i, id := range t[:v.sys.size] {
		if v.shapes[id] == 0 {
			v.shapes[id] = v.round.shapeOf(i, v.sys.procs.clone(id))
		}
		w.shapes[i] = v.shapes[id]
	}
	for _, id := range v.sys.network(t) {
		if !v.isEssential(id) {
			w.incidental++
			continue
		}
		m := v.sys.inFlight.At(id)
		w.routes += store.HashWords([]uint64{uint64(m.route.Conn)<<8 | uint64(m.route.Dst)})
		w.contents += m.hash
	}
	return w
}

func (v *viewer) isEssential(message uint32) bool {
	return !v.round.isIncidental(v.sys.messages.At(message))
}

// waypointsOf returns the waypoints of a path through the states of a Round.
func (v *viewer) waypointsOf(path []sets.State) (list []waypoint) {
	round := 1
	for i, state := range path[1:] {
		before := path[i]
		if state.BeginsRound {
			round++
			for ; len(before.Messages) > 0; before.Messages = before.Messages[1:] {
				if v.isEssential(before.Messages[0]) { // it is lost
					rest := sets.State{Processes: before.Processes, Messages: before.Messages[1:]}
					list = append(list, waypoint{likeness: v.viewOf(v.sys.tupleOf(rest)).likeness, round: round})
				}
			}
			continue
		}
		from, to := v.sys.tupleOf(before), v.sys.tupleOf(state)
		old, now := v.viewOf(from), v.viewOf(to)
		if !now.differsFrom(&old) {
			continue
		}
		w := waypoint{likeness: now.likeness, round: round}
		w.sends = slices.ContainsFunc(state.Messages, func(m uint32) bool { return v.isEssential(m) && !slices.Contains(before.Messages, m) })
		if w.sends || old.shapes == now.shapes {
			w.action = &v.sys.stepsBetween(State(from), to)[0].Instance
		}
		list = append(list, w)
	}
	return append(list, waypoint{round: round}) // no step passes this one
}

// differsFrom reports whether a step between two views must be a waypoint.
func (w *view) differsFrom(old *view) bool {
	return w.shapes != old.shapes || w.ghost != old.ghost || w.contents != old.contents
}

// isPassedBy reports whether a step of the System is this waypoint. It ends in a view, and its process in a round.
func (w *waypoint) isPassedBy(step contract.Instance, to *view, round int) bool {
	switch {
	case to.likeness != w.likeness:
		return false
	case w.sends:
		return step == *w.action && round == w.round
	}
	return w.action == nil || step.Action == w.action.Action && round == w.round
}

// replay searches a System for a behaviour that follows a path through its rounds.
type replay struct {
	viewer
	waypoints []waypoint
}

func newReplay(sys *numberedSystem, round *numberedRound, path []sets.State) *replay {
	ofRound := viewer{round.sys, round, map[uint32]uint32{}}
	return &replay{viewer{sys, round, map[uint32]uint32{}}, ofRound.waypointsOf(path)}
}

// headway is a state of the System, and the number of waypoints that were passed.
type headway struct {
	state  Tuple
	passed int
}

// replayNode is the first way to some headway.
type replayNode struct {
	headway
	parent *replayNode
	edge   uint32
}

func (n *replayNode) edges() (list []uint32) {
	for ; n != nil; n = n.parent {
		list = append(list, n.edge)
	}
	slices.Reverse(list)
	return list
}

// find returns the edges of a behaviour that violates a property, or nil.
func (r *replay) find(ctx context.Context, property int) []uint32 {
	w, err := NewWalker(r.sys.spec, &Options{SkipValidation: true})
	if err != nil {
		panic(err)
	}
	for incidental := 1; incidental <= maxIncidental; incidental++ {
		if last := r.search(ctx, w, property, incidental); last != nil {
			return last.edges()
		}
	}
	return nil
}

// search continues the states that have passed the most waypoints, breadth first, and returns to the others if those lead nowhere.
func (r *replay) search(ctx context.Context, w *Walker, property, incidental int) *replayNode {
	seen := map[headway]bool{}
	waiting := make([][]*replayNode, len(r.waypoints))
	w.Begin()
	for _, c := range w.Children {
		waiting[0] = append(waiting[0], &replayNode{state: *store.As[Tuple](c.State), edge: c.Edge})
	}
	for passed := 0; passed >= 0 && len(seen) < maxReplayStates && ctx.Err() == nil; {
		if len(waiting[passed]) == 0 {
			passed--
			continue
		}
		from := waiting[passed][0]
		waiting[passed] = waiting[passed][1:]
		old := r.viewOf(&from.state)
		w.Enumerate(State(&from.state))
		for i := range w.Children {
			c := &w.Children[i]
			to, isAllowed := r.headwayBy(c, &old, from.passed, incidental)
			if violated, _ := w.Check(c); violated.Or(c.Violated).Has(property) {
				return &replayNode{to, from, c.Edge}
			}
			if isAllowed && !seen[to] {
				seen[to], passed = true, max(passed, to.passed)
				waiting[to.passed] = append(waiting[to.passed], &replayNode{to, from, c.Edge})
			}
		}
	}
	return nil
}

// headwayBy returns the headway after a step from a view, and whether the path allows that step.
func (r *replay) headwayBy(c *Child, old *view, passed, incidental int) (to headway, isAllowed bool) {
	to = headway{*store.As[Tuple](c.State), passed}
	next, now := &r.waypoints[passed], r.viewOf(&to.state)
	round := next.round // the network belongs to no round
	if c.Process >= 0 {
		round = r.round.roundOf(r.sys.procs.At(to.state[c.Process]))
	}
	switch {
	case round > next.round || now.incidental > incidental:
		return to, false
	case !now.differsFrom(old):
		return to, true
	}
	to.passed++
	return to, next.isPassedBy(c.Instance, &now, round)
}
