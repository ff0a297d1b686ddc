// Package setup defines the events of bootstrapping a cluster (KIP-1170) and learning its id (KIP-1262). There is
// one event for each action of spec/bootstrap and spec/clusterid, with the same name. Package event does the same
// for elections, commits and snapshots.
//
// Start at [Event]. The events are entries of a node's recording, starting with format; earlier releases wrote them to
// concerns-N.ndjson. Events are observations: files as found, disk operations that succeeded, and records
// as proposed or applied. The event of a disk operation is written after it, and every other event before its
// consequences.
//
// Like package event, it imports neither the implementation nor the validator.
package setup

// Version is the version of the schema that this package writes. A reader refuses any
// other.
const Version = 1

// Concerns.
const (
	Bootstrap = "bootstrap"  // actions of spec/bootstrap
	ClusterID = "cluster-id" // actions of spec/clusterid
)

// Event is one action of one node. Pointer fields are nil unless the action has them.
type Event struct {
	V       int    `json:"v" min:"1" max:"1" doc:"Version of this schema."`
	Node    int32  `json:"node" min:"0" doc:"node.id."`
	Process int32  `json:"process" min:"1" doc:"Numbers the processes that have written to the file, in order. A number may be left out after a torn line."`
	Seq     int64  `json:"seq" min:"1" doc:"Numbers the events of a process, from 1, without gaps."`
	Inc     int32  `json:"inc" min:"0" doc:"The incarnation of the replica in this process, as in its trace. 0: there is none yet."`
	After   int64  `json:"after" min:"0" doc:"Number of the latest event of that trace when this one was written. 0: none, or there is no trace."`
	Concern string `json:"concern" enum:"bootstrap cluster-id" doc:"The specification that defines the action: spec/bootstrap or spec/clusterid."`
	Action  string `json:"action" doc:"The name of the action in the specification."`

	Dir   int     `json:"dir,omitempty" min:"0" doc:"Log directory that is written or flushed. 0 is the metadata log's directory; the others follow in configuration order."`
	Meta  *Meta   `json:"meta,omitempty" doc:"The directory's meta.properties after the action."`
	Found *Found  `json:"found,omitempty" doc:"The files that a process finds when it starts (Start of cluster-id)."`
	ID    *string `json:"clusterId,omitempty" doc:"The cluster id that a start decides on, that is adopted, set in memory, or written by an upgrade. Empty: not known."`
	Drops bool    `json:"drops,omitempty" doc:"A start drops the log, because the log's cluster is unknown."`
	Fatal string  `json:"fatal,omitempty" doc:"The process ends with this error."`

	System bool  `json:"system,omitempty" doc:"Exit: the operating system has reported the error."`
	Warned *bool `json:"warned,omitempty" doc:"Start of bootstrap: it has warned of two sources. Earlier releases do not say."`

	Scans         bool  `json:"scans,omitempty" doc:"Start: the node will find its cluster id before it becomes a replica. Earlier releases replicated meanwhile."`
	Connection    int   `json:"connection,omitempty" min:"0" doc:"Read: numbers the connections of a start, from 1."`
	HighWatermark int64 `json:"highWatermark,omitempty" min:"0" doc:"Read: the high watermark in the response that had the batch."`

	StaticVoters []int32 `json:"staticVoters,omitempty" doc:"Read: the node ids of the leader's static voters, in the first event of a connection."`

	Old    bool   `json:"old,omitempty" doc:"The zero checkpoint is loaded as software before KIP-1170 does."`
	Zero   *File  `json:"zero,omitempty" doc:"The zero checkpoint: as loaded (Start of bootstrap), or as renamed (RenameZero)."`
	Legacy *File  `json:"legacy,omitempty" doc:"bootstrap.checkpoint, as it was read (Start of bootstrap)."`
	Snap   *Snap  `json:"snapshot,omitempty" doc:"The snapshot that was loaded (Start of bootstrap, InstallSnapshot), has the batch (Read), or is made (TakeSnapshot)."`
	Image  *Image `json:"image,omitempty" doc:"The state machine's image after the action, excluding any open transaction."`
	Memory string `json:"memory,omitempty" doc:"The node's cluster id according to the state machine, after the action. Empty: none."`

	Epoch   int32    `json:"epoch,omitempty" min:"0" doc:"The epoch that the node leads (Claim, Activate, AppendChunk, AppendOrdinary, UpgradeFeatures, StepDown), or the epoch of the records (Replay, Read)."`
	Base    int64    `json:"base,omitempty" min:"0" doc:"Replay, Read: the base offset of the batch with these records. Any records since the previous event are irrelevant."`
	End     int64    `json:"end,omitempty" min:"0" doc:"The offset up to which the state machine has applied the log, or at which the batch ends (Read), exclusive."`
	Records []Record `json:"records,omitempty" doc:"The records in order, as submitted (AppendChunk, UpgradeFeatures), applied (Replay), or read (Read)."`
	Source  *Source  `json:"source,omitempty" doc:"Activate: the source of the bootstrap that is written."`
	Writes  *File    `json:"writes,omitempty" doc:"Activate: the bootstrap records that are written, without transaction markers. Absent if none are written."`
	Aborts  bool     `json:"aborts,omitempty" doc:"Activate: a previous leader's transaction is aborted."`
	Total   int      `json:"total,omitempty" min:"0" doc:"Activate: how many records are to be written, with markers."`
	Active  bool     `json:"active,omitempty" doc:"The node serves clients as active controller, after the action."`
}

// Meta is the meta.properties file of a log directory.
type Meta struct {
	Form      string `json:"form" enum:"missing unreadable V0 V1 V2" doc:"Version of the file, or the reason why there is no usable file."`
	Cluster   string `json:"cluster,omitempty" doc:"cluster.id. Empty: it has none."`
	Directory string `json:"directory,omitempty" doc:"directory.id. Empty: it has none."`
	Unflushed bool   `json:"unflushed,omitempty" doc:"The file was not flushed before it was renamed, or was written in place."`
}

// Forms of meta.properties.
const (
	Missing    = "missing"
	Unreadable = "unreadable"
	V0         = "V0"
	V1         = "V1"
	V2         = "V2"
)

// Found describes the files that a process finds at startup.
type Found struct {
	Role     string `json:"role" enum:"broker observer static-voter dynamic-voter" doc:"The node's configured role."`
	R2       bool   `json:"r2,omitempty" doc:"Voters of a static quorum need no format (the second revision of KIP-1262)."`
	Dirs     []Meta `json:"dirs" doc:"meta.properties of each log directory, that of the metadata log first."`
	Zero     bool   `json:"zero,omitempty" doc:"There is a file with the name of the zero checkpoint."`
	ZeroID   string `json:"zeroClusterId,omitempty" doc:"The cluster id in the zero checkpoint, if that is the latest snapshot."`
	Legacy   bool   `json:"legacy,omitempty" doc:"There is a bootstrap.checkpoint."`
	SnapID   string `json:"snapshotClusterId,omitempty" doc:"The cluster id in the latest snapshot of committed records."`
	Snapshot int64  `json:"snapshot,omitempty" min:"0" doc:"The end offset of the latest snapshot, exclusive. 0: there is none."`
	Log      bool   `json:"log,omitempty" doc:"A log, a snapshot or replica state exists."`
	Repaired bool   `json:"repaired,omitempty" doc:"The log's directory was repaired, and may have other checkpoints than before."`
	Defect   string `json:"defect,omitempty" enum:"none node-id directory-id checkpoint stray-log" doc:"Why the directories are unusable apart from their cluster ids. Earlier releases do not say."`
}

// Defects of a node's directories.
const (
	NoDefect       = "none"
	OtherNodeID    = "node-id"      // a directory is another node's
	BadDirectoryID = "directory-id" // a directory id is reserved, or used twice
	BadCheckpoint  = "checkpoint"   // the latest checkpoint cannot be read
	StrayLog       = "stray-log"    // a data directory has a metadata log
)

// Roles.
const (
	Broker       = "broker"
	Observer     = "observer"
	StaticVoter  = "static-voter"
	DynamicVoter = "dynamic-voter"
)

// File holds the metadata records of a bootstrap.
type File struct {
	Unusable bool   `json:"unusable,omitempty" doc:"This software cannot read the file, or cannot write its records."`
	Records  int    `json:"records,omitempty" min:"0" doc:"The number of records. 0 if the file has only Raft control records."`
	Level    int16  `json:"level,omitempty" min:"0" doc:"Level of metadata.version."`
	Cluster  string `json:"cluster,omitempty" doc:"The cluster id in the records."`
	Digest   string `json:"digest,omitempty" pattern:"^([0-9a-f]{16})?$" doc:"64 bits of the SHA-256 of the values of its records, one after the other. Empty if one of them may be secret."`
}

// Snap names a snapshot.
type Snap struct {
	End   int64 `json:"end" min:"0" doc:"Offset where it ends, exclusive."`
	Epoch int32 `json:"epoch" min:"0" doc:"Epoch of its last record."`
}

// Image is the part of a metadata state machine's state that concerns the bootstrap and the cluster id.
type Image struct {
	Level   int16  `json:"level" min:"0" doc:"Level of metadata.version. 0: it has none."`
	Cluster string `json:"cluster,omitempty" doc:"Cluster id of the ClusterIdRecord."`
	Open    bool   `json:"open,omitempty" doc:"A transaction is open."`
}

// Source is the origin of a bootstrap.
type Source struct {
	From string `json:"from" enum:"zero legacy default" doc:"The zero checkpoint, bootstrap.checkpoint, or the software's default records if neither exists."`
	File File   `json:"file" doc:"The contents of the source."`
}

// Sources of a bootstrap.
const (
	FromZero    = "zero"
	FromLegacy  = "legacy"
	FromDefault = "default"
)

// Record is one metadata record, or a series of records that the specifications do not model.
type Record struct {
	Kind    string `json:"kind" enum:"Begin End Abort Version ClusterID Data" doc:"BeginTransactionRecord, EndTransactionRecord, AbortTransactionRecord, FeatureLevelRecord of metadata.version, ClusterIdRecord; Data is any other."`
	Level   int16  `json:"level,omitempty" min:"0" doc:"Version: the level."`
	Cluster string `json:"cluster,omitempty" doc:"ClusterID: the id."`
	Count   int    `json:"count,omitempty" min:"0" doc:"Data: the number of records."`
}

// Kinds of records.
const (
	Begin        = "Begin"
	EndOfTx      = "End"
	Abort        = "Abort"
	MetaVersion  = "Version"
	ClusterIDRec = "ClusterID"
	Data         = "Data"
)

// Creation is the decision of a node with an empty or new directory, which spec/designs/creation specifies. It is an entry of its own, and
// precedes the first replica on that directory.
type Creation struct {
	// Action is one of the constants below.
	Action string `json:"action"`
	// Process identifies the node's wait. Static is set if the voters are configured.
	Process uint64 `json:"process"`
	Static  bool   `json:"static,omitempty"`
	// Answers are those of the last round, with the node's own if it is in its list.
	Answers []Answer `json:"answers"`
	// HasRun is set if the process has run a replica, and LeftoverVote if the directory has only a vote.
	HasRun       bool `json:"hasRun,omitempty"`
	LeftoverVote bool `json:"leftoverVote,omitempty"`
	// WasRefused, for Lead and Refuse, is set if the directory has the refusal of an earlier process.
	WasRefused bool `json:"wasRefused,omitempty"`
}

// Answer is what a node has answered about itself. It is the zero value if the node has not answered.
type Answer struct {
	Empty   bool `json:"empty,omitempty"`
	Running bool `json:"running,omitempty"`
	// The next fields describe an empty node. Founders lists processes. Old is set for a release that names none.
	ID       int32    `json:"id,omitempty"`
	Process  uint64   `json:"process,omitempty"`
	Founders []uint64 `json:"founders,omitempty"`
	Old      bool     `json:"old,omitempty"`
	// HadCluster is set if it has run, or has a leftover vote.
	HadCluster bool `json:"hadCluster,omitempty"`
	// Listing, for Lead and Refuse, is how the voters of a running node of the same cluster list the node that asks, if they do.
	Listing string `json:"listing,omitempty"`
}

// The actions of a Creation.
const (
	Create = "Create"
	Join   = "Join"
	// VoteUnformatted is the decision of a static voter that needs no formatting.
	VoteUnformatted = "VoteUnformatted"
	// Lead and Refuse are the decisions of an only voter without records.
	Lead   = "Lead"
	Refuse = "Refuse"
)

// The listings of an Answer.
const (
	OnlyVoter      = "only-voter"
	OtherDirectory = "other-directory"
	AmongVoters    = "among-voters"
)
