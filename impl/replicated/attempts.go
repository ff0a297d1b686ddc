package replicated

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// This file has the parts of sending that groups and the stream share: one attempt at some commands, the pauses between attempts,
// and the errors of commands.
//
// Invariant: after an attempt without a response, or with one that leaves the outcome open, a command is in doubt for good. A later
// refusal says nothing about that attempt, which may still reach the log, so every error of the command then has ErrUnknown.

// Reasons in the errors of commands.
const (
	reasonNoLeader      = "there is no leader"
	reasonOtherCluster  = "belongs to another cluster"
	reasonOverloaded    = "the leader's state machine is behind"
	reasonNotProposed   = "the command was not proposed"
	reasonLogBehind     = "this node's log is behind"
	reasonCommitUnknown = "the command was executed, but this node has not received its commit"
)

// attempts is a node's knowledge of a command that it sends.
type attempts struct {
	inFlight bool // an attempt awaits its response
	inDoubt  bool // an earlier one may have had an effect
	executed bool // the leader has returned the result
	// applied is set with the result: it is the offset that this node must reach before it returns that.
	applied int64
}

func (a *attempts) mayHaveEffect() bool { return a.inFlight || a.inDoubt }

// note records the response to the attempt in flight.
func (a *attempts) note(r message) {
	a.inFlight = false
	a.inDoubt = a.inDoubt || r.mayHaveEffect()
	a.executed, a.applied = r.kind == kindOK, r.applied
}

// commandsPerAttempt returns how many commands the leader takes at once, or 0 if there is no leader.
func (n *Node) commandsPerAttempt() int {
	if knowsLeader(n.node.State()) {
		return maxLongCall
	}
	return 0
}

// attempt passes commands to the leader once, in their order, and returns a response for each.
func (n *Node) attempt(ctx context.Context, commands []message) []message {
	switch s := n.node.State(); {
	case s.Role == core.Leader:
		return n.serveAll(ctx, commands)
	case knowsLeader(s):
		return n.forwardCommands(commands)
	}
	return slices.Repeat([]message{failure(kindRetry, reasonNoLeader)}, len(commands))
}

// retry repeats an attempt until it is final. The pauses grow, but end early when the leader changes. The error is the
// context's, or ErrStopped.
func (n *Node) retry(ctx context.Context, attempt func() (isFinal bool)) error {
	const minBackoff, maxBackoff = 2 * time.Millisecond, 100 * time.Millisecond
	for wait := minBackoff; ctx.Err() == nil; wait = min(2*wait, maxBackoff) {
		leadership := n.currentLeadership()
		if attempt() {
			return nil
		}
		select {
		case <-time.After(wait):
		case <-leadership.Done():
		case <-ctx.Done():
		case <-n.node.Done():
			return ErrStopped
		}
	}
	return ctx.Err()
}

// opError returns the error of an operation. If the cause is the failure of another operation, such as opening a
// session, it takes over the explanation, but not the outcome.
func (n *Node) opError(cause error, reason string, unknown bool) error {
	if op, ok := errors.AsType[*node.OpError](cause); ok {
		cause, reason = op.Cause, op.Reason
	}
	return &node.OpError{Cause: cause, Reason: reason, Unknown: unknown, Leader: n.node.Leader()}
}

func (n *Node) notProposed(cause error) error {
	return n.opError(cause, cmp.Or(n.trouble(), n.whyNotProposed()), false)
}

func (n *Node) whyNotProposed() string {
	if why := n.whyNoSession.Load(); why != nil && *why != "" {
		return reasonNotProposed + ": " + *why
	}
	return reasonNotProposed
}
