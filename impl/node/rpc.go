package node

import (
	"context"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Calls are opaque requests between the programs that embed the nodes of a quorum. They travel in Kafka's
// Envelope, without a principal, so they have the listener's encryption and access rules.

// Call sends a request to the [Config].OnCall of the node at addr, and returns the response. It needs no
// running node, and uses only the settings of cfg for outgoing connections.
func Call(ctx context.Context, cfg Config, addr string, request []byte) ([]byte, error) {
	n := &Node{cfg: cfg, coreCfg: cfg.Core.WithTimes(), dialer: cfg.dialer(cfg.codec())}
	conn, err := n.dial(ctx, addr, n.requestTimeout())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return n.call(ctx, conn, (*dial.Conn).Ask, request)
}

// CallNode is [Call] for a certain node of this cluster, as [Node.AskNode] is for Ask.
func (n *Node) CallNode(ctx context.Context, id core.ReplicaID, addr string, request []byte) ([]byte, error) {
	conn, _, err := n.reach(ctx, id, addr, n.requestTimeout())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return n.call(ctx, conn, (*dial.Conn).Ask, request)
}

// CallLeader is [Node.CallNode] for the leader that this node knows, on a pooled connection. The error is an
// [*OpError], which is ErrUnknown if the request may have arrived.
func (n *Node) CallLeader(ctx context.Context, request []byte) ([]byte, error) {
	return n.callLeader(ctx, (*dial.Conn).Ask, request)
}

// CallLeaderWithKeepAlive is [Node.CallLeader] without its limit of two request timeouts. It waits as long as the request or
// the response makes progress, or the leader's OnCall runs. A dead connection still fails after that limit, as does
// a leader before version 0.9 that has not begun to respond, or a request above 8 MiB.
func (n *Node) CallLeaderWithKeepAlive(ctx context.Context, request []byte) ([]byte, error) {
	return n.callLeader(ctx, (*dial.Conn).AskWithKeepAlive, request)
}

// CloseIdleConnections closes the pooled connections of [Node.CallLeader]. Call it if a response shows that its sender is not the
// leader. The handshake cannot tell the leader from a removed node with its id, or from another cluster's node of 0.10 or earlier.
func (n *Node) CloseIdleConnections() { n.idleConns.closeUnusedSince(n.idleConns.returned.Load()) }

// exchange sends a request and waits for the response.
type exchange func(*dial.Conn, kmsg.Request, time.Duration) (kmsg.Response, error)

func (n *Node) callLeader(ctx context.Context, ask exchange, request []byte) ([]byte, error) {
	leader := n.Leader()
	addr := n.addresses.Addr(leader)
	if leader == core.NoReplica || addr == "" {
		return nil, &OpError{Code: core.NotLeaderOrFollower, Leader: leader}
	}
	conn := n.idleConns.take(destination{leader, addr})
	if conn == nil {
		// The connection lives as long as the node, but ctx limits the attempt to open it.
		lifetime, cancel := context.WithCancel(n.group.Ctx)
		stop := context.AfterFunc(ctx, cancel)
		opened, reached, err := n.reach(lifetime, leader, addr, n.requestTimeout())
		stop()
		if err != nil {
			cancel()
			return nil, &OpError{Leader: leader, Cause: err}
		}
		conn = &pooledConn{Conn: opened, to: destination{leader, reached}, close: cancel}
	}
	began := n.idleConns.returned.Load()
	response, err := n.call(ctx, conn.Conn, ask, request)
	if err != nil {
		conn.close()
		n.idleConns.closeUnusedSince(began)
		return nil, &OpError{Unknown: true, Leader: leader, Cause: err}
	}
	n.idleConns.put(conn, idleTimeouts*time.Duration(n.coreCfg.FetchTimeout)*time.Millisecond)
	return response, nil
}

func (n *Node) call(ctx context.Context, conn *dial.Conn, ask exchange, request []byte) ([]byte, error) {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	r, err := ask(conn, &kmsg.EnvelopeRequest{RequestData: request}, 2*n.requestTimeout())
	if !stop() {
		return nil, ctx.Err()
	} else if err != nil {
		return nil, err
	}
	response := r.(*kmsg.EnvelopeResponse)
	if response.ErrorCode != 0 {
		return nil, &OpError{Code: core.ErrorCode(response.ErrorCode), Leader: core.NoReplica}
	}
	return response.ResponseData, nil
}
