package explore

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// These are experimental partial-order reductions. OnlyReceivers and WithLinks omit steps only in states where the
// network is full, so that no process can send. They expand all other states completely.
const (
	WholeSearch = iota
	// OnlyReceivers takes only the steps of the network and of the processes that have a message in flight to them.
	OnlyReceivers
	// WithLinks also takes the steps of processes that may affect the handling of the next message, through ghosts
	// or immediate messages.
	WithLinks
	// DropUseless takes only the step that loses a message, in any state where handling that message would change
	// nothing. It gives an upper bound on the savings, since it does not check that the message stays useless.
	DropUseless
)

// Reach summarizes the result of a search.
type Reach struct {
	States uint64
	// WithFreeSlot counts the states in which the network is not full. If every message can be lost without a
	// budget, every state has the same processes and ghosts as one of these states.
	WithFreeSlot      uint64
	Violated, Reached contract.Props
}

// ReachOf explores all states of sys, and continues after violations.
func ReachOf[R, M, G comparable](sys contract.System[R, M, G], mode int) (r Reach) {
	w := Interned(sys).(*interned).Fork().(*internedWorker)
	seen := store.NewSeen(16, false)
	defer seen.Free()
	var queue, next []Tuple
	a := &partialExpander{tupleWorker: w.w, mode: mode, local: map[uint32]reachable{}, handled: map[uint64]bool{}}
	sink := NewSink[Tuple](func(c Successor) {
		t := store.As[Tuple](c.State)
		r.Violated |= c.Violated.First
		r.Reached |= c.reached.First
		if _, fresh := seen.Add(max(a.sum(t), 1)); !fresh {
			return
		}
		r.Violated |= a.check(t, allChanged).First
		r.States++
		if len(a.network(t)) < a.maxFlight {
			r.WithFreeSlot++
		}
		next = append(next, *t)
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

// partialExpander takes a subset of the steps of each state.
type partialExpander struct {
	*tupleWorker
	mode    int
	local   map[uint32]reachable
	handled map[uint64]bool
}

// reachable holds the states that a process can reach by local steps that use no budget and put no message in
// flight. Steps that use a budget are not followed, and are assumed to affect ghosts.
type reachable struct {
	ids           []uint32
	affectsGhosts bool
	immediate     bool
}

func (a *partialExpander) reach(i int, id uint32) reachable {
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
				r.affectsGhosts = r.affectsGhosts || b > 0 || a.affectsGhosts(at, e)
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

func (a *partialExpander) handlingAffectsGhosts(i int, id, m uint32) bool {
	key := uint64(id)<<32 | uint64(m)
	if g, ok := a.handled[key]; ok {
		return g
	}
	g := false
	for _, at := range a.reach(i, id).ids {
		list := a.lists.list(a.deliverList(at, m))
		for k := range list {
			g = g || a.affectsGhosts(at, &list[k]) || list[k].flags&(flagImmediate|flagImmediate<<1) != 0
		}
	}
	a.handled[key] = g
	return g
}

func (a *partialExpander) next(t *Tuple, out *Sink[Tuple]) {
	w := a.tupleWorker
	w.begin(t, out)
	f := &w.base
	all := uint32(1)<<w.size - 1
	procs := all
	if a.mode == DropUseless {
		for x := range f.n {
			if m := t[tupleNet+x]; a.useless(t, x) {
				w.dropMessage(x, w.inFlight.At(t[tupleNet+x]).hash)
				w.takeNetworkSteps(out, m, w.inFlight.At(t[tupleNet+x]))
				return
			}
		}
	}
	if (a.mode == OnlyReceivers || a.mode == WithLinks) && f.n == w.maxFlight {
		procs = 0
		affectsGhosts := false
		for x := range f.n {
			dst := int(w.inFlight.At(t[tupleNet+x]).route.Dst)
			procs |= 1 << dst
			if a.mode == WithLinks {
				affectsGhosts = affectsGhosts || a.reach(dst, t[dst]).affectsGhosts || a.handlingAffectsGhosts(dst, t[dst], t[tupleNet+x])
			}
		}
		if a.mode == WithLinks {
			for i := range w.size {
				r := a.reach(i, t[i])
				if r.immediate {
					procs = all
				} else if affectsGhosts && r.affectsGhosts {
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
			w.charged = w.base
			w.spend(&w.charged, b)
			local(&w.charged, b)
		}
	}
	for x := range f.n {
		m := t[tupleNet+x]
		if x > 0 && m == t[tupleNet+x-1] {
			continue
		}
		w.dropMessage(x, w.inFlight.At(t[tupleNet+x]).hash)
		dst := int(w.inFlight.At(t[tupleNet+x]).route.Dst)
		list := w.lists.list(w.deliverList(t[dst], m))
		for k := range list {
			if list[k].flags&flagKeep != 0 {
				w.takeSlowly(out, f, dst, &list[k], m)
			} else {
				w.takeSlowly(out, &w.dropped, dst, &list[k], m)
			}
		}
		w.takeNetworkSteps(out, m, w.inFlight.At(t[tupleNet+x]))
	}
}

// useless reports whether handling message x changes nothing.
func (a *partialExpander) useless(t *Tuple, x int) bool {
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

// affectsGhosts reports whether the ghosts may depend on when the step is taken.
func (a *partialExpander) affectsGhosts(id uint32, e *transition) bool {
	return e.flags&flagObserve != 0 || a.processes.At(id).outline[contract.SightWatched] != a.processes.At(e.next).outline[contract.SightWatched]
}
