package embedded

// This file checks that each call respects its context: it returns by the deadline, and does not use the context
// afterwards.

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// NoDeadline is the timeout of a call whose context has no deadline.
const NoDeadline = time.Duration(math.MaxInt64)

func withTimeout(parent context.Context, timeout time.Duration) (context.Context, func()) {
	if timeout == NoDeadline {
		return context.WithCancel(parent)
	}
	return context.WithTimeout(parent, timeout)
}

// callContext is the context of one call. It fails the run if the call returns after its deadline, or uses the context
// after it has returned. By then, some web frameworks have given a context to another request.
type callContext struct {
	inner      context.Context
	cancel     func()
	r          *replica
	method     string
	began      time.Time
	timeout    time.Duration
	isReleased atomic.Bool
}

func (r *replica) watch(parent context.Context, method string, timeout time.Duration) *callContext {
	c := &callContext{r: r, method: method, began: time.Now(), timeout: timeout}
	c.inner, c.cancel = withTimeout(parent, timeout)
	return c
}

// release follows the return of the call, and returns its duration.
func (c *callContext) release() (took time.Duration) {
	c.isReleased.Store(true)
	c.cancel()
	took = time.Since(c.began)
	if late := took - c.timeout; late > c.allowance(took) {
		c.fail(fmt.Sprintf("has returned %v after its deadline", late))
	}
	return took
}

// allowance returns how long after its deadline a call may return.
func (c *callContext) allowance(took time.Duration) (allowed time.Duration) {
	cluster, computer := c.r.machine.e.c, c.r.member.Computer
	// A backup empties its directory again, and waits for a machine on disk, as the manual says.
	isBackup := c.method == "Backup"
	isHeldUp := c.r.machine.db.disk != nil || computer.BlockedWithin(took) || computer.IsSlow(took)
	switch {
	case computer.Had(took, simhost.Paused), isBackup && isHeldUp:
		return NoDeadline
	case isBackup || cluster.DelaysGoroutines:
		return cluster.Unit
	}
	return 0
}

func (c *callContext) fail(what string) {
	cluster := c.r.machine.e.c
	cluster.Locked(func() {
		if !c.r.machine.process.Dead() {
			cluster.Failf(BrokenPromise, "a call of %s at node %d %s", c.method, c.r.member.ID, what)
		}
	})
}

func (c *callContext) use() context.Context {
	if c.isReleased.Load() {
		c.fail("has used its context after it had returned")
	}
	return c.inner
}

func (c *callContext) Deadline() (time.Time, bool) { return c.use().Deadline() }
func (c *callContext) Done() <-chan struct{}       { return c.use().Done() }
func (c *callContext) Err() error                  { return c.use().Err() }
func (c *callContext) Value(key any) any           { return c.use().Value(key) }

// BrokenPromise is the kind of failure for a promise to callers or to a machine, other than that of the commands' order.
const BrokenPromise = "broken"
