package replicated

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Limits on the pending commands of Submit. The lag is the time that the machine needs for them.
const (
	maxSubmitted      = 10_000
	maxSubmittedBytes = 32 << 20
	maxSubmittedLag   = 5 * time.Second
)

// maxLeaderLag bounds the work in a leader's log. The nodes' windows stay below it, unless a node has an older
// version or commands suddenly cost more.
const maxLeaderLag = time.Second

// cost returns the time that the leader's machine takes per command. Until the leader has reported it, that of this
// node's machine stands in.
func (n *Node) cost() time.Duration {
	return cmp.Or(time.Duration(n.leaderCost.Load()), n.meter.Cost())
}

func checkSize(command []byte) error {
	if len(command) > session.MaxCommand {
		return fmt.Errorf("the command has %d bytes: %w", len(command), ErrTooLarge)
	}
	return nil
}

// enter waits until there is room for a command. If the node stops, the commands in flight fail and make room.
func (n *Node) enter(ctx context.Context, command []byte) (flow.Ticket, error) {
	if err := checkSize(command); err != nil {
		return flow.Ticket{}, err
	}
	ticket, err := n.window.Enter(ctx, len(command))
	if err != nil {
		err = &node.OpError{Cause: err, Reason: cmp.Or(n.trouble(), "the command was not proposed"), Leader: n.node.Leader()}
	}
	return ticket, err
}

// leave frees the place of a command. If its caller has given up, it may still be in the log, and keeps its place
// until the leader's machine has applied that.
func (n *Node) leave(ctx context.Context, ticket flow.Ticket, err error) {
	if err == nil || ctx.Err() == nil || !errors.Is(err, ErrUnknown) {
		n.window.Leave(ticket, n.cost())
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), n.stallTimeout())
		defer cancel()
		n.do(ctx, message{kind: kindApplied}) // after an error, the leader still limits its own lag
		n.window.Leave(ticket, n.cost())
	}()
}

// measureTrip measures the round trip for the window. A command's latency would include its wait for the machine.
func (n *Node) measureTrip() {
	ctx, cancel := context.WithTimeout(n.currentLeadership(), n.stallTimeout())
	defer cancel()
	began := time.Now()
	body, err := n.do(ctx, message{kind: kindTrip})
	if err != nil {
		return
	}
	n.window.AddTrip(time.Since(began))
	if _, size := binary.Varint(body); size > 0 {
		commit, _ := binary.Varint(body[size:]) // 0 from an older version
		n.window.SetCommit(time.Duration(commit))
	}
}

// reserve counts a command of Submit as pending, unless that would exceed a limit.
func (n *Node) reserve(ctx context.Context, command []byte) error {
	if err := checkSize(command); err != nil {
		return err
	}
	count, size := n.count(command)
	lag, patience := time.Duration(count)*n.cost(), maxSubmittedLag
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2)
	}
	if count <= maxSubmitted && size <= maxSubmittedBytes && (lag <= patience || count == 1 || ctx.Err() != nil) {
		return nil
	}
	n.unreserve(command)
	return ErrBusy
}

// count counts a command as pending in the stream, and returns the totals.
func (n *Node) count(command []byte) (commands, bytes int64) {
	return n.submitted.Add(1), n.submittedBytes.Add(int64(len(command)))
}

func (n *Node) unreserve(command []byte) {
	n.submitted.Add(-1)
	n.submittedBytes.Add(-int64(len(command)))
}

// overloaded reports whether this node's machine is too far behind for another command.
func (n *Node) overloaded(s *node.State) bool {
	behind := int64(s.HighWatermark) - s.Applied
	return behind > 1 && time.Duration(behind)*n.meter.Cost() > maxLeaderLag
}
