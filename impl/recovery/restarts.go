package recovery

import (
	"context"
	"time"
)

// Restarts spaces the repairs of a running node, in case its disk keeps damaging files. The zero value is ready to use.
type Restarts struct {
	last  time.Time
	delay time.Duration
}

// Wait returns at once for the first repair in a minute, and after twice the previous delay for each further one.
func (r *Restarts) Wait(ctx context.Context) error {
	const least, most, forgotten = 100 * time.Millisecond, 30 * time.Second, time.Minute
	if r.last.IsZero() || time.Since(r.last) > forgotten {
		r.delay = 0
	} else {
		r.delay = min(max(2*r.delay, least), most)
	}
	select {
	case <-time.After(r.delay):
		r.last = time.Now()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
