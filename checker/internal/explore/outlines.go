package explore

import (
	"bytes"
	"context"
	"math/rand/v2"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Both engines pass only outlines to Observe, CheckOne and CheckPair, and remember the results, so an Outline that lacks a field
// could hide a violation. Random states would rarely show that. This file repeats the search's calls with whole process states in
// place of their outlines: with every combination if a method's allowance suffices, and otherwise with each process state once, and
// then with random combinations.
// If Outline is right, no method can tell the difference, whether or not the combination is reachable.

// allowance is the number of calls that may be repeated for one method.
type allowance struct {
	// all applies if it covers every combination, and random otherwise.
	all, random int
}

// outlineEffort is how much a search spends on these tests.
type outlineEffort struct {
	// Observe has more arguments, so all its combinations rarely fit anyway.
	checks, observes allowance
}

var effortOfSets = outlineEffort{allowance{1 << 26, 1 << 26}, allowance{1 << 19, 1 << 19}}

// effortOfListing is proportional to a search that has listed its states, and may have taken only a millisecond.
func effortOfListing(states uint64) outlineEffort {
	n := int(min(states, 1<<26))
	return outlineEffort{allowance{max(2*n, 1<<17), n / 32}, allowance{max(n/4, 1<<15), n / 128}}
}

// After these numbers of distinct calls of a method, only those with a new outline are kept.
const (
	keptChecks = 1 << 17
	keptCalls  = 1 << 14 // of Observe, and of every method in a search that lists its states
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

// methodCalls has the distinct calls of one method.
type methodCalls struct {
	limit int
	list  []outlineCall
	// seen has the hashes of the calls that were tested or kept lately.
	seen map[uint64]struct{}
	// roles has a bit for each role that an outline has had, by the number of the outline.
	roles []uint32
}

func (w *tupleWorker) classOf(a argument) class {
	p := w.processes.At(a.state)
	return class{p.position, a.seen, p.outline[a.seen]}
}

func (w *tupleWorker) rolesOf(c *outlineCall) (list []role) {
	for i, a := range c.arguments {
		if a.state != 0 {
			list = append(list, role{i, w.classOf(a)})
		}
	}
	return list
}

// hashOf hashes what the method sees of a call.
func (w *tupleWorker) hashOf(c *outlineCall) uint64 {
	h := uint64(c.ghost)<<8 | uint64(c.actor)
	for _, a := range c.arguments {
		if a.state == 0 {
			break
		}
		p := w.processes.At(a.state)
		h = store.Mix(h^store.HashK0, (uint64(p.outline[a.seen])<<8|uint64(p.position))^store.HashK1)
	}
	return h
}

// keep adds a call to some others, if they are fewer than their limit or it has a new role.
func (w *tupleWorker) keep(calls *methodCalls, c *outlineCall) {
	isWanted := len(calls.list) < calls.limit
	for i, a := range c.arguments {
		if a.state == 0 {
			break
		}
		of := w.classOf(a)
		if missing := int(of.outline) + 1 - len(calls.roles); missing > 0 {
			calls.roles = append(calls.roles, make([]uint32, missing)...)
		}
		// The position and the sight of a later argument imply its index.
		bit := uint32(1) << of.position
		if i > 0 {
			bit <<= (1 + int(a.seen)) * contract.MaxProcesses
		}
		isWanted = isWanted || calls.roles[of.outline]&bit == 0
		calls.roles[of.outline] |= bit
	}
	if isWanted {
		calls.list = append(calls.list, *c)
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
	allowance allowance
	// call makes one call. Observe leaves the ghost that it has changed in the last argument.
	call func(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet
}

// requireOutlines panics if a call has another result with whole process states. It returns early once ctx has ended.
func (w *tupleWorker) requireOutlines(ctx context.Context, random *rand.Rand, effort outlineEffort) {
	if w.tests == nil || w.sys.outline == nil {
		return
	}
	members := map[class][]uint32{}
	for state := uint32(1); state <= w.procs.N; state++ {
		for seen := range contract.NumSights {
			c := w.classOf(argument{state, seen})
			members[c] = append(members[c], state)
		}
	}
	for _, m := range []outlinedMethod{
		{"CheckOne", w.tests.ones.list, effort.checks, w.checkOneWith},
		{"CheckPair", w.tests.pairs.list, effort.checks, w.checkPairWith},
		{"Observe", w.tests.observes.list, effort.observes, w.observeWith},
	} {
		w.repeatCalls(ctx, random, &m, members)
	}
}

func (w *tupleWorker) checkOneWith(c *outlineCall, p *wholeProcesses, _ value) contract.PropSet {
	return w.sys.checkOne(p[0], w.ghosts.At(c.ghost))
}

func (w *tupleWorker) checkPairWith(_ *outlineCall, p *wholeProcesses, _ value) contract.PropSet {
	return w.sys.checkPair(p[0], p[1])
}

func (w *tupleWorker) observeWith(c *outlineCall, p *wholeProcesses, ghost value) contract.PropSet {
	w.view.N, w.view.Actor, w.view.Old = w.size, c.actor, (*byte)(p[0])
	for i := range w.size {
		w.view.P[i] = (*byte)(p[1+i])
	}
	copy(w.ghosts.raw(ghost), w.ghosts.Bytes(c.ghost))
	return w.sys.observe(ghost, &w.view)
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
func (w *tupleWorker) repeatCalls(ctx context.Context, random *rand.Rand, m *outlinedMethod, members map[class][]uint32) {
	byRole := map[role]*candidates{}
	candidatesOf := func(c *outlineCall) (list []*candidates, combinations int) {
		combinations = 1
		for _, r := range w.rolesOf(c) {
			if byRole[r] == nil {
				byRole[r] = &candidates{states: members[r.class]}
			}
			list, combinations = append(list, byRole[r]), min(combinations*len(byRole[r].states), m.allowance.all+1)
		}
		return list, combinations
	}
	all, share := 0, m.allowance.all // share is the part of one call
	for i := range m.calls {
		_, combinations := candidatesOf(&m.calls[i])
		if all += combinations; all > m.allowance.all {
			break
		}
	}
	if all > m.allowance.all {
		share = max(1, m.allowance.random/len(m.calls))
	}
	for _, c := range m.calls {
		var processes wholeProcesses
		list, combinations := candidatesOf(&c)
		repeats, triesAll := min(combinations, share), combinations <= share
		for i, from := range list {
			processes[i] = w.outlineOf(c.arguments[i].state, c.arguments[i].seen)
			repeats = max(repeats, len(from.states)-from.tried)
		}
		want := m.call(&c, &processes, w.ghost)
		for k := range repeats {
			if k%(1<<12) == 0 && ctx.Err() != nil {
				return
			}
			for i, from := range list {
				if triesAll { // k has a digit for each argument
					processes[i], k = w.procs.At(from.states[k%len(from.states)]), k/len(from.states)
				} else {
					processes[i] = w.procs.At(from.next(random))
				}
			}
			isSame := m.call(&c, &processes, w.again) == want
			if m.name == "Observe" {
				isSame = isSame && bytes.Equal(w.ghosts.cleared(w.again), w.ghosts.cleared(w.ghost))
			}
			w.requireSameInOutline(m.name, isSame)
		}
	}
}
