package node

import (
	"log/slog"
	"net"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Refusal is a reason for which a request or a connection is not served.
type Refusal uint8

// Reasons of refusals.
const (
	// RefusedConnection: there was no place for it.
	RefusedConnection Refusal = iota
	// RefusedHandshake: no TLS, or no certificate that is trusted.
	RefusedHandshake
	// RefusedFrame: its announced size is not allowed.
	RefusedFrame
	// RefusedRequest: bytes that are no request that is served.
	RefusedRequest
	// RefusedPrincipal: the principal may not do it.
	RefusedPrincipal
	// RefusedSlowSender: a request did not arrive as a whole in time.
	RefusedSlowSender
	// RefusedSlowReader: the response was not read in time in time.
	RefusedSlowReader
	// RefusedMemory: too much that others were to read had not been taken.
	RefusedMemory
	refusals
)

var refusalNames = [refusals]string{
	"connections", "handshake", "frame", "request", "principal", "slow-sender", "slow-reader", "memory",
}

func (r Refusal) String() string { return refusalNames[r] }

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
	Refused [refusals]uint64
}

// Network is how things are now.
func (n *Node) Network() (s Network) {
	s.Connections, s.VoterConnections = n.server.limiter.count()
	s.Requests, s.Unsent = int(n.server.requests.Load()), n.server.unsent.Load()
	if s.Observers = -1; n.State().Role != core.Leader {
		s.Trouble = n.leaderTrouble()
	} else {
		s.Observers = n.observers()
	}
	s.Stalls = n.stalls.get()
	n.applier.note(func(f *Applied) { s.Applied = *f })
	for r := range n.server.refused {
		s.Refused[r] = n.server.refused[r].Load()
	}
	return s
}

// observers asks the loop, which a disk may hold up.
func (n *Node) observers() int {
	found := make(chan int, 1)
	go n.ask(func(l *loop) {
		_, observers, _ := l.replica.Describe(n.now())
		found <- len(observers)
	})
	select {
	case many := <-found:
		return many
	case <-time.After(100 * time.Millisecond):
		return -1
	}
}

// logEvery bounds how often a reason is logged: others must not fill the disk.
const logEvery = time.Second

// refuse counts a refusal and logs it, if the reason was not logged just before.
func (s *server) refuse(r Refusal, conn net.Conn, why string, args ...any) {
	s.refuseFrom(r, conn.RemoteAddr(), why, args...)
}

func (s *server) refuseFrom(r Refusal, from net.Addr, why string, args ...any) {
	s.refused[r].Add(1)
	now, last := time.Now().UnixNano(), s.said[r].Load()
	if now-last < int64(logEvery) || !s.said[r].CompareAndSwap(last, now) {
		return
	}
	args = append([]any{"node", int(s.n.cfg.ID), "from", from.String(), "reason", r.String(), "total", s.refused[r].Load()}, args...)
	slog.Warn("refused: "+why, args...)
}
