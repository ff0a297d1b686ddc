package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// A node can be healthy by every other measure while none of its calls succeeds, for example if their deadlines are shorter
// than a commit. Trouble then has the error of the last.

// failures counts the calls of one kind that have run out of time, since the last that succeeded.
type failures struct{ series atomic.Pointer[failureSeries] }

type failureSeries struct {
	count       int
	first, last time.Time
	pause       time.Duration // before the last
	err         error         // of the last
}

const (
	// leastFailures is the shortest series that is reported.
	leastFailures = 3
	// After a pause of longestPause, a new series begins.
	longestPause = time.Minute
)

// note follows each call. Errors such as ErrTooLarge and a cancellation say nothing about the node.
func (f *failures) note(err error) {
	earlier := f.series.Load()
	switch {
	case err == nil && earlier != nil:
		f.series.Store(nil)
	case err != nil && errors.Is(err, context.DeadlineExceeded):
		now := time.Now()
		next := &failureSeries{count: 1, first: now, last: now, err: err}
		if earlier != nil && now.Sub(earlier.last) < longestPause {
			next.count, next.first, next.pause = earlier.count+1, earlier.first, now.Sub(earlier.last)
		}
		f.series.CompareAndSwap(earlier, next) // a concurrent call has a result that is as recent
	}
}

// trouble describes a series that is at least as long as lasts, or returns "". A series counts as ended once no call has failed
// for that time, or for twice the last pause if that is longer. For example, a client that calls every 10 s keeps it for 20 s.
func (f *failures) trouble(kind string, lasts time.Duration) string {
	s := f.series.Load()
	if s == nil || s.count < leastFailures || s.last.Sub(s.first) < lasts {
		return ""
	}
	if hasEnded := time.Since(s.last) > max(lasts, 2*s.pause); hasEnded {
		return ""
	}
	return fmt.Sprintf("all %s have timed out for %v, the last with: %v", kind, s.last.Sub(s.first).Round(time.Millisecond), s.err)
}

// endExplainedFailures ends both series while Trouble has another cause. They would otherwise be shown once that has passed,
// although the next call would succeed.
func (n *Node) endExplainedFailures() {
	hasSeries := n.failedWrites.series.Load() != nil || n.failedReads.series.Load() != nil
	if hasSeries && n.trouble() != "" {
		n.failedWrites.series.Store(nil)
		n.failedReads.series.Store(nil)
	}
}

// callsTrouble is not part of [Node.trouble], which the errors of those calls include.
func (n *Node) callsTrouble() string {
	return cmp.Or(n.failedWrites.trouble("writes", n.stallTimeout()), n.failedReads.trouble("reads", n.stallTimeout()))
}
