package sets

// This file lets one state of a process stand for all that look alike to a property.

import "github.com/quorate/quorate/checker/contract"

// outliner lets one state of a process stand for all that a method of the System cannot tell from it.
type outliner struct {
	sys System
	// watches is set if the keys have the watched outlines.
	watches bool
	// representatives is indexed by process state. 0 means that one is not known yet.
	representatives  [][contract.NumSights]uint32
	firstWithOutline map[outline]uint32
}

// outline identifies the states of one process that a method of the System cannot tell apart.
type outline struct {
	process int
	of      contract.Sight
	numbers [2]uint32
}

// representative returns one state for all those of a process that have the same outline. An actor's outline includes
// its watched one, which the key needs after the step.
func (ol *outliner) representative(process int, state uint32, of contract.Sight) uint32 {
	known := &grownTo(&ol.representatives, state)[of]
	if *known == 0 {
		o := outline{process, of, [2]uint32{ol.sys.Outline(state, of)}}
		if of == contract.SightActing {
			o.numbers[1] = ol.sys.Outline(state, contract.SightWatched)
		}
		if ol.firstWithOutline[o] == 0 {
			ol.firstWithOutline[o] = state
		}
		*known = ol.firstWithOutline[o]
	}
	return *known
}

// watched returns what a key holds of a process state.
func (ol *outliner) watched(process int, state uint32) uint32 {
	if !ol.watches {
		return 0
	}
	return ol.representative(process, state, contract.SightWatched)
}

func (ol *outliner) keyOf(state *State) key {
	k := key{ghost: state.Ghost, spent: state.Spent}
	for process := range ol.sys.Info().Processes {
		k.watched[process] = ol.watched(process, state.Processes[process])
	}
	return k
}
