// Package peer defines a replica under test as a function of calls: each call returns the steps that the replica
// took. The caller owns the network and the clock. Messages are the bodies of Kafka's requests and responses.
package peer

import (
	"encoding/binary"
	"fmt"
)

// Build is an implementation of KRaft that can start replicas. It is safe for concurrent use.
type Build interface {
	// Release returns Kafka's version, such as "4.1.0", or [Quorate].
	Release() string
	// MaxVersion returns the highest version of an API that the replicas support.
	MaxVersion(api int16) int16
	// CheckController returns the reason why [Config.Controller] cannot be used, or nil.
	CheckController() error
	// Open returns a replica that has not started. Its first call must be Start.
	Open(Config) Process
}

// Quorate is the release of this project's replica.
const Quorate = "quorate"

// Process is one incarnation of a replica.
type Process interface {
	// Call runs the replica until it is idle. An error is a failure of the host, not of the replica.
	Call(*Call) (*Result, error)
}

// ClusterID and Listener are the same in every run.
const (
	ClusterID = "quorate"
	Listener  = "CONTROLLER"
	Host      = "localhost"
)

// Port returns a node's port after it has moved a number of times. No port is ever opened.
func Port(node int32, moves int) int { return 26000 + 100*(moves%100) + int(node) }

// Key identifies a replica by its node and its disk, which is 1 for the first disk. A static voter has disk 0.
type Key struct{ Node, Disk int32 }

// Directory returns the directory id.
func (k Key) Directory() (id [16]byte) {
	if k.Disk != 0 {
		binary.BigEndian.PutUint32(id[4:], uint32(1000+k.Node))
		binary.BigEndian.PutUint32(id[12:], uint32(k.Disk))
	}
	return id
}

// KeyOf is the inverse of [Key.Directory].
func KeyOf(node int32, directory [16]byte) Key {
	return Key{node, int32(binary.BigEndian.Uint32(directory[12:]))}
}

// String returns the node's id, with a prime for each replaced disk.
func (k Key) String() string { return fmt.Sprint(k.Node, "''''''''"[:min(max(k.Disk-1, 0), 8)]) }

// Config configures a process.
type Config struct {
	Key
	Port int
	// Directory holds the log. If it does not exist, the process formats it.
	Directory string
	// InitialVoters is the voter set with which a dynamic quorum's first voters are formatted.
	InitialVoters []Key
	// StaticVoters is controller.quorum.voters, and Bootstrap is controller.quorum.bootstrap.servers.
	StaticVoters, Bootstrap []int32
	// ZeroCheckpoint makes formatting write the snapshot at offset 0.
	ZeroCheckpoint bool
	// Broker marks an observer that never becomes a voter.
	Broker   bool
	AutoJoin bool
	// SegmentMillis is the age at which a segment is rolled. ChunkBytes limits responses to fetches.
	SegmentMillis, ChunkBytes int
	// CrashPercent scales the chance that a crash is tried before an operation on a file: see Crashes.java.
	CrashPercent int
	// Seed seeds the random timeouts.
	Seed int64
	// Nodes is the number of nodes, whose ids count from 1. Version returns the version for a request to one.
	Nodes   int32
	Version func(node int32, api int16) int16
	// Logs enables [Result.Log].
	Logs bool
	// PortOf returns a node's present port. Only our replica uses it, in place of impl/node's address book.
	PortOf func(node int32) int
	// Controller, if not nil, makes Kafka's loader and controller the state machine.
	Controller *Controller
}

// Controller configures Kafka's MetadataLoader, SnapshotGenerator and QuorumController.
type Controller struct {
	// Legacy and Zero number the contents of bootstrap.checkpoint and the zero checkpoint as spec/bootstrap does.
	// Content N has two records: metadata.version BaseLevel+N, and a quota of N for a user that begins with BootstrapUser.
	Legacy, Zero uint8
	// BatchRecords is the most records that the controller appends at once.
	BatchRecords int
	// SnapshotBytes is the amount of log between snapshots. With 0, the generator's thread runs only in a Snapshot call.
	SnapshotBytes int
}

// BaseLevel and BootstrapUser identify bootstrap records: see [Controller].
const (
	BaseLevel     = 19
	BootstrapUser = "bootstrap-"
)

// APIs lists the keys of the requests that replicas send.
var APIs = []int16{Fetch, APIVersions, Vote, BeginQuorumEpoch, EndQuorumEpoch, FetchSnapshot, AddVoter, RemoveVoter, UpdateVoter}

// API keys.
const (
	Fetch            int16 = 1
	APIVersions      int16 = 18
	Vote             int16 = 52
	BeginQuorumEpoch int16 = 53
	EndQuorumEpoch   int16 = 54
	FetchSnapshot    int16 = 59
	AddVoter         int16 = 80
	RemoveVoter      int16 = 81
	UpdateVoter      int16 = 82
)

// Op is the kind of a call.
type Op uint8

// Kinds of calls, with the fields of Call that they use.
const (
	Start         Op = iota
	Poll             // only lets time pass
	Request          // ID, API, Version, Body
	Response         // ID, Body
	Failure          // ID, Error: a request has no response
	Append           // Value, Count: a client appends consecutive numbers, if the replica leads
	Resign           // if the replica leads
	Shutdown         // begins a clean stop
	Snapshot         // Count: takes a snapshot of the state of that many batches ago, or finishes one that was begun
	BeginSnapshot    // Count: like Snapshot, but does not finish it
	TrySnapshot      // Value, Count: asks for a snapshot with that end and epoch, which the replica may refuse
	Clean            // deletes the log below the latest snapshot
	Upgrade          // to kraft.version 1, if the replica leads and its release can
	FailFlush        // the process will stop just before its next flush
	Stall            // Count: 1 makes the state machine postpone its calls, and 0 makes it continue
	Kill             // Count: 1 if the power fails. The caller then cuts the log, and the other files lose their unforced bytes
)

// Call is an input of a process.
type Call struct {
	Op Op
	// Now is the time on the replica's clock, in milliseconds since 1970.
	Now int64
	// ID is the caller's number for a request that it delivers, or the correlation id of one that the replica sent.
	ID                  int32
	API, Version, Error int16
	// Stray marks a request from outside the cluster, which must change nothing.
	Stray bool
	Body  []byte
	Value int64
	Count int32
}

// Result is the outcome of a call. It is valid until the process's next call, except for the bodies of
// messages, which stay valid.
type Result struct {
	Steps []Step
	// Wait is the time in milliseconds until the replica needs a Poll. Busy is set if it polls without waiting.
	Wait int64
	Busy bool
	// Overdue is set if a busy replica's fetch timer or election timer has expired.
	Overdue bool
	// Stopped is set if the process has ended. Exception is the stack trace that ended it, or that of a fault which
	// it has survived.
	Stopped   bool
	Exception string
	// Log holds the replica's log lines.
	Log []byte
	// Breach is the first promise to its state machine or its disk that the replica has broken, or nil.
	Breach *Breach
	// Recoveries has the result of each start on a copy of the files that a crash during the call would have left. Its
	// kind is empty if all promises were kept.
	Recoveries []Breach
}

// Kinds of failed recoveries whose files have what a known bug needs.
const (
	// GapBetweenSegments is a gap that a truncation or unforced records explain.
	GapBetweenSegments = "crash leaves a gap between segments"
	TornSegment        = "no start with a torn segment before one without an index"
)

// Breach describes a broken promise. Text continues "node N".
type Breach struct{ Kind, Text string }

// Cause is the reason for a step.
type Cause uint8

// Causes.
const (
	ByTimer Cause = iota
	ByStart
	ByRequest
	ByResponse
	ByIgnoredResponse // the replica has abandoned the request
	ByExpiry          // a task of another thread, such as the end of a parked fetch
	ByCommand         // a snapshot, cleaning, or events of a controller
)

// Step is a replica's reaction to one message or timer.
type Step struct {
	Cause Cause
	// ID is that of the call that delivered the message.
	ID      int32
	Effects []Effect
	// State is the state after the step, or nil if it has not changed.
	State *State
	// Interrupted is set if the process stopped during the step.
	Interrupted bool
}

// EffectKind is the kind of an effect.
type EffectKind uint8

// Kinds of effects, with the fields of Effect that they use.
const (
	Sent      EffectKind = iota // ID, Connection, To, Port, API, Version, Body
	Replied                     // ID, Body
	Appended                    // Body: the batches that a leader wrote
	Flushed                     // the whole log was forced
	Persisted                   // Election: the file and its name were forced
)

// Effect is a message or a write, in the order in which it happened.
type Effect struct {
	Kind EffectKind
	// Connection distinguishes the sender's connections, each of which carries one request at a time.
	ID, Connection, To, Port int32
	API, Version             int16
	// Body is nil for a message that could not be serialized.
	Body     []byte
	Election Election
}

// Election is the content of the quorum-state file. -1 means no node.
type Election struct{ Epoch, Leader, Voted int32 }

// SnapshotID names a snapshot. The zero value means none.
type SnapshotID struct {
	End   int64
	Epoch int32
}

// State is the state of a replica.
type State struct {
	// Role is Unattached, Prospective, Candidate, Leader, Follower or Resigned, numbered from 0.
	Role uint8
	Election
	// HighWatermark is -1 if it is unknown.
	HighWatermark, LogStart, LogEnd int64
	// LastEpoch is -1 if the replica throws an exception when it is asked.
	LastEpoch int32
	// Snapshot is the latest snapshot, and Fetching the one that is being received. Outdated is the earliest one, if
	// it ends below the log start.
	Snapshot, Fetching, Outdated SnapshotID
	// ZeroCheckpoint is set while the replica keeps the snapshot at offset 0.
	ZeroCheckpoint bool
	Machine
	// Voters is the voter set that the replica uses, sorted by node.
	Voters []Key
	// Only Kafka reports the rest. Ports has each voter's port, and LeaderPort the leader's or 0. VotersAt is the offset
	// of the last voter record that the replica has read, or the last offset in a snapshot, or -1.
	Ports      []int32
	LeaderPort int32
	VotersAt   int64
}

// Machine is the state of the state machine, which hashes the committed records.
type Machine struct {
	// Applied is the offset below which the records were applied.
	Applied int64
	Hash    uint64
	// LedEpoch is the epoch in which the machine was told that it leads, or -1.
	LedEpoch int32
	// Level is the metadata.version in a loader's image, or 0. Bit N of Rests is set if the image has the quota of
	// content N: see [Controller].
	Level, Rests int16
}
