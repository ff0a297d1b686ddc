package timers

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
)

// This file defines LeaderStays: the purpose of Pre-Vote (KIP-996), and the limit of check-quorum (KAFKA-15489).
// It also defines WinnerLeads: the reason why a vote restarts the voter's timer.

// deposes reports whether a step ends a leadership that a majority follows, or begins an epoch that will end it.
func (s *system) deposes(g *Ghost, v *contract.View[Node]) bool {
	old, now := v.Old, v.P[v.Actor]
	before := v.P
	before[v.Actor] = old
	leader := followedLeader(before[:v.N])
	switch {
	case leader == nil:
		return false
	case leader == old:
		// In its own turn, a leader whose timer still runs can lose its role only in a crash.
		crashes := now.Role == kraft.Down || old.Turn && old.Timer > 0 && now.Election.Epoch == old.Election.Epoch
		return now.Role != kraft.Leader && !crashes
	}
	return s.model.PreVote && now.Election.Epoch > leader.Election.Epoch && !g.Outdated.Has(now.ID)
}

// overtakesWinner reports whether a voter stands although a majority, with itself, has just voted for a node that it can reach.
func (s *system) overtakesWinner(v *contract.View[Node]) bool {
	old, now := v.Old, v.P[v.Actor]
	stands := old.Role == kraft.Unattached && (now.Role == kraft.Prospective || now.Role == kraft.Candidate)
	// The winner announces itself within a tick, unless it is delayed, or voters that protect a lease answer only later.
	isTimely := s.model.Delays+s.model.Drift+1 < s.model.ElectionTimeout && s.model.Lease == 0
	if !stands || !isTimely || old.Election.Voted == kraft.Nobody {
		return false
	}
	winner, votes := v.P[old.Election.Voted.Index()], 1
	for _, n := range v.P[:v.N] {
		votedAlike := n.Election.Epoch == old.Election.Epoch && n.Election.Voted == winner.ID
		if n != now && votedAlike && linked(winner, n) {
			votes++
		}
	}
	stillClaims := winner.Election.Epoch == old.Election.Epoch && (winner.Role == kraft.Candidate || winner.Role == kraft.Leader)
	return stillClaims && linked(winner, old) && votes > v.N/2
}

// followedLeader returns the leader of the latest epoch, if a majority reaches it and has fetched from it.
func followedLeader(nodes []*Node) *Node {
	latest := slices.MaxFunc(nodes, func(a, b *Node) int { return int(a.Election.Epoch - b.Election.Epoch) }).Election.Epoch
	for _, l := range nodes {
		following := 0
		for _, n := range nodes {
			if linked(l, n) && n.Election.Epoch == latest && supportsLeader(n) {
				following++
			}
		}
		if l.Role == kraft.Leader && l.Election.Epoch == latest && following > len(nodes)/2 {
			return l
		}
	}
	return nil
}

// supportsLeader reports whether a node leads, or has fetched from its leader since its timer last fired.
func supportsLeader(n *Node) bool {
	return n.Role == kraft.Leader || n.HasFetched || n.hasForgottenFetch()
}

// hasForgottenFetch reports whether a follower has fetched although HasFetched is not set, which only a bug can cause. The
// property thus does not trust the variable on which the rule depends. A spare byte keeps the layout of released checkpoints.
func (n *Node) hasForgottenFetch() bool { return n.spare[1] != 0 }

// noteFetch updates that byte after an action. m is the message that it has handled, if any.
func (n *Node) noteFetch(old *Node, m *kraft.Msg) {
	keepsFollowing := old.Role == kraft.Follower && n.Role == kraft.Follower && old.Election.Epoch == n.Election.Epoch
	isResponse := m != nil && m.Response && m.Error == kraft.NoErrorCode && m.Epoch == old.Election.Epoch
	getsRecords := isResponse && m.Kind == kraft.Fetch && m.Offset == old.Log.End()
	fetches := getsRecords || isResponse && m.Kind == kraft.FetchSnapshot
	n.spare[1] = 0
	if keepsFollowing && (fetches || supportsLeader(old)) && !n.HasFetched {
		n.spare[1] = 1
	}
}

// noteOutdated updates [Ghost.Outdated] after a step.
func (g *Ghost) noteOutdated(v *contract.View[Node]) {
	actor := v.P[v.Actor]
	beginsToSupport := supportsLeader(actor) && !supportsLeader(v.Old)
	for _, n := range v.P[:v.N] {
		mayCountActor := n.Granted.Has(actor.ID) || n.Awaited == actor.ID
		switch {
		case n.Role != kraft.Prospective:
			g.Outdated &^= kraft.SetOf(n.ID)
		case beginsToSupport && mayCountActor:
			g.Outdated = g.Outdated.With(n.ID)
		}
	}
}
