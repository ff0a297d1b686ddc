package node

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
)

// Network holds a node's connection and replication figures, for metrics.
type Network struct {
	// Connections is the number of open inbound connections, and VoterConnections is the number of those that come
	// from voters.
	Connections, VoterConnections int
	// Requests is the number of inbound requests that the core has not answered. Most are parked fetches.
	Requests int
	// Unsent is the number of response bytes that clients have not read yet.
	Unsent int64
	// Trouble explains why the node has no leader. It is empty if there is a leader or the cause is unknown.
	Trouble string
	// LeaseExpired is set while a leader is overdue to resign, because it is stuck. See [Node.State].
	LeaseExpired bool
	// Stalls explains why the node is not catching up with its leader.
	Stalls  Stalls
	Applied Applied
	// Observers is the number of observers that fetch from this leader. It is -1 if the node is not the leader or
	// its loop is busy.
	Observers int
	// Refused counts the refusals since the start, by Refusal.
	Refused [server.Refusals]uint64
	// TraceGaps counts how often the recording began to lose entries.
	TraceGaps uint64
	// Impaired has bit i set while the node has an [Impairment] with the cause ImpairmentCauses[i].
	// Impairment is the text of the most urgent one.
	Impaired   uint32
	Impairment string
	// Checks counts the background checks that have found no damage, Restored the small files that they have written
	// again, and Compared the comparisons of the machine's state with a peer's.
	Checks, Restored, Compared uint64
	// These count the KRaft requests that the replica has sent, their responses, and the bytes of both.
	SentRequests, ReceivedResponses, SentBytes, ReceivedBytes uint64
}

// Network returns the current figures.
func (n *Node) Network() Network {
	stats := n.server.Stats()
	s := Network{
		Connections: stats.Connections, VoterConnections: stats.VoterConnections, Requests: stats.Requests, Unsent: stats.Unsent,
		Refused: stats.Refused, Stalls: n.loop.Stalls(), Observers: -1, TraceGaps: n.recorder.Status().Gaps,
		Checks: n.checks.Load(), Restored: n.restored.Load(), Compared: n.comparer.compared.Load(),
	}
	s.LeaseExpired = n.leaseExpired(&n.loop.State().State)
	traffic := n.dialer.Traffic
	s.SentRequests, s.SentBytes = traffic.Requests.Load(), traffic.Sent.Load()
	s.ReceivedResponses, s.ReceivedBytes = traffic.Responses.Load(), traffic.Received.Load()
	for _, i := range n.Impairments() {
		s.Impaired |= 1 << slices.Index(ImpairmentCauses, i.Cause)
		s.Impairment = cmp.Or(s.Impairment, i.Text)
	}
	if n.State().Role != core.Leader {
		s.Trouble = n.leaderTrouble()
	} else {
		s.Observers = n.observers()
	}
	n.applier.note(func(f *Applied) { s.Applied = *f })
	return s
}

// SetMaxConnections replaces [Config].MaxConnections for new connections. With 0, only voters may connect.
func (n *Node) SetMaxConnections(limit int) { n.server.SetMaxConnections(limit) }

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
