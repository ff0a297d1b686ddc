package explore

// request is takeSlowly for the most frequent chain of immediate messages: process i sends one
// request, the receiver sends at most one response, and handling that sends nothing. It emits the
// same successors in the same order, but keeps no intermediate states. Other branches of the chain
// are passed on to settle.
func (w *tupleWorker) request(out *Sink[Tuple], f *frame, i int, e *transition, message uint32) {
	if f.busy(e.conn[0]) {
		return
	}
	dst := int(e.dst[0])
	listed := w.deliverList(f.t[dst&15], e.out[0])
	out.Met |= w.lists.bounds(listed)
	answers := w.lists.list(listed)
	for k := range answers {
		a := &answers[k]
		if a.flags&flagPlain == 0 || a.out[0] != 0 && int(a.dst[0]) != i {
			if w.fits(out, f, a.conn, a.inFlight()) {
				w.beginChain(f, i, e, message)
				w.extendChain(0, a)
				w.settle(out, 1)
			}
			continue
		}
		if f.busy(a.conn[0]) {
			continue
		}
		sum, hint := f.sum+e.delta+a.delta, e.hint(i)|a.hint(dst)
		out.reached |= w.props.At(uint32(a.props)).reached
		out.Within[a.action] += out.weight
		w.emitPair(out, f, i, e, e.next, a.next, sum, hint) // there is no response, or it is lost
		if a.out[0] == 0 {
			continue
		}
		listed := w.deliverList(e.next, a.out[0])
		out.Met |= w.lists.bounds(listed)
		handlings := w.lists.list(listed)
		for k := range handlings {
			b := &handlings[k]
			if b.flags&(flagPlain|flagSlow) == flagPlain {
				out.reached |= w.props.At(uint32(b.props)).reached
				out.Within[a.action] += out.weight
				out.Within[b.action] += out.weight
				w.emitPair(out, f, i, e, b.next, a.next, sum+b.delta, hint|b.hint(i))
			} else if w.fits(out, f, b.conn, b.inFlight()) {
				w.beginChain(f, i, e, message)
				w.extendChain(0, a)
				w.extendChain(1, b)
				w.settle(out, 2)
			}
		}
	}
}

// emitPair commits f with new states for process i and for the receiver of its request e. A step
// that changes nothing is counted, but not looked up in the table.
func (w *tupleWorker) emitPair(out *Sink[Tuple], f *frame, i int, e *transition, sender, receiver uint32, sum uint64, hint uint32) {
	dst := e.dst[0] & 15
	out.reached |= w.props.At(uint32(e.props)).reached
	if (sender^f.t[i&15])|(receiver^f.t[dst]) == 0 && f == &w.base {
		out.fired[e.action] += out.weight
		out.Edge++
		return
	}
	t := &out.ring[out.n%ringSize]
	*t = f.t
	t[i&15], t[dst] = sender, receiver
	if !w.direct {
		w.commit(out, sum, hint, i, e.instance(), 0, 0)
		return
	}
	out.fps[out.n%ringSize], out.hints[out.n%ringSize] = max(sum, 1), hint
	if out.advance(e.action) {
		out.w.drain()
	}
}
