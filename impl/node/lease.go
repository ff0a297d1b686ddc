package node

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// A leader resigns unless a majority has fetched within 1.5 fetch timeouts (check-quorum). A replica that waits for its
// disk takes no step, so it neither resigns nor learns of its successor. The node therefore applies that deadline outside
// the loop too, and calls the time until then the lease. The lease only sends clients elsewhere: no commit and no read
// relies on it.

// leaseChecks is how often [Node.WhileLeading] looks at the lease within a fetch timeout.
const leaseChecks = 8

// leaseExpired reports whether the replica's last state is that of a leader, although its lease has ended.
func (n *Node) leaseExpired(s *core.State) bool {
	return s.Role == core.Leader && n.loop.Now() > n.loop.LeadsUntil()
}

// WhileLeading returns a context that ends with ctx, or soon after [Node.State] no longer shows this node as the leader
// of an epoch. Use it for calls that must return even if the node is stuck in a write. If it ends for that reason, the
// node never leads in that epoch again.
func (n *Node) WhileLeading(ctx context.Context, epoch int32) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		tick := time.NewTicker(max(time.Millisecond, time.Duration(n.coreCfg.FetchTimeout)*time.Millisecond/leaseChecks))
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-n.group.Ctx.Done():
				return
			case <-tick.C:
			}
			switch s := n.loop.State(); {
			case s.Role != core.Leader || int32(s.Epoch) != epoch:
				return
			case n.leaseExpired(&s.State):
				n.loop.StepDown() // otherwise, fetches that have waited for the loop could renew the lease
				return
			}
		}
	}()
	return ctx, cancel
}

// AllVotersFollow reports whether this node leads, and every other voter has caught up in its epoch. None then has a lease.
// One fetch would not do: its sender may be stuck in saving the epoch, and so unable to name the leader.
func (n *Node) AllVotersFollow(ctx context.Context) bool {
	followers, voters := n.activeFollowers(ctx)
	return len(followers) == voters-1 && !slices.ContainsFunc(followers, func(p core.Progress) bool { return p.LastCaughtUp == core.Never })
}

// askUnlessStuck returns the result of a call between two steps. It gives up if the node stops, or if the loop takes no
// step for a second while the node is impaired or does not lead.
func askUnlessStuck[T any](n *Node, ask func(*core.Replica) T) (result T, ok bool) {
	answer := make(chan T, 1)
	go func() {
		defer close(answer)
		n.loop.Ask(func(r *core.Replica) { answer <- ask(r) })
	}()
	for {
		select {
		case result, ok = <-answer:
			return result, ok
		case <-time.After(time.Second):
			if n.State().Role != core.Leader || len(n.Impairments()) > 0 {
				return result, false
			}
		}
	}
}
