package main

// This file runs a Quorate node.

import (
	"context"
	"time"

	"github.com/quorate/quorate/bench/internal/workload"
	"github.com/quorate/quorate/impl/core"
	replica "github.com/quorate/quorate/impl/node"
)

func startReplicated(c config) (node, error) { return workload.OpenReplicated(c, nil) }

// quorateNode is a Quorate node with a no-op state machine and Kafka's timeouts.
type quorateNode struct {
	*replica.Node
}

func startQuorate(c config) (node, error) { return startQuorateNode(c, false) }
func startPlain(c config) (node, error)   { return startQuorateNode(c, true) }

func startQuorateNode(c config, plain bool) (node, error) {
	cfg := replica.Config{ID: core.ReplicaID(c.ID), Dir: c.Dir, ClusterID: "quorums", Listen: c.Listen, Machine: idle{}, DisablePipelining: plain}
	c.Tune(&cfg)
	for i, addr := range c.Addrs {
		cfg.Voters = append(cfg.Voters, replica.Voter{ID: core.ReplicaID(i + 1), Addr: addr})
	}
	n, err := replica.Start(cfg)
	return quorateNode{n}, err
}

func (o quorateNode) Write(_ context.Context, value []byte) error {
	_, _, err := o.Propose(context.Background(), [][]byte{value})
	return err
}

func (o quorateNode) Leads() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	_, err := o.Read(ctx)
	return err == nil
}

type idle struct{}

func (idle) Apply(replica.Batch) error         { return nil }
func (idle) Load(replica.SnapshotReader) error { return nil }
func (idle) LeaderChange(replica.Leadership)   {}
func (idle) Snapshot() (func(replica.SnapshotWriter) error, error) {
	return func(replica.SnapshotWriter) error { return nil }, nil
}
