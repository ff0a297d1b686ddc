package liveness

// This file gives each distinct state a number, while the graph is built.

import (
	"bytes"
	"fmt"
	"math"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// liveTable looks up states by fingerprint. It also compares the states if their bytes fully represent them.
type liveTable struct {
	run *liveRun
	// index has the number of a state plus 1 in its low half, and the high half of the fingerprint, so that a lookup
	// reads only the state that it finds.
	index []uint64
	fps   []uint64 // by the number of a state
}

// find returns the number of a state, or noNode and the slot in which to insert it.
func (t *liveTable) find(fp uint64, s explore.State) (place uint64, id uint32) {
	if 2*t.run.n >= len(t.index) {
		t.grow()
	}
	mask := uint64(len(t.index) - 1)
	i := fp * store.Spread & mask
	for ; t.index[i] != 0; i = (i + 1) & mask {
		if id := uint32(t.index[i]) - 1; t.index[i] == slotOf(fp, id) && t.isState(id, fp, s) {
			return i, id
		}
	}
	return i, noNode
}

// slotOf returns the entry of index for a state.
func slotOf(fp uint64, id uint32) uint64 { return fp&^math.MaxUint32 | uint64(id+1) }

func (t *liveTable) isState(id uint32, fp uint64, s explore.State) bool {
	if t.run.exact {
		typ := t.run.spec.Type
		return bytes.Equal(typ.Bytes(t.run.states.At(int(id))), typ.Bytes(s))
	}
	return t.fps[id] == fp
}

// add assigns a number to a state that find did not find.
func (t *liveTable) add(place, fp uint64, s explore.State) uint32 {
	if t.run.n >= maxLive {
		panic(fmt.Errorf("checker: liveness: more than %d states", maxLive))
	}
	id := uint32(t.run.n)
	t.index[place] = slotOf(fp, id)
	t.fps = append(t.fps, fp)
	t.run.states.Append(s)
	t.run.n++
	return id
}

// grow doubles the index, which find keeps at most half full.
func (t *liveTable) grow() {
	t.index = make([]uint64, max(1<<12, 2*len(t.index)))
	mask := uint64(len(t.index) - 1)
	for id, fp := range t.fps {
		i := fp * store.Spread & mask
		for t.index[i] != 0 {
			i = (i + 1) & mask
		}
		t.index[i] = slotOf(fp, uint32(id))
	}
}
