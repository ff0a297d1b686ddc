package replicated

import (
	"context"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// A call to the leader, or a pause before the next one, must end when the leader changes. So the node has a context for each leadership, and
// forgets its measurements of the leader with it.

// currentLeadership returns a context that ends when the leader changes.
func (n *Node) currentLeadership() context.Context {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leadership
}

// observeLeader ends the current leadership if the leader or the epoch has changed. It returns the one that follows.
func (n *Node) observeLeader() (context.Context, term) {
	n.mu.Lock()
	s := n.node.State()
	now := term{leader: leaderOf(s), epoch: s.Epoch}
	changed := now != n.term
	if changed {
		n.term = now
		n.window.Reset()
		n.leaderCost.Store(0)
		n.endLeadership()
		n.leadership, n.endLeadership = context.WithCancel(context.Background())
	}
	leadership := n.leadership
	n.mu.Unlock()
	if changed && now.leader >= 0 {
		n.log().Info("new leader", "leader", now.leader, "epoch", int(now.epoch))
	}
	return leadership, now
}

// term is a leader, or -1, with its epoch.
type term struct {
	leader int
	epoch  core.Epoch
}

// leaderOf returns the leader in a state, or -1.
func leaderOf(s node.State) int {
	if s.Role != core.Leader && s.Role != core.Follower {
		return -1
	}
	return int(s.Leader)
}
