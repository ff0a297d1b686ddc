package simhost

// This file blocks a goroutine in a socket operation, in virtual time.

import "time"

// waiter blocks one goroutine in an operation of a socket. Except for setDeadline, its methods need the world's lock.
type waiter struct {
	w        *World
	deadline time.Time
	timer    *time.Timer
	wakesAt  time.Time // zero unless a goroutine waits
}

func newWaiter(w *World) waiter { return waiter{w: w, deadline: never, timer: time.NewTimer(0)} }

func (w *waiter) setDeadline(t time.Time) error {
	w.w.mu.Lock()
	defer w.w.mu.Unlock()
	if t.IsZero() {
		t = never
	}
	w.deadline = t
	w.wakeBy(t)
	return nil
}

func (w *waiter) expired() bool { return !pending(w.deadline) }

// wait releases the world's lock until a time, the deadline or a call of wake.
func (w *waiter) wait(until time.Time) {
	if !w.wakesAt.IsZero() {
		panic("simhost: two goroutines wait in the same operation of one socket")
	}
	w.wakesAt = earlier(until, w.deadline)
	w.timer.Reset(time.Until(w.wakesAt))
	w.w.mu.Unlock()
	<-w.timer.C
	w.w.mu.Lock()
	w.wakesAt = time.Time{}
}

// wakeBy ends the current wait, if there is one, no later than t.
func (w *waiter) wakeBy(t time.Time) {
	if t.Before(w.wakesAt) {
		w.wakesAt = t
		w.timer.Reset(time.Until(t))
	}
}

func (w *waiter) wake() { w.wakeBy(time.Now()) }
