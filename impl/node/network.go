package node

import (
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
)

// Network holds a node's connection and replication figures, for metrics.
type Network struct {
	// Connections that were accepted and are open, and those of voters among them.
	Connections, VoterConnections int
	// Requests of others that the core has and has not answered: parked fetches, mostly.
	Requests int
	// Unsent are the bytes of responses that were not taken yet.
	Unsent int64
	// Trouble is why the node has no leader; empty: it has one, or the reason is not known.
	Trouble string
	// Stalls is why it does not catch up with its leader.
	Stalls  Stalls
	Applied Applied
	// Observers is the number that fetch from this leader; -1 if it is not the leader, or its loop is
	// busy.
	Observers int
	// Refused counts the refusals since the start, by Refusal.
	Refused [server.Refusals]uint64
}

// Network returns the current figures.
func (n *Node) Network() Network {
	stats := n.server.Stats()
	s := Network{
		Connections: stats.Connections, VoterConnections: stats.VoterConnections, Requests: stats.Requests, Unsent: stats.Unsent,
		Refused: stats.Refused, Stalls: n.loop.Stalls(), Observers: -1,
	}
	if n.State().Role != core.Leader {
		s.Trouble = n.leaderTrouble()
	} else {
		s.Observers = n.observers()
	}
	n.applier.note(func(f *Applied) { s.Applied = *f })
	return s
}

// observers returns the number of observers, or -1 if a slow disk blocks the loop.
func (n *Node) observers() int {
	found := make(chan int, 1)
	go n.loop.Ask(func(r *core.Replica) {
		_, observers, _ := r.Describe(n.loop.Now())
		found <- len(observers)
	})
	select {
	case many := <-found:
		return many
	case <-time.After(100 * time.Millisecond):
		return -1
	}
}
