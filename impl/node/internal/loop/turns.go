package loop

import (
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// Between steps, the stepper is parked in a channel. A goroutine with an input takes the stepper, runs the step and
// puts it back, which avoids waking another goroutine. Clients delegate their steps to a worker, because a step can
// block on the disk and a client must not wait beyond its context.

// give hands an input to the loop. It returns false if the node is stopping.
func (n *Loop) give(in input) bool {
	done := n.turn(&in)
	n.delegateFlush()
	if done {
		return true
	}
	select {
	case n.inputs <- in:
		n.turn(nil) // the previous holder may have missed this input
		n.delegateFlush()
		return true
	case <-n.group.Ctx.Done():
		return false
	}
}

// turn runs the queued steps if the loop is idle. It starts with the input in, unless other inputs are already
// queued. The caller must then perform or delegate any requested flush.
func (n *Loop) turn(in *input) (done bool) {
	select {
	case l := <-n.idle:
		done = in != nil && len(n.inputs) == 0
		if done {
			l.do(func() error { return l.stepOrHold(in) })
		}
		l.work()
		n.release(l)
	default:
	}
	return done
}

// release returns the stepper to its channel, and wakes a worker if inputs have arrived in the meantime.
func (n *Loop) release(l *stepper) {
	n.idle <- l
	if len(n.inputs) > 0 || len(n.appends) > 0 && !n.busy.Load() {
		n.wakeWorker()
	}
}

func (n *Loop) wakeWorker() { lifecycle.Signal(n.wake) }

// worker runs timers, client operations and flushes until the node stops. There are two workers, because
// one may be flushing.
func (n *Loop) worker() {
	for !n.group.Stopped() {
		step := func(*stepper) error { return nil }
		select {
		case <-n.wake:
		case op := <-n.ops:
			step = func(l *stepper) error { return l.submitted(op) }
		case ask := <-n.asks:
			step = func(l *stepper) error { ask(l); return nil }
		case <-n.timer.C:
			step = (*stepper).tick
		case <-n.resigns:
			step = (*stepper).resign
		case <-n.stepsDown:
			step = (*stepper).stepDown
		case <-n.group.Ctx.Done():
			return
		}
		select {
		case l := <-n.idle:
			l.do(func() error { return step(l) })
			l.work()
			n.release(l)
		case <-n.Ended:
			return
		}
		n.flushAll()
	}
}

// maxStepsPerTurn limits the steps in one turn, so that other goroutines can run the loop.
const maxStepsPerTurn = 16

// work runs the queued steps.
func (l *stepper) work() {
	for range maxStepsPerTurn {
		appends := l.appends
		if l.busy.Load() {
			appends = nil
		}
		if len(l.inputs)+len(appends) == 0 || l.group.Stopped() {
			return
		}
		select {
		case in := <-l.inputs:
			l.do(func() error { return l.stepOrHold(&in) })
		case op := <-appends:
			l.settle(l.append(op)) // even after a stop: a dequeued operation must be completed
		default:
			return
		}
	}
}

// tick delivers InputTick to the core if a timer is due.
func (l *stepper) tick() error {
	l.fires = 0
	if time.Since(l.cfg.Start) < l.due {
		return nil
	}
	return l.step(&input{})
}

// resign begins a clean stop.
func (l *stepper) resign() error {
	l.closing.Store(true)
	l.resigned, l.deadline = true, time.Now().Add(closeTimeout)
	return l.stepDown()
}

func (l *stepper) stepDown() error { return l.step(&input{Input: core.Input{Kind: core.InputResign}}) }
