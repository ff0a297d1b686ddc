package gate

// This file decides the liveness of a small model a second time, with independent code.

import (
	"fmt"
	"maps"
	"slices"

	"gonum.org/v1/gonum/graph/multi"
	"gonum.org/v1/gonum/graph/topo"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/liveness"
)

// Confirm decides the properties of a small liveness run again, from gonum's strongly connected components and with
// none of the checker's searches. It returns the number of verdicts that agree, or an error if one does not. A
// counterexample can be replayed, but nothing else would show a wrong "holds".
func Confirm(r *liveness.Result) (confirmed int, err error) {
	if r.Graph == nil {
		return 0, nil
	}
	for i := range r.Graph.Liveness.Properties {
		p := &r.Graph.Liveness.Properties[i]
		at := slices.IndexFunc(r.Properties, func(x liveness.PropertyResult) bool { return x.Name == p.Name })
		if at < 0 {
			continue
		}
		verdict := r.Properties[at].Verdict
		if violated := (claim{r.Graph, p}).violated(); violated != (verdict == "violated") {
			return 0, fmt.Errorf("%s: the verdict %q on %s differs from that of gonum's components: this is a bug in the checker", r.Spec, verdict, p.Name)
		}
		confirmed++
	}
	return confirmed, nil
}

// claim is a liveness property of a graph.
type claim struct {
	*liveness.Graph
	*contract.LivenessProperty
}

// stateSet holds states of a graph by their numbers.
type stateSet map[int]bool

func (c claim) has(s int, atoms contract.Atoms) bool { return c.States[s].Atoms&atoms == atoms }

func (c claim) isGoal(s int) bool { return c.Q != 0 && c.has(s, c.Q) }

// assumed reports whether a step may be taken once the assumptions hold.
func (c claim) assumed(e *liveness.GraphStep) bool {
	return !e.Never && c.has(e.To, c.Liveness.Finally.Always)
}

// avoids reports whether a step neither fulfils the property nor leads to its goal.
func (c claim) avoids(e *liveness.GraphStep) bool {
	return !c.isGoal(e.To) && !slices.Contains(e.Fulfils, c.Name)
}

func (c claim) assumedAndAvoids(e *liveness.GraphStep) bool { return c.assumed(e) && c.avoids(e) }

// violated reports whether a fair behaviour satisfies the assumptions and violates the property.
func (c claim) violated() bool {
	initial := stateSet{}
	for _, s := range c.Initial {
		initial[s] = true
	}
	begins := func(s int) bool { return c.has(s, c.Liveness.Finally.From|c.Liveness.Finally.Always) }
	noGoal := func(s int) bool { return !c.isGoal(s) }
	waits := func(s int) bool { return c.has(s, c.P) && noGoal(s) }
	reachable := c.closure(initial, func(*liveness.GraphStep) bool { return true })
	suffix := c.closure(where(reachable, begins), c.assumed)

	var waiting stateSet // the states of a suffix in which the goal is still due
	switch c.Form {
	case contract.EventuallyAlways:
		return c.hasFairCycle(suffix, c.assumed, noGoal)
	case contract.AlwaysEventually:
		waiting = where(suffix, noGoal)
	case contract.Eventually:
		waiting = where(c.closure(where(initial, noGoal), c.avoids), begins)
	case contract.LeadsTo: // the premise may hold before the suffix begins, or in it
		waiting = where(c.closure(where(reachable, waits), c.avoids), begins)
		maps.Copy(waiting, where(suffix, waits))
	}
	return c.hasFairCycle(c.closure(waiting, c.assumedAndAvoids), c.assumedAndAvoids, noGoal)
}

func where(states stateSet, keep func(int) bool) stateSet {
	kept := maps.Clone(states)
	maps.DeleteFunc(kept, func(s int, _ bool) bool { return !keep(s) })
	return kept
}

// closure returns the states that the allowed steps reach from some states.
func (c claim) closure(from stateSet, allowed func(*liveness.GraphStep) bool) stateSet {
	reached := maps.Clone(from)
	for queue := slices.Collect(maps.Keys(from)); len(queue) > 0; queue = queue[1:] {
		for _, e := range c.States[queue[0]].Steps {
			if !reached[e.To] && allowed(&e) {
				reached[e.To], queue = true, append(queue, e.To)
			}
		}
	}
	return reached
}

// hasFairCycle reports whether a behaviour can fairly stay in some of the states forever, with only allowed steps, and
// keep visiting a wanted state.
func (c claim) hasFairCycle(states stateSet, allowed func(*liveness.GraphStep) bool, wanted func(int) bool) bool {
	g := multi.NewDirectedGraph() // package simple would add gonum's linear algebra to every build
	for s := range states {
		g.AddNode(multi.Node(s))
	}
	for s := range states {
		for _, e := range c.States[s].Steps {
			if e.To != s && states[e.To] && allowed(&e) {
				g.SetLine(multi.Line{F: multi.Node(s), T: multi.Node(e.To)})
			}
		}
	}
	var strong uint64
	for i, f := range c.Liveness.Fair {
		if f.Strong {
			strong |= 1 << i
		}
	}
	for _, nodes := range topo.TarjanSCC(g) {
		component := stateSet{}
		for _, n := range nodes {
			component[int(n.ID())] = true
		}
		always, ever, taken := ^uint64(0), uint64(0), uint64(0)
		for s := range component {
			always, ever = always&c.States[s].Enabled, ever|c.States[s].Enabled
			for _, e := range c.States[s].Steps {
				if component[e.To] && allowed(&e) {
					taken |= e.Taken
				}
			}
		}
		switch starved := ever &^ taken & strong; {
		case always&^taken != 0: // no part of the component is fair either
		case starved != 0:
			if c.hasFairCycle(where(component, func(s int) bool { return c.States[s].Enabled&starved == 0 }), allowed, wanted) {
				return true
			}
		case len(where(component, wanted)) > 0:
			return true
		}
	}
	return false
}
