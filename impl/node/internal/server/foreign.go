package server

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
)

// foreignNodes remembers the nodes of other clusters that were refused.
type foreignNodes struct {
	mu       sync.Mutex
	byClient map[string]foreignNode // guarded by mu
	loggedAt time.Time              // guarded by mu
}

// foreignNode is a node of another cluster that has sent a request.
type foreignNode struct {
	cluster string
	last    time.Time // time of the last request
	logged  bool
}

// maxForeignNodes bounds foreignNodes.
const maxForeignNodes = 100

// LogForeignNode logs that a node of another cluster was refused, once per series of requests.
func (s *Server) LogForeignNode(conn net.Conn, req *wire.Request) {
	client, now := clientOf(req.ClientID), time.Now()
	node := foreignNode{cluster: req.ClusterID[:min(len(req.ClusterID), 100)], last: now}
	l := &s.foreign
	l.mu.Lock()
	defer l.mu.Unlock()
	was, known := l.byClient[client]
	if !known && len(l.byClient) >= maxForeignNodes {
		return
	}
	node.logged = was.logged && was.cluster == node.cluster && now.Sub(was.last) < time.Minute
	if !node.logged && now.Sub(l.loggedAt) >= logEvery {
		node.logged, l.loggedAt = true, now
		s.group.Log().Warn("refused a node of another cluster", "node", int(s.cfg.ID), "from", conn.RemoteAddr().String(), "client", client,
			"itsCluster", node.cluster, "cluster", s.cfg.Codec.Cluster(), "file", s.cfg.Properties)
	}
	if l.byClient == nil {
		l.byClient = map[string]foreignNode{}
	}
	l.byClient[client] = node
}

// ClusterOf returns the cluster id for which a node was refused within the given time, or "".
func (s *Server) ClusterOf(id core.ReplicaID, within time.Duration) string {
	l := &s.foreign
	l.mu.Lock()
	defer l.mu.Unlock()
	if node := l.byClient[fmt.Sprintf("node %d", id)]; time.Since(node.last) < within {
		return node.cluster
	}
	return ""
}

// clientOf strips the connection number from a client id. The client ids of Kafka replicas also include the replica
// id (KafkaRaftManager).
func clientOf(id string) string {
	if c, ok := dial.ParseClientID(id, core.NoReplica); ok {
		return fmt.Sprintf("node %d", c.From)
	}
	if of, ok := strings.CutPrefix(id, "raft-client-"); ok {
		return "node " + of
	}
	return id
}
