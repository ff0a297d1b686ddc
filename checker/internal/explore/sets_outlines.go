package explore

import (
	"bytes"
	"iter"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// A search by sets passes only outlines to Observe, CheckOne and CheckPair, so an Outline that lacks a field could hide a
// violation. Random states would rarely show that. This file repeats the search's calls with whole process states in place of
// their outlines: with every combination if a method's allowance suffices, and otherwise with each process state at least once.
// If Outline is right, no method can tell the difference, whether or not the combination is reachable.

const (
	// These allowances are numbers of repeated calls. Observe has more arguments, so all its combinations rarely fit anyway.
	checkAllowance   = 1 << 26
	observeAllowance = 1 << 19
	// keptObserves is the number of calls of Observe after which only those with a new outline are kept.
	keptObserves = 1 << 14
)

// outlineCall is a call of one of the three methods. Its arguments end at the first state 0. For Observe, they are the actor's
// old state and then all processes.
type outlineCall struct {
	ghost     uint32
	actor     int
	arguments [contract.MaxProcesses + 1]argument
}

type argument struct {
	state uint32
	seen  contract.Sight
}

// class identifies the states of one process that have the same outline.
type class struct {
	position uint8
	seen     contract.Sight
	outline  uint32
}

// role is a class as one argument of a method.
type role struct {
	argument int
	class
}

// outlineCalls has the calls of a search.
type outlineCalls struct {
	// ones has a process and a ghost, and pairs two processes.
	ones, pairs [][2]uint32
	observes    []outlineCall
	isKept      map[outlineCall]bool
	observed    map[role]bool
}

func (n *numberedSystem) classOf(a argument) class {
	p := n.processes.At(a.state)
	return class{p.position, a.seen, p.outline[a.seen]}
}

func (n *numberedSystem) rolesOf(c *outlineCall) (list []role) {
	for i, a := range c.arguments {
		if a.state != 0 {
			list = append(list, role{i, n.classOf(a)})
		}
	}
	return list
}

// noteObserve keeps a call of Observe for requireOutlines.
func (n *numberedSystem) noteObserve(ghost uint32, actor int, old uint32, now []uint32) {
	c := outlineCall{ghost: ghost, actor: actor}
	for i, state := range now {
		c.arguments[1+i] = argument{state, contract.SightWatched}
	}
	c.arguments[0], c.arguments[1+actor].seen = argument{old, contract.SightActing}, contract.SightActing
	calls := &n.calls
	if calls.isKept[c] {
		return
	}
	keep := len(calls.observes) < keptObserves
	for _, r := range n.rolesOf(&c) {
		if !calls.observed[r] {
			calls.observed[r], keep = true, true
		}
	}
	if keep {
		calls.observes, calls.isKept[c] = append(calls.observes, c), true
	}
}

// wholeProcesses holds the arguments of a repeated call.
type wholeProcesses [contract.MaxProcesses + 1]value

// requireOutlines panics if a call has another result with whole process states.
func (n *numberedSystem) requireOutlines() {
	if n.sys.outline == nil {
		return
	}
	members := map[class][]uint32{}
	for state := uint32(1); state <= n.procs.N; state++ {
		for seen := range contract.NumSights {
			c := n.classOf(argument{state, seen})
			members[c] = append(members[c], state)
		}
	}
	one := func(c *outlineCall, p *wholeProcesses, _ value) contract.PropSet {
		return n.sys.checkOne(p[0], n.ghosts.At(c.ghost))
	}
	pair := func(_ *outlineCall, p *wholeProcesses, _ value) contract.PropSet { return n.sys.checkPair(p[0], p[1]) }
	n.repeatCalls("CheckOne", members, checkAllowance, checkCalls(n.calls.ones, false), one)
	n.repeatCalls("CheckPair", members, checkAllowance, checkCalls(n.calls.pairs, true), pair)
	n.repeatCalls("Observe", members, observeAllowance, slices.Values(n.calls.observes), n.observeWith)
}

// checkCalls yields the calls of CheckOne or of CheckPair.
func checkCalls(list [][2]uint32, arePairs bool) iter.Seq[outlineCall] {
	return func(yield func(outlineCall) bool) {
		for _, numbers := range list {
			c := outlineCall{ghost: numbers[1]}
			c.arguments[0] = argument{numbers[0], contract.SightChecked}
			if arePairs {
				c.ghost, c.arguments[1] = 0, argument{numbers[1], contract.SightChecked}
			}
			if !yield(c) {
				return
			}
		}
	}
}

func (n *numberedSystem) observeWith(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet {
	n.view.N, n.view.Actor, n.view.Old = n.size, c.actor, (*byte)(p[0])
	for i := range n.size {
		n.view.P[i] = (*byte)(p[1+i])
	}
	copy(n.ghosts.raw(ghost), n.ghosts.Bytes(c.ghost))
	return n.sys.observe(ghost, &n.view)
}

// candidates are the process states that can fill a role. They take turns, across calls.
type candidates struct {
	states []uint32
	turn   int
}

// repeatCalls repeats the calls of one method. call makes one, and leaves the ghost that it has changed in its last argument.
func (n *numberedSystem) repeatCalls(
	method string, members map[class][]uint32, allowance int, calls iter.Seq[outlineCall],
	call func(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet,
) {
	byRole := map[role]*candidates{}
	candidatesOf := func(c *outlineCall) (list []*candidates, combinations int) {
		combinations = 1
		for _, r := range n.rolesOf(c) {
			if byRole[r] == nil {
				byRole[r] = &candidates{states: members[r.class]}
			}
			list, combinations = append(list, byRole[r]), min(combinations*len(byRole[r].states), allowance+1)
		}
		return list, combinations
	}
	count, all := 0, 0
	for c := range calls {
		_, combinations := candidatesOf(&c)
		count, all = count+1, all+combinations
	}
	share := allowance
	if all > allowance {
		share = max(1, allowance/count)
	}
	for c := range calls {
		var processes wholeProcesses
		list, combinations := candidatesOf(&c)
		untried := 0
		for i, from := range list {
			processes[i] = n.outlineOf(c.arguments[i].state, c.arguments[i].seen)
			untried = max(untried, len(from.states)-from.turn)
		}
		want := call(&c, &processes, n.ghost)
		for k := range min(combinations, max(share, untried)) {
			for i, from := range list {
				choice := from.turn
				if combinations <= share { // k has a digit for each argument
					choice, k = k, k/len(from.states)
				}
				processes[i] = n.procs.At(from.states[choice%len(from.states)])
				from.turn++
			}
			isSame := call(&c, &processes, n.again) == want
			n.requireSameInOutline(method, isSame && (method != "Observe" || bytes.Equal(n.ghosts.cleared(n.again), n.ghosts.cleared(n.ghost))))
		}
	}
}
