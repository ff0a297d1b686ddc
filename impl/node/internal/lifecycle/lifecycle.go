// Package lifecycle ties the goroutines of a node together: they share a context, a logger and the
// error that stopped them.
package lifecycle

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"
)

// ErrStopped is the error of a node that was closed or killed.
var ErrStopped = errors.New("node is stopped")

// Group tracks the goroutines of one node.
type Group struct {
	sync.WaitGroup
	// Ctx ends when the node stops.
	Ctx    context.Context
	cancel context.CancelCauseFunc
	logger *slog.Logger
}

// New returns a group that runs until Fail is called. A nil logger selects slog's default.
func New(logger *slog.Logger) *Group {
	g := &Group{logger: logger}
	g.Ctx, g.cancel = context.WithCancelCause(context.Background())
	return g
}

// Log returns the node's logger.
func (g *Group) Log() *slog.Logger {
	if g.logger == nil {
		return slog.Default()
	}
	return g.logger
}

// Fail stops the node. Only the first error is kept.
func (g *Group) Fail(err error) {
	if err == nil {
		err = ErrStopped
	}
	g.cancel(err)
}

// Stopped reports whether Fail was called.
func (g *Group) Stopped() bool { return g.Ctx.Err() != nil }

// Err returns the error that stopped the node, or nil if it runs or stopped with [ErrStopped].
func (g *Group) Err() error {
	if err := context.Cause(g.Ctx); !errors.Is(err, ErrStopped) {
		return err
	}
	return nil
}

// Every yields once per period until the node stops.
func (g *Group) Every(period time.Duration) func(yield func() bool) {
	return func(yield func() bool) {
		tick := time.NewTicker(period)
		defer tick.Stop()
		for more := true; more; more = yield() {
			select {
			case <-tick.C:
			case <-g.Ctx.Done():
				return
			}
		}
	}
}

// Signal wakes the goroutine that receives from c, which has room for one value. It never blocks.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
