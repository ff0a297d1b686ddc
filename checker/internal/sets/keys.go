package sets

// This file divides the states into sets by the part that belongs to no level, and orders those sets.

import (
	"errors"
	"slices"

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

// keyTable holds the keys that were found, and decides which is visited next.
type keyTable struct {
	sys      System
	outlines *outliner
	stepper  *stepper
	renamer  *renamer
	forest   *mdd.Forest
	selected contract.PropSet

	entries []*keyEntry
	homes   map[key]home
	queue   queue
	ranks   struct{ ghosts, watched depths }
	// arrivals counts those of all entries and visits.
	arrivals int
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

// follow returns the key after a step with a label and a budget, and the properties that the step violates.
func (kt *keyTable) follow(k key, number uint32, b contract.Budget) (key, contract.PropSet) {
	if number == 0 {
		if b != 0 {
			k.spent[b]++
		}
		return k, contract.PropSet{}
	}
	l := kt.stepper.labels.values[number]
	k, violated := kt.follow(k, l.before, b)
	c := kt.stepper.translator.changes.values[l.change]
	if c.observe {
		now := k.watched
		now[c.process] = c.next
		after, more := kt.sys.Observe(k.ghost, c.process, c.old, now)
		kt.ranks.ghosts.connect(k.ghost, after)
		k.ghost, violated = after, violated.Or(more)
	}
	if c.next != 0 {
		next := kt.outlines.watched(c.process, c.next)
		kt.ranks.watched.connect(k.watched[c.process], next)
		k.watched[c.process] = next
	}
	return k, violated.Or(c.violated).And(kt.selected)
}

// arrive adds tuples to those that a key's next visit will close.
func (kt *keyTable) arrive(k key, set mdd.Node, a arrival) {
	home := kt.homeOf(k)
	if a.from != nil && kt.hasBetterImage(a.from.entry, k, home) {
		return
	}
	e := home.entry
	a.renaming = home.renaming
	pending := grownTo(&e.pending, uint32(a.renaming))
	more := kt.forest.Union(*pending, set)
	if more == *pending {
		return
	}
	*pending, e.arrivals = more, append(e.arrivals, a)
	kt.arrivals++
	if !e.isQueued {
		e.isQueued = true
		kt.queue.push(e, kt.rank(&e.key))
	}
}

// budgetsLeft returns the budgets that a key's states may spend, beginning with 0 for the free steps.
func (k *key) budgetsLeft(info *contract.Info) (left []contract.Budget, usedUp uint32) {
	left = []contract.Budget{0}
	for b, budget := range info.Budgets {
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

// home is the entry that stands for a key, and a renaming that takes the key to the entry's.
type home struct {
	entry    *keyEntry
	renaming renaming
}

// homeOf returns the home of a key. If it has none, the key gets an entry.
func (kt *keyTable) homeOf(k key) home {
	if h, ok := kt.homes[k]; ok {
		return h
	}
	e := &keyEntry{key: k}
	kt.entries, kt.homes[k] = append(kt.entries, e), home{entry: e}
	for r := renaming(1); int(r) < len(kt.renamer.renamings); r++ {
		image := kt.renamedKey(r, k)
		if _, isKnown := kt.homes[image]; !isKnown {
			kt.homes[image] = home{e, kt.renamer.inverse(r)}
		} else if image == k {
			e.fixing = append(e.fixing, r)
		}
	}
	return home{entry: e}
}

// hasBetterImage reports whether a step from an entry to a key may be left out. A renaming that fixes the entry turns it into
// another step with the same home, and the one that needs the lowest renaming is enough.
func (kt *keyTable) hasBetterImage(from *keyEntry, to key, h home) bool {
	return h.renaming != 0 && slices.ContainsFunc(from.fixing, func(r renaming) bool {
		return kt.homes[kt.renamedKey(r, to)].renaming < h.renaming
	})
}

func (kt *keyTable) renamedKey(r renaming, k key) key {
	p := kt.renamer.renamings[r]
	to := key{ghost: kt.sys.RenameGhost(p, k.ghost), spent: k.spent}
	for process, state := range k.watched {
		if state != 0 {
			to.watched[p[process]] = kt.outlines.watched(int(p[process]), kt.sys.RenameProcess(p, state))
		}
	}
	return to
}
