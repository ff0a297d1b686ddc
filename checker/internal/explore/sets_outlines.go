package explore

import (
	"bytes"

	"github.com/quorate/quorate/checker/contract"
)

// A search by sets passes only outlines to Observe, CheckOne and CheckPair, so an Outline that lacks a field could hide a
// violation. Random states would rarely show that. This file repeats the search's calls with whole process states in place of
// their outlines: with every combination if there are few, and otherwise with each process state at least once. If Outline is
// right, no method can tell the difference, whether or not the combination is reachable.

const (
	// keptCalls is the number of calls after which only those with a new outline are kept.
	keptCalls = 1 << 14
	// repeatedCalls is shared among the kept calls.
	repeatedCalls = 1 << 18
	maxArguments  = contract.MaxProcesses + 1
)

// outlineCall is a call of one of the three methods. Its arguments end at the first state 0. For Observe, they are the actor's
// old state and then all processes.
type outlineCall struct {
	method    string
	ghost     uint32
	actor     int
	arguments [maxArguments]argument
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

// role is a class as an argument of a method.
type role struct {
	method   string
	argument int
	class
}

type outlineCalls struct {
	list   []outlineCall
	isKept map[outlineCall]bool
	roles  map[role]bool
}

func observeCall(ghost uint32, actor int, old uint32, now []uint32) outlineCall {
	c := outlineCall{method: "Observe", ghost: ghost, actor: actor}
	for i, state := range now {
		c.arguments[1+i] = argument{state, contract.SightWatched}
	}
	c.arguments[0], c.arguments[1+actor].seen = argument{old, contract.SightActing}, contract.SightActing
	return c
}

func (n *numberedSystem) classOf(a argument) class {
	p := n.processes.At(a.state)
	return class{p.position, a.seen, p.outline[a.seen]}
}

func (n *numberedSystem) rolesOf(c *outlineCall) (list []role) {
	for i, a := range c.arguments {
		if a.state != 0 {
			list = append(list, role{c.method, i, n.classOf(a)})
		}
	}
	return list
}

// noteCall keeps a call for requireOutlines.
func (n *numberedSystem) noteCall(c outlineCall) {
	calls := &n.calls
	if calls.isKept == nil {
		calls.isKept, calls.roles = map[outlineCall]bool{}, map[role]bool{}
	}
	if n.sys.outline == nil || calls.isKept[c] {
		return
	}
	keep := len(calls.list) < keptCalls
	for _, r := range n.rolesOf(&c) {
		if !calls.roles[r] {
			calls.roles[r], keep = true, true
		}
	}
	if keep {
		calls.list, calls.isKept[c] = append(calls.list, c), true
	}
}

// requireOutlines panics if a kept call has another result with whole process states.
func (n *numberedSystem) requireOutlines() {
	members := map[class][]uint32{}
	for state := uint32(1); state <= n.procs.N; state++ {
		for seen := range contract.NumSights {
			c := n.classOf(argument{state, seen})
			members[c] = append(members[c], state)
		}
	}
	turns := map[role]int{} // the members take turns, across calls
	for _, c := range n.calls.list {
		roles, share := n.rolesOf(&c), max(1, repeatedCalls/len(n.calls.list))
		var outlines, whole [maxArguments]value
		combinations, untried := 1, 0
		for i, r := range roles {
			outlines[i] = n.outlineOf(c.arguments[i].state, r.seen)
			combinations = min(combinations*len(members[r.class]), repeatedCalls+1)
			untried = max(untried, len(members[r.class])-turns[r])
		}
		want, wantGhost := n.repeat(&c, &outlines, n.ghost), n.ghosts.cleared(n.ghost)
		triesAll := combinations <= share
		for k := range min(combinations, max(share, untried)) {
			digits := k
			for i, r := range roles {
				states := members[r.class]
				choice := turns[r]
				if triesAll {
					choice, digits = digits, digits/len(states)
				}
				whole[i] = n.procs.At(states[choice%len(states)])
				turns[r]++
			}
			got := n.repeat(&c, &whole, n.again)
			n.requireSameInOutline(c.method, got == want && (c.method != "Observe" || bytes.Equal(n.ghosts.cleared(n.again), wantGhost)))
		}
	}
}

// repeat makes a call with other processes. Observe leaves its ghost in after.
func (n *numberedSystem) repeat(c *outlineCall, processes *[maxArguments]value, after value) contract.PropSet {
	switch c.method {
	case "CheckOne":
		return n.sys.checkOne(processes[0], n.ghosts.At(c.ghost))
	case "CheckPair":
		return n.sys.checkPair(processes[0], processes[1])
	}
	n.view.N, n.view.Actor, n.view.Old = n.size, c.actor, (*byte)(processes[0])
	for i := range n.size {
		n.view.P[i] = (*byte)(processes[1+i])
	}
	copy(n.ghosts.raw(after), n.ghosts.Bytes(c.ghost))
	return n.sys.observe(after, &n.view)
}
