package explore

import (
	"bytes"
	"context"
	"math/rand/v2"

	"github.com/quorate/quorate/checker/contract"
)

// A search by sets passes only outlines to Observe, CheckOne and CheckPair, so an Outline that lacks a field could hide a
// violation. Random states would rarely show that. This file repeats the search's calls with whole process states in place of
// their outlines: with every combination if a method's allowance suffices, and otherwise with each process state once, and then with
// random combinations.
// If Outline is right, no method can tell the difference, whether or not the combination is reachable.

const (
	// These allowances are numbers of repeated calls. Observe has more arguments, so all its combinations rarely fit anyway.
	checkAllowance   = 1 << 26
	observeAllowance = 1 << 19
	// After these numbers of distinct calls, only those with a new outline are kept.
	keptChecks   = 1 << 17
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

// keptCalls has the distinct calls of one method.
type keptCalls struct {
	list   []outlineCall
	isKept map[outlineCall]bool
	roles  map[role]bool
}

// outlineCalls has the calls of a search, if isOn is set.
type outlineCalls struct {
	isOn                  bool
	ones, pairs, observes keptCalls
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

// keep adds a call to some others, if they are fewer than limit or it has a new role.
func (n *numberedSystem) keep(calls *keptCalls, limit int, c outlineCall) {
	if !n.calls.isOn || calls.isKept[c] {
		return
	}
	if calls.isKept == nil {
		calls.isKept, calls.roles = map[outlineCall]bool{}, map[role]bool{}
	}
	isWanted := len(calls.list) < limit
	for _, r := range n.rolesOf(&c) {
		if !calls.roles[r] {
			calls.roles[r], isWanted = true, true
		}
	}
	if isWanted {
		calls.list, calls.isKept[c] = append(calls.list, c), true
	}
}

func checkCall(ghost uint32, processes ...uint32) outlineCall {
	c := outlineCall{ghost: ghost}
	for i, state := range processes {
		c.arguments[i] = argument{state, contract.SightChecked}
	}
	return c
}

func observeCall(ghost uint32, actor int, old uint32, now []uint32) outlineCall {
	c := outlineCall{ghost: ghost, actor: actor}
	for i, state := range now {
		c.arguments[1+i] = argument{state, contract.SightWatched}
	}
	c.arguments[0], c.arguments[1+actor].seen = argument{old, contract.SightActing}, contract.SightActing
	return c
}

// wholeProcesses holds the arguments of a repeated call.
type wholeProcesses [contract.MaxProcesses + 1]value

// outlinedMethod is one of the three methods, with the calls to repeat.
type outlinedMethod struct {
	name      string
	calls     []outlineCall
	allowance int
	// call makes one call. Observe leaves the ghost that it has changed in the last argument.
	call func(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet
}

// requireOutlines panics if a call has another result with whole process states. It returns early once ctx has ended.
func (n *numberedSystem) requireOutlines(ctx context.Context, random *rand.Rand) {
	members := map[class][]uint32{}
	for state := uint32(1); state <= n.procs.N && n.calls.isOn; state++ {
		for seen := range contract.NumSights {
			c := n.classOf(argument{state, seen})
			members[c] = append(members[c], state)
		}
	}
	for _, m := range []outlinedMethod{
		{"CheckOne", n.calls.ones.list, checkAllowance, n.checkOneWith},
		{"CheckPair", n.calls.pairs.list, checkAllowance, n.checkPairWith},
		{"Observe", n.calls.observes.list, observeAllowance, n.observeWith},
	} {
		n.repeatCalls(ctx, random, &m, members)
	}
}

func (n *numberedSystem) checkOneWith(c *outlineCall, p *wholeProcesses, _ value) contract.PropSet {
	return n.sys.checkOne(p[0], n.ghosts.At(c.ghost))
}

func (n *numberedSystem) checkPairWith(_ *outlineCall, p *wholeProcesses, _ value) contract.PropSet {
	return n.sys.checkPair(p[0], p[1])
}

func (n *numberedSystem) observeWith(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet {
	n.view.N, n.view.Actor, n.view.Old = n.size, c.actor, (*byte)(p[0])
	for i := range n.size {
		n.view.P[i] = (*byte)(p[1+i])
	}
	copy(n.ghosts.raw(ghost), n.ghosts.Bytes(c.ghost))
	return n.sys.observe(ghost, &n.view)
}

// candidates are the process states that can fill a role. The first tried of them have had a turn, in any call.
type candidates struct {
	states []uint32
	tried  int
}

// next returns a state that has had no turn yet, or else a random one.
func (c *candidates) next(random *rand.Rand) uint32 {
	if c.tried == len(c.states) {
		return c.states[random.IntN(len(c.states))]
	}
	c.tried++
	return c.states[c.tried-1]
}

// repeatCalls repeats the calls of one method.
func (n *numberedSystem) repeatCalls(ctx context.Context, random *rand.Rand, m *outlinedMethod, members map[class][]uint32) {
	byRole := map[role]*candidates{}
	candidatesOf := func(c *outlineCall) (list []*candidates, combinations int) {
		combinations = 1
		for _, r := range n.rolesOf(c) {
			if byRole[r] == nil {
				byRole[r] = &candidates{states: members[r.class]}
			}
			list, combinations = append(list, byRole[r]), min(combinations*len(byRole[r].states), m.allowance+1)
		}
		return list, combinations
	}
	all, share := 0, m.allowance // share is the part of one call
	for i := range m.calls {
		_, combinations := candidatesOf(&m.calls[i])
		all += combinations
	}
	if all > m.allowance {
		share = max(1, m.allowance/len(m.calls))
	}
	for _, c := range m.calls {
		var processes wholeProcesses
		list, combinations := candidatesOf(&c)
		repeats, triesAll := min(combinations, share), combinations <= share
		for i, from := range list {
			processes[i] = n.outlineOf(c.arguments[i].state, c.arguments[i].seen)
			repeats = max(repeats, len(from.states)-from.tried)
		}
		want := m.call(&c, &processes, n.ghost)
		for k := range repeats {
			if k%(1<<12) == 0 && ctx.Err() != nil {
				return
			}
			for i, from := range list {
				if triesAll { // k has a digit for each argument
					processes[i], k = n.procs.At(from.states[k%len(from.states)]), k/len(from.states)
				} else {
					processes[i] = n.procs.At(from.next(random))
				}
			}
			isSame := m.call(&c, &processes, n.again) == want
			if m.name == "Observe" {
				isSame = isSame && bytes.Equal(n.ghosts.cleared(n.again), n.ghosts.cleared(n.ghost))
			}
			n.requireSameInOutline(m.name, isSame)
		}
	}
}
