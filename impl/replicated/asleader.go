package replicated

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// The command of ApplyAsLeader has one record, which its node appends to its own log while it leads in the epoch. No other
// node can append a copy later, and epochs ascend along the log. So the command precedes all those of later leaders, whatever
// its caller learns (spec/designs/sessions/epoch.go). The machines check nothing, so those of older versions stay equal.

// ApplyAsLeader is [Node.Apply] for a decision that only the current leader may take, such as a scheduler's. It fails with
// [ErrNotLeader] unless this node leads in the epoch. If the command is executed at all, even after ErrUnknown, that is before
// every command of a later leader.
//
// First take the epoch from a [Node.Status] in which this node leads. Then read the state with [Node.Query], decide, and write.
// The command is never forwarded, and not retried once it may be in the log. After ErrUnknown it may still be pending, and
// a query may lack it. A later call that succeeds comes after it, so make one that changes nothing before you decide again.
func (n *Node) ApplyAsLeader(ctx context.Context, epoch int, command []byte) (result []byte, err error) {
	defer func() { n.failedWrites.note(err) }()
	if err := checkSize(command); err != nil {
		return nil, err
	}
	leadership, now := n.observeLeader()
	if now.leader != int(n.cfg.ID) || int(now.epoch) != epoch { // this also refuses 0, which ProposeIn takes for any epoch
		return nil, n.notLeader(epoch, false)
	}
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	whileLeading, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(leadership, cancel)()

	c := &leaderCall{n: n, epoch: int32(epoch), command: command}
	result, err = c.run(ctx, whileLeading)
	isDeposed := errors.Is(err, ErrNotLeader) || errors.Is(err, context.Canceled) && ctx.Err() == nil
	isRepairing := errors.Is(err, ErrStopped) && !n.node.Stopping()
	if isDeposed || isRepairing {
		return nil, n.notLeader(epoch, errors.Is(err, ErrUnknown))
	}
	return result, err
}

func (n *Node) notLeader(epoch int, unknown bool) error {
	if n.node.Stopping() {
		return n.opError(ErrStopped, "", unknown)
	}
	return n.opError(ErrNotLeader, fmt.Sprintf("the command is for epoch %d", epoch), unknown)
}

// leaderCall is a call of ApplyAsLeader.
type leaderCall struct {
	n       *Node
	epoch   int32
	command []byte
}

// run executes the command. The waits before its proposal end with whileLeading. The proposal needs only ctx, since the
// underlying node knows best when its outcome is lost.
func (c *leaderCall) run(ctx, whileLeading context.Context) (result []byte, err error) {
	n := c.n
	ticket, err := c.enter(whileLeading)
	if err != nil {
		return nil, err
	}
	defer func() { n.leave(ticket, errors.Is(err, ErrUnknown)) }()
	reason := reasonNotProposed
	interrupted := n.retry(whileLeading, func() (isFinal bool) {
		if n.overloaded(new(n.node.State())) {
			reason = reasonOverloaded
			return false
		}
		var h session.Header
		if h, err = n.groups.takeNumber(whileLeading); err != nil {
			return true
		}
		result, err = c.propose(ctx, h)
		n.groups.finishNumber(h, errors.Is(err, ErrSession))
		hadNoEffect := !errors.Is(err, ErrUnknown)
		mayRepeat := hadNoEffect && (errors.Is(err, ErrSession) || errors.Is(err, ErrBusy))
		return !mayRepeat
	})
	if interrupted != nil {
		return nil, n.opError(interrupted, reason, false)
	}
	return result, err
}

// enter waits for the node's submissions, and then for room. The command cannot join the submissions, which may be forwarded.
func (c *leaderCall) enter(ctx context.Context) (flow.Ticket, error) {
	var waitsSince time.Time
	if s := &c.n.stream; s.isBusy() {
		waitsSince = time.Now()
		if _, err := s.awaitTurn(ctx).Result(); err != nil {
			return flow.Ticket{}, err
		}
	}
	return c.n.enter(ctx, len(c.command), waitsSince)
}

func (c *leaderCall) propose(ctx context.Context, h session.Header) ([]byte, error) {
	n, records := c.n, [][]byte{session.AppendCommandRecord(nil, h, c.command)}
	offset, err := n.node.now().ProposeIn(ctx, c.epoch, records)
	if err != nil {
		return nil, err
	}
	r := n.appendResults(nil, records, offset)[0]
	if r.kind != kindOK {
		reason, cause := r.failure()
		return nil, n.opError(cause, reason, r.mayHaveEffect())
	}
	return r.body, nil
}

// takeNumber returns the next number of the node's own session, for a command outside a group. finishNumber must follow.
func (q *groups) takeNumber(ctx context.Context) (session.Header, error) {
	for {
		q.mu.Lock()
		h, isOpen := q.session.take()
		q.mu.Unlock()
		if isOpen {
			return h, nil
		}
		if err := q.openSession(ctx); err != nil {
			return h, err
		}
	}
}

func (q *groups) finishNumber(h session.Header, expired bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.session.finish(h, expired)
}
