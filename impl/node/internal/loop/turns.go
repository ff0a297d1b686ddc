package loop

import "github.com/quorate/quorate/impl/node/internal/lifecycle"

// A turn is the time for which one goroutine holds the stepper. Between turns, the stepper lies in the channel idle.
//
// A goroutine that brings a message takes the stepper if it is there, runs the step, and puts it back. So a fetch is read,
// counted and answered without waking another goroutine. If the stepper is taken, the goroutine queues its input and
// returns. Appends and reads never take a turn: a step can block on the disk, and a client must not wait beyond its context.
// Two workers run them, and also serve the timer. A caller that has written a snapshot does take a turn, to report it.
//
// No input is left waiting, because each side changes first, and looks second:
//
//	the sender (give)                    the holder (release)
//	1. queues its input                  a. puts the stepper back
//	2. tries to take the stepper         b. looks at the queue, and wakes a worker if it is not empty
//
// If 2 fails, it has preceded a. Then b follows 1, and sees the input. If 2 succeeds, the sender is the holder.
//
// Appends follow the same rule with Loop.busy. Submit queues one, and wakes a worker unless busy is set. Only a holder clears
// busy, and its b comes afterwards. A requested flush is never left either: each turn ends in flushAll or delegateFlush.

// give hands an input to the loop. It returns false if the node is stopping.
func (l *Loop) give(in input) bool {
	done := l.turn(&in)
	l.delegateFlush()
	if done {
		return true
	}
	select {
	case l.inputs <- in:
		l.turn(nil) // the previous holder may have left before the input was queued
		l.delegateFlush()
		return true
	case <-l.group.Ctx.Done():
		return false
	}
}

// turn runs the queued steps if the stepper is idle. It reports whether it has also run in, which may be nil. The caller
// must then perform or delegate any requested flush.
func (l *Loop) turn(in *input) (done bool) {
	select {
	case st := <-l.idle:
		done = in != nil && len(l.inputs) == 0 // it must not overtake a queued input of its connection
		if done {
			st.do(func() error { return st.stepOrHold(in) })
		}
		st.work()
		l.release(st)
	default:
	}
	return done
}

// release ends a turn.
func (l *Loop) release(st *stepper) {
	l.idle <- st
	if len(l.inputs) > 0 || len(l.appends) > 0 && !l.busy.Load() {
		l.wakeWorker()
	}
}

// wakeWorker makes a worker take a turn after this call. If none is free, the signal stays in its channel.
func (l *Loop) wakeWorker() { lifecycle.Signal(l.wake) }

// worker runs timers, client operations and flushes until the node stops. There are two workers, because
// one may be flushing. Unlike a sender, a worker waits for the stepper.
func (l *Loop) worker() {
	for !l.group.Stopped() {
		step := func(*stepper) error { return nil }
		select {
		case <-l.wake: // only for the queues, or a flush
		case op := <-l.ops:
			step = func(st *stepper) error { return st.submitted(op) }
		case ask := <-l.asks:
			step = func(st *stepper) error { ask(st); return nil }
		case <-l.timer.C:
			step = (*stepper).tick
		case <-l.resigns:
			step = (*stepper).resign
		case <-l.stepsDown:
			step = (*stepper).stepDown
		case <-l.group.Ctx.Done():
			return
		}
		select {
		case st := <-l.idle:
			st.do(func() error { return step(st) })
			st.work()
			l.release(st)
		case <-l.Ended:
			return
		}
		l.flushAll()
	}
}

// maxStepsPerTurn ends a turn under steady load, so that its holder can return to its own connection or flush.
const maxStepsPerTurn = 16

// work runs queued steps. If it leaves any, release wakes a worker for them.
func (st *stepper) work() {
	for range maxStepsPerTurn {
		appends := st.appends
		if st.busy.Load() {
			appends = nil // never ready
		}
		if len(st.inputs)+len(appends) == 0 || st.group.Stopped() {
			return
		}
		select {
		case in := <-st.inputs:
			st.do(func() error { return st.stepOrHold(&in) })
		case op := <-appends:
			st.settle(st.append(op)) // even after a stop: a dequeued operation must be completed
		default:
			return
		}
	}
}
