package sets

import (
	"errors"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// key is the part of a state that no op can read, since it belongs to no level, together with all that Observe reads of the
// other processes.
type key struct {
	ghost uint32
	// watched has a representative of each process's watched outline. It is zero unless the System calls for Observe.
	watched Processes
	spent   Spent
}

// keyEntry holds the states of a key.
type keyEntry struct {
	key
	// set is closed under quiet steps. pending has the tuples that await the next visit, by the renaming that they need.
	set      mdd.Node
	pending  []mdd.Node
	arrivals []arrival // those that await the next visit
	visits   []*visit
	isQueued bool
	// fixing lists the renamings, other than the identity, that leave the key as it is. The set is closed under them.
	fixing []renaming
	// counts includes the states of all keys that the entry stands for.
	counts Counts
}

// visit records how a key's set has grown, so that a counterexample can be traced back.
type visit struct {
	entry *keyEntry
	// set is the closure of the key's earlier set and the arrivals. All of those come from earlier visits.
	set      mdd.Node
	arrivals []arrival
}

// arrival is a step from the set of a visit into a key. Without a visit, it stands for an initial state.
type arrival struct {
	from *visit
	// label is that of the step, or the index of the initial state.
	label    uint32
	renaming renaming
	budget   contract.Budget
}

// change is what the move of one process does to the key. Its states are representatives.
type change struct {
	process   int
	old, next uint32
	observe   bool
	violated  contract.PropSet
}

// label is what a whole step does to the key: the changes of another label, and then one more. Label 0 has no change.
type label struct{ before, change uint32 }

// errObserves ends a search whose keys lack the watched outlines, at the first step that needs them.
var errObserves = errors.New("a step calls for Observe")

// changeOf returns the number of the change by a step from a process state, or 0 if the step keeps the key.
func (s *Search) changeOf(process int, state uint32, step *Step) uint32 {
	c := change{process: process, observe: step.Observe, violated: step.Violated.And(s.opt.Selected)}
	switch {
	case step.Observe && !s.watches:
		panic(errObserves)
	case step.Observe:
		c.old = s.representative(process, state, contract.SightActing)
		c.next = s.representative(process, step.Next, contract.SightActing)
	case s.watched(process, state) != s.watched(process, step.Next):
		c.next = s.watched(process, step.Next)
	case !c.violated.Any():
		return 0
	}
	return s.changes.number(c)
}

// watched returns what a key holds of a process state.
func (s *Search) watched(process int, state uint32) uint32 {
	if !s.watches {
		return 0
	}
	return s.representative(process, state, contract.SightWatched)
}

func (s *Search) keyOf(state *State) key {
	k := key{ghost: state.Ghost, spent: state.Spent}
	for process := range s.info.Processes {
		k.watched[process] = s.watched(process, state.Processes[process])
	}
	return k
}

// follow returns the key after a step with a label and a budget, and the properties that the step violates.
func (s *Search) follow(k key, number uint32, b contract.Budget) (key, contract.PropSet) {
	if number == 0 {
		if b != 0 {
			k.spent[b]++
		}
		return k, contract.PropSet{}
	}
	l := s.labels.values[number]
	k, violated := s.follow(k, l.before, b)
	c := s.changes.values[l.change]
	if c.observe {
		now := k.watched
		now[c.process] = c.next
		after, more := s.sys.Observe(k.ghost, c.process, c.old, now)
		s.ranks.ghosts.connect(k.ghost, after)
		k.ghost, violated = after, violated.Or(more)
	}
	if c.next != 0 {
		next := s.watched(c.process, c.next)
		s.ranks.watched.connect(k.watched[c.process], next)
		k.watched[c.process] = next
	}
	return k, violated.Or(c.violated).And(s.opt.Selected)
}

// arrive adds tuples to those that a key's next visit will close.
func (s *Search) arrive(k key, set mdd.Node, a arrival) {
	home := s.homeOf(k)
	if a.from != nil && s.hasBetterImage(a.from.entry, k, home) {
		return
	}
	e := home.entry
	a.renaming = home.renaming
	pending := grownTo(&e.pending, uint32(a.renaming))
	more := s.forest.Union(*pending, set)
	if more == *pending {
		return
	}
	*pending, e.arrivals = more, append(e.arrivals, a)
	s.arrivals++
	if !e.isQueued {
		e.isQueued = true
		s.queue.push(e, s.rank(&e.key))
	}
}

// budgetsLeft returns the budgets that a key's states may spend, beginning with 0 for the free steps.
func (s *Search) budgetsLeft(k *key) (left []contract.Budget, usedUp uint32) {
	left = []contract.Budget{0}
	for b, budget := range s.info.Budgets {
		switch {
		case budget.Limit == 0:
		case k.spent[b] < budget.Limit:
			left = append(left, contract.Budget(b))
		default:
			usedUp |= 1 << b
		}
	}
	return left, usedUp
}
