package explore

// This file presents one round of a System to the search by sets.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sets"
)

// InRounds is like Interned for a System that is checked by the Round that newRound returns.
func InRounds[R, M, G, H comparable](sys contract.System[R, M, G], newRound func() contract.Round[R, M, H]) Spec[Tuple] {
	erased := eraseSystem(sys)
	erased.firstRound = func() *round { return eraseRound(newRound()) }
	return intern(erased)
}

// round is a contract.Round with its type parameters erased. rest and renumber are indexed by processKind or ghostKind.
type round struct {
	system           *system
	unchecked, goals contract.PropSet
	untested         string
	untaken          func() []string
	rest             [numKinds]func(dst, x value) contract.RoundSet
	renumber         [numKinds]func(dst, x value, used contract.RoundSet)
	audit            func(renamings []contract.Perm, isCanceled func() bool) func() string
	fallback         func() *round
	roundOf          func(r value) int
	isIncidental     func(m value) bool
}

func eraseRound[R, M, G comparable](sys contract.Round[R, M, G]) *round {
	if sys == nil {
		return nil
	}
	r := &round{
		system: eraseSystem(sys), audit: sys.Audit, untested: sys.Untested(), untaken: sys.Untaken,
		fallback:     func() *round { return eraseRound(sys.Fallback()) },
		roundOf:      func(r value) int { return sys.RoundOf((*R)(r)) },
		isIncidental: func(m value) bool { return sys.IsIncidental((*M)(m)) },
	}
	r.unchecked, r.goals = sys.Claims()
	r.rest[processKind] = func(dst, x value) (uses contract.RoundSet) {
		*(*R)(dst), uses = sys.Rest((*R)(x))
		return uses
	}
	r.rest[ghostKind] = func(dst, x value) (uses contract.RoundSet) {
		*(*G)(dst), uses = sys.RestGhost((*G)(x))
		return uses
	}
	r.renumber[processKind] = func(dst, x value, used contract.RoundSet) { *(*R)(dst) = sys.Renumber((*R)(x), used) }
	r.renumber[ghostKind] = func(dst, x value, used contract.RoundSet) { *(*G)(dst) = sys.RenumberGhost((*G)(x), used) }
	return r
}

// numberedRound implements sets.Rounds, with the numbers of the Round's own System.
type numberedRound struct {
	*round
	sys *numberedSystem
	// rests and uses are indexed by kind, and then by the number of a value or of its rest.
	rests      [numKinds]map[uint32]uint32
	uses       [numKinds]map[uint32]contract.RoundSet
	renumbered [numKinds]map[uint64]uint32

	audits *audits
}

func newNumberedRound(r *round, sys *numberedSystem, audits *audits) *numberedRound {
	n := &numberedRound{round: r, sys: sys, audits: audits}
	for kind := range numKinds {
		n.rests[kind], n.uses[kind], n.renumbered[kind] = map[uint32]uint32{}, map[uint32]contract.RoundSet{}, map[uint64]uint32{}
	}
	return n
}

// Rest implements sets.Rounds.
func (n *numberedRound) Rest(process uint32) uint32 { return n.restOf(n.sys.procs, process) }

// RestGhost implements sets.Rounds.
func (n *numberedRound) RestGhost(ghost uint32) uint32 { return n.restOf(n.sys.ghosts, ghost) }

// Next implements sets.Rounds.
func (n *numberedRound) Next(ghost uint32, rests sets.Processes) (uint32, sets.Processes) {
	used := n.uses[ghostKind][ghost]
	for _, rest := range rests[:n.sys.size] {
		used |= n.uses[processKind][rest]
	}
	for i, rest := range rests[:n.sys.size] {
		rests[i] = n.renumberedBy(n.sys.procs, rest, used)
	}
	return n.renumberedBy(n.sys.ghosts, ghost, used), rests
}

// Continues implements sets.Rounds.
func (n *numberedRound) Continues(violated contract.PropSet) bool {
	return n.audits.afterRound(violated)
}

func (n *numberedRound) restOf(c *component, id uint32) uint32 {
	rest, isKnown := n.rests[c.kind][id]
	if !isKnown {
		rest = n.restOfValue(c, n.positionOf(c, id), c.clone(id))
		n.rests[c.kind][id] = rest
	}
	return rest
}

func (n *numberedRound) restOfValue(c *component, position int, x value) uint32 {
	image := c.newValue()
	uses := n.rest[c.kind](image, x)
	rest := n.number(c, position, image)
	n.uses[c.kind][rest] = uses
	return rest
}

func (n *numberedRound) renumberedBy(c *component, rest uint32, used contract.RoundSet) uint32 {
	key := uint64(rest)<<32 | uint64(used)
	id, isKnown := n.renumbered[c.kind][key]
	if !isKnown {
		image := c.newValue()
		n.renumber[c.kind](image, c.clone(rest), used)
		id = n.number(c, n.positionOf(c, rest), image)
		n.renumbered[c.kind][key] = id
	}
	return id
}

// shapeOf returns a number that is equal for the processes of both Systems whose rests differ only in the numbers of rounds.
func (n *numberedRound) shapeOf(position int, process value) uint32 {
	rest := n.restOfValue(n.sys.procs, position, process)
	return n.renumberedBy(n.sys.procs, rest, n.uses[processKind][rest])
}

func (n *numberedRound) positionOf(c *component, id uint32) int {
	if c.kind != processKind {
		return 0
	}
	return int(n.sys.processes.At(id).position)
}

func (n *numberedRound) number(c *component, position int, x value) uint32 {
	n.sys.mu.Lock()
	defer n.sys.mu.Unlock()
	return n.sys.intern(c, position, x)
}
