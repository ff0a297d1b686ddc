// Package walks is the engine of the long random walks of spec/internal/unbounded and internal/proof/composedwalks.
//
// A walk is a list of events. An event names a step without its offsets or epochs, so it keeps its meaning if earlier
// events are left out. Each specification chooses its events and applies them. This package holds the state that results,
// replays and shortens a list (this file), and describes it as a behaviour (describe.go).
package walks

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

// Link places an event in its walk.
type Link struct {
	// ID numbers the events of a walk from 1. Cause is the ID of the event that sent the handled message, or 0.
	ID, Cause int
	// Process is the index of the one that acts, or -1.
	Process int
}

// Event is a step as a schedule chose it.
type Event interface{ Link() Link }

// System describes the processes R, the messages M and the history G of a specification.
type System[R, M, G any] interface {
	contract.Narrator[R, M]
	Info() *contract.Info
	Route(*M) contract.Route
	DescribeProcess(*R) []contract.Field
	DescribeMessage(*M) string
	DescribeGhost(*G) []contract.Field
}

// State is the state of a walk.
type State[R, M, G any] struct {
	System    System[R, M, G]
	Processes []*R
	Ghost     *G
	// Sent has the message of each event, by its ID. A message may be handled any number of times.
	Sent map[int]*M
	// Checked holds the properties to check, and Violated those of them that the last event violates.
	Checked, Violated, Reached contract.PropSet
}

// WalkState implements that method of [Cluster].
func (s *State[R, M, G]) WalkState() *State[R, M, G] { return s }

// Cluster applies events to the [State] that it embeds.
type Cluster[E Event, R, M, G any] interface {
	// Apply takes the step of an event and checks the properties. It reports whether the step was enabled.
	Apply(*E) bool
	// Instance returns the action and the parameters of the event that was applied last.
	Instance(*E) contract.Instance

	WalkState() *State[R, M, G]
}

// Begin returns a new cluster in the first state of one walk.
type Begin[E Event, R, M, G any] func(checked contract.PropSet) Cluster[E, R, M, G]

// Guarded calls run, and returns its panic as an error. An edit or a mutation may lead to states that actions do not expect.
func Guarded(run func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("a step panics: %v\n%s", p, checker.PanicSite())
		}
	}()
	run()
	return nil
}

// Replay applies events from the start, and leaves out those that are not enabled. It returns the others, up to the
// one that violates a property, or nil if none does.
func (begin Begin[E, R, M, G]) Replay(events []E, property int) (taken []E) {
	c := begin(contract.PropSet{}.With(property))
	violated := &c.WalkState().Violated
	err := Guarded(func() {
		for i := 0; i < len(events) && !violated.Any(); i++ {
			if c.Apply(&events[i]) {
				taken = append(taken, events[i])
			}
		}
	})
	if err != nil || !violated.Any() {
		return nil
	}
	return taken
}

// Counterexample returns events that still violate a property, and of which none can be left out.
func (begin Begin[E, R, M, G]) Counterexample(events []E, property int) []E {
	return Shorten(events, func(fewer []E) []E { return begin.Replay(fewer, property) })
}

// Shorten returns events that still show something, and of which none can be left out. shows returns the enabled events
// up to the one that shows it, or nil.
func Shorten[E Event](events []E, shows func([]E) []E) []E {
	try := func(fewer []E) bool {
		taken := shows(fewer)
		if taken != nil {
			events = taken
		}
		return taken != nil
	}
	for before := len(events) + 1; len(events) < before; {
		before = len(events)
		for process := range contract.MaxProcesses {
			if acts := func(e E) bool { return e.Link().Process == process }; slices.ContainsFunc(events, acts) {
				try(slices.DeleteFunc(slices.Clone(events), acts))
			}
		}
		// A whole epoch can often be left out, but no part of it. So a short list tries all ranges.
		const short = 150
		for size := len(events) - 1; size > 0; size-- {
			stride := 1
			if len(events) > short {
				size = (size + 1) * 2 / 3
				stride = (size + 1) / 2
			}
			for at := 0; at+size < len(events); {
				if !try(slices.Concat(events[:at], events[at+size:])) {
					at += stride
				}
			}
		}
	}
	return events
}
