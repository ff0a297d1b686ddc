package sets

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// With symmetry, one entry stands for all keys that differ by a renaming: the first that the search has found. Tuples that
// arrive at another of those keys are renamed, as a whole diagram, before they join the entry. So an entry has exactly the
// states of its key, the other keys have the same number, and all counts are those of a search without symmetry.

// renaming is an index in Search.renamings. The identity has the index 0.
type renaming uint16

// home is the entry that stands for a key, and a renaming that takes the key to the entry's.
type home struct {
	entry    *keyEntry
	renaming renaming
}

var (
	errConnectionsDiffer = errors.New("checker: invalid symmetry: two messages share a connection, but not once they are renamed")
	errInitialDiffer     = errors.New("checker: invalid symmetry: an initial state is not initial once its processes are renamed")
)

// homeOf returns the home of a key. If it has none, the key gets an entry.
func (s *Search) homeOf(k key) home {
	if h, ok := s.homes[k]; ok {
		return h
	}
	e := &keyEntry{key: k}
	s.entries, s.homes[k] = append(s.entries, e), home{entry: e}
	for r := renaming(1); int(r) < len(s.renamings); r++ {
		image := s.renamedKey(r, k)
		if _, isKnown := s.homes[image]; !isKnown {
			s.homes[image] = home{e, s.inverse(r)}
		} else if image == k {
			e.fixing = append(e.fixing, r)
		}
	}
	return home{entry: e}
}

// hasBetterImage reports whether a step from an entry to a key may be left out. A renaming that fixes the entry turns it into
// another step with the same home, and the one that needs the lowest renaming is enough.
func (s *Search) hasBetterImage(from *keyEntry, to key, h home) bool {
	return h.renaming != 0 && slices.ContainsFunc(from.fixing, func(r renaming) bool {
		return s.homes[s.renamedKey(r, to)].renaming < h.renaming
	})
}

// joined returns the union of some sets that await their renamings, closed under those that fix an entry.
func (s *Search) joined(e *keyEntry, byRenaming []mdd.Node) mdd.Node {
	all := mdd.Empty
	for r, set := range byRenaming {
		all = s.forest.Union(all, s.renamedSet(renaming(r), set, 0))
	}
	closed := all
	for _, r := range e.fixing {
		closed = s.forest.Union(closed, s.renamedSet(r, all, 0))
	}
	return closed
}

func (s *Search) inverse(r renaming) renaming {
	undoes := func(p contract.Perm) bool { return slices.Equal(p.After(s.renamings[r]), s.renamings[0]) }
	return renaming(slices.IndexFunc(s.renamings, undoes))
}

func (s *Search) renamedMessage(r renaming, message uint32) uint32 {
	if r == 0 {
		return message
	}
	return s.sys.RenameMessage(s.renamings[r], message)
}

func (s *Search) renamedKey(r renaming, k key) key {
	p := s.renamings[r]
	to := key{ghost: s.sys.RenameGhost(p, k.ghost), spent: k.spent}
	for process, state := range k.watched {
		if state != 0 {
			to.watched[p[process]] = s.watched(int(p[process]), s.sys.RenameProcess(p, state))
		}
	}
	return to
}

func (s *Search) renamedState(r renaming, state State) State {
	if r == 0 {
		return state
	}
	p := s.renamings[r]
	to := State{Ghost: s.sys.RenameGhost(p, state.Ghost), Spent: state.Spent}
	for process := range s.info.Processes {
		to.Processes[p[process]] = s.sys.RenameProcess(p, state.Processes[process])
	}
	for _, m := range state.Messages {
		to.Messages = append(to.Messages, s.renamedMessage(r, m))
	}
	slices.Sort(to.Messages)
	return to
}

// source is the level that a renaming moves to some level.
type source struct {
	level int
	// depth is its position among the levels that no higher level has taken.
	depth int
	// values has, by value, 1 more than the renamed value, or 0 if that is not known yet.
	values []uint32
}

// sourcesOf returns the source of each level under a renaming.
func (s *Search) sourcesOf(p contract.Perm) []source {
	list := make([]source, len(s.levels))
	list[s.pool].level = s.pool
	for process := range s.info.Processes {
		list[s.processLevel[p[process]]].level = s.processLevel[process]
	}
	for l, k := range s.linkLevel {
		list[s.linkLevel[link{int(p[l.opener]), int(p[l.peer])}]].level = k
	}
	for k := range list {
		for _, lower := range list[k:] {
			if lower.level < list[k].level {
				list[k].depth++
			}
		}
	}
	return list
}

// renamedSet builds the levels from k on of a renamed set. n has their sources, in the order of the original.
func (s *Search) renamedSet(r renaming, n mdd.Node, k int) mdd.Node {
	if r == 0 || n == mdd.Empty || n == mdd.Unit {
		return n
	}
	if renamed, ok := s.renameCache.Get(n, uint32(r)); ok {
		return renamed
	}
	from, edges := &s.sourceLevels[r][k], &s.levels[k].renamed
	edges.Reset()
	for _, e := range s.forest.Edges(s.splitAt(n, from.depth)) {
		edges.Add(0, mdd.NewEdge(s.renamedValue(r, k, e.Value()), s.renamedSet(r, e.Child(), k+1)))
	}
	return s.renameCache.Put(n, uint32(r), edges.Only(s.forest))
}

// splitAt returns a list with an edge from each value at some depth of a set to its tuples, without that value.
func (s *Search) splitAt(n mdd.Node, depth int) mdd.Node {
	if depth == 0 {
		return n
	}
	if list, ok := s.splitCache.Get(n, uint32(depth)); ok {
		return list
	}
	byValue := &s.levels[depth].groups
	byValue.Reset()
	for _, e := range s.forest.Edges(n) {
		for _, below := range s.forest.Edges(s.splitAt(e.Child(), depth-1)) {
			byValue.Add(below.Value(), mdd.NewEdge(e.Value(), below.Child()))
		}
	}
	return s.splitCache.Put(n, uint32(depth), byValue.List(s.forest))
}

// renamedValue returns the value at level k for a value of its source.
func (s *Search) renamedValue(r renaming, k int, value uint32) uint32 {
	from := &s.sourceLevels[r][k]
	known := grownTo(&from.values, value)
	if *known != 0 {
		return *known - 1
	}
	old := s.levels[from.level]
	if old.process != noProcess {
		*known = 1 + s.valueOfState(k, s.sys.RenameProcess(s.renamings[r], old.states[value]))
		return *known - 1
	}
	var bag []uint32
	for _, m := range old.bags[value] {
		renamed := s.renamedMessage(r, m)
		if s.levelOf(renamed) != k {
			panic(errConnectionsDiffer)
		}
		bag = append(bag, renamed)
	}
	*known = 1 + s.levels[k].valueOfBag(bag)
	return *known - 1
}
