package node

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// Machine is the state machine that the quorum replicates. Every node applies the same committed records
// in the same order. The methods are called one at a time, by a dedicated goroutine, so a slow machine
// delays this node's clients but no election. An error or a panic in any method stops the node (see
// [Node.Err]).
type Machine interface {
	// Apply applies a batch. Each batch follows the one before, but for the protocol's
	// own records, which are left out.
	Apply(b Batch) error
	// Snapshot captures the current state, for a snapshot of everything applied so far. write is called
	// at most once, in another goroutine and concurrently with Apply: it must write the state as it was
	// when Snapshot was called. Return [ErrNoSnapshot] if no snapshot may be taken here; the node asks
	// again after later batches.
	Snapshot() (write func(SnapshotWriter) error, err error)
	// Load puts the state of a snapshot in the place of all that there is: at the start,
	// and when this node was so far behind that it was sent a snapshot.
	Load(r SnapshotReader) error
	// LeaderChange reports a new leader or epoch. It may skip intermediate ones. This node's own
	// leadership is reported once all records of earlier epochs are applied.
	LeaderChange(l Leadership)
}

// Bootstrapper is a [Machine] that reads the records that format wrote for the first leader.
type Bootstrapper interface {
	// LoadBootstrap gives the records of the zero checkpoint, which are not committed
	// and may never be (KIP-1170; Kafka's RaftClient.Listener.handleLoadBootstrap). It is
	// called at most once, before all other methods, and only if no snapshot has
	// replaced the zero checkpoint.
	LoadBootstrap(r SnapshotReader) error
}

// Batch is a batch of committed records. Nothing of it may be kept or changed.
type Batch struct {
	// Base is the offset of the first record, End the one after the last.
	Base, End int64
	// Epoch of the leader that appended it.
	Epoch int32
	// Timestamp of the append by the leader's clock, in milliseconds since 1970.
	Timestamp int64
	Records   []Record
}

// Record is a committed record.
type Record struct {
	Offset int64
	Value  []byte
}

// SnapshotWriter takes the records of a snapshot, each of at least one byte and at most
// 16 MiB; they are copied.
type SnapshotWriter interface {
	Append(records [][]byte) error
}

// SnapshotReader has the records of a snapshot.
type SnapshotReader interface {
	// ID identifies the snapshot.
	ID() snapshot.ID
	// Records calls yield with each record in the order in which they were written,
	// until it returns an error, which Records returns. The value is good during the
	// call. That something is damaged may show late: nothing counts before Records has
	// returned nil.
	Records(yield func(value []byte) error) error
}

// Leadership identifies the leader of an epoch.
type Leadership struct {
	Epoch int32
	// Leader is NoReplica if the leader is unknown, or if this node has resigned.
	Leader core.ReplicaID
	// Self: it is this node.
	Self bool
}
