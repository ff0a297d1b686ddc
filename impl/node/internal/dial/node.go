package dial

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
)

// Node is a certain node, and an address at which it is expected. That address can lead to another node: name servers return
// old addresses for a while, and networks reuse them, also for the nodes of other clusters.
type Node struct {
	ID core.ReplicaID
	// Cluster is empty if it is unknown, or if each request names the cluster and its refusal is handled.
	Cluster string
	Addr    string
}

// WrongNodeError means that another node responds at an address.
type WrongNodeError struct {
	Addr string
	// ID is that of the node that responds.
	ID               core.ReplicaID
	IsOfOtherCluster bool
}

func (e *WrongNodeError) Error() string {
	if e.IsOfOtherCluster {
		return fmt.Sprintf("node %d of another cluster responds at %s", e.ID, e.Addr)
	}
	return fmt.Sprintf("node %d responds at %s", e.ID, e.Addr)
}

// DialNode is [Dialer.Dial] for every connection that is meant for a certain node. It fails with a [*WrongNodeError] if the
// peer reports another id or cluster.
func (d *Dialer) DialNode(ctx context.Context, to Node, timeout time.Duration, name string) (*Conn, core.ErrorCode, error) {
	conn, code, err := d.Dial(ctx, to.Addr, timeout, name)
	if err != nil || code != core.None {
		return nil, code, err
	}
	isOfOtherCluster := !conn.Peer.MayBelongTo(to.Cluster)
	if isOfOtherCluster || !conn.Peer.MayBe(to.ID) {
		conn.Close()
		return nil, core.None, &WrongNodeError{Addr: to.Addr, ID: conn.Peer.Node, IsOfOtherCluster: isOfOtherCluster}
	}
	return conn, core.None, nil
}
