package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"strconv"
	"time"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/impl/wire"
)

// Voter is a replica of the static voter set.
type Voter struct {
	ID core.ReplicaID
	// Directory id; zero: not known, and any will do.
	Directory core.DirectoryID
	// Addr is host:port of its listener.
	Addr string
}

// HostPort splits Addr. It returns zero values if Addr is invalid.
func (v Voter) HostPort() (host string, port int32) {
	e, err := v.endpoint()
	if err != nil {
		return "", 0
	}
	return e.Host, int32(e.Port)
}

// Config of a Node.
type Config struct {
	ID        core.ReplicaID
	Directory core.DirectoryID
	// Dir holds all files of the replica. It is made if it is missing.
	Dir string
	// FS is the file system of Dir. If it is nil, the operating system's is used, and Dir is locked against other
	// processes.
	FS fs.FS
	// Listen is host:port of the quorum's listener. Empty: any port of 127.0.0.1.
	// Listener, if not nil, is used instead.
	Listen   string
	Listener net.Listener
	// ClientListen is host:port of the listener of the provisional client protocol.
	// Empty: none.
	ClientListen string
	// ListenerName is the name of the quorum's listener in requests, in upper case (the first of
	// controller.listener.names). All nodes must agree. Empty: CONTROLLER.
	ListenerName string
	// Voters of a static quorum, which counts as long as neither log nor zero checkpoint
	// have a voter set (KIP-853). A node that is not a voter is an observer.
	Voters []Voter
	// Bootstrap are the servers, as host:port, that a node of a dynamic quorum asks for the leader
	// (controller.quorum.bootstrap.servers).
	Bootstrap []string
	// Advertised is the host:port that a dynamic voter set records for the quorum's listener. Empty: the
	// address of the listener.
	Advertised string
	// AutoJoin: an observer becomes a voter of a dynamic voter set by itself, in place of
	// one with its id and another directory (controller.quorum.auto.join.enable, KIP-1186).
	AutoJoin bool
	// JoinOnce ends AutoJoin when the node is removed from the voters, until it restarts.
	JoinOnce bool
	// ClusterID, if not empty, must be that of every peer that states one. Empty: it is
	// not known; see [Node.LearnClusterID].
	ClusterID string
	// Properties is the file that has the cluster id, for messages. Empty: none has.
	Properties string
	// Discover marks an observer that has yet to learn its cluster id. It cannot verify that two leaders
	// belong to one cluster, so it stops with [ErrOtherLeader] instead of following a second one.
	Discover bool
	// LoadsZeroAsSnapshot makes the machine load the zero checkpoint as committed state, as Kafka did
	// before KIP-1170. It is for tests of upgrades.
	LoadsZeroAsSnapshot bool
	// Trace is the file to which events are appended. Empty: none are recorded.
	Trace string
	// TraceOptional: the node starts, and goes on, also if Trace cannot be written.
	TraceOptional bool
	// TraceCalls also records the calls of the machine and the results of appends, in calls-ID.ndjson next to
	// Trace. Each costs a write, and an error stops the node.
	TraceCalls bool
	// DisablePreVote: the behaviour before Kafka 4.0, Vote up to version 1.
	DisablePreVote bool
	// DisablePipelining keeps to one fetch in flight, as Kafka does. Otherwise voters use several while
	// commits take milliseconds, if both ends support it (docs/pipelining.md).
	DisablePipelining bool
	// MaxFetch is the highest version of Fetch to use: 17 or 18 (0).
	MaxFetch int16
	// Core holds timeouts and limits. Its fields that this Config also has are ignored. Seed 0 selects a
	// different seed at each start.
	Core core.Config
	// Log is how the log is kept. PadBytes 0 is 4096 here; -1: no padding.
	Log log.Config
	// MaxConnections bounds the accepted connections, but for those of voters. 0: 256.
	MaxConnections int
	// TLS, if not nil, secures the quorum's listener and the connections to peers.
	TLS *TLS
	// SASL, if not nil, authenticates the clients of the quorum's listener. Login, if not zero, is used on
	// the connections to peers.
	SASL  *sasl.Server
	Login sasl.Login
	// Listeners are served in addition to the quorum's.
	Listeners []Listener
	// Answered, if not nil, is called for each response with its first error code. It must not block.
	Answered func(api wire.API, code int16, took time.Duration)
	// SuperUsers are the principals that may send any request: the nodes of the quorum and its
	// administrators. Nil: everyone.
	SuperUsers []string
	limits     server.Limits // zero: the default
	// Logger receives the node's log messages. Nil: [slog.Default].
	Logger *slog.Logger
	// Dial opens the connections to peers, before any TLS handshake. Nil: TCP.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// Observer, if not nil, is called after each step.
	Observer Observer
	// Machine is the replicated state machine. Nil: a new [Values].
	Machine Machine
	// Service, if not nil, answers requests of clients.
	Service Service
	// OnCall, if not nil, answers [Call] and [Node.CallLeader]. It is called concurrently.
	OnCall func(ctx context.Context, request []byte) (response []byte)
	// Snapshots determines when the machine is asked for a snapshot. Zero: never.
	Snapshots snapshot.Policy
	// Retention limits the log and snapshots that are kept. Zero: 100 MiB, 7 days, as in Kafka. It is
	// checked after each snapshot and every RetentionCheck (1 minute). So that MaxBytes bounds the
	// directory, it also limits Log.SegmentBytes and Snapshots.MaxBytes.
	Retention      snapshot.Retention
	RetentionCheck time.Duration
	// CatchUpBytes is how large a leader lets its log grow, despite Retention, for a replica that
	// is catching up. Zero: enough for any link that is faster than the writes, which is twice the
	// sum of the snapshot's size and Snapshots.MaxBytes, plus 16 MiB. Negative: Retention alone counts.
	CatchUpBytes int64
}

// logDir is the name of the directory of the log, as in Kafka.
const logDir = "__cluster_metadata-0"

func (c *Config) defaults() {
	if c.MaxConnections <= 0 {
		c.MaxConnections = 256
	}
	if c.Retention == (snapshot.Retention{}) {
		c.Retention = snapshot.Retention{MaxBytes: 100 << 20, MaxMs: 7 * 24 * 3600 * 1000}
	}
	c.Log.SegmentBytes = c.segmentBytes()
	if c.Log.PadBytes == 0 {
		c.Log.PadBytes = 4096
	}
	if c.RetentionCheck <= 0 {
		c.RetentionCheck = time.Minute
	}
}

func (c *Config) check() error {
	if c.ID < 0 {
		return errors.New("node: the id is negative")
	}
	if c.Dir == "" {
		return errors.New("node: no directory is given")
	}
	if len(c.Voters) == 0 && len(c.Bootstrap) == 0 {
		return errors.New("node: there are neither voters nor bootstrap servers")
	}
	if err := c.Core.CheckTimes(); err != nil {
		return fmt.Errorf("node: %w", err)
	}
	if (len(c.Voters) == 0 || c.AutoJoin) && c.Directory == (core.DirectoryID{}) {
		return errors.New("node: a dynamic voter set needs the id of the directory")
	}
	for _, addr := range append([]string{}, c.Bootstrap...) {
		if _, err := (Voter{Addr: addr}).endpoint(); err != nil {
			return fmt.Errorf("node: bootstrap server: %w", err)
		}
	}
	if c.MaxFetch != 0 && c.MaxFetch != 17 && c.MaxFetch != 18 {
		return fmt.Errorf("node: Fetch version %d, want 17 or 18", c.MaxFetch)
	}
	var voters []config.Voter
	for _, v := range c.Voters {
		if _, err := v.endpoint(); err != nil {
			return fmt.Errorf("node: voter %d: %w", v.ID, err)
		}
		voters = append(voters, config.Voter{ID: int32(v.ID), Addr: v.Addr})
	}
	if err := config.CheckAddresses(voters); err != nil {
		return fmt.Errorf("node: %w", err)
	}
	return nil
}

func (v Voter) endpoint() (wire.Endpoint, error) {
	host, port, err := net.SplitHostPort(v.Addr)
	if err != nil {
		return wire.Endpoint{}, err
	}
	p, err := strconv.ParseUint(port, 10, 16)
	if err != nil || p == 0 || host == "" {
		return wire.Endpoint{}, fmt.Errorf("address %q is not host:port", v.Addr)
	}
	return wire.Endpoint{Host: host, Port: uint16(p)}, nil
}

// core is the configuration of the replica core.
func (c *Config) core(incarnation int32) core.Config {
	k := c.Core.WithTimes()
	k.ID, k.Directory = c.ID, c.Directory
	k.Voters, k.Bootstrap = nil, nil
	for _, v := range c.Voters {
		k.Voters = append(k.Voters, core.ReplicaKey{ID: v.ID, Directory: v.Directory})
	}
	k.PreVote = !c.DisablePreVote
	k.Trace = c.Trace != ""
	if k.FetchWindow = core.MaxFetchWindow; c.DisablePipelining {
		k.FetchWindow = 0
	}
	if k.Seed == 0 {
		k.Seed = uint64(time.Now().UnixNano())<<16 ^ uint64(c.ID)<<8 ^ uint64(incarnation)
	}
	return k
}

func (c *Config) codec() *wire.Codec {
	w := &wire.Codec{
		ClusterID: c.ClusterID, Listener: c.ListenerName, PreVote: !c.DisablePreVote, MaxFetch: c.MaxFetch,
		Endpoints: make(map[core.ReplicaID]wire.Endpoint, len(c.Voters)),
	}
	for _, v := range c.Voters {
		w.Endpoints[v.ID], _ = v.endpoint() // checked
	}
	id := c.ID
	w.Node = &id
	if c.Service != nil {
		w.Extra = c.Service.APIs()
	}
	if c.usesSASL() {
		extra := sasl.APIs()
		maps.Copy(extra, w.Extra)
		w.Extra = extra
	}
	if c.OnCall != nil {
		extra := map[wire.API]wire.Versions{wire.Envelope: {OK: true}}
		maps.Copy(extra, w.Extra)
		w.Extra = extra
	}
	if f, ok := c.Service.(Featured); ok {
		w.Features, w.FinalizedFeatures = f.Supported(), f.Finalized
	}
	return w
}

func (c *Config) dialer(codec *wire.Codec) dial.Dialer {
	return dial.Dialer{TLS: c.TLS, Login: c.Login, Codec: codec, Connect: c.Dial}
}

// quorumState is how the file is written while the voter set is static.
func (c *Config) quorumState() quorumstate.Config {
	q := quorumstate.Config{Version: 0}
	for _, v := range c.Voters {
		q.Voters = append(q.Voters, int32(v.ID))
	}
	return q
}
