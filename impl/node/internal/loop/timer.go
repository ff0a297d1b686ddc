package loop

import (
	"time"

	"github.com/quorate/quorate/impl/core"
)

// The core asks to be woken at Effects.Wake, which changes with nearly every step. Resetting a timer each time would cost
// more than a needless wake-up, so the timer is only ever moved earlier. If it fires too soon, tick sets it again.

// StepsWithin is the longest time between two steps. An idle sole voter has no timer, but its observer
// must see that it is alive.
const StepsWithin = time.Second

// alarm is the state of Loop.timer. Times count from the node's start. After setTimer, 0 < fires <= due.
type alarm struct {
	due      time.Duration // when the next step is due
	dueAfter int64         // the number of the step after which due was computed
	fires    time.Duration // when the timer fires, or 0 if it has fired
}

// setTimer decides whether appends stay in their queue, and when the next step is due.
func (st *stepper) setTimer() {
	a := &st.alarm
	batching := st.batcher.waiting()
	busy := batching || st.replica.Busy()
	// Without a change, due stays: a tick that came too soon must not postpone the step of StepsWithin.
	if a.dueAfter != st.steps || busy != st.busy.Load() {
		a.dueAfter = st.steps
		wake := st.untilWake()
		if batching {
			wake = min(wake, time.Until(st.batcher.until))
		}
		if busy { // look again soon, in case the leader is stuck while the queue fills
			wake = min(wake, time.Duration(core.Patience)*time.Millisecond)
			st.refuseOverflow()
		}
		st.busy.Store(busy)
		a.due = time.Since(st.cfg.Start) + wake
	}
	if a.fires == 0 || a.due < a.fires {
		a.fires = a.due
		st.timer.Reset(a.due - time.Since(st.cfg.Start))
	}
}

// untilWake is how long the loop may sleep.
func (st *stepper) untilWake() time.Duration {
	d := StepsWithin
	if st.effects.Wake != core.Never {
		// Ticks are rounded down, so wake in the following tick and never early.
		d = min(d, time.Duration(st.effects.Wake)*time.Millisecond-time.Since(st.cfg.Start))
	}
	if st.resigned {
		d = min(d, time.Until(st.deadline))
	}
	return max(d, 0)
}

// tick follows the timer. It delivers InputTick to the core if a step is due.
func (st *stepper) tick() error {
	st.alarm.fires = 0
	if time.Since(st.cfg.Start) < st.alarm.due {
		return nil
	}
	return st.step(&input{})
}
