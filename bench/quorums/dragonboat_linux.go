//go:build dragonboat

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/client"
	settings "github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/plugin/tan"
	"github.com/lni/dragonboat/v4/statemachine"
	"github.com/lni/vfs"

	"github.com/quorate/quorate/bench/internal/workload"
)

func init() {
	quorums = append(quorums, system{peer, startDragonboat, slowDisk | stateMachine | service})
}

const shard, electionRTT = 1, 20

// dragonboatNode is one shard on the Tan log, which flushes before it acknowledges. It has one worker of each kind
// and no client sessions, and takes snapshots only if the workload is about them.
type dragonboatNode struct {
	host      *dragonboat.NodeHost
	id        uint64
	successor uint64
	session   *client.Session
}

func startDragonboat(c config) (node, error) {
	hostConfig := settings.NodeHostConfig{
		NodeHostDir: c.Dir, RTTMillisecond: 100, RaftAddress: c.Addrs[c.ID-1], ListenAddress: c.Listen,
		MutualTLS: c.Keystore != "", CAFile: c.Truststore, CertFile: c.Keystore, KeyFile: c.Keystore,
		Expert: settings.ExpertConfig{
			FS: dragonboatFS{vfs.Default, c.Disk}, LogDBFactory: tan.Factory, LogDB: settings.GetTinyMemLogDBConfig(),
			Engine: settings.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1},
		},
	}
	if c.Timeout > 0 {
		hostConfig.RTTMillisecond = uint64(c.Timeout.Milliseconds() / electionRTT)
	}
	host, err := dragonboat.NewNodeHost(hostConfig)
	if err != nil {
		return nil, err
	}
	members := map[uint64]string{}
	for i, addr := range c.Addrs {
		members[uint64(i+1)] = addr
	}
	cfg := settings.Config{ReplicaID: uint64(c.ID), ShardID: shard, CheckQuorum: true, PreVote: true, ElectionRTT: electionRTT, HeartbeatRTT: 1}
	if c.State > 0 { // as often as impl/replicated: when the log has grown by a snapshot's size
		cfg.SnapshotEntries = uint64(c.State / c.Value)
		cfg.CompactionOverhead = cfg.SnapshotEntries
	}
	err = host.StartConcurrentReplica(members, false, func(_, _ uint64) statemachine.IConcurrentStateMachine {
		return &dragonboatMachine{counter: c.NewCounter()}
	}, cfg)
	return dragonboatNode{host, cfg.ReplicaID, successorOf(c), host.GetNoOPSession(shard)}, err
}

func (n dragonboatNode) Leads() bool {
	if id, _, known, _ := n.host.GetLeaderID(shard); !known || id != n.id {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := n.Read(ctx)
	return err == nil
}

// Close hands over to the next voter.
func (n dragonboatNode) Close() error {
	handOver(func() { n.host.RequestLeaderTransfer(shard, n.successor) }, func() bool {
		leader, _, known, _ := n.host.GetLeaderID(shard)
		return known && leader != n.id
	})
	n.host.Close()
	return nil
}

func (n dragonboatNode) Write(ctx context.Context, value []byte) error {
	for {
		if _, err := n.host.SyncPropose(ctx, n.session, value); !errors.Is(err, dragonboat.ErrSystemBusy) {
			return err
		}
		time.Sleep(5 * time.Millisecond) // its queue holds 2,048 proposals
	}
}

func (n dragonboatNode) Read(ctx context.Context) (uint64, error) {
	count, err := n.host.SyncRead(ctx, shard, []byte(nil))
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(count.([]byte)), nil
}

func (n dragonboatNode) Scan() error {
	_, err := n.host.StaleRead(shard, workload.ScanQuery)
	return err
}

// dragonboatMachine is of the kind that applies commands while it writes a snapshot, as ours does.
type dragonboatMachine struct {
	mu      sync.RWMutex // Lookup is concurrent with changes
	counter *workload.Counter
}

func (m *dragonboatMachine) Update(entries []statemachine.Entry) ([]statemachine.Entry, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range entries {
		m.counter.Apply(e.Cmd)
	}
	return entries, nil
}

func (m *dragonboatMachine) Lookup(query any) (any, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.counter.Query(query.([]byte)), nil
}

func (m *dragonboatMachine) PrepareSnapshot() (any, error) { return m.counter.Snapshot() }

func (m *dragonboatMachine) SaveSnapshot(write any, w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	return write.(func(io.Writer) error)(w)
}

func (m *dragonboatMachine) RecoverFromSnapshot(r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{}) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counter.Restore(r)
}

func (m *dragonboatMachine) Close() error { return nil }

// dragonboatFS puts dragonboat's files on the workload's disk.
type dragonboatFS struct {
	vfs.FS
	disk workload.Disk
}

func (d dragonboatFS) Create(name string) (vfs.File, error) {
	f, err := d.FS.Create(name)
	if err == nil && strings.HasSuffix(name, ".log") {
		// Tan reserves this space itself, but only in a file that is not wrapped.
		const keepSize, logBytes = 1, 64<<20 + 128<<10
		err = syscall.Fallocate(int(f.(*os.File).Fd()), keepSize, 0, logBytes)
	}
	return d.wrap(f, err)
}

func (d dragonboatFS) OpenDir(name string) (vfs.File, error) { return d.wrap(d.FS.OpenDir(name)) }

func (d dragonboatFS) OpenForAppend(name string) (vfs.File, error) {
	return d.wrap(d.FS.OpenForAppend(name))
}

func (d dragonboatFS) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return dragonboatFile{f, d.disk}, nil
}

type dragonboatFile struct {
	vfs.File
	disk workload.Disk
}

func (f dragonboatFile) Sync() error { return f.disk.Flush(f.File.Sync) }
