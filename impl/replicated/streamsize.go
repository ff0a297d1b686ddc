package replicated

import (
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/flow"
)

// This file decides only how many commands the stream sends and accepts at once, and never their order. The caller holds the
// stream's lock.

// batchLimit returns the most commands to send at once. A long batch saves only round trips. It commits the machine to
// more work than was measured, and every replica keeps all of its results.
func (s *stream) batchLimit() int {
	const usual, distantTrip = maxCallRequests - 1, 20 * time.Millisecond
	if s.trip < distantTrip {
		return usual
	}
	return min(max(maxStreamBytes/max(s.resultBytes, 1), usual), maxLongCall)
}

// measure updates the slowdown. Without it, Submit would accept commands that reach the machine as their callers give up.
func (s *stream) measure(b *streamBatch, took time.Duration) {
	const maxSlowdown = 16 // the time may include an election
	work := time.Duration(len(b.entries)) * s.n.cost()
	trip := s.n.window.Trip()
	took -= max(0, trip-work/2) // the first batches are shorter than the window will allow, and so spend more time in transit
	slowdown := min(float64(took)/float64(max(work, 1)), maxSlowdown)
	// A small batch, or one that the window has not limited, says little about the machine.
	machineIsLimit := b.ticket.Full() && trip > 0 && work >= flow.Backlog/4
	if slowdown < s.slowdown {
		const batchesToFall = 16
		s.slowdown -= (s.slowdown - slowdown) / batchesToFall // one quick batch must not admit a long queue
	} else if machineIsLimit {
		s.slowdown = slowdown
	}
}
