package main

// This file runs a node on hashicorp/raft.

import (
	"context"
	"io"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// hashicorpNode is a hashicorp/raft node with the newer log store and otherwise default settings.
type hashicorpNode struct {
	*raft.Raft
	id raft.ServerID
}

func startHashicorp(c config) (node, error) {
	cfg := raft.DefaultConfig()
	cfg.LocalID = raft.ServerID(strconv.Itoa(c.ID))
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Level: hclog.Error, Output: os.Stderr})
	if c.Timeout > 0 {
		cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaderLeaseTimeout = c.Timeout, c.Timeout, c.Timeout
	}
	store, err := wal.Open(c.Dir)
	if err != nil {
		return nil, err
	}
	log, err := raft.NewLogCache(512, store)
	if err != nil {
		return nil, err
	}
	own, err := net.ResolveTCPAddr("tcp", c.Addrs[c.ID-1])
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransportWithLogger(c.Listen, own, 3, 10*time.Second, cfg.Logger)
	if err != nil {
		return nil, err
	}
	var voters raft.Configuration
	for i, addr := range c.Addrs {
		voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(strconv.Itoa(i + 1)), Address: raft.ServerAddress(addr)})
	}
	snapshots := raft.NewDiscardSnapshotStore()
	if err := raft.BootstrapCluster(cfg, log, store, snapshots, transport, voters); err != nil {
		return nil, err
	}
	r, err := raft.NewRaft(cfg, machine{}, log, store, snapshots, transport)
	return hashicorpNode{r, cfg.LocalID}, err
}

func (t hashicorpNode) Leads() bool { return t.State() == raft.Leader }

func (t hashicorpNode) Write(_ context.Context, value []byte) error { return t.Apply(value, 0).Error() }

// Close hands over to the follower that the library chooses.
func (t hashicorpNode) Close() error {
	handOver(func() { t.LeadershipTransfer() }, func() bool {
		_, leader := t.LeaderWithID()
		return leader != "" && leader != t.id
	})
	return t.Shutdown().Error()
}

// machine is a state machine that does nothing.
type machine struct{}

func (machine) Apply(*raft.Log) any                 { return nil }
func (machine) Snapshot() (raft.FSMSnapshot, error) { return noopMachine{}, nil }
func (machine) Restore(r io.ReadCloser) error       { return r.Close() }

type noopMachine struct{}

func (noopMachine) Persist(s raft.SnapshotSink) error { return s.Close() }
func (noopMachine) Release()                          {}
