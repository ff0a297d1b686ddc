package sets

// This file divides a state into one value for each level of a diagram.

import (
	"encoding/binary"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// space divides a state into a tuple, with one value for each level.
type space struct {
	sys  System
	info *contract.Info
	// levels begins at the top, and order lists their processes.
	levels          []*level
	order           []int
	processLevel    [contract.MaxProcesses]int
	connectionLevel map[uint16]int
	linkLevel       map[link]int
	pool            int
	// stateValue has, by process state, 1 more than its value. 0 means that it has none yet.
	stateValue []uint32
}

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

// newSpace makes the levels of a layout, from the top: each process directly below the connections that it opens, and
// last the pool, which has all other messages.
func newSpace(sys System, layout *layout) *space {
	sp := &space{sys: sys, info: sys.Info(), order: layout.order, connectionLevel: map[uint16]int{}, linkLevel: map[link]int{}}
	for _, process := range layout.order {
		for _, peer := range layout.order {
			conns := layout.connections[link{process, peer}]
			for _, conn := range conns {
				sp.connectionLevel[conn] = len(sp.levels)
			}
			if len(conns) > 0 {
				sp.linkLevel[link{process, peer}] = len(sp.levels)
				sp.addLevel(noProcess)
			}
		}
		sp.processLevel[process] = len(sp.levels)
		sp.addLevel(process)
	}
	sp.pool = len(sp.levels)
	sp.addLevel(noProcess)
	return sp
}

func (sp *space) addLevel(process int) {
	l := &level{process: process, bagValue: map[string]uint32{}}
	if process == noProcess {
		l.valueOfBag(nil)
	}
	sp.levels = append(sp.levels, l)
}

// levelOf returns the level that holds a message in flight.
func (sp *space) levelOf(message uint32) int {
	if k, ok := sp.connectionLevel[sp.sys.Route(message).Conn]; ok {
		return k
	}
	return sp.pool
}

// receiverLevel returns the level of the process that handles a message.
func (sp *space) receiverLevel(message uint32) int { return sp.processLevel[sp.sys.Route(message).Dst] }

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
func (sp *space) valueOfState(k int, state uint32) uint32 {
	entry := grownTo(&sp.stateValue, state)
	if *entry == 0 {
		l := sp.levels[k]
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
func (sp *space) tupleOf(state *State) []uint32 {
	bags := make([][]uint32, len(sp.levels))
	for _, m := range state.Messages {
		k := sp.levelOf(m)
		bags[k] = append(bags[k], m)
	}
	tuple := make([]uint32, len(sp.levels))
	for k, l := range sp.levels {
		if l.process == noProcess {
			tuple[k] = l.valueOfBag(bags[k])
		} else {
			tuple[k] = sp.valueOfState(k, state.Processes[l.process])
		}
	}
	return tuple
}

// stateOf is the inverse of keyOf and tupleOf.
func (sp *space) stateOf(k key, tuple []uint32) State {
	state := State{Ghost: k.ghost, Spent: k.spent}
	for i, l := range sp.levels {
		if l.process == noProcess {
			state.Messages = append(state.Messages, l.bags[tuple[i]]...)
		} else {
			state.Processes[l.process] = l.states[tuple[i]]
		}
	}
	slices.Sort(state.Messages)
	return state
}

// isBusy reports whether one of some messages uses a connection.
func (sp *space) isBusy(messages []uint32, conn uint16) bool {
	for _, m := range messages {
		if conn != 0 && sp.sys.Route(m).Conn == conn {
			return true
		}
	}
	return false
}
