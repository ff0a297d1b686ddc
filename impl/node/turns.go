package node

import (
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Between steps the loop rests in a channel. A goroutine with an input takes it out, runs the step and
// puts it back, which saves waking another goroutine. Clients leave their steps to a worker, because a
// step can block on a disk and they must not wait beyond their contexts.

// give hands an input to the loop. False: the node stops.
func (n *Node) give(in input) bool {
	if n.turn(&in) {
		return true
	}
	select {
	case n.inputs <- in:
		n.turn(nil) // who had the loop may have looked before
		return true
	case <-n.ctx.Done():
		return false
	}
}

// turn runs the queued steps if the loop is resting, starting with in unless other inputs are queued
// before it.
func (n *Node) turn(in *input) (done bool) {
	select {
	case l := <-n.loop:
		if done = in != nil && len(n.inputs) == 0; done {
			l.do(func() error { return l.step(in) })
		}
		l.work()
		n.rest(l)
		if n.flusher.waits() {
			n.wakeLoop()
		}
	default:
	}
	return done
}

// rest puts the loop back, and wakes a worker if inputs have arrived meanwhile.
func (n *Node) rest(l *loop) {
	n.loop <- l
	if len(n.inputs) > 0 || len(n.appends) > 0 && !n.busy.Load() {
		n.wakeLoop()
	}
}

func (n *Node) wakeLoop() {
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// worker runs timers, client operations and flushes until the node stops. There are two workers, because
// one may be flushing.
func (n *Node) worker() {
	for n.ctx.Err() == nil {
		step := func(*loop) error { return nil }
		select {
		case <-n.wake:
		case op := <-n.ops:
			step = func(l *loop) error { return l.clientOp(op) }
		case ask := <-n.asks:
			step = func(l *loop) error { ask(l); return nil }
		case <-n.timer.C:
			step = (*loop).tick
		case <-n.resign:
			step = (*loop).resign
		case <-n.ctx.Done():
			return
		}
		select {
		case l := <-n.loop:
			l.do(func() error { return step(l) })
			l.work()
			n.rest(l)
		case <-n.ended:
			return
		}
		n.flusher.run(n)
	}
}

// maxStepsPerTurn bounds the steps that are done in one go, so that others have their turn.
const maxStepsPerTurn = 16

// work runs the queued steps.
func (l *loop) work() {
	for range maxStepsPerTurn {
		appends := l.n.appends
		if l.n.busy.Load() {
			appends = nil
		}
		if len(l.n.inputs)+len(appends) == 0 || l.n.ctx.Err() != nil {
			return
		}
		select {
		case in := <-l.n.inputs:
			l.do(func() error { return l.step(&in) })
		case op := <-appends:
			l.settle(l.append(op)) // whoever takes it has to end it
		default:
			return
		}
	}
}

// tick gives the core the time, if it is due.
func (l *loop) tick() error {
	l.fires = 0
	if time.Since(l.n.start) < l.due {
		return nil
	}
	return l.step(&input{})
}

// resign begins to close.
func (l *loop) resign() error {
	l.resigned, l.deadline = true, time.Now().Add(closeTimeout)
	return l.step(&input{Input: core.Input{Kind: core.InputResign}})
}
