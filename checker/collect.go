package checker

import (
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// Successor is a state that a [Spec] has committed, with the arguments of its Commit.
type Successor[S any] struct {
	State             *S
	Process           int
	Instance          Instance
	Violated, Reached Props
}

// Collect returns a sink that passes each successor to visit, for a program that calls Init and Next of a [Spec] itself.
// visit must not retain the state. A sink is large, so use one for many calls.
func Collect[S any](visit func(Successor[S])) *Sink[S] {
	return explore.NewSink[S](func(c explore.Successor) {
		visit(Successor[S]{store.As[S](c.State), c.Process, c.Instance, c.Violated.First, c.Reached().First})
	})
}
