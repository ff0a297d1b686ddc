package kraft

import "github.com/quorate/quorate/checker/contract"

// Args are the parameters of an action.
type Args struct {
	// Dst is the recipient of a message.
	Dst ID
	// Count is how many records are appended or answered, how much of a snapshot is
	// answered, and the offset up to which Flush flushes, where a snapshot ends that is
	// taken, and where the log is to start.
	Count int64
	// Size is that of the snapshot of which a part is answered.
	Size int64
	// Kind of the records that are appended; Data if it is 0.
	Kind RecordKind
	// Park leaves a fetch with the leader, to be answered later, or an append, to be written later.
	Park bool
	// Accepted is the epoch in which an append was parked that is to be written now.
	Accepted Epoch
	// Keep selects the log that survives a crash; see Survivors.
	Keep int
	// Voter is the replica that is added, removed or updated.
	Voter ID
	// WithVoters: a leader writes the voter set with its LeaderChange though the log has one.
	WithVoters bool
	// From is the offset at which a pipelined response begins; 0: the response is not pipelined.
	From Offset
}

// Action is something that one replica does by itself: it returns false, with
// the replica as it was, where a guard fails.
type Action func(c *Ctx, r *Replica, a Args, out *Outbox) bool

// Handler is a replica's action for a received message.
type Handler func(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool

// Ctx holds the inputs of an action besides its replica: the model's constants, the rules, and a record of the
// guards evaluated.
type Ctx struct {
	Rules *Rules
	// Voters are those with which the cluster begins: all there ever are, unless the quorum
	// is Dynamic (kraft.version 1, KIP-853).
	Voters  Set
	Dynamic bool
	// BeginsStatic: a Dynamic quorum has kraft.version 0 until it is upgraded (upgrade.go).
	BeginsStatic bool
	// Directories: voters are known by id and directory, so that one that has lost its disk is no
	// voter any more.
	Directories bool
	// Rejoins: a voter is added with its new directory (directories.go).
	Rejoins bool
	// Old are replicas whose software does not know pre-votes. A replica that opens a
	// connection to one learns it (ApiVersions), which is not modelled.
	Old Set

	// Trial, if not nil, observes every guard and may override it.
	Trial *Trial
	// Reached collects the sometimes properties that the action reached.
	Reached contract.Props
	// Timer is what the action did to the replica's timer.
	Timer TimerEffect

	action ActionID
}

// Require evaluates a guard, a named condition. An action evaluates its guards before it changes the replica,
// except that a handler may first adopt a newer epoch.
func (c *Ctx) Require(g Guard, cond bool) bool {
	if c.Trial != nil {
		return c.Trial.note(c.action, g, cond)
	}
	return cond
}

// sometimes notes that a branch worth reaching was reached.
func (c *Ctx) sometimes(p contract.Props) { c.Reached |= p }

// Quorum holds the constants that the history needs: the initial voters, and whether they may change.
type Quorum struct {
	Voters  Set
	Dynamic bool
	Rejoins bool
}

// Quorum of the model.
func (c *Ctx) Quorum() Quorum { return Quorum{c.Voters, c.Dynamic, c.Rejoins} }

// voters is the voter set in force at r.
func (c *Ctx) VoterSet(r *Replica) Set {
	if r.Voters != 0 {
		return r.Voters
	}
	return c.Voters
}

// VotersOf is the voter set in force at r.
func (c *Ctx) VotersOf(r *Replica) Set { return c.VoterSet(r) }

// IsVoter reports whether r is in its own voter set, by id and directory.
func (c *Ctx) IsVoter(r *Replica) bool {
	return c.VoterSet(r).Has(r.ID) && c.knowsOwnDirectory(r)
}

// Trial watches guards, or drops one.
type Trial struct {
	// Counts has, for each action and guard, how often it was false and true.
	Counts [NumActions][NumGuards][2]uint64
	// Drop, if DropGuard is not NoGuard, is a guard taken as true.
	DropAction ActionID
	DropGuard  Guard
	// Granted holds the guards that are treated as true in every action.
	Granted GuardSet
	// Refused is the last guard that failed, by a run of one action.
	Refused Guard
	// Held are the guards tried and found true in that run.
	Tried []Guard
	// Record keeps Tried.
	Record bool
}

func (t *Trial) note(a ActionID, g Guard, cond bool) bool {
	if t.DropGuard == g && t.DropAction == a || t.Granted.has(g) {
		cond = true
	}
	if cond {
		t.Counts[a][g][1]++
	} else {
		t.Counts[a][g][0]++
		t.Refused = g
	}
	if t.Record {
		t.Tried = append(t.Tried, g)
	}
	return cond
}

// Guard names a condition.
type Guard uint8

// Guards. NoGuard is none.
const (
	NoGuard Guard = iota
	IsUp
	IsDown
	IsVoter
	SupportsPreVote
	MayStand
	HasPreVotes
	IsProspective
	IsNominee
	IsCandidate
	IsLeader
	IsResigned
	IsFetcher
	HasMajority
	NotGranted
	ToOtherVoter
	ToOther
	ToLeader
	LeaderChangeMissing
	LeaderChangePresent
	TruncationFlushed
	LogFlushed
	SomethingToFlush
	FlushInRange
	OthersVote
	NotReading
	IsReading
	EpochCommitted
	ReadConfirmed
	PrefixInRange
	KeepInRange
	NotStale
	NewerEpoch
	NoError
	NamesLeader
	ToPreVoter
	VoteAllowed
	FirstVote
	Tallying
	WasGranted
	FromReader
	FromLeader
	AnswersFetch
	ServesFetch
	FetchIsValid
	FetchDiverges
	MovesForward
	OfVoter
	IsFollower
	IsReceiving
	SnapshotIsLater
	SnapshotInLog
	BelowHighWatermark
	BelowFlushed
	LogStartIsLater
	SnapshotHeld
	PositionInSnapshot
	PartInRange
	PartFits
	SnapshotReceived
	SnapshotWanted
	NotBelowLog
	NamesSnapshot
	NoUncommittedChange
	NotInVoterSet
	InVoterSet
	NotLastVoter
	IsStatic
	IsDynamic
	NumGuards
)

var GuardNames = [NumGuards]string{
	"NoGuard", "IsUp", "IsDown", "IsVoter", "SupportsPreVote", "MayStand", "HasPreVotes", "IsProspective",
	"IsNominee", "IsCandidate", "IsLeader", "IsResigned", "IsFetcher", "HasMajority", "NotGranted", "ToOtherVoter", "ToOther",
	"ToLeader", "LeaderChangeMissing", "LeaderChangePresent", "TruncationFlushed", "LogFlushed", "SomethingToFlush",
	"FlushInRange", "OthersVote", "NotReading", "IsReading", "EpochCommitted", "ReadConfirmed", "PrefixInRange", "KeepInRange",
	"NotStale", "NewerEpoch", "NoError", "NamesLeader", "ToPreVoter", "VoteAllowed", "FirstVote", "Tallying",
	"WasGranted", "FromReader", "FromLeader", "AnswersFetch", "ServesFetch", "FetchIsValid", "FetchDiverges", "MovesForward", "OfVoter",
	"IsFollower", "IsReceiving", "SnapshotIsLater", "SnapshotInLog", "BelowHighWatermark", "BelowFlushed", "LogStartIsLater", "SnapshotHeld",
	"PositionInSnapshot", "PartInRange", "PartFits", "SnapshotReceived", "SnapshotWanted", "NotBelowLog", "NamesSnapshot",
	"NoUncommittedChange", "NotInVoterSet", "InVoterSet", "NotLastVoter", "IsStatic", "IsDynamic",
}

// AboutSnapshots reports whether a guard of another action asks for snapshots.
func (g Guard) AboutSnapshots() bool {
	return g == NotBelowLog || g == NamesSnapshot || g == SnapshotWanted
}

func (g Guard) String() string { return GuardNames[g] }

// GuardSet is a set of guards.
type GuardSet [2]uint64

// Guards is the set of the given guards.
func Guards(guards ...Guard) GuardSet {
	var s GuardSet
	for _, g := range guards {
		s.add(g)
	}
	return s
}

func (s *GuardSet) add(g Guard) { s[g/64] |= 1 << (g % 64) }

func (s *GuardSet) has(g Guard) bool { return s[g/64]>>(g%64)&1 == 1 }

const _ = uint(128 - NumGuards) // all guards fit a set

// GuardsOf returns the guards that an action may evaluate, including those of shared helpers, in order.
func GuardsOf(a ActionID) []Guard { return ActionTable[a].guards }
