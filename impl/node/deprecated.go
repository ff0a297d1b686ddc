package node

import (
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/traces/event"
)

// Node used to implement [driver.Hooks]. These methods forward to the loop, which now implements it. They wait for
// the loop, so an [Observer] must not call them.
var _ driver.Hooks = (*Node)(nil)

// Time returns the current time in milliseconds since 1970.
//
// Deprecated: use [time.Now].
func (n *Node) Time() int64 { return time.Now().UnixMilli() }

// RequestLink implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) RequestLink(peer core.ReplicaID) (link driver.Link) {
	n.loop.WithHooks(func(l driver.Hooks) error { link = l.RequestLink(peer); return nil })
	return link
}

// ResponseLink implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) ResponseLink(conn core.ConnID) (link driver.Link) {
	n.loop.WithHooks(func(l driver.Hooks) error { link = l.ResponseLink(conn); return nil })
	return link
}

// Record implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it. Set [Config].Trace to record events.
func (n *Node) Record(e *event.Event) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.Record(e) })
}

// Flush implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it. [Node.Propose] returns once records are durable.
func (n *Node) Flush(id core.FlushID, end core.Offset) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.Flush(id, end) })
}

// VerifySnapshot implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) VerifySnapshot(id core.SnapshotID, transfer int64) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.VerifySnapshot(id, transfer) })
}

// CheckVoter implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it. [Node.AddVoter] checks the new voter.
func (n *Node) CheckVoter(client core.ClientID, v core.Voter) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.CheckVoter(client, v) })
}

// SendRequest implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) SendRequest(peer core.ReplicaID, correlation int32, m *core.Message) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.SendRequest(peer, correlation, m) })
}

// SendResponse implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) SendResponse(conn core.ConnID, correlation int32, m *core.Message) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.SendResponse(conn, correlation, m) })
}

// Complete implements [driver.Hooks].
//
// Deprecated: only the node's own driver needs it.
func (n *Node) Complete(client core.ClientID, result core.Result) error {
	return n.loop.WithHooks(func(l driver.Hooks) error { return l.Complete(client, result) })
}
