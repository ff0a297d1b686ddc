package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
)

// This file opens the connections of all callers but the loop. One that is meant for a certain node comes from dialNode, which
// checks who responds. dial is for callers that want to find that out.

// ErrNotServed means that the peer does not support the request.
var ErrNotServed = dial.ErrNotServed

// Ask sends a request to whichever node responds at addr, on a new connection, in the newest version that the peer and
// kmsg support, and returns the response.
func (n *Node) Ask(ctx context.Context, addr string, q kmsg.Request) (kmsg.Response, error) {
	conn, err := n.dial(ctx, addr, n.askTimeout())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Ask(q, n.askTimeout())
}

// AskNode is Ask for a certain node of this cluster, and sends nothing to any other. If the node does not respond at addr,
// it tries the other addresses that are known for it.
func (n *Node) AskNode(ctx context.Context, id core.ReplicaID, addr string, q kmsg.Request) (kmsg.Response, error) {
	conn, _, err := n.reach(ctx, id, addr, n.askTimeout())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Ask(q, n.askTimeout())
}

// AskLeader is AskNode for the current leader.
func (n *Node) AskLeader(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	leader := n.Leader()
	addr := n.addresses.Addr(leader)
	if leader == core.NoReplica || addr == "" {
		return nil, &OpError{Code: core.NotLeaderOrFollower, Leader: leader}
	}
	return n.AskNode(ctx, leader, addr, q)
}

// askTimeout allows for a leader that needs a full request timeout to respond, plus its linger time.
func (n *Node) askTimeout() time.Duration {
	return 2*n.requestTimeout() + time.Duration(n.coreCfg.AppendLinger)*time.Millisecond
}

// reach connects to a node at addr, or else at another of its addresses, and returns the address that the book then has in its
// place. The error is that of addr.
//
// The fetches cannot be relied on to correct the address book: their connection may date from a time when the address was right.
// But they give up that connection when the book moves. So it moves only from an address that is shown to be wrong, and only to
// one that is verified. A failed connection shows nothing, and the alternative may be a removed node with the same id.
func (n *Node) reach(ctx context.Context, id core.ReplicaID, addr string, timeout time.Duration) (*dial.Conn, string, error) {
	conn, failure := n.dialNode(ctx, id, addr, timeout)
	if failure == nil {
		return conn, addr, nil
	}
	for _, other := range n.addresses.Alternatives(id, addr) {
		conn, err := n.dialNode(ctx, id, other, timeout)
		if err != nil {
			continue
		}
		if conn.Peer.Node != id { // Kafka does not identify itself
			conn.Close()
			continue
		}
		if _, isWrong := errors.AsType[*dial.WrongNodeError](failure); isWrong {
			n.addresses.Replace(id, addr, other)
			return conn, other, nil
		}
		return conn, addr, nil
	}
	return nil, "", failure
}

// dialNode connects to a certain node of this cluster at one address. A refusal by the peer is an [*OpError].
func (n *Node) dialNode(ctx context.Context, id core.ReplicaID, addr string, timeout time.Duration) (*dial.Conn, error) {
	to := dial.Node{ID: id, Cluster: n.ClusterID(), Addr: addr}
	return connected(n.dialer.DialNode(ctx, to, timeout, n.clientID()))
}

// dial connects to whichever node responds at an address. A refusal by the peer is an [*OpError].
func (n *Node) dial(ctx context.Context, addr string, timeout time.Duration) (*dial.Conn, error) {
	return connected(n.dialer.Dial(ctx, addr, timeout, n.clientID()))
}

func (n *Node) clientID() string { return fmt.Sprintf("%snode-%d", dial.ClientPrefix, n.cfg.ID) }

// connected converts the refusal of a connection to an error.
func connected(conn *dial.Conn, code core.ErrorCode, err error) (*dial.Conn, error) {
	if err == nil && code != core.None {
		return nil, &OpError{Code: code, Leader: core.NoReplica}
	}
	return conn, err
}
