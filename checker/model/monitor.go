package model

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/internal/machine"
)

// Step is a step of a node, as a monitor sees it.
type Step[N, M any] struct {
	// Action is the name of the action.
	Action string
	Actor  Actor
	// Before and After are the node.
	Before, After N
	// Received is nil if the node took the step on its own.
	Received *Envelope[M]
	// Sent holds the messages of the step by receiver, and those for one receiver in the order of sending.
	Sent []Envelope[M]
}

// Monitor makes observe record each step of some actors in a field of the state. No handler can read that field, and
// properties can. Use it for what a property needs to remember, such as a [History] or the leader of each term. Unlike
// an ordinary action, a monitor keeps the steps cached: it must be a function of its arguments, like a handler.
//
// A monitor sees neither the steps on the whole state, nor the loss of a message, nor one that [Rule.Ignores] discards.
// A check warns of a step on the whole state that changes a monitored node or sends for it.
func Monitor[S, N, M, T any](a *Actors[S, N, M], field func(s *S) *T, observe func(record *T, step Step[N, M])) {
	a.m.definition().Declare(field, observe)
	a.monitors = append(a.monitors, func(s *S, step Step[N, M]) { observe(field(s), step) })
	a.group.AddMonitor(func(s machine.State) any { return field((*S)(s)) }, func(s machine.State, o *machine.Observed) {
		step := Step[N, M]{Action: o.Action, Actor: Actor(o.Actor), Before: *(*N)(o.Before), After: *(*N)(o.After), Received: (*Envelope[M])(o.Received)}
		for _, e := range o.Sent {
			step.Sent = append(step.Sent, *(*Envelope[M])(e))
		}
		a.show((*S)(s), step)
	})
}

// takeMonitored completes the step from the result of a handler, and shows it to the monitors.
func (a *Actors[S, N, M]) takeMonitored(s *S, step Step[N, M], node *N, out *Outbox[M], handle func(*N, *Outbox[M]) bool) bool {
	step.Before = Clone(*node)
	if !handle(node, out) {
		return false
	}
	for _, e := range out.sent {
		a.network(s).Send(e.From, e.To, e.Body)
		if e.From == Nobody && a.network(s).FIFO {
			a.group.ClaimQueue(int(step.Actor), int(e.To))
		}
	}
	step.After, step.Sent = *node, out.sent
	a.show(s, step)
	return true
}

// show gives each monitor its own copy of a step.
func (a *Actors[S, N, M]) show(s *S, step Step[N, M]) {
	slices.SortStableFunc(step.Sent, func(x, y Envelope[M]) int { return cmp.Compare(x.To, y.To) })
	for _, monitor := range a.monitors {
		own := step
		own.Before, own.After, own.Sent = Clone(step.Before), Clone(step.After), Clone(step.Sent)
		if step.Received != nil {
			own.Received = new(Clone(*step.Received))
		}
		monitor(s, own)
	}
}
