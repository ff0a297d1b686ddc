// Package peers holds a node's connections to other replicas, and their addresses.
//
// Abandoning a request closes its connection, so that a late response cannot be mistaken for another.
package peers

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// Config configures a Pool.
type Config struct {
	Core        core.Config // with all timeouts set
	Incarnation int32
	Conns       int64 // connections are numbered from Conns+1
	Dialer      *dial.Dialer
	Addresses   *AddressBook
}

// Replica receives the outcomes of requests.
type Replica interface {
	// Response passes an InputResponse, InputResponseArriving or InputRequestFailed. broken is the error
	// that ended the connection, if any. queued means that the input is still in use after the call;
	// ok is false if the node is stopping.
	Response(from *Conn, in core.Input, broken error) (queued, ok bool)
	// Lost reports that a connection ended while a request awaited its response. It is called from the
	// Pool's methods.
	Lost(c *Conn, cause error)
}

// Pool has one connection to each peer. Only the loop may call its methods, except Inconsistent.
type Pool struct {
	cfg          Config
	group        *lifecycle.Group
	replica      Replica
	peers        map[core.ReplicaID]*peer
	opened       int64 // number of connections so far
	inconsistent atomic.Bool
}

type peer struct {
	conn      *Conn  // nil: none
	target    target // of conn
	open      int    // the number of unanswered requests
	last      int32  // the correlation of the latest request
	dialState *dialState
	// reserved is set from Conn to Prepare. A trace has named the connection then, so a new address must wait.
	reserved bool
	// isStranger is set if the last response on conn shows another cluster or voter.
	isStranger bool
}

// strangerPatience is how long a connection to a stranger is kept. Only a new connection can find out that the peer's name has
// another address by now, but a misconfigured node should not open one for each retry.
const strangerPatience = 250 * time.Millisecond

// NewPool returns a pool without connections.
func NewPool(cfg Config, group *lifecycle.Group, replica Replica) *Pool {
	return &Pool{cfg: cfg, group: group, replica: replica, peers: map[core.ReplicaID]*peer{}}
}

// Conn returns the connection for the next request to a replica. A request that is not pipelined abandons the
// unanswered requests.
func (p *Pool) Conn(id core.ReplicaID, pipelined bool) *Conn {
	to := p.peers[id]
	if to == nil {
		to = &peer{dialState: new(dialState)}
		p.peers[id] = to
	}
	reserved := to.reserved
	to.reserved = true
	if to.conn != nil && (reserved || to.open > 0 && pipelined) {
		return to.conn
	}
	if to.open > 0 {
		p.replica.Lost(to.conn, errAbandoned)
		// A change of role also abandons requests, so only a handshake that was given time counts as silence.
		silent := !to.conn.established.Load() && time.Since(to.conn.created) >= duration(p.cfg.Core.RequestTimeout)/2
		p.failed(to.conn, silent)
	}
	current := p.cfg.Addresses.target(id)
	if to.conn != nil {
		mayHaveMoved := to.isStranger && time.Since(to.conn.created) >= strangerPatience
		if to.open == 0 && to.target == current && !mayHaveMoved {
			return to.conn
		}
		to.conn.drop() // the previous request was abandoned, or the peer's address changed
	}
	p.opened++
	c := &Conn{
		pool: p, Peer: id, Addr: current.addr, requests: make(chan Request, core.MaxFetchWindow), sent: make(chan wire.Expect, core.MaxFetchWindow), dialState: to.dialState,
		// A Kafka bootstrap server has a negative id that this node assigned.
		Name: event.Conn{From: int32(p.cfg.Core.ID), To: max(-1, int32(id)), Inc: p.cfg.Incarnation, N: p.cfg.Conns + p.opened},
	}
	c.client, c.created = dial.ClientID(c.Name), time.Now()
	c.ctx, c.drop = context.WithCancel(p.group.Ctx)
	to.conn, to.target, to.open, to.isStranger = c, current, 0, false
	p.group.Go(c.run)
	return c
}

// Prepare copies a request and reserves a connection for it. The caller passes it to [Conn.Send].
func (p *Pool) Prepare(id core.ReplicaID, correlation int32, m *core.Message) (*Conn, Request) {
	c := p.Conn(id, m.Pipelined)
	to := p.peers[id]
	to.open, to.last, to.reserved = to.open+1, correlation, false
	c.fetching = m.Kind == core.Fetch || m.Kind == core.FetchSnapshot
	q := Request{correlation: correlation, message: *m}
	q.message.Preferred = slices.Clone(m.Preferred)
	return c, q
}

// Finish records the response or failure that a connection has delivered, and reports whether that
// connection was still in use. If it broke, Finish sets the correlation of its last request.
func (p *Pool) Finish(c *Conn, in *core.Input, broken error) bool {
	to := p.peers[c.Peer]
	if to.conn != c {
		return false
	}
	if to.open > 0 {
		p.rateAddress(c, in)
	}
	if broken != nil {
		if to.open > 0 {
			p.replica.Lost(c, broken)
		}
		to.conn, to.open, in.Correlation = nil, 0, to.last
	}
	to.open = max(0, to.open-1)
	if !c.direct && in.Kind == core.InputResponse && c.now.OK() {
		c.writeDirectly()
	}
	return true
}

// rateAddress reports the outcome of a request to the address book.
func (p *Pool) rateAddress(c *Conn, in *core.Input) {
	code := in.Error
	if in.Kind == core.InputResponse {
		code = in.Message.Error
	}
	strangers := []core.ErrorCode{core.InvalidVoterKey, wire.InconsistentClusterID, dial.ClusterAuthorizationFailed}
	p.peers[c.Peer].isStranger = slices.Contains(strangers, code)
	switch code {
	case core.None, core.FencedLeaderEpoch: // a newer epoch is progress too
		p.cfg.Addresses.served(c.Peer, c.Addr)
	case core.InvalidVoterKey, wire.InconsistentClusterID:
		p.failed(c, true)
	default:
		p.failed(c, !c.established.Load())
	}
}

// failed gives up an address at once if the peer is absent from it. Other failures also occur at the right address
// during an election, so they must last longer than one. They then show a replaced node with the same id, or a path
// that passes only the handshake.
func (p *Pool) failed(c *Conn, absent bool) {
	var patience time.Duration
	if !absent {
		patience = duration(p.cfg.Core.RequestTimeout + 2*p.cfg.Core.ElectionTimeout)
	}
	p.cfg.Addresses.failed(c.Peer, c.Addr, patience)
}

func duration(t core.Ticks) time.Duration { return time.Duration(t) * time.Millisecond }

// Busy reports whether any request is unanswered.
func (p *Pool) Busy() bool {
	for _, to := range p.peers {
		if to.open > 0 {
			return true
		}
	}
	return false
}

// Failing returns the time at which each peer became unreachable, or the zero time.
func (p *Pool) Failing() map[core.ReplicaID]time.Time {
	since := map[core.ReplicaID]time.Time{}
	for id, to := range p.peers {
		to.dialState.mu.Lock()
		since[id] = to.dialState.since
		to.dialState.mu.Unlock()
	}
	return since
}

// Inconsistent reports whether a peer has refused a request because of its cluster id.
func (p *Pool) Inconsistent() bool { return p.inconsistent.Load() }
