package explore

import (
	"fmt"
	"slices"
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// A System with Info.AnyInFlight may have more messages in flight than a Tuple holds. This file takes its steps on a plain list
// of the messages. That is slower than tuples.go, and serves walks, counterexamples and queries. Its successors come in the
// same order.

// longNetwork marks the first message of a Tuple as the number of a list in tuples.longNetworks. Only messages that do not fit
// are stored in that way, so a state still has one encoding.
const longNetwork = 1 << 31

// maxLongNetworks is what store.Pages can hold.
const maxLongNetworks = 1 << 24

// longIndex finds the number of a list of messages.
type longIndex struct {
	mu      sync.Mutex
	numbers map[string]uint32
}

// checkUnlimited refuses the options that would store, send or permute the number of a list.
func (o *Options) checkUnlimited(info *contract.Info) error {
	if info.AnyInFlight && (o.Symmetry || o.Checkpoint != "" || o.Resume != "" || o.Cluster != nil) {
		return fmt.Errorf("%s has no limit on the messages in flight, so its states cannot be listed with symmetry, checkpoints or several ranks", info.Name)
	}
	return nil
}

// setNetwork replaces the messages of t.
func (s *dictionary) setNetwork(t *Tuple, messages []uint32) {
	slots := t[s.net:tupleGhost]
	clear(slots)
	if len(messages) <= len(slots) {
		slices.Sort(slots[:copy(slots, messages)])
		return
	}
	sorted := slices.Sorted(slices.Values(messages))
	name := fmt.Sprint(sorted)
	index := &s.longIndex
	index.mu.Lock()
	defer index.mu.Unlock()
	number, ok := index.numbers[name]
	if !ok {
		if number = uint32(len(index.numbers)); number == 0 {
			index.numbers = map[string]uint32{}
		} else if number == maxLongNetworks {
			panic(&store.Fault{Cause: fmt.Errorf("%s has too many combinations of messages to list its states: search it by sets", s.info.Name)})
		}
		index.numbers[name], *s.longNetworks.Grow(number) = number, sorted
	}
	slots[0] = longNetwork | number
}

// countedInFlight returns how many of some messages Info.MaxInFlight applies to.
func (e *tuples) countedInFlight(messages []uint32) (n int) {
	for _, m := range messages {
		if e.info.CountsInFlight(e.inFlight.At(m).route) {
			n++
		}
	}
	return n
}

// nextUnlimited emits every successor of t.
func (w *tupleWorker) nextUnlimited(t *Tuple, out *Sink[Tuple]) {
	w.explains = out.Explains()
	network := w.network(t)
	w.takeLocal(out, t, network, 0)
	for _, b := range w.counters {
		if t.budget(b) >= w.limits[b] {
			out.Met |= 1 << (BudgetBit + b)
			continue
		}
		charged := *t
		charged.spend(b)
		w.takeLocal(out, &charged, network, b)
	}
	for x, id := range network {
		if x > 0 && id == network[x-1] {
			continue // a second copy has the same steps
		}
		rest, receiver := slices.Concat(network[:x], network[x+1:]), int(w.inFlight.At(id).route.Dst)
		for _, e := range w.transitions(out, w.deliverList(t[receiver], id)) {
			if e.flags&flagKeep != 0 {
				w.beginListed(out, t, network, receiver, &e, id)
			} else {
				w.beginListed(out, t, rest, receiver, &e, id)
			}
		}
		w.takeFates(out, t, rest, id)
	}
}

// transitions returns a cached list, and records the bounds that have shortened it.
func (w *tupleWorker) transitions(out *Sink[Tuple], l listing) []transition {
	out.Met |= w.lists.bounds(l)
	return w.lists.list(l)
}

func (s *dictionary) localList(id uint32, b contract.Budget) listing {
	if l := s.processes.At(id).listing(b); l != 0 {
		return l
	}
	return s.fillLocal(id, b)
}

// takeLocal emits the local steps of budget b, which t has already spent.
func (w *tupleWorker) takeLocal(out *Sink[Tuple], t *Tuple, network []uint32, b contract.Budget) {
	for i, id := range t[:w.size] {
		for _, e := range w.transitions(out, w.localList(id, b)) {
			w.beginListed(out, t, network, i, &e, 0)
		}
	}
}

// takeFates emits the network's steps on a message. rest has the other messages.
func (w *tupleWorker) takeFates(out *Sink[Tuple], t *Tuple, rest []uint32, id uint32) {
	w.fillNetworkSteps(id)
	for _, fate := range w.inFlight.At(id).networkSteps {
		next := *t
		if b := fate.budget; b != 0 {
			if t.budget(b) >= w.limits[b] {
				continue
			}
			next.spend(b)
		}
		network, ok := w.afterSending(out, rest, fate.becomes, 0)
		if !ok {
			continue
		}
		if w.explains {
			out.Detail = Detail{Message: w.describeMessage(id), Sends: w.sent(fate.becomes[:]), traffic: []Traffic{{message: id}}}
		}
		w.setNetwork(&next, network)
		*out.Slot() = next
		w.commit(out, w.sum(&next), 0, -1, fate.instance, none, none)
	}
}

// afterSending returns the network with those of two messages that flags does not mark as immediate. It reports false if a
// connection is in use, or the limit is exceeded.
func (w *tupleWorker) afterSending(out *Sink[Tuple], network []uint32, messages [2]uint32, flags uint8) ([]uint32, bool) {
	after, earlier := slices.Clip(network), uint16(0)
	for k, m := range messages {
		if m == 0 {
			continue
		}
		conn := w.inFlight.At(m).route.Conn
		usesIt := func(other uint32) bool { return w.inFlight.At(other).route.Conn == conn }
		if conn != 0 && (conn == earlier || slices.ContainsFunc(network, usesIt)) {
			return nil, false
		}
		if earlier = conn; flags&(flagImmediate<<k) == 0 {
			after = append(after, m)
		}
	}
	if w.countedInFlight(after) > w.maxFlight {
		out.Met |= 1 << InFlightBit
		return nil, false
	}
	return after, true
}

// beginListed emits the steps that begin with transition e of process i. The network replaces the messages of t.
func (w *tupleWorker) beginListed(out *Sink[Tuple], t *Tuple, network []uint32, i int, e *transition, message uint32) {
	w.stack[0] = partialStep{t: *t, process: i, instance: e.instance(), message: message, kept: e.flags&flagKeep != 0}
	w.takeListed(out, 0, network, e)
}

// takeListed applies a transition to w.stack[d], if its messages fit, and finishes the step.
func (w *tupleWorker) takeListed(out *Sink[Tuple], d int, network []uint32, e *transition) {
	network, ok := w.afterSending(out, network, e.out, e.flags)
	if !ok {
		return
	}
	l := &w.stack[d]
	for k, m := range slices.Backward(e.out[:]) {
		if e.flags&(flagImmediate<<k) != 0 {
			l.await(pending{m, e.dst[k], d > 0})
		}
	}
	w.act(l, l.process, e)
	w.finishListed(out, d, network)
}

// finishListed is deliverPending for a list of messages.
func (w *tupleWorker) finishListed(out *Sink[Tuple], d int, network []uint32) {
	l := &w.stack[d]
	if l.n == 0 {
		w.setNetwork(&l.t, network)
		l.sum = w.sum(&l.t)
		w.emit(out, d)
		return
	}
	if d == maxInner {
		panic(errManyInner)
	}
	p, next := l.pending[l.n-1], &w.stack[d+1]
	if p.response {
		next.follow(l, int(p.dst), p.message, contract.Instance{})
		next.lost, next.sends = true, [2]uint32{}
		w.finishListed(out, d+1, network)
	}
	for _, e := range w.transitions(out, w.deliverList(l.t[p.dst], p.message)) {
		next.follow(l, int(p.dst), p.message, e.instance())
		w.takeListed(out, d+1, network, &e)
	}
}
