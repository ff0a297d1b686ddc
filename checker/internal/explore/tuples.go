package explore

// This file generates the successors of a Tuple from the cached steps of its components.

import (
	"math"
	"sync/atomic"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// tuples is the part of an interned System that works only on component numbers: it generates the steps of a state.
// All workers share it. The dictionary fills it on cache misses.
type tuples struct {
	info      *contract.Info
	size      int // number of processes
	net       int // index of the first message in a Tuple
	maxFlight int
	budgets   int
	limits    [contract.MaxBudgets]uint8
	// counters are the budgets with a limit above 0.
	counters  []contract.Budget
	ghostHash *store.Pages[uint64]
	deliver   *memo
	sym       *symmetry // nil without symmetry

	// spent[b][n] is the hash of budget b's counter with the value n. The hash of the value 0 is 0.
	spent [contract.MaxBudgets][math.MaxUint8 + 1]uint64

	processes store.Pages[processEntry]
	inFlight  store.Pages[messageEntry]
	props     store.Pages[stepProps]
	lists     arena

	anyInFlight  bool
	longNetworks store.Pages[[]uint32]
}

// processEntry holds the engine's data for a process state. It fills two cache lines.
type processEntry struct {
	hash    uint64
	outline [contract.NumSights]uint32
	// whenFull is local[0] without the steps that send one message, for use when the network is full. It is 0 if
	// there is no such step. conn is the connection of the first such step.
	conn     uint16
	position uint8
	whenFull listing
	local    [contract.MaxBudgets]listing
}

func (p *processEntry) listing(b contract.Budget) listing {
	return listing(atomic.LoadUint64((*uint64)(&p.local[b])))
}

// messageEntry holds the engine's data for a message.
type messageEntry struct {
	hash         uint64
	route        contract.Route
	cached       atomic.Bool // whether networkSteps has been computed
	networkSteps []networkStep
}

// networkStep is a contract.Fate, expressed in component numbers.
type networkStep struct {
	instance contract.Instance
	becomes  [2]uint32
	n        int
	budget   contract.Budget
	delta    uint64 // the sum of the hashes of the resulting messages
}

// stepProps holds the properties that a step violates and reaches.
type stepProps struct{ violated, reached contract.PropSet }

// none is the empty set of properties.
var none contract.PropSet

// include adds the properties of another part of the same step.
func (p *stepProps) include(q stepProps) {
	p.violated, p.reached = p.violated.Or(q.violated), p.reached.Or(q.reached)
}

// sum returns the hash of a state, which is the sum of the hashes of its parts. A step therefore changes the hash
// by a precomputed amount. The hash of a process includes its position.
func (e *tuples) sum(t *Tuple) uint64 { return e.sumWithoutBudgets(t) + e.sumOfBudgets(t) }

func (e *tuples) sumOfBudgets(t *Tuple) (h uint64) {
	for _, b := range e.counters {
		h += e.spent[b][t.budget(b)]
	}
	return h
}

func (e *tuples) sumWithoutBudgets(t *Tuple) uint64 {
	h := *e.ghostHash.At(t.ghost())
	for _, id := range t[:e.size] {
		h += e.processes.At(id).hash
	}
	for _, id := range e.slots(t) {
		h += e.inFlight.At(id).hash // an empty slot has hash 0
	}
	return h
}

// frame is a state being expanded, with the values that all its steps need: the sum of its hashes and the
// connections in use.
type frame struct {
	t     Tuple
	sum   uint64
	n     int       // messages in flight
	conns [2]uint64 // eight 16-bit connection numbers
}

// spend counts a step of budget b.
func (e *tuples) spend(f *frame, b contract.Budget) {
	f.sum -= e.spent[b][f.t.budget(b)]
	f.t.spend(b)
	f.sum += e.spent[b][f.t.budget(b)]
}

// busy reports whether a message is in flight on the connection, in which case no other message may be sent on it.
func (f *frame) busy(conn uint16) bool {
	const ones = 0x0001_0001_0001_0001
	a, b := f.conns[0]^uint64(conn)*ones, f.conns[1]^uint64(conn)*ones
	return ((a-ones)&^a|(b-ones)&^b)&(ones<<15) != 0 && conn != 0
}

// add puts a message in flight. The caller adds its hash.
func (f *frame) add(net int, message uint32, conn uint16) {
	f.t.insert(net, f.n, message)
	f.conns[0], f.conns[1] = f.conns[0]<<16|uint64(conn), f.conns[1]<<16|f.conns[0]>>48
	f.n++
}

// tupleWorker takes steps for one worker.
type tupleWorker struct {
	*dictionary
	// The next three fields describe the state that is being expanded.
	base    frame
	now     [contract.MaxProcesses]*processEntry
	watched [contract.MaxProcesses]uint32 // the numbers of the processes' SightWatched outlines
	// explains is set if the sink needs step details. direct is set if fingerprints can be written directly to the
	// ring.
	explains, direct bool
	weighted         bool // a step counts once for each state of the orbit

	view         contract.View[byte]
	ghost, again value // scratch space for Observe
	calls        int   // the number of Observe calls
	sorters      map[uint64][]uint16

	dropped frame // base without one message
	charged frame // a copy of base in which one budget counter is incremented
	stack   [maxInner + 2]partialStep

	tests        *callTests // nil if there are none
	checkCache   checkCache
	observations observations
}

// begin prepares the expansion of t.
func (w *tupleWorker) begin(t *Tuple, out *Sink[Tuple]) {
	w.explains, w.direct = out.Explains(), w.sym == nil && !out.slowPath
	f := &w.base
	f.t = *t
	h := *w.ghostHash.At(t.ghost()) + w.sumOfBudgets(t)
	for i, id := range t[:w.size] {
		p := w.processes.At(id)
		w.now[i], w.watched[i] = p, p.outline[contract.SightWatched]
		h += p.hash
	}
	n, low, high := 0, uint64(0), uint64(0)
	for x, id := range t[w.net : w.net+w.maxFlight] { // including empty slots saves a branch
		m := w.inFlight.At(id)
		h += m.hash
		n += int(-uint64(id) >> 63)
		if x < 4 {
			low |= uint64(m.route.Conn) << (x & 3 * 16)
		} else {
			high |= uint64(m.route.Conn) << (x & 3 * 16)
		}
	}
	f.sum, f.n, f.conns[0], f.conns[1] = h, n, low, high
}

// dropMessage sets w.dropped to w.base without message x, whose hash is h.
func (w *tupleWorker) dropMessage(x int, h uint64) {
	f, g := &w.base, &w.dropped
	g.t, g.sum, g.n, g.conns[0], g.conns[1] = f.t, f.sum-h, f.n-1, f.conns[0], f.conns[1]
	g.t.remove(w.net, f.n, x)
	g.conns[x>>2&1] &^= 0xffff << (x & 3 * 16)
}

func (w *tupleWorker) deliverList(id, message uint32) listing {
	if l := w.deliver.get(uint64(id)<<32 | uint64(message)); l != 0 {
		return l
	}
	return w.fillDeliver(id, message)
}

// next emits every successor of t.
func (w *tupleWorker) next(t *Tuple, out *Sink[Tuple]) {
	if w.anyInFlight {
		w.nextUnlimited(t, out)
		return
	}
	if w.weighted && out.collect == nil {
		out.weight = uint64(len(w.sym.perms) / w.locate(t).fixed)
	}
	w.begin(t, out)
	f := &w.base
	for i, p := range w.now[:w.size] {
		l := p.listing(0)
		if l == 0 {
			l = w.fillLocal(t[i], 0)
		}
		if f.n == w.maxFlight && p.whenFull != 0 && (out.Met&(1<<InFlightBit) != 0 || !f.busy(p.conn)) {
			l = p.whenFull
			out.Met |= 1 << InFlightBit
		}
		out.Met |= w.lists.bounds(l)
		if l.len() > 0 {
			w.take(out, f, f, i, l, 0)
		}
	}
	for _, b := range w.counters {
		if t.budget(b) >= w.limits[b] {
			out.Met |= 1 << (BudgetBit + b)
			continue
		}
		w.takeBudgeted(t, b, out)
	}
	previous := uint32(0)
	for x, id := range t[w.net : w.net+f.n] {
		if id == previous {
			continue // a second copy has the same steps
		}
		previous = id
		m := w.inFlight.At(id)
		w.dropMessage(x, m.hash)
		dst := int(m.route.Dst)
		l := w.deliverList(t[dst&15], id)
		out.Met |= w.lists.bounds(l)
		if l.len() > 0 {
			w.take(out, &w.dropped, f, dst, l, id)
		}
		w.takeNetworkSteps(out, id, m)
	}
}

// takeBudgeted emits the successors that cost budget b. The budget must not be exhausted in t.
func (w *tupleWorker) takeBudgeted(t *Tuple, b contract.Budget, out *Sink[Tuple]) {
	charged := false
	for i, p := range w.now[:w.size] {
		l := p.listing(b)
		if l == 0 {
			l = w.fillLocal(t[i], b)
		}
		out.Met |= w.lists.bounds(l)
		if l.len() == 0 {
			continue
		}
		if !charged {
			w.charged, charged = w.base, true
			w.spend(&w.charged, b)
		}
		w.take(out, &w.charged, &w.charged, i, l, 0)
	}
}

// take emits the successors for the transitions l of process i. A transition starts in the frame from, or in the
// frame kept if it leaves its message in flight. message is the received message, or 0.
func (w *tupleWorker) take(out *Sink[Tuple], from, kept *frame, i int, l listing, message uint32) {
	list := w.lists.list(l)
	for k := range list {
		e, f := &list[k], from
		if e.flags&(flagKeep|flagSlow) != 0 || w.explains {
			if e.flags&flagKeep != 0 {
				f = kept
			}
			if e.flags&(flagSlow|flagPlain) == flagSlow|flagPlain && !out.slowPath {
				w.request(out, f, i, e, message)
				continue
			}
			if e.flags&flagSlow != 0 || w.explains {
				w.takeSlowly(out, f, i, e, message)
				continue
			}
		}
		t := &out.ring[out.n%ringSize]
		*t = f.t
		t[i&15] = e.next
		if m := e.out[0]; m != 0 {
			if f.busy(e.conn[0]) {
				continue
			}
			if f.n >= w.maxFlight {
				out.Met |= 1 << InFlightBit
				continue
			}
			t.insert(w.net, f.n, m)
		}
		p := *w.props.At(uint32(e.props))
		sum, hint := f.sum+e.delta, e.hint(i)
		if e.flags&flagObserve != 0 {
			// No other process has changed since begin.
			ghost, violated := w.observe(t, i, f.t[i&15], w.now[i].outline[contract.SightActing], e.acting, &w.watched)
			p.violated = p.violated.Or(violated)
			if before := t.ghost(); ghost != before {
				sum += *w.ghostHash.At(ghost) - *w.ghostHash.At(before)
				t[tupleGhost] = ghost
				hint |= ghostHint
			}
		}
		if !w.direct || p.violated.Any() {
			w.commit(out, sum, hint, i, e.instance(), p.violated, p.reached)
			continue
		}
		out.reached = out.reached.Or(p.reached)
		out.fps[out.n%ringSize], out.hints[out.n%ringSize] = max(sum, 1), hint
		if out.raw().advance(e.action) {
			out.w.drain()
		}
	}
}

// takeNetworkSteps emits the network's steps on a message. w.dropped must hold the state without that message.
func (w *tupleWorker) takeNetworkSteps(out *Sink[Tuple], id uint32, m *messageEntry) {
	if !m.cached.Load() {
		w.fillNetworkSteps(id)
	}
	for k := range m.networkSteps {
		a := &m.networkSteps[k]
		if a.budget != 0 && w.dropped.t.budget(a.budget) >= w.limits[a.budget] {
			continue
		}
		if a.n == 0 && a.budget == 0 && !w.explains {
			out.ring[out.n%ringSize] = w.dropped.t
			if !w.direct {
				w.commit(out, w.dropped.sum, 0, -1, a.instance, none, none)
				continue
			}
			out.fps[out.n%ringSize], out.hints[out.n%ringSize] = max(w.dropped.sum, 1), 0
			if out.raw().advance(a.instance.Action) {
				out.w.drain()
			}
			continue
		}
		g := w.dropped
		if a.budget != 0 {
			w.spend(&g, a.budget)
		}
		if !w.send(out, &g, a.becomes[:a.n]) {
			continue
		}
		g.sum += a.delta
		if w.explains {
			out.Detail.Message, out.Detail.Sends = w.describeMessage(id), w.sent(a.becomes[:a.n])
			out.Detail.traffic = []Traffic{{message: id}}
		}
		*out.Slot() = g.t
		w.commit(out, g.sum, 0, -1, a.instance, none, none)
	}
}

// send puts messages in flight if they fit. The caller adds their hashes.
func (w *tupleWorker) send(out *Sink[Tuple], f *frame, messages []uint32) bool {
	var conns [2]uint16
	for k, m := range messages {
		conns[k] = w.inFlight.At(m).route.Conn
	}
	if !w.fits(out, f, conns, len(messages)) {
		return false
	}
	for k, m := range messages {
		f.add(w.net, m, conns[k])
	}
	return true
}

// fits reports whether both connections are free, and there is room for n more messages.
func (w *tupleWorker) fits(out *Sink[Tuple], f *frame, conns [2]uint16, n int) bool {
	if f.busy(conns[0]) || conns[1] != 0 && (conns[0] == conns[1] || f.busy(conns[1])) {
		return false
	}
	if f.n+n > w.maxFlight {
		out.Met |= 1 << InFlightBit
		return false
	}
	return true
}
