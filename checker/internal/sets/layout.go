package sets

// This file orders the levels of the diagrams.

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// layout decides the order of the levels. It affects only the speed: a connection that it lacks lies in the pool.
type layout struct {
	// order lists the processes from the top.
	order []int
	// connections has the connections of each level. owners is its inverse, and also has those that belong in the pool.
	connections map[link][]uint16
	owners      map[uint16]link
	// observes is set if some step is known to call for Observe.
	observes bool
}

// link is the process that opens a connection, and its peer. The zero value stands for the pool.
type link struct{ opener, peer int }

// layoutFor derives a layout from the steps of some reachable states, in which requests precede their responses.
func layoutFor(sys System, renamings []contract.Perm, states []State) *layout {
	info := sys.Info()
	l := &layout{connections: map[link][]uint16{}, owners: map[uint16]link{}}
	traffic, sent := map[link]int{}, map[uint32]bool{}
	note := func(sender int, steps []Step) {
		for _, step := range steps {
			l.observes = l.observes || step.Observe
			for _, m := range step.Sends {
				if m != 0 && !sent[m] {
					sent[m] = true
					l.assign(sys, renamings, sender, m)
					route := sys.Route(m)
					traffic[cmp.Or(l.owners[route.Conn], link{sender, int(route.Dst)})]++
				}
			}
		}
	}
	type input struct {
		state, message uint32
		budget         contract.Budget
	}
	tried := map[input]bool{}
	isNew := func(in input) bool {
		defer func() { tried[in] = true }()
		return !tried[in]
	}
	for _, state := range states {
		budgets, _ := (&key{spent: state.Spent}).budgetsLeft(info)
		for process := range info.Processes {
			for _, b := range budgets {
				if in := (input{state: state.Processes[process], budget: b}); isNew(in) {
					steps, _ := sys.Local(in.state, b)
					note(process, steps)
				}
			}
		}
		for _, m := range state.Messages {
			receiver := int(sys.Route(m).Dst)
			if in := (input{state: state.Processes[receiver], message: m}); isNew(in) {
				steps, _ := sys.Deliver(in.state, m)
				note(receiver, steps)
			}
		}
	}
	l.order = closestOrder(len(info.Processes), traffic)
	return l
}

// assign gives the connection of a message a level, if it has none yet. A limit on all messages in flight needs them at one
// level, so they then stay in the pool.
func (l *layout) assign(sys System, renamings []contract.Perm, sender int, message uint32) {
	route := sys.Route(message)
	if _, isAssigned := l.owners[route.Conn]; isAssigned || route.Immediate || sys.Info().CountsInFlight(route) {
		return
	}
	// Each renaming must map levels to levels. That is impossible for a connection that either end may open.
	images, fits := map[uint16]link{}, sender != int(route.Dst)
	for i, p := range renamings {
		conn := route.Conn
		if i > 0 { // a System without symmetry cannot even apply the identity
			conn = sys.Route(sys.RenameMessage(p, message)).Conn
		}
		image := link{int(p[sender]), int(p[route.Dst])}
		other, isKnown := images[conn]
		images[conn], fits = image, fits && (!isKnown || other == image)
	}
	for conn, image := range images {
		if l.owners[conn] = (link{}); fits {
			l.owners[conn], l.connections[image] = image, append(l.connections[image], conn)
		}
	}
}

// closestOrder returns the first order of n processes in which the distinct messages of the links travel least. A peer above
// its opener counts double: each request then needs one pass down to take it, and another to put the response.
func closestOrder(n int, traffic map[link]int) (best []int) {
	lowest := -1
	var extend func(order []int)
	extend = func(order []int) {
		for process := range n {
			if !slices.Contains(order, process) {
				extend(append(order, process))
			}
		}
		if len(order) < n {
			return
		}
		cost := 0
		for l, messages := range traffic {
			from, to := slices.Index(order, l.opener), slices.Index(order, l.peer)
			cost += messages * max(2*(from-to), to-from)
		}
		if best == nil || cost < lowest {
			best, lowest = slices.Clone(order), cost
		}
	}
	extend(nil)
	return best
}
