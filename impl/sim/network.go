package sim

// This file simulates the connections between nodes, and the messages in transit on them.

import (
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/traces/event"
)

// conn is a connection. Requests go one way and responses the other, one at a
// time as in Kafka, or pipelined and in order.
type conn struct {
	id       core.ConnID
	name     event.Conn
	from, to *node
	open     bool    // the dialing end has not closed it
	awaits   []int32 // the correlations of the unanswered requests
	arrives  [2]Time // when the last request and the last response arrive
	broken   [2]bool // per direction: a message was lost, so later ones are lost too
	accepted int32   // incarnation of the accepting node; 0 until then
	cut      bool    // a partition blocked a request, so it blocks the later ones too
	gone     bool    // the accepting end has closed it
}

func (c *cluster) connect(from, to *node) *conn {
	c.lastConn++
	from.connCount++
	cn := &conn{
		id: c.lastConn, from: from, to: to, open: true,
		name: event.Conn{From: int32(from.id), To: int32(to.id), Inc: from.inc, N: from.connCount},
	}
	c.conns[cn.id] = cn
	return cn
}

// outgoing returns the connection for the next request to a peer. It closes a connection whose request was
// abandoned.
func (n *node) outgoing(peer core.ReplicaID, pipelined bool) *conn {
	i := int(peer) - 1
	cn := n.conns[i]
	if cn != nil && cn.open && (pipelined || len(cn.awaits) == 0) {
		return cn
	}
	if cn != nil {
		n.c.close(cn)
	}
	cn = n.c.connect(n, n.c.nodes[i])
	n.conns[i] = cn
	return cn
}

// close closes a connection at the dialing end. The other end notices later, or never.
func (c *cluster) close(cn *conn) {
	if !cn.open {
		return
	}
	cn.open = false
	if r := c.link(cn.from, cn.to); !r.chance(c.knobs.loss) {
		c.after(c.delay(r), item{kind: disconnects, conn: cn})
	}
}

// dropConns ends all connections of a node that crashed.
func (c *cluster) dropConns(n *node) {
	for i, cn := range n.conns {
		if cn != nil {
			c.close(cn)
		}
		n.conns[i] = nil
	}
	n.connCount = 0
	for _, other := range c.nodes {
		if cn := other.conns[n.index]; cn != nil && cn.open {
			cn.gone = true
			if r := c.link(n, other); r.chance(700) { // otherwise the peer notices only through a timeout
				c.after(c.delay(r), item{kind: connectionResets, conn: cn})
			}
		}
	}
}

// link returns the random stream of one direction between two nodes. Each has its own, so that the fate
// of one message changes little for others.
func (c *cluster) link(from, to *node) *rng { return &c.links[from.index*len(c.nodes)+to.index] }

// delay returns a random message delay.
func (c *cluster) delay(r *rng) Time {
	switch {
	case c.calm:
		return r.between(c.knobs.delayMin, c.knobs.delayMin+millisecond)
	case r.chance(c.knobs.slow):
		late := r.between(c.knobs.delayMin, c.knobs.slowMax)
		if c.happens(Slow, nil, nil) {
			return late
		}
	}
	return r.between(c.knobs.delayMin, c.knobs.delayMax)
}

func (c *cluster) isBlocked(from, to *node) bool { return c.blocked[from.index*len(c.nodes)+to.index] }

// lost decides whether a message is lost. Occasionally it also resets the connection.
func (c *cluster) lost(cn *conn, from, to *node) bool {
	c.stats.Sent++
	r := c.link(from, to)
	switch {
	case c.isBlocked(from, to), !c.calm && r.chance(c.knobs.loss) && c.happens(Loss, from, to):
		c.stats.Dropped++
		return true
	case !c.calm && r.chance(c.knobs.reset) && c.happens(Reset, from, to):
		c.stats.Dropped++
		c.after(c.delay(r), item{kind: connectionResets, conn: cn})
		return true
	}
	return false
}

// resetConn ends a connection for both sides.
func (c *cluster) resetConn(cn *conn) {
	if !cn.open {
		return
	}
	c.stats.Resets++
	if len(cn.awaits) > 0 {
		c.after(0, item{kind: requestFails, node: cn.from.index, inc: cn.name.Inc, correlation: cn.awaits[len(cn.awaits)-1], conn: cn})
	}
	c.close(cn)
}

// RequestLink implements [driver.Hooks].
func (n *node) RequestLink(peer core.ReplicaID) driver.Link {
	return driver.Link{Conn: n.outgoing(peer, false).name}
}

// PipelineLink implements [driver.Pipeliner].
func (n *node) PipelineLink(peer core.ReplicaID) driver.Link {
	return driver.Link{Conn: n.outgoing(peer, true).name}
}

// ResponseLink implements [driver.Hooks].
func (n *node) ResponseLink(id core.ConnID) driver.Link {
	return driver.Link{Conn: n.c.conns[id].name}
}

// SendRequest implements [driver.Hooks].
func (n *node) SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error {
	if err := n.point(); err != nil {
		return err
	}
	c, cn := n.c, n.outgoing(peer, m.Pipelined)
	cn.awaits = append(cn.awaits, correlation)
	f := &flight{conn: cn, correlation: correlation, message: *m}
	f.message.Preferred = slices.Clone(m.Preferred)
	r := c.link(n, cn.to)
	if !c.calm && r.chance(c.knobs.duplicate) && c.happens(Duplicate, n, cn.to) {
		late := *f
		late.late = true
		c.stats.Duplicated++
		c.after(c.delay(r)+r.between(0, c.knobs.slowMax), item{kind: requestArrives, flight: &late})
	}
	cn.broken[0] = cn.broken[0] || c.lost(cn, n, cn.to)
	if !cn.broken[0] {
		cn.arrives[0] = max(cn.arrives[0], c.now+c.delay(r))
		c.at(cn.arrives[0], item{kind: requestArrives, flight: f})
	}
	return nil
}

// requestArrives delivers a request, if its receiver is running.
func (c *cluster) requestArrives(it *item) error {
	f := it.flight
	cn, n := f.conn, f.conn.to
	if c.isBlocked(cn.from, n) || !f.late && cn.cut {
		cn.cut = cn.cut || !f.late
		c.stats.Dropped++
		return nil
	}
	if !n.up || cn.gone && !f.late {
		c.stats.Dropped++
		c.resetConn(cn) // refused
		return nil
	}
	if f.late {
		c.met(LateCopyHandled)
		copied := &conn{id: c.lastConn + 1, name: cn.name, from: cn.from, to: n}
		c.lastConn++
		c.conns[copied.id] = copied
		c.after(c.delay(c.link(cn.from, n)), item{kind: disconnects, conn: copied})
		cn = copied
	}
	cn.accepted = n.inc
	n.driver.Locate(&f.message)
	in := core.Input{Kind: core.InputRequest, Conn: cn.id, Correlation: f.correlation, Message: &f.message}
	return n.input(&in, driver.Link{Conn: cn.name})
}

// SendResponse implements [driver.Hooks].
func (n *node) SendResponse(id core.ConnID, correlation int32, m *core.Message) error {
	if err := n.point(); err != nil {
		return err
	}
	c, cn := n.c, n.c.conns[id]
	n.catchUp.Response(n.ticks(c.now), cn.from.id, m)
	cn.broken[1] = cn.broken[1] || !cn.open || c.lost(cn, n, cn.from)
	if cn.broken[1] {
		return nil
	}
	f := &flight{conn: cn, correlation: correlation, message: *m}
	f.message.Batches = nil
	f.message.Records = slices.Clone(m.Records)
	f.message.Chunk = slices.Clone(m.Chunk)
	if len(m.Chunk) > 0 && !c.calm && c.snapRNG.chance(c.knobs.damage) && c.happens(Damage, n, cn.from) {
		f.message.Chunk[c.snapRNG.below(len(m.Chunk))] ^= 1 << c.snapRNG.below(8)
	}
	f.left = c.knobs.transit(len(m.Records) + len(m.Chunk))
	begins := max(cn.arrives[1], c.now+c.delay(c.link(n, cn.from)))
	cn.arrives[1] = begins + f.left + 1
	c.transmit(f, begins-c.now)
	return nil
}

// awaited reports whether a response can reach a requester that still waits for it. If not, it
// counts as dropped.
func (c *cluster) awaited(f *flight) bool {
	cn, n := f.conn, f.conn.from
	if c.isBlocked(cn.to, n) || !n.up || n.inc != cn.name.Inc || !cn.open || len(cn.awaits) == 0 || cn.awaits[0] != f.correlation {
		cn.broken[1] = cn.broken[1] || c.cfg.Pipeline
		c.stats.Dropped++
		return false
	}
	return true
}

// responseArrives delivers a response.
func (c *cluster) responseArrives(it *item) error {
	f := it.flight
	cn, n := f.conn, f.conn.from
	if !c.awaited(f) {
		return nil
	}
	cn.awaits = cn.awaits[1:]
	if err := driver.TakeBatches(&f.message); err != nil {
		return err // unexpected: the simulator never corrupts these records
	}
	n.driver.Locate(&f.message)
	in := core.Input{Kind: core.InputResponse, Peer: cn.to.id, Correlation: f.correlation, Message: &f.message}
	return n.input(&in, driver.Link{Conn: cn.name})
}

func (c *cluster) requestFails(it *item) error {
	n := c.nodes[it.node]
	if !n.up || n.inc != it.inc || n.conns[it.conn.to.index] != it.conn {
		return nil
	}
	in := core.Input{Kind: core.InputRequestFailed, Peer: it.conn.to.id, Correlation: it.correlation, Error: core.BrokerNotAvailable, Refused: it.conn.accepted == 0}
	if observe := c.knobs.requestFailed; observe != nil {
		observe(n.id, in.Peer, in.Refused)
	}
	return n.input(&in, driver.Link{})
}

// disconnects notifies the accepting end that a connection is closed.
func (c *cluster) disconnects(it *item) error {
	cn := it.conn
	gone := cn.gone
	cn.gone = true
	n := cn.to
	if gone || !n.up || cn.accepted != n.inc {
		return nil
	}
	return n.input(&core.Input{Kind: core.InputDisconnected, Conn: cn.id}, driver.Link{})
}
