package replicated

import (
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/flow"
)

// This file decides only how many commands the stream sends and accepts at once, and never their order. The caller holds the
// stream's lock.
//
// Submit accepts a command only if the queue will be executed within half of the caller's time (stream.accepts). The work of
// the queue is its length times the cost of a command. That is too optimistic while other callers share the leader's machine,
// and Submit would accept commands that reach the machine just as their callers give up. So the stream multiplies the work by
// the slowdown of its recent batches:
//
//	slowdown = (time of the batch - transit) / work of the batch
//
// For example, a command costs 1 ms, and a round trip takes 2 ms. A batch of 50 commands returns after 200 ms, since three other
// nodes send as much. The slowdown is 4, so a caller with a deadline of 2 s finds room for 250 commands instead of 1,000.

// batchLimit returns the most commands to send at once. A long batch saves only round trips, so only a distant node sends one. It
// commits the machine to more work than was measured, and every replica keeps all of its results.
func (s *stream) batchLimit() int {
	const usual = maxCallRequests - 1 // kindCost is added
	const distantTrip = 20 * time.Millisecond
	if s.trip < distantTrip {
		return usual
	}
	resultsThatFit := maxStreamBytes / max(s.resultBytes, 1)
	return min(max(resultsThatFit, usual), maxLongCall)
}

// measure updates the slowdown with a batch that has ended. It rises at once and falls gradually, because an estimate that is too
// low leaves commands in doubt, and one that is too high only refuses them.
func (s *stream) measure(b *streamBatch, took time.Duration) {
	const batchesToFall = 16
	work := time.Duration(len(b.entries)) * s.n.cost()
	trip := s.n.window.Trip()
	slowdown := batchSlowdown(took, work, trip)
	switch {
	case slowdown < s.slowdown: // one quick batch must not admit a long queue
		s.slowdown -= (s.slowdown - slowdown) / batchesToFall
	case !b.ticket.Full(): // the window had room, so the machine was not the limit
	case trip <= 0: // the transit is not measured yet, and would count as a wait for the machine
	case work < flow.Backlog/4: // the time of a small batch is mostly that of its commit
	default:
		s.slowdown = slowdown
	}
}

// batchSlowdown returns the time of a batch as a multiple of its work.
//
// The machine is idle while a batch travels, so a round trip slows the queue too, and counts. But it counts only up to half of the
// work: the first batches are shorter than the window will allow, and spend a larger share of their time in transit than later ones.
func batchSlowdown(took, work, trip time.Duration) float64 {
	const maxSlowdown = 16 // the time may include an election
	transit := max(0, trip-work/2)
	return min(float64(took-transit)/float64(max(work, 1)), maxSlowdown)
}
