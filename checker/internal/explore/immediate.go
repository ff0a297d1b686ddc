package explore

// This file takes the steps that deliver their messages at once, so that a whole exchange is one step.

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// maxInner is the maximum number of immediate messages that one step may cause.
const maxInner = 12

// partialStep is an intermediate state of a step that delivers immediate messages. tupleWorker.stack holds a chain
// of them: one for the step itself, and one for each message that was handled.
type partialStep struct {
	frame
	stepProps
	hint    uint32
	pending [4]pending // a stack: the last entry is delivered next
	n       int
	// The following fields describe the transition from the previous entry of the chain.
	process  int
	instance contract.Instance
	message  uint32
	sends    [2]uint32
	kept     bool
	lost     bool
}

// pending is an immediate message that was sent and not yet delivered.
type pending struct {
	message  uint32
	dst      uint8
	response bool // the message is a response, and may be lost
}

// takeSlowly is the general case of take, for transitions that need more than a cache lookup.
func (w *tupleWorker) takeSlowly(out *Sink[Tuple], f *frame, i int, e *transition, message uint32) {
	if !w.fits(out, f, e.conn, e.inFlight()) {
		return
	}
	w.beginChain(f, i, e, message)
	w.deliverPending(out, 0)
}

// beginChain sets w.stack[0] to the result of transition e of process i in f.
func (w *tupleWorker) beginChain(f *frame, i int, e *transition, message uint32) {
	l := &w.stack[0]
	l.frame, l.stepProps, l.hint, l.n = *f, stepProps{}, 0, 0
	l.process, l.instance, l.message, l.kept = i, e.instance(), message, e.flags&flagKeep != 0
	w.step(l, i, e, false)
}

// extendChain sets w.stack[d+1] to the result of handling the next pending message of w.stack[d] by transition e.
func (w *tupleWorker) extendChain(d int, e *transition) {
	l, next := &w.stack[d], &w.stack[d+1]
	p := l.pending[l.n-1]
	next.follow(l, int(p.dst), p.message, e.instance())
	w.step(next, int(p.dst), e, true)
}

// step applies transition e of process i to l, and adds its immediate messages to l.pending. The caller has checked
// that the messages fit.
func (w *tupleWorker) step(l *partialStep, i int, e *transition, inner bool) {
	for k := len(e.out) - 1; k >= 0; k-- {
		switch {
		case e.out[k] == 0:
		case e.flags&(flagImmediate<<k) == 0:
			l.add(w.net, e.out[k], e.conn[k])
		default:
			l.await(pending{e.out[k], e.dst[k], inner})
		}
	}
	w.act(l, i, e)
}

// The limits of an exchange of immediate messages.
var (
	errManyPending = fmt.Errorf("checker: more than %d immediate messages are pending at once", len(partialStep{}.pending))
	errManyInner   = fmt.Errorf("checker: one step leads to more than %d immediate messages", maxInner)
)

// await makes a message the next to be delivered.
func (l *partialStep) await(p pending) {
	if l.n == len(l.pending) {
		panic(errManyPending)
	}
	l.pending[l.n] = p
	l.n++
}

// act is the part of step that changes the process and the ghost.
func (w *tupleWorker) act(l *partialStep, i int, e *transition) {
	l.sends = e.out
	old := l.t[i]
	l.t[i] = e.next
	l.sum += e.delta
	l.hint |= e.hint(i)
	if e.props != 0 {
		l.include(*w.props.At(uint32(e.props)))
	}
	if e.flags&flagObserve != 0 {
		var watched [contract.MaxProcesses]uint32
		for i := range w.size {
			watched[i] = w.processes.At(l.t[i]).outline[contract.SightWatched]
		}
		ghost, violated := w.observe(&l.t, i, old, w.processes.At(old).outline[contract.SightActing], e.acting, &watched)
		l.violated = l.violated.Or(violated)
		if before := l.t.ghost(); ghost != before {
			l.sum += *w.ghostHash.At(ghost) - *w.ghostHash.At(before)
			l.t[tupleGhost] = ghost
			l.hint |= ghostHint
		}
	}
}

// deliverPending delivers the pending messages of w.stack[d], and explores every way to handle or lose each of
// them. It emits the states in which no message is pending.
func (w *tupleWorker) deliverPending(out *Sink[Tuple], d int) {
	l := &w.stack[d]
	if l.n == 0 {
		w.emit(out, d)
		return
	}
	if d == maxInner {
		panic(errManyInner)
	}
	p := l.pending[l.n-1]
	dst := int(p.dst)
	next := &w.stack[d+1]
	if p.response {
		next.follow(l, dst, p.message, contract.Instance{})
		next.lost, next.sends = true, [2]uint32{}
		w.deliverPending(out, d+1)
	}
	listed := w.deliverList(l.t[dst], p.message)
	out.Met |= w.lists.bounds(listed)
	list := w.lists.list(listed)
	for k := range list {
		if e := &list[k]; w.fits(out, &l.frame, e.conn, e.inFlight()) {
			w.extendChain(d, e)
			w.deliverPending(out, d+1)
		}
	}
}

// follow initializes l as the successor of before in which a process receives the next pending message.
func (l *partialStep) follow(before *partialStep, process int, message uint32, i contract.Instance) {
	l.frame, l.stepProps, l.hint, l.pending, l.n = before.frame, before.stepProps, before.hint, before.pending, before.n-1
	l.process, l.message, l.instance, l.lost = process, message, i, false
}

// emit commits the state of w.stack[d].
func (w *tupleWorker) emit(out *Sink[Tuple], d int) {
	first, l := &w.stack[0], &w.stack[d]
	out.lost = false
	for k := 1; k <= d; k++ {
		if w.stack[k].lost {
			out.lost = true
		} else if !w.explains {
			out.Within[w.stack[k].instance.Action] += out.weight
		}
	}
	if w.explains {
		out.Detail = w.details(d)
	}
	out.ring[out.n%ringSize] = l.t
	w.commit(out, l.sum, l.hint, first.process, first.instance, l.violated, l.reached)
}

func (w *tupleWorker) details(d int) Detail {
	t := Detail{Sends: w.sent(w.stack[0].sends[:])}
	for k := range d + 1 {
		t.traffic = append(t.traffic, Traffic{w.stack[k].message, w.stack[k].sends})
	}
	if m := w.stack[0].message; m != 0 {
		t.Message, t.Kept = w.describeMessage(m), w.stack[0].kept
	}
	for k := 1; k <= d; k++ {
		l := &w.stack[k]
		t.Inner = append(t.Inner, report.InnerStep{
			Process: l.process, Instance: l.instance, Message: w.describeMessage(l.message), Lost: l.lost,
			Sends: w.sent(l.sends[:]),
		})
	}
	return t
}

// sent describes the messages with the given numbers. It skips the number 0.
func (w *tupleWorker) sent(messages []uint32) []report.Sent {
	var list []report.Sent
	for _, m := range messages {
		if m != 0 {
			list = append(list, report.Sent{Message: w.describeMessage(m), To: int(w.inFlight.At(m).route.Dst)})
		}
	}
	return list
}
