package explore

// This file is the fast path of immediate.go, for one request and its response.

// request is a fast version of takeSlowly for the most frequent chain of immediate messages: process i sends one
// request, the receiver sends at most one response, and the response handler sends nothing. It counts the same
// steps in the same order, but keeps no intermediate states, and does not emit a state that was just emitted or
// expanded. It passes all other branches of the chain to deliverPending.
func (w *tupleWorker) request(out *Sink[Tuple], f *frame, i int, e *transition, message uint32) {
	if f.busy(e.conn[0]) {
		return
	}
	dst := int(e.dst[0])
	listed := w.deliverList(f.t[dst&15], e.out[0])
	out.Met |= w.lists.bounds(listed)
	responses := w.lists.list(listed)
	known := uint32(0) // a receiver state that, together with e.next, gives an already visited state
	if f == &w.base && e.next == f.t[i&15] {
		known = f.t[dst&15]
	}
	for k := range responses {
		a := &responses[k]
		if a.flags&flagPlain == 0 || a.out[0] != 0 && int(a.dst[0]) != i {
			if w.fits(out, f, a.conn, a.inFlight()) {
				w.beginChain(f, i, e, message)
				w.extendChain(0, a)
				w.deliverPending(out, 1)
			}
			continue
		}
		if f.busy(a.conn[0]) {
			continue
		}
		// Emit the step without a response first. Either no response is sent, or it is lost.
		sum, hint := f.sum+e.delta+a.delta, e.hint(i)|a.hint(dst)
		w.recordReached(out, e)
		w.countInner(out, a)
		if a.next == known {
			out.raw().countOnly(e.action)
		} else {
			w.emitPair(out, f, i, e, e.next, a.next, sum, hint)
		}
		known = a.next
		if a.out[0] == 0 {
			continue
		}
		listed := w.deliverList(e.next, a.out[0])
		out.Met |= w.lists.bounds(listed)
		handlers := w.lists.list(listed)
		for k := range handlers {
			b := &handlers[k]
			if b.flags&(flagPlain|flagSlow) != flagPlain {
				if w.fits(out, f, b.conn, b.inFlight()) {
					w.beginChain(f, i, e, message)
					w.extendChain(0, a)
					w.extendChain(1, b)
					w.deliverPending(out, 2)
				}
				continue
			}
			out.Within[a.action] += out.weight
			w.countInner(out, b)
			if b.next == e.next {
				out.raw().countOnly(e.action)
			} else {
				w.emitPair(out, f, i, e, b.next, a.next, sum+b.delta, hint|b.hint(i))
			}
		}
	}
}

func (w *tupleWorker) recordReached(out *Sink[Tuple], e *transition) {
	if e.props != 0 {
		out.reached = out.reached.Or(w.props.At(uint32(e.props)).reached)
	}
}

// countInner counts a transition that handles an immediate message.
func (w *tupleWorker) countInner(out *Sink[Tuple], e *transition) {
	w.recordReached(out, e)
	out.Within[e.action] += out.weight
}

// emitPair commits f with new states for process i and for the receiver of its request e.
func (w *tupleWorker) emitPair(out *Sink[Tuple], f *frame, i int, e *transition, sender, receiver uint32, sum uint64, hint uint32) {
	t := &out.ring[out.n%ringSize]
	*t = f.t
	t[i&15], t[e.dst[0]&15] = sender, receiver
	if !w.direct {
		w.commit(out, sum, hint, i, e.instance(), none, none)
		return
	}
	out.fps[out.n%ringSize], out.hints[out.n%ringSize] = max(sum, 1), hint
	if out.raw().advance(e.action) {
		out.w.drain()
	}
}
