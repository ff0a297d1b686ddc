package node

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// Machine is the state machine that the quorum replicates. Every node applies the same committed records
// in the same order. The methods are called one at a time, by a dedicated goroutine, so a slow machine
// delays this node's clients but no election. An error or a panic in any method stops the node (see
// [Node.Err] and [Config].RetrySnapshots).
type Machine interface {
	// Apply applies a batch. Batches arrive in log order, without the protocol's control records.
	Apply(b Batch) error
	// Snapshot captures the current state, for a snapshot of everything applied so far. write is called
	// exactly once, usually in another goroutine and concurrently with Apply: it must write the state as it was
	// when Snapshot was called. If the node cannot store the snapshot, write gets a writer that fails.
	// Return [ErrNoSnapshot] if no snapshot may be taken here; the node asks
	// again after later batches.
	Snapshot() (write func(SnapshotWriter) error, err error)
	// Load replaces the whole state with a snapshot. It is called at startup, and when this node was so far behind
	// that it received a snapshot.
	Load(r SnapshotReader) error
	// LeaderChange reports a new leader or epoch. It may skip intermediate ones. This node's own
	// leadership is reported once all records of earlier epochs are applied. A [Node.Propose] that has not waited
	// for that report can succeed before it.
	LeaderChange(l Leadership)
}

// Bootstrapper is a [Machine] that reads the records that format wrote for the first leader.
type Bootstrapper interface {
	// LoadBootstrap receives the records of the zero checkpoint, which are not committed and may never be
	// (KIP-1170; Kafka's RaftClient.Listener.handleLoadBootstrap). It is called at most once, before all other
	// methods, and only if no snapshot has replaced the zero checkpoint.
	LoadBootstrap(r SnapshotReader) error
}

// Digester is a [Machine] whose state is validated in recordings.
type Digester interface {
	// StateDigest returns a hash of the current state, and about its size in bytes. Equal states must have equal
	// hashes on every node. Compute it from the state itself, without the code that writes snapshots. A recording
	// node calls it for each snapshot that it takes or loads, and at intervals that grow with the size. A
	// negative size means that there is no hash. The hash need not be cryptographic: it is recorded only with a key.
	StateDigest() (hash uint64, size int64)
}

// VersionedDigester is a [Digester] whose hash has changed between versions of its program. Only hashes of the same
// version are compared, so that a rolling upgrade reports no difference. Other machines have version 0.
type VersionedDigester interface {
	StateDigestVersion() uint8
}

func digestVersion(m Machine) uint8 {
	if versioned, ok := m.(VersionedDigester); ok {
		return versioned.StateDigestVersion()
	}
	return 0
}

// Batch is a batch of committed records. The machine must not retain or modify any part of it.
type Batch struct {
	// Base is the offset of the first record, and End is the offset after the last record.
	Base, End int64
	// Epoch is the epoch of the leader that appended the batch.
	Epoch int32
	// Timestamp is the time of the append on the leader's clock, in Unix milliseconds.
	Timestamp int64
	Records   []Record
}

// Record is a committed record.
type Record struct {
	Offset int64
	Value  []byte
}

// SnapshotWriter receives and copies the records of a snapshot. Each record must have between 1 byte and 16 MiB.
type SnapshotWriter interface {
	Append(records [][]byte) error
}

// SnapshotReader reads the records of a snapshot.
type SnapshotReader interface {
	// ID identifies the snapshot.
	ID() snapshot.ID
	// Records calls yield with each record in the order written. It stops at the first error from yield and returns
	// it. The value is valid only during the call. Corruption may be detected late, so trust the records only after
	// Records has returned nil.
	Records(yield func(value []byte) error) error
}

// Leadership identifies the leader of an epoch.
type Leadership struct {
	Epoch int32
	// Leader is NoReplica if the leader is unknown, or if this node has resigned.
	Leader core.ReplicaID
	// Self is set if this node is the leader.
	Self bool
}
