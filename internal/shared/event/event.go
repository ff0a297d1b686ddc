// Package event has the types of the events that a replica reports. It imports nothing, so that the replica's core depends on no
// file format. Package traces/event publishes these types, and reads and writes them.
package event

// Event is one action of one node. Its state comes from the replica, and the driver checks the log's bounds and the saved
// election against the files. An event must be written to the operating system before its messages leave the node.
type Event struct {
	Node Node
	// Inc numbers the incarnations of the node's process, from 1.
	Inc int32
	// Seq numbers the events of an incarnation, from 1, without gaps.
	Seq int64
	// Step is shared by the events of one step of the implementation, which may take several actions of the
	// specification.
	Step int64
	// Action is the name of the action in the specification, or empty if it was not logged.
	Action string
	Args   Args
	// Recv is the message that the action handles, nil if it handles none.
	Recv *Message
	// Send lists the messages that the action sends.
	Send []Message
	// State holds the values observed after the action.
	State State
	// Log is the change of the log, or nil.
	Log *LogChange
	// Durable describes the data that the action made durable, or is nil.
	Durable *Durable
	// Attach is set in a file's first event if recording began after the replica first started. That event is a
	// Restart or has no action. Detach is set in a file's last event, which has no action, if the process continued
	// without recording.
	Attach *Attach
	Detach *Detach
}

// Node is a replica key: the configured id, and the log directory's id in unpadded base64url, or empty if unknown.
type Node struct {
	ID  int32
	Dir string
}

// Args are the parameters of an action that are not in a message. Zero values
// are not written.
type Args struct {
	// Count is the number of records that a client appends (Append), or of epochs that a leader skips (Resign).
	Count int64
	// Park is set if the leader records the follower's progress and delays its response (HandleFetchRequest).
	Park bool
	// Read numbers a linearizable read at this node (StartRead, ServeRead).
	Read int64
	// Snapshot is the snapshot that is taken or installed, or the new log start (TakeSnapshot, InstallSnapshot,
	// AdvanceLogStart).
	Snapshot SnapshotID
	// Voter is the voter that is added, removed or updated (AddVoter, RemoveVoter, UpdateVoter).
	Voter *Node
	// Offset is the exclusive end of the records that the read returns (ServeRead), or 0 if it was not recorded.
	Offset int64
}

// SnapshotID names the snapshot of all records below End. Epoch is the epoch of its last record. The zero value
// means no snapshot.
type SnapshotID struct {
	End   int64
	Epoch int32
}

// Fetching is the progress of a snapshot transfer: the bytes below Position have been received.
type Fetching struct {
	Snapshot SnapshotID
	Position int64
}

// Conn identifies a connection uniquely, by its opener, its target, the opener's incarnation and a counter.
type Conn struct {
	From, To int32
	Inc      int32
	N        int64
}

// Message kinds.
const (
	Vote             = "Vote"
	BeginQuorumEpoch = "BeginQuorumEpoch"
	EndQuorumEpoch   = "EndQuorumEpoch"
	Fetch            = "Fetch"
	FetchSnapshot    = "FetchSnapshot"
)

// Message holds the fields of a wire message that the specification models. Conn, Response and Correlation identify
// it.
type Message struct {
	Conn        Conn
	Correlation int32
	Response    bool
	Kind        string
	// External is set for a message from or to a client, which is not modelled as a replica.
	External bool

	// Epoch is the sender's epoch: the candidate's in Vote, the leader's in BeginQuorumEpoch and EndQuorumEpoch,
	// the fetcher's in Fetch and FetchSnapshot, and the responder's in every response.
	Epoch int32
	// Leader is the leader that a response names, -1 if none.
	Leader int32
	// Error is the Kafka error code of a response.
	Error int16
	// PreVote and Granted are used only in Vote messages.
	PreVote, Granted bool
	// Offset is the log end offset of a Vote request, the fetch offset of a
	// Fetch request, and the offset of the first record of a Fetch response.
	Offset int64
	// LastEpoch is the epoch of the last record before Offset in a request. A Fetch response sets LastEpoch only if
	// it is pipelined, and then has an Offset even without records.
	LastEpoch int32
	// HighWatermark is set in Fetch responses. It is -1 if the leader does not know the high watermark.
	HighWatermark int64
	// Diverging is set in the Fetch response to a replica that has diverged.
	Diverging *EpochEnd
	// Records are the records of a Fetch response, run-length encoded.
	Records []Run
	// Read is the number of the read that a BeginQuorumEpoch request or response confirms, or 0. It is not on the
	// wire: the response gets it from its request.
	Read int64
	// Snapshot is the subject of a FetchSnapshot message, or the snapshot to which a Fetch response refers a
	// follower that is behind the log start. Otherwise it is zero.
	Snapshot SnapshotID
	// Position is the offset of a FetchSnapshot chunk. A response also has the chunk's length in Bytes, and the
	// Size of the whole snapshot.
	Position, Bytes, Size int64
	// More has the other fields that are not zero.
	More []Field
}

// Field is a variable of the specification, or a field of a message, that this package does not know. The validator compares
// every such value that the specification declares, and takes one that is absent for zero.
type Field struct {
	// Name is that of the specification, with a small first letter.
	Name string
	// Number is a number, or 1 for true.
	Number int64
	// Replicas has the members of a set, or one replica. An array has a Field for each entry, whose replica is given here.
	Replicas []int32
}

// EpochEnd is an epoch and the offset where it ends (exclusive).
type EpochEnd struct {
	Epoch     int32
	EndOffset int64
}

// Kinds of records.
const (
	LeaderChange = "LeaderChange"
	Data         = "Data"
	KRaftVersion = "KRaftVersion"
	KRaftVoters  = "KRaftVoters"
)

// Run is a series of records with the same epoch and kind.
type Run struct {
	Epoch int32
	Kind  string
	Count int64
	// Voters is the voter set in a KRaftVoters record, sorted by id. Each KRaftVoters record forms a separate run.
	// Voters is empty for other kinds.
	Voters []Node
}

// StateFields is a set of fields of [State].
type StateFields uint32

// Fields of State that may be observed. The encoded forms store these bits, and use the next one for State.More.
const (
	HasRole StateFields = 1 << iota
	HasEpoch
	HasLeader
	HasVoted
	HasHighWatermark
	HasLogStart
	HasLogEnd
	HasLastEpoch
	HasFlushed
	HasDigest
	HasSnapshot
	HasFetching
	HasVoters
	HasFloor
)

// State holds the values observed of a replica after an action. Has lists the fields that were observed.
type State struct {
	Has   StateFields
	Role  string // Unattached, Prospective, Candidate, Leader, Follower, Resigned
	Epoch int32
	// Leader and Voted are replica ids, -1 if none.
	Leader, Voted int32
	// HighWatermark is exclusive, -1 if unknown.
	HighWatermark int64
	LogStart      int64
	// LogEnd is the log end offset, exclusive.
	LogEnd    int64
	LastEpoch int32
	// Flushed is the offset below which the log is known to be durable.
	Flushed int64
	// Digest is the chained digest of the log up to LogEnd (see [LogChange]).
	Digest uint64
	// Snapshot is the replica's latest snapshot. It is omitted if there is none.
	Snapshot SnapshotID
	// Fetching is the snapshot transfer in progress, or zero. A process that has not received any snapshot omits
	// it.
	Fetching Fetching
	// Voters is the current voter set, sorted by id. From kraft.version 1 on, it is written in a Restart and by
	// each action that changes it.
	Voters []Node
	// Floor is the position that the log must reach again after it has lost records. It is omitted if there is none.
	Floor Position
	// More has the other variables that are not zero, and the switches that the replica has.
	More []Field
}

// IsEmpty reports whether nothing was observed.
func (s *State) IsEmpty() bool { return s.Has == 0 && len(s.More) == 0 }

// Position is the end of a log, with the epoch of its last record.
type Position struct {
	End   int64
	Epoch int32
}

// LogChange is a change of the log: first a truncation or a reset, then an append.
type LogChange struct {
	// Truncated is the offset to which the log was truncated, or -1.
	Truncated int64
	// Reset is the start and end offset of a log that a snapshot replaced, or 0.
	Reset int64
	// Base is the offset of the first record appended.
	Base int64
	// Appended are the records appended, as runs.
	Appended []Run
	// Digest is the chained digest of the log at its new end. Each batch's bytes are hashed with the digest before
	// it, starting from 0 at offset 0. Logs that agree up to an offset have the same digest there. In a recording,
	// the result is hashed again with the key that the [Segment] names.
	Digest uint64
	// NoDigest is set if the digest is unknown, because the log began with another replica's snapshot.
	NoDigest bool
}

// Durable describes the data that an action made durable.
type Durable struct {
	// Election is set if the quorum-state file was written, with the epoch, leader and vote of State.
	Election bool
	// LogEnd is the flushed end of the log, -1 if the log was not flushed.
	LogEnd int64
	// Snapshot is the newly stored snapshot, or zero.
	Snapshot SnapshotID
}

// Attach begins a recording of a replica that has run before. It holds the parts of the specification's state that
// [State] lacks. The event must have every field of State, except Digest, Snapshot and Fetching when they are
// empty.
type Attach struct {
	// Correlation is the id of the last request sent before recording began, or 0.
	Correlation int32
	// Log holds the records from the log start to the log end. State has the flushed offset. There must be no
	// unflushed truncation.
	Log []Run
	// Snapshots are the stored snapshots, sorted by end offset.
	Snapshots []SnapshotID
	// Voters is the voter set at the start of Log, sorted by id. It comes from the snapshot that ends there, or
	// from the zero checkpoint. It is empty at kraft.version 0, where voters are static.
	Voters []Node
	// FetchingSize is the size in bytes of the snapshot being received, or 0 if the size is not known yet.
	FetchingSize int64
	// Granted lists the nodes that granted this candidate or prospective candidate a vote or pre-vote, including
	// the node itself.
	Granted []int32
	// Fetched is set if the leader has responded to a fetch of this follower in this epoch.
	Fetched bool
	// Leading is the leader's state, or nil for other roles.
	Leading *Leading
}

// Leading is the state that a leader keeps for its epoch.
type Leading struct {
	// EpochStart is the offset at which the leader's epoch begins.
	EpochStart int64
	// LeaderChange is set once the epoch's first record is in the log.
	LeaderChange bool
	// Ends are the other voters' log end offsets, according to their fetches.
	Ends []ReplicaEnd
	// Read is the number of the last linearizable read in progress, or 0. ReadOffset is the offset of the first.
	// Confirmed lists each node, including the leader, once for each of these reads that it has confirmed.
	Read, ReadOffset int64
	Confirmed        []int32
}

// ReplicaEnd is the log end offset of a replica.
type ReplicaEnd struct {
	ID     int32
	Offset int64
}

// Detach ends a recording while the process continues.
type Detach struct {
	// Correlation is the id of the last request sent before recording ended.
	Correlation int32
}
