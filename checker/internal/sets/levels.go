package sets

import (
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// level is one position in the tuples of a diagram. It holds a process, or the messages of some connections. Its values
// count from 0, in the order in which the search finds them.
type level struct {
	// process is the position of the level's process, or noProcess.
	process int
	// states has the process state of each value, and bags the sorted messages. The empty bag has the value 0.
	states   []uint32
	bags     [][]uint32
	bagValue map[string]uint32
	// firsts has, by phase, the first ops of the steps that may have this level as their highest.
	firsts [numPhases][]*op

	// probe begins all free steps.
	probe *op

	// These are scratch space for operations on a node of this level. A recursive call only concerns lower levels.
	groups, renamed mdd.Groups
	closing         closing
}

const (
	noProcess = -1
	emptyBag  = 0
)

// arrange makes the levels of a layout, from the top: each process directly below the connections that it opens, and
// last the pool, which has all other messages.
func (s *Search) arrange(layout *layout) {
	s.connectionLevel, s.linkLevel = map[uint16]int{}, map[link]int{}
	for _, process := range layout.order {
		for _, peer := range layout.order {
			conns := layout.connections[link{process, peer}]
			for _, conn := range conns {
				s.connectionLevel[conn] = len(s.levels)
			}
			if len(conns) > 0 {
				s.linkLevel[link{process, peer}] = len(s.levels)
				s.addLevel(noProcess)
			}
		}
		s.processLevel[process] = len(s.levels)
		s.addLevel(process)
	}
	s.pool = len(s.levels)
	s.addLevel(noProcess)
}

func (s *Search) addLevel(process int) {
	l := &level{process: process, bagValue: map[string]uint32{}}
	if process == noProcess {
		l.valueOfBag(nil)
	}
	k := len(s.levels)
	s.levels = append(s.levels, l)
	l.probe = s.startOp(k, probing, part{top: anyTop})
	s.listFirst(s.startOp(k, quiet, part{top: k}), k)
	for b := range contract.Budget(max(1, len(s.info.Budgets))) {
		s.listFirst(s.startOp(k, leaving(b), part{top: k}), k)
	}
}

// levelOf returns the level that holds a message in flight.
func (s *Search) levelOf(message uint32) int {
	if k, ok := s.connectionLevel[s.sys.Route(message).Conn]; ok {
		return k
	}
	return s.pool
}

// receiverLevel returns the level of the process that handles a message.
func (s *Search) receiverLevel(message uint32) int { return s.processLevel[s.sys.Route(message).Dst] }

// valueOfBag returns the value for some messages, which it sorts and may keep.
func (l *level) valueOfBag(messages []uint32) uint32 {
	slices.Sort(messages)
	var name []byte
	for _, m := range messages {
		name = binary.LittleEndian.AppendUint32(name, m)
	}
	value, ok := l.bagValue[string(name)]
	if !ok {
		value = uint32(len(l.bags))
		l.bags, l.bagValue[string(name)] = append(l.bags, messages), value
	}
	return value
}

// valueOfState returns the value for a process state of level k.
func (s *Search) valueOfState(k int, state uint32) uint32 {
	entry := grownTo(&s.stateValue, state)
	if *entry == 0 {
		l := s.levels[k]
		l.states = append(l.states, state)
		*entry = uint32(len(l.states))
	}
	return *entry - 1
}

// grownTo returns the element of a list at an index. It adds zeros if the list is too short.
func grownTo[T any](list *[]T, index uint32) *T {
	if missing := int(index) + 1 - len(*list); missing > 0 {
		*list = append(*list, make([]T, missing)...)
	}
	return &(*list)[index]
}

// tupleOf returns the values that a state has at each level.
func (s *Search) tupleOf(state *State) []uint32 {
	bags := make([][]uint32, len(s.levels))
	for _, m := range state.Messages {
		k := s.levelOf(m)
		bags[k] = append(bags[k], m)
	}
	tuple := make([]uint32, len(s.levels))
	for k, l := range s.levels {
		if l.process == noProcess {
			tuple[k] = l.valueOfBag(bags[k])
		} else {
			tuple[k] = s.valueOfState(k, state.Processes[l.process])
		}
	}
	return tuple
}

// stateOf is the inverse of keyOf and tupleOf.
func (s *Search) stateOf(k key, tuple []uint32) State {
	state := State{Ghost: k.ghost, Spent: k.spent}
	for i, l := range s.levels {
		if l.process == noProcess {
			state.Messages = append(state.Messages, l.bags[tuple[i]]...)
		} else {
			state.Processes[l.process] = l.states[tuple[i]]
		}
	}
	slices.Sort(state.Messages)
	return state
}

// outline identifies the states of one process that a method of the System cannot tell apart.
type outline struct {
	process int
	of      contract.Sight
	numbers [2]uint32
}

// representative returns one state for all those of a process that have the same outline. An actor's outline includes
// its watched one, which the key needs after the step.
func (s *Search) representative(process int, state uint32, of contract.Sight) uint32 {
	known := &grownTo(&s.representatives, state)[of]
	if *known == 0 {
		o := outline{process, of, [2]uint32{s.sys.Outline(state, of)}}
		if of == contract.SightActing {
			o.numbers[1] = s.sys.Outline(state, contract.SightWatched)
		}
		if s.firstWithOutline[o] == 0 {
			s.firstWithOutline[o] = state
		}
		*known = s.firstWithOutline[o]
	}
	return *known
}
