package explore

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Ways to leave out steps of states in which every place in flight is taken, so that
// nobody can send; others are always expanded in full.
const (
	WholeSearch = iota
	// OnlyReceivers takes the steps of processes to which a message is in flight, and
	// those of the network.
	OnlyReceivers
	// WithLinks adds processes whose steps, before the next message is handled, may
	// be seen by it: through ghosts, or in exchanges that happen at once.
	WithLinks
	// DropUseless takes only the loss of a message whose handling would change
	// nothing, in any state. A bound of what that can save: no care is taken that the
	// message stays useless.
	DropUseless
)

// Reach is what a search found.
type Reach struct {
	States uint64
	// Roomy are the states with a free place in flight. If each message can be lost at
	// no cost, every state has the processes and ghosts of a roomy one.
	Roomy             uint64
	Violated, Reached contract.Props
}

// ReachOf explores sys to the end, on through violations.
func ReachOf[R, M, G comparable](sys contract.System[R, M, G], way int) (r Reach) {
	w := Interned(sys).(*interned).Fork().(*internedWorker)
	seen := store.NewSeen(16, false)
	defer seen.Free()
	var queue, next []Tuple
	a := &early{tupleWorker: w.w, way: way, local: map[uint32]reachable{}, handled: map[uint64]bool{}}
	sink := NewCollector(func(c Successor[Tuple]) {
		r.Violated |= c.Violated
		r.Reached |= c.reached
		if _, fresh := seen.Add(max(a.sum(c.State), 1)); !fresh {
			return
		}
		r.Violated |= a.check(c.State, everything)
		r.States++
		if len(a.network(c.State)) < a.maxFlight {
			r.Roomy++
		}
		next = append(next, *c.State)
	})
	sink.Plain = true
	w.Init(sink)
	for len(next) > 0 {
		queue, next = next, queue[:0]
		for i := range queue {
			sink.Edge = 0
			a.next(&queue[i], sink)
		}
	}
	return r
}

// early takes part of the steps of a state.
type early struct {
	*tupleWorker
	way     int
	local   map[uint32]reachable
	handled map[uint64]bool
}

// reachable is what a process comes to by local steps that cost nothing and send
// nothing. One that costs something is not followed, and taken for ghostly.
type reachable struct {
	ids       []uint32
	ghostly   bool
	immediate bool
}

func (a *early) reach(i int, id uint32) reachable {
	if r, ok := a.local[id]; ok {
		return r
	}
	var r reachable
	r.ids = []uint32{id}
	known := map[uint32]bool{id: true}
	for n := 0; n < len(r.ids); n++ {
		at := r.ids[n]
		for b := 0; b < a.budgets; b++ {
			if b > 0 && a.limits[b] == 0 {
				continue
			}
			list := a.lists.list(a.localList(a.processes.At(at), at, contract.Budget(b)))
			for k := range list {
				e := &list[k]
				if e.flags&(flagImmediate|flagImmediate<<1) != 0 {
					r.immediate = true
				} else if e.out[0] != 0 {
					continue
				}
				r.ghostly = r.ghostly || b > 0 || a.ghostly(at, e)
				if b == 0 && !known[e.next] {
					known[e.next] = true
					r.ids = append(r.ids, e.next)
				}
			}
		}
	}
	a.local[id] = r
	return r
}

func (a *early) handlesGhostly(i int, id, m uint32) bool {
	key := uint64(id)<<32 | uint64(m)
	if g, ok := a.handled[key]; ok {
		return g
	}
	g := false
	for _, at := range a.reach(i, id).ids {
		list := a.lists.list(a.deliverList(at, m))
		for k := range list {
			g = g || a.ghostly(at, &list[k]) || list[k].flags&(flagImmediate|flagImmediate<<1) != 0
		}
	}
	a.handled[key] = g
	return g
}

func (a *early) next(t *Tuple, out *Sink[Tuple]) {
	w := a.tupleWorker
	w.begin(t, out)
	f := &w.base
	all := uint32(1)<<w.size - 1
	procs := all
	if a.way == DropUseless {
		for x := range f.n {
			if m := t[tupleNet+x]; a.useless(t, x) {
				w.without(x, w.inFlight.At(t[tupleNet+x]).hash)
				w.applyFates(out, m, w.inFlight.At(t[tupleNet+x]))
				return
			}
		}
	}
	if (a.way == OnlyReceivers || a.way == WithLinks) && f.n == w.maxFlight {
		procs = 0
		ghostly := false
		for x := range f.n {
			dst := int(w.inFlight.At(t[tupleNet+x]).route.Dst)
			procs |= 1 << dst
			if a.way == WithLinks {
				ghostly = ghostly || a.reach(dst, t[dst]).ghostly || a.handlesGhostly(dst, t[dst], t[tupleNet+x])
			}
		}
		if a.way == WithLinks {
			for i := range w.size {
				r := a.reach(i, t[i])
				if r.immediate {
					procs = all
				} else if ghostly && r.ghostly {
					procs |= 1 << i
				}
			}
		}
	}
	local := func(f *frame, b contract.Budget) {
		for i := range w.size {
			if procs>>i&1 == 0 {
				continue
			}
			list := w.lists.list(w.localList(w.now[i], t[i], b))
			for k := range list {
				w.takeSlowly(out, f, i, &list[k], 0)
			}
		}
	}
	local(f, 0)
	for _, b := range w.counters {
		if t.budget(b) < w.limits[b] {
			w.paid = w.base
			w.spend(&w.paid, b)
			local(&w.paid, b)
		}
	}
	for x := range f.n {
		m := t[tupleNet+x]
		if x > 0 && m == t[tupleNet+x-1] {
			continue
		}
		w.without(x, w.inFlight.At(t[tupleNet+x]).hash)
		dst := int(w.inFlight.At(t[tupleNet+x]).route.Dst)
		list := w.lists.list(w.deliverList(t[dst], m))
		for k := range list {
			if list[k].flags&flagKeep != 0 {
				w.takeSlowly(out, f, dst, &list[k], m)
			} else {
				w.takeSlowly(out, &w.less, dst, &list[k], m)
			}
		}
		w.applyFates(out, m, w.inFlight.At(t[tupleNet+x]))
	}
}

// useless says that handling the message changes nothing.
func (a *early) useless(t *Tuple, x int) bool {
	dst := int(a.inFlight.At(t[tupleNet+x]).route.Dst)
	list := a.lists.list(a.deliverList(t[dst], t[tupleNet+x]))
	for k := range list {
		e := &list[k]
		if e.next != t[dst] || e.out[0] != 0 || e.props != 0 || e.flags != 0 {
			return false
		}
	}
	return true
}

// ghostly says that ghosts may depend on when the step is taken.
func (a *early) ghostly(id uint32, e *transition) bool {
	return e.flags&flagObserve != 0 || a.processes.At(id).outline[contract.SightWatched] != a.processes.At(e.next).outline[contract.SightWatched]
}
