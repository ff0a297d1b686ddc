package replicated

import (
	"context"
	"errors"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// The goroutine of a group (group.go). Each attempt collects the commands that still need a response, proposes or forwards them,
// and settles them with the responses. A repetition has the same record, and so the same session number.
//
// For example, a follower forwards three commands, and the response has two results and asks to retry the third. The group
// then ends its first round, which lets two callers return. It sends the third again, and ends when that has its result.
//
// Invariants:
//
//   - The first attempt seals the group: it takes no further caller, so calls does not move while sent points into it.
//   - A call is in doubt from the first attempt that may have reached the log. It then never fails without ErrUnknown.
//   - After an attempt without a final response, the log or a connection may still refer to the records. The group is then
//     marked isLent, and its buffers are left to the garbage collector instead of being reused.

func (c *groupedCall) needsResponse() bool {
	return !c.executed && c.err == nil && !isClosed(c.abandoned)
}

// run repeats a group's commands until none needs a response, and then wakes the callers.
func (g *group) run() {
	err := g.n.retry(g.ctx, func() bool {
		answered := g.answered
		g.attempt()
		if g.isSettled() {
			return true
		}
		if g.answered > answered { // some callers need not wait for the next attempt
			g.nextRound()
		}
		return false
	})
	if err != ErrStopped {
		err = nil // all callers have left
	}
	g.end(err)
}

// nextRound lets the callers that have their responses return, for example if the others' results did not fit.
func (g *group) nextRound() {
	ended := g.round
	g.round = &round{done: make(chan struct{})}
	ended.next = g.round
	close(ended.done)
}

// runAlone is run for the goroutine of the only caller, which must not wait beyond its context as forwarding may.
func (g *group) runAlone() {
	if !g.n.overloaded(new(g.n.node.State())) {
		g.propose()
	}
	if g.isSettled() {
		g.end(nil)
		return
	}
	g.ctx, g.cancel = context.WithCancel(context.Background()) // the goroutine may outlast the caller
	go g.run()
}

// end wakes the callers, once local reads include their commands.
func (g *group) end(stopped error) {
	defer g.release()
	abandoned := g.finish(stopped, g.n.awaitOwn(g.ctx, g.applied))
	g.n.leave(g.ticket, abandoned)
	close(g.round.done)
}

// attempt sends the commands once, by the way that this node's role allows.
func (g *group) attempt() {
	switch s := g.n.node.State(); {
	case !knowsLeader(s):
		g.settleAll(failure(kindRetry, reasonNoLeader))
	case s.Role != core.Leader:
		g.pacer.do(g.forward)
	case g.n.overloaded(&s):
		g.settleAll(failure(kindRetry, reasonOverloaded))
	default:
		g.propose()
	}
}

// forward sends the commands to the leader. The pacer calls it when a call may start.
func (g *group) forward() {
	records := g.collect()
	// The callers of a large group mostly write again at once. The next call waits until all of them have returned, so that they
	// share it too. release ends that wait, through returned.
	if len(records) >= crowd && g.returned == nil {
		g.returned = g.pacer.hold()
	}
	if len(records) > 0 {
		g.settle(g.n.attempt(g.ctx, g.requests()))
	}
}

// propose appends the commands at this leader. The log calls collect only when it starts its next batch, so the group takes
// callers until then.
func (g *group) propose() {
	base, returned, err := g.n.node.now().ProposeShared(g.ctx, g.collect)
	switch {
	case err == nil:
		if g.returned != nil { // this node was a follower at an earlier attempt
			g.returned()
		}
		g.returned = returned // the log's next batch waits for these callers in the same way
		g.responses = g.n.appendResults(g.responses[:0], g.records, base)
		g.settle(g.responses)
	case errors.Is(err, node.ErrTooLarge): // serveAll divides them
		g.settle(g.n.serveAll(g.ctx, g.requests()))
	default:
		g.settleAll(response(nil, err))
	}
}

// collect begins an attempt, and returns its records.
func (g *group) collect() [][]byte {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seal()
	g.records = g.records[:0]
	for i := range g.calls {
		if c := &g.calls[i]; c.needsResponse() {
			c.inFlight = true
			g.sent, g.records = append(g.sent, c), append(g.records, c.record)
		}
	}
	return g.records
}

// requests returns the requests of the current attempt, with room for kindCost.
func (g *group) requests() []message {
	g.mu.Lock()
	defer g.mu.Unlock()
	requests := make([]message, len(g.sent), len(g.sent)+1)
	for i, c := range g.sent {
		requests[i] = message{kind: kindCommand, body: c.record, abandoned: c.abandoned}
	}
	return requests
}

// settle ends an attempt with a response for each record.
func (g *group) settle(responses []message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, c := range g.sent {
		g.note(c, responses[i])
	}
	g.sent = g.sent[:0]
}

// settleAll ends an attempt that has failed as a whole, perhaps before it has begun.
func (g *group) settleAll(r message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reason = string(r.body)
	g.isLent = true
	for _, c := range g.sent {
		g.note(c, r)
	}
	g.sent = g.sent[:0]
}

// note handles the response to a call. The caller holds the lock.
func (g *group) note(c *groupedCall, r message) {
	c.note(r)
	if !r.asksForRetry() {
		g.answered++
	}
	switch {
	case c.executed:
		c.result = r.body
		g.applied = max(g.applied, r.applied)
	case r.asksForRetry():
		g.reason = string(r.body)
		g.isLent = true
	default:
		reason, cause := r.failure()
		c.err = g.n.opError(cause, reason, c.inDoubt)
	}
}

// isSettled reports whether no call needs a response. The group then takes no more.
func (g *group) isSettled() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.calls {
		if g.calls[i].needsResponse() {
			return false
		}
	}
	g.seal()
	return true
}

// finish fails the calls without a response if the node has stopped, and those with a result if local reads would
// lack them. It reports whether a command was abandoned in doubt.
func (g *group) finish(stopped, unreadable error) (abandoned bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seal()
	for i := range g.calls {
		c := &g.calls[i]
		switch {
		case c.executed && unreadable != nil:
			c.result, c.err = nil, unreadable
		case c.executed || c.err != nil: // it has its outcome
		case stopped != nil:
			c.err = g.n.opError(stopped, "", c.inDoubt)
		case c.inDoubt: // its caller has left
			abandoned = true
		}
		if c.isOwn { // a number of the node's session, whose floor may now pass it; a caller of ApplyOnce manages its own
			g.session.finish(c.header, errors.Is(c.err, ErrSession))
		}
	}
	return abandoned
}
