package main

import (
	"context"
	"io"
	"time"

	"github.com/quorate/quorate/impl/core"
	replica "github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// replicatedNode is a node of package replicated, with sessions and a no-op state machine.
type replicatedNode struct {
	*replicated.Node
	voters int
}

func startReplicated(c config) (node, error) {
	cfg := replicated.Config{ID: c.ID, Dir: c.Dir, Addr: c.Addrs[c.ID-1], Listen: c.Listen, Machine: noState{}, Bootstrap: c.ID == 1}
	if c.ID > 1 {
		cfg.Join = c.Addrs[:1]
	}
	if c.Quick {
		cfg.Tune = func(c *replica.Config) { c.Core = core.Config{ElectionTimeout: 100, FetchTimeout: 100} }
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	n, err := replicated.Open(ctx, cfg)
	return replicatedNode{n, len(c.Addrs)}, err
}

func (n replicatedNode) propose(value []byte) error {
	_, err := n.Apply(context.Background(), value)
	return err
}

func (n replicatedNode) leads() bool {
	s := n.Status()
	return s.Leader == s.ID && len(s.Voters) == n.voters
}

type noState struct{}

func (noState) Apply([]byte) []byte     { return nil }
func (noState) Query([]byte) []byte     { return nil }
func (noState) Restore(io.Reader) error { return nil }
func (noState) Snapshot() (func(io.Writer) error, error) {
	return func(io.Writer) error { return nil }, nil
}
