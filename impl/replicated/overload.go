package replicated

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// A committed command must be executed, even if its caller has long given up. If callers could add commands faster than the
// machine executes them, the log would fill with such work, and every new command would time out behind it. So commands wait
// here instead, where giving up costs nothing. Each node admits only as many as the leader's machine executes in a short time
// (package flow), and the leader refuses further ones if it falls behind nevertheless.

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

// enter waits until a command is not held back, and there is room for it. If the node stops, the commands in flight fail and make room.
func (n *Node) enter(ctx context.Context, size int, waitsSince time.Time) (flow.Ticket, error) {
	for {
		ticket, err := n.window.EnterSince(ctx, size, waitsSince)
		if err != nil {
			return ticket, n.notProposed(err)
		}
		if n.heldUntil(ctx) == nil {
			return ticket, nil
		}
		n.window.GiveBack(ticket) // a command that is held back must not take the place of one that may be sent
		if err := n.holdBack(ctx); err != nil {
			return flow.Ticket{}, err
		}
	}
}

// leave frees the places of commands. If one was abandoned in doubt, it may still be in the log, and they are kept
// until the leader's machine has applied that.
func (n *Node) leave(ticket flow.Ticket, abandoned bool) {
	if !abandoned {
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
	if !n.measuresTrip.CompareAndSwap(false, true) {
		return
	}
	defer n.measuresTrip.Store(false)
	ctx, cancel := context.WithTimeout(n.currentLeadership(), n.stallTimeout())
	defer cancel()
	began := time.Now()
	body, err := n.do(ctx, message{kind: kindTrip})
	if err != nil {
		return
	}
	n.window.AddTrip(time.Since(began))
	if _, size := binary.Varint(body); size > 0 {
		commit, _ := binary.Varint(body[size:])
		n.window.SetCommit(time.Duration(commit))
	}
}

// isTooMuchWork reports whether this leader must divide a batch of commands, for which all other callers would wait. A
// BatchMachine would pay a transaction for each part, which would raise the cost and so cause more parts.
func (n *Node) isTooMuchWork(commands int) bool {
	if commands <= flow.MinCommands || n.meter.HasFixedTime {
		return false
	}
	work := time.Duration(commands) * n.meter.Cost()
	if !flow.ExceedsBudget(work, n.window.Trip()) { // this spares most batches the question to the node's loop
		return false
	}
	return flow.ExceedsBudget(work, n.node.Node().CommitLatency())
}

// overloaded reports whether this node's machine is too far behind for another command.
func (n *Node) overloaded(s *node.State) bool {
	behind := int64(s.HighWatermark) - s.Applied
	// One command may take any time, so it alone is no overload.
	return behind > 1 && time.Duration(behind)*n.meter.Cost() > maxLeaderLag
}
