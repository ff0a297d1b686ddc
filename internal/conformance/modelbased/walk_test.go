package modelbased_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/conformance/modelbased"
	"github.com/quorate/quorate/spec/kraft"
)

// walk traverses all edges of a graph that the implementation takes.
type walk struct {
	g        *modelbased.Graph
	wrap     func(replica) replica
	coverage *coverage
	// provoked has the states in which cores were asked for what they must not do.
	provoked map[kraft.Replica]bool

	covered []bool
	why     []reason // for each edge that was tried but not taken
	tries   []uint8
	// arrivals lists some of the ways in which the cores reached each state: the predecessor and the edge.
	arrivals [][]arrival
	queue    []int32 // states with untried edges, in the order in which they were reached
	paths    int
	steps    int64
	moved    int64
	// later lists the states with edges that were not taken, and visits counts the retries of each. missed counts
	// how often the cores failed to reach each state, and astray is the total of missed.
	later          []int32
	visits, missed []int32
	astray         int
}

// arrival is a path to a state. The first path to a state stores only its last edge, and later paths store all
// edges.
type arrival struct {
	from, edge int32
	depth      int32
	all        []int32
}

// maxTries is the number of attempts for an edge that the implementation did not take. The result may depend on the
// path to the state.
const maxTries = 6

func newWalk(g *modelbased.Graph, wrap func(replica) replica, seen *coverage) *walk {
	w := &walk{
		coverage: seen, provoked: map[kraft.Replica]bool{},
		g: g, wrap: wrap, covered: make([]bool, len(g.Edges)), why: make([]reason, len(g.Edges)), tries: make([]uint8, len(g.Edges)),
		arrivals: make([][]arrival, len(g.States)), visits: make([]int32, len(g.States)), missed: make([]int32, len(g.States)),
	}
	return w
}

// failure is a difference between specification and implementation, with the path to it.
type failure struct {
	g    *modelbased.Graph
	path []int32
	edge int32
	err  error
}

func (f *failure) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "model %s: %v\nafter\n", f.g.Model.Name, f.err)
	for _, k := range f.path {
		fmt.Fprintf(&b, "  %s\n", f.g.Text(&f.g.Edges[k]))
	}
	if f.edge >= 0 {
		fmt.Fprintf(&b, "then\n  %s\n", f.g.Text(&f.g.Edges[f.edge]))
	}
	return b.String()
}

// all walks until every edge has been taken, or has been tried often enough along different paths.
func (w *walk) all() error {
	c, err := w.begin()
	if err != nil {
		return err
	}
	for {
		if err := w.onward(c); err != nil {
			return err
		}
		target, way, again := w.next()
		if target < 0 {
			if err := w.provokeAll(); err != nil {
				return err
			}
			return w.misleadAll()
		}
		if c, err = w.begin(); err != nil {
			return err
		}
		if err := w.follow(c, w.route(target, way)); err != nil {
			return err
		}
		if c.over || c.at != target {
			w.astray++
			w.missed[target]++
		} else if again {
			if err := w.again(c); err != nil {
				return err
			}
		}
	}
}

// provokeAll leads the cores into each state of a replica that they have reached, and provokes them there.
func (w *walk) provokeAll() error {
	isNew := func(r int32) bool { return !w.provoked[w.g.Replicas[r]] }
	for s := range int32(len(w.g.States)) {
		if len(w.arrivals[s]) == 0 || !slices.ContainsFunc(w.g.States[s].Replicas[:w.g.Size()], isNew) {
			continue
		}
		c, err := w.begin()
		if err != nil {
			return err
		}
		if err := w.follow(c, w.route(s, 0)); err != nil {
			return err
		}
		if err := c.provoke(w.provoked); err != nil {
			return &failure{w.g, c.path, -1, fmt.Errorf("when it is asked for what it must not do: %w", err)}
		}
	}
	return nil
}

func (w *walk) begin() (*cluster, error) {
	w.paths++
	c, err := newCluster(w.g, w.wrap, w.coverage, func(k int32) { w.covered[k] = true; w.moved++ })
	if err != nil {
		return nil, &failure{w.g, nil, -1, err}
	}
	w.reach(c.at, -1, -1, nil)
	return c, nil
}

// reach records that the cores have reached a state.
func (w *walk) reach(s, from, edge int32, route []int32) {
	depth := int32(0)
	if from >= 0 {
		depth = w.arrivals[from][0].depth + 1
	}
	one, ways := arrival{from: from, edge: edge, depth: depth}, w.arrivals[s]
	switch {
	case len(ways) == 0:
		w.queue = append(w.queue, s)
		w.arrivals[s] = []arrival{one}
	case depth < ways[0].depth:
		ways[0] = one
	case len(ways) < maxTries && depth > 0 && !slices.ContainsFunc(ways, func(o arrival) bool { return o.edge == edge }):
		one.all = slices.Clone(route)
		w.arrivals[s] = append(ways, one)
	}
}

// open reports whether an edge is still to be tried.
func (w *walk) open(k int32) bool { return !w.covered[k] && w.tries[k] == 0 }

func (w *walk) anyOpen(s int32) bool {
	first, end := w.g.From(s)
	for k := first; k < end; k++ {
		if w.open(k) {
			return true
		}
	}
	return false
}

// next returns a state to visit and the path to take. The state has an untried edge, or an edge that was not taken
// after a different path.
func (w *walk) next() (s, way int32, again bool) {
	for len(w.queue) > 0 {
		s, n := w.queue[0], w.missed[w.queue[0]]
		if w.anyOpen(s) && n < maxTries {
			return s, n % int32(len(w.arrivals[s])), false
		}
		w.queue = w.queue[1:]
		if w.anyRefused(s) {
			w.later = append(w.later, s)
		}
	}
	for len(w.later) > 0 {
		s, n := w.later[0], w.visits[w.later[0]]
		if w.visits[s]++; n < int32(len(w.arrivals[s])) && w.anyRefused(s) {
			return s, n, true
		}
		w.later = w.later[1:]
	}
	return -1, 0, false
}

// anyRefused reports whether an edge was tried and not taken.
func (w *walk) anyRefused(s int32) bool {
	first, end := w.g.From(s)
	for k := first; k < end; k++ {
		if w.refused(k) {
			return true
		}
	}
	return false
}

func (w *walk) refused(k int32) bool {
	return !w.covered[k] && w.tries[k] > 0 && w.tries[k] < maxTries && w.why[k] != passedThrough
}

// again retries the edges from this state that were not taken.
func (w *walk) again(c *cluster) error {
	first, end := w.g.From(c.at)
	for k := first; k < end; k++ {
		if !w.refused(k) {
			continue
		}
		if ok, err := w.try(c, k); ok || err != nil || c.over {
			return err
		}
	}
	return nil
}

// route returns the edges by which the cores reached a state.
func (w *walk) route(s, way int32) []int32 {
	if all := w.arrivals[s][way].all; all != nil {
		return all
	}
	var path []int32
	for at := w.arrivals[s][way]; at.from >= 0; at = w.arrivals[at.from][0] {
		path = append(path, at.edge)
	}
	slices.Reverse(path)
	return path
}

// follow drives the cores along a route, and stops at the first edge that they do not take.
func (w *walk) follow(c *cluster, route []int32) error {
	for _, k := range route {
		if c.over || c.at != w.g.Edges[k].From {
			return nil
		}
		if ok, err := w.try(c, k); err != nil || !ok {
			return err
		}
	}
	return nil
}

// try makes the cores attempt an edge, and reports whether they took it.
func (w *walk) try(c *cluster, k int32) (bool, error) {
	from, steps := c.at, c.steps
	why, err := c.take(k)
	w.steps += c.steps - steps
	if err != nil {
		return false, &failure{w.g, c.path, k, err}
	}
	if !c.over && c.at != from {
		c.asked = append(c.asked, k)
		w.reach(c.at, from, k, c.asked)
	}
	if why != taken {
		w.why[k] = why
		w.tries[k]++
	}
	return why == taken, nil
}

// onward takes uncovered edges while there are any in the current state or one step ahead.
func (w *walk) onward(c *cluster) error {
	for idle := 0; !c.over && idle < 3; {
		k := w.pick(c)
		if k < 0 {
			return nil
		}
		if idle++; w.open(k) {
			idle = 0
		}
		if _, err := w.try(c, k); err != nil {
			return err
		}
	}
	return nil
}

// walkRandomly walks n random paths of at most length edges.
func (w *walk) walkRandomly(seed uint64, n, length int) error {
	rnd := rand.New(rand.NewPCG(seed, 0))
	for range n {
		c, err := w.begin()
		if err != nil {
			return err
		}
		for i := 0; i < length && !c.over; i++ {
			first, end := w.g.From(c.at)
			if first == end {
				break
			}
			if _, err := w.try(c, first+rnd.Int32N(end-first)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *walk) pick(c *cluster) int32 {
	first, end := w.g.From(c.at)
	for k := first; k < end; k++ {
		if w.open(k) {
			return k
		}
	}
	for k := first; k < end; k++ {
		if w.covered[k] && w.tries[k] < maxTries && w.anyOpen(w.g.Edges[k].To) && len(w.arrivals[w.g.Edges[k].To]) > 0 {
			return k
		}
	}
	return -1
}

// tally counts the edges by outcome.
func (w *walk) tally() (counts [numReasons]int) {
	between, inside := w.reachable()
	for k := range w.g.Edges {
		switch s := w.g.Edges[k].From; {
		case w.covered[k]:
			counts[taken]++
		case w.tries[k] > 0:
			counts[w.why[k]]++
		case between[s]:
			counts[otherwise]++
		case inside[s], within(w.g, s) > 0:
			counts[passedThrough]++
		default:
			counts[unreached]++
		}
	}
	return counts
}

// place is a state of the graph, either between two steps of the implementation or within a step of one replica.
type place struct {
	state  int32
	within int8 // the replica's number from 1, or 0 between steps
}

// reachable returns the states that the code can reach, under the rule that a replica takes its mandatory actions
// immediately.
func (w *walk) reachable() (between, inside []bool) {
	between, inside = make([]bool, len(w.g.States)), make([]bool, len(w.g.States))
	seen := map[place]bool{}
	var list []place
	visit := func(s int32, in int8) {
		if in == 0 {
			in = within(w.g, s)
		}
		p := place{s, in}
		if seen[p] {
			return
		}
		seen[p] = true
		list = append(list, p)
		if in > 0 {
			inside[s] = true
		} else {
			between[s] = true
		}
	}
	start := int8(0)
	if w.g.Model.Voters == 1 {
		start = 1 // the replica becomes a candidate immediately
	}
	visit(0, start)
	for len(list) > 0 {
		p := list[len(list)-1]
		list = list[:len(list)-1]
		first, end := w.g.From(p.state)
		for k := first; k < end; k++ {
			e := &w.g.Edges[k]
			switch {
			case w.g.Model.Voters == 1 && e.Step.Action == kraft.ActionAbandonPreVote:
				continue // the replica has its own vote
			case p.within == 0 && (w.tries[k] == 0 || w.covered[k]):
			case p.within > 0 && e.Replica == p.within-1 && continues(&w.g.Replicas[w.g.States[p.state].Replicas[e.Replica]], e.Step.Action):
			default:
				continue
			}
			visit(e.To, w.continuing(e, p.within > 0))
			if m := e.Message; m >= 0 && e.Step.Action == kraft.ActionHandleVoteResponse && w.g.Messages[m].PreVote && !w.g.Messages[m].Granted {
				visit(e.To, e.Replica+1) // if this refusal loses the election, the replica gives up immediately
			}
		}
	}
	return between, inside
}

// continues reports whether a replica takes the action directly after another, in the same step.
func continues(r *kraft.Replica, a kraft.ActionID) bool {
	switch r.Role {
	case kraft.Candidate:
		return a == kraft.ActionBecomeLeader
	case kraft.Prospective:
		return a == kraft.ActionBecomeCandidate || a == kraft.ActionAbandonPreVote
	case kraft.Leader:
		return a == kraft.ActionAppendLeaderChange || a == kraft.ActionServeRead
	case kraft.Resigned:
		return a == kraft.ActionLeaveResigned || a == kraft.ActionBecomeCandidate
	}
	return a == kraft.ActionBecomeProspective || a == kraft.ActionBecomeCandidate
}

// continuing returns the replica that continues after a step regardless of its state. The timer that ends its epoch or
// its pre-vote also starts an election, and a single voter does not wait.
func (w *walk) continuing(e *modelbased.Edge, within bool) int8 {
	switch e.Step.Action {
	case kraft.ActionAbandonPreVote:
		if !within && w.g.Replicas[e.Step.Next].Role == kraft.Unattached {
			return e.Replica + 1
		}
	case kraft.ActionLeaveResigned:
		return e.Replica + 1
	case kraft.ActionRestart, kraft.ActionBecomeProspective, kraft.ActionBecomeCandidate:
		if w.g.Model.Voters == 1 {
			return e.Replica + 1
		}
	}
	return 0
}

// within returns the number of a replica that must act immediately, or 0. If there is one, the cores never rest in
// this state.
func within(g *modelbased.Graph, s int32) int8 {
	for i := range g.Size() {
		r := &g.Replicas[g.States[s].Replicas[i]]
		voters := cmp.Or(r.Voters, g.Model.VoterSet())
		switch {
		case (r.Role == kraft.Candidate || r.Role == kraft.Prospective) && (r.Granted&voters).Len() > voters.Len()/2,
			r.Role == kraft.Leader && !r.LeaderChangeWritten,
			r.Role == kraft.Leader && r.Reading && (r.Confirmed&voters).Len() > voters.Len()/2:
			return int8(i + 1)
		}
	}
	return 0
}

func (w *walk) report() string {
	counts := w.tally()
	text := fmt.Sprintf("%-16s %d states; edges covered %d of %d", w.g.Model.Name, len(w.g.States), counts[taken], len(w.g.Edges))
	for r := passedThrough; r < numReasons; r++ {
		if counts[r] > 0 {
			text += fmt.Sprintf("\n  not coverable %d: %s", counts[r], reasons[r])
		}
	}
	return text + fmt.Sprintf("\n  %d paths, %d edges taken, %d steps of cores; astray %d", w.paths, w.moved, w.steps, w.astray)
}
