package kraft

import (
	"fmt"
	"math/bits"
)

// ID names a replica: 1 is A, 2 is B, and so on. IDs are only compared, never used in arithmetic.
type ID uint8

// Nobody is the ID that stands for no leader or no vote.
const Nobody ID = 0

// MaxReplicas is the maximum number of replicas in a state.
const MaxReplicas = 8

func (i ID) Index() int { return int(i) - 1 }

// String returns the replica's letter.
func (i ID) String() string {
	if i == Nobody {
		return "-"
	}
	return string(rune('A' + i - 1))
}

// Set is a set of replicas.
type Set uint8

// SetOf returns the set of the given replicas.
func SetOf(ids ...ID) Set {
	var s Set
	for _, i := range ids {
		s = s.With(i)
	}
	return s
}

// With returns the set with i added.
func (s Set) With(i ID) Set { return s | 1<<i.Index() }

// Has reports whether i is in the set.
func (s Set) Has(i ID) bool { return i != Nobody && s>>i.Index()&1 == 1 }

// Len returns the number of replicas in the set.
func (s Set) Len() int { return bits.OnesCount8(uint8(s)) }

// count returns the number of members that satisfy a condition.
func (s Set) count(condition func(ID) bool) (n int) {
	for ; s != 0; s &= s - 1 {
		if lowest := ID(bits.TrailingZeros8(uint8(s)) + 1); condition(lowest) {
			n++
		}
	}
	return n
}

// String lists the set as letters.
func (s Set) String() string {
	out := "{"
	for i := ID(1); i <= MaxReplicas; i++ {
		if s.Has(i) {
			out += i.String()
		}
	}
	return out + "}"
}

// Role is the state of a replica in Kafka's sense (KIP-595, KIP-996).
type Role uint8

// Values of Role. Down is a process that has crashed and has not restarted.
const (
	Unattached Role = iota
	Prospective
	Candidate
	Leader
	Follower
	Resigned
	Down
)

var roleNames = [...]string{"Unattached", "Prospective", "Candidate", "Leader", "Follower", "Resigned", "Down"}

func (r Role) String() string {
	if int(r) >= len(roleNames) {
		return fmt.Sprintf("Role(%d)", uint8(r))
	}
	return roleNames[r]
}

// Version describes the features of a replica's software.
type Version uint16

// PreVote marks software that requests pre-votes before it raises the epoch (KIP-996, Kafka 4.0).
const PreVote Version = 1

// Election holds the contents of the quorum-state file (KIP-595; ElectionState).
type Election struct {
	Epoch  Epoch
	Leader ID
	Voted  ID
	// VotedNew is set if the vote went to another replica's new directory (votedDirectoryId in KIP-853).
	VotedNew bool
}

// Replica is the state of one replica. Fields that belong to one role are zero
// in every other.
type Replica struct {
	// Log is the log that the process reads and writes. Disk is the log that would remain after a power loss that
	// keeps no unflushed data. A truncation must be flushed too; until then Disk is longer.
	Log, Disk Log

	// HighWatermark is the first offset not known to be committed, or Unknown. It
	// is in memory only, and a new leader starts without one.
	HighWatermark Offset

	// For a leader: the start of its epoch, the others' log end offsets (Unknown before the first fetch), and the
	// high watermark at the start of the current read.
	EpochStart Offset
	End        [MaxReplicas]Offset
	ReadOffset Offset

	// Election is the election state in memory, and Stored is the state in the quorum-state file.
	Election, Stored Election

	// LogStart is the first offset in the log; earlier records exist only in snapshots. Both are durable as soon as
	// they exist.
	LogStart  Offset
	Snapshots Snapshots
	// Fetching is the snapshot that is being received. It is kept only in memory.
	Fetching Fetching

	// ReadRound is the number of a leader's current or last read in this epoch.
	ReadRound uint32

	ID ID
	// Voters is the voter set of the last KRaftVoters record in the log (KIP-853), as maintained by
	// [Rules.VotersFrom]. If the log has no such record, Voters is empty and the cluster's initial voter set
	// applies.
	Voters Set
	// Life counts how often this leader has restarted as leader of the same epoch. Kafka never does that
	// (KAFKA-10527), so it stays 0.
	Life uint8
	// NewDirectory is set if the replica has lost its disk and voters are identified by id and directory (KIP-853).
	// The replica is then not a voter of any set that lists its first directory (directories.go).
	NewDirectory bool
	Version      Version
	Role         Role
	// Granted holds the voters that granted a nominee their vote or pre-vote.
	Granted Set
	// HasFetched is set once a follower has received a fetch response from its leader in this epoch.
	HasFetched bool
	// For a leader: whether LeaderChange is in the log, whether a read is in progress, and the voters that
	// confirmed it.
	LeaderChangeWritten bool
	Reading             bool
	Confirmed           Set
	// LaterConfirmations counts, for each replica, how many of the pending reads after the first it has confirmed. A voter
	// that confirms a read also confirms the earlier ones, and the leader has confirmed all.
	LaterConfirmations [MaxReplicas]uint8

	// SnapshotInProgress is the end of a snapshot that the replica has begun to write, or 0. A crash discards it.
	SnapshotInProgress Offset

	// Floor is durable, and is set while the replica may lack records that it has acknowledged (ext_floor.go). Losses
	// counts such losses, for [Msg.Losses].
	Floor  Position
	Losses uint32

	// FormerEnd is not part of the protocol. Only Kafka's [StaleVoterSet] sets it, to the log end before a truncation.
	FormerEnd Offset
}

// NewReplica returns a replica with an empty disk, before its first start.
func NewReplica(id ID, v Version) Replica {
	return Replica{ID: id, Version: v, HighWatermark: Unknown}
}

// NewLargeReplica is like NewReplica but has no size limits, for long traces.
func NewLargeReplica(id ID, v Version) Replica {
	r := NewReplica(id, v)
	r.Log, r.Disk, r.Snapshots.large = NewLargeLog(), NewLargeLog(), 1
	return r
}

// FlushedEnd returns the offset below which the log is durable, so that no crash can change those records.
func (r *Replica) FlushedEnd() Offset { return CommonPrefix(&r.Log, &r.Disk) }

// TruncationPending reports whether a truncation has not been flushed.
func (r *Replica) TruncationPending() bool { return r.FlushedEnd() < r.Disk.End() }

// In reports whether r is a member of a voter set that lists first directories.
func (r *Replica) In(voters Set) bool { return voters.Has(r.ID) && !r.NewDirectory }

// Flushed reports whether log and disk are the same.
func (r *Replica) Flushed() bool { return r.Log.SameAs(&r.Disk) }

type modelErr struct{ msg string }

func (e modelErr) Error() string { return e.msg }

// modelError returns an error for a value that exceeds the model's capacity. The checker reports it as an error of
// the model, not of the protocol.
func modelError(format string, args ...any) error {
	return modelErr{fmt.Sprintf(format, args...)}
}
