package replicated

import (
	"cmp"
	"context"
	"sync"
	"time"
)

// Some web frameworks reuse a context for another request once the handler has returned. So a node never calls a context's
// methods after the call that has passed it. The paths of Apply and Query keep only its Done channel. Other code gets a
// borrowedContext, since even the standard library may ask a parent from another goroutine, after its child was cancelled.

// borrowedContext stands for a caller's context. Without a lender, it still has that context's deadline and ends with it.
type borrowedContext struct {
	done     <-chan struct{}
	deadline time.Time // zero: none

	mu     sync.Mutex
	lender context.Context // guarded by mu
}

// borrow returns a context that calls the methods of ctx only until giveBack.
func borrow(ctx context.Context) (_ context.Context, giveBack func()) {
	b := new(borrowedContext)
	b.init(ctx)
	return b, b.giveBack
}

func (b *borrowedContext) init(ctx context.Context) {
	b.done, b.deadline, b.lender = ctx.Done(), deadlineOf(ctx), ctx
}

func (b *borrowedContext) giveBack() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lender = nil
}

// lend sets another lender, which must have the same Done channel.
func (b *borrowedContext) lend(ctx context.Context) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lender = ctx
}

func (b *borrowedContext) Deadline() (time.Time, bool) { return b.deadline, !b.deadline.IsZero() }

func (b *borrowedContext) Done() <-chan struct{} { return b.done }

func (b *borrowedContext) Err() error {
	if !isClosed(b.done) {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lender == nil {
		return context.Canceled
	}
	return cmp.Or(b.lender.Err(), context.Canceled)
}

func (b *borrowedContext) Value(key any) any {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lender == nil {
		return nil
	}
	return b.lender.Value(key)
}

// deadlineOf returns zero for a context without a deadline.
func deadlineOf(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return deadline
	}
	return time.Time{}
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}
