package bootstrap

import "github.com/quorate/quorate/checker/module"

// Ctx holds the inputs of a controller's actions besides its state: the rules, the shape of the bootstrap, and an
// optional dropped guard.
type Ctx struct {
	Rules *Rules
	// Transactions is set if the bootstrap's metadata.version allows transactions. Dynamic is set if the voters are
	// stored in the log.
	Transactions, Dynamic bool
	Drop                  module.Drop
}

// Require evaluates a guard, which is a named precondition of an action. An action evaluates all guards before it
// changes any state.
func (x *Ctx) Require(a Action, g module.Guard, cond bool) bool {
	return cond || x.Drop.Takes(uint8(a), g)
}

// The guards, with the condition that each requires.
const (
	_ module.Guard = iota

	IsUp                // the controller's process runs
	IsDown              // it does not
	IsRunning           // the process or format runs
	IsFormatted         // the directory has meta.properties
	NotFormatted        // it has none
	NotFormatting       // format is not running
	ZeroReadable        // the zero checkpoint has not lost its contents
	HasFile             // the file to delete exists
	FileReplaced        // a snapshot has made that file unnecessary
	IsLeader            // the replica leads
	NotLeading          // it does not
	IsStandby           // the state machine has not been told that it leads
	IsClaimed           // it has been told, and has yet to decide what to write
	IsWriting           // it has activation records left to write
	IsActive            // it has written them all
	EpochCommitted      // the high watermark covers a record of the leader's epoch
	HasMore             // some committed records are not replayed yet
	SnapshotIsLater     // the snapshot ends after the previous one, or after the log start
	StateIsStable       // there is a metadata.version, and no open transaction
	VoterIsUp           // the process of the voter runs
	LogUpToDate         // the candidate's log is at least as recent as the voter's
	LeaderChangeMissing // the leader has no record of its epoch yet
	LeaderLeads         // the controller that answers is a leader
	NotStale            // its epoch is at least the follower's
	NotBelowLog         // the leader's log still has the records that the follower needs
	BelowLog            // only its snapshot has them
	LogMatches          // the follower's log is a prefix of the leader's
	ZeroIsSent          // the leader sends its zero checkpoint, which only a mutation allows
	HasMajority         // a majority follows the leader, and has the record
)

// GuardName returns the name of a guard.
func GuardName(g module.Guard) string { return guardNames[g] }

var guardNames = []string{
	"", "IsUp", "IsDown", "IsRunning", "IsFormatted", "NotFormatted", "NotFormatting", "ZeroReadable", "HasFile", "FileReplaced",
	"IsLeader", "NotLeading", "IsStandby", "IsClaimed", "IsWriting", "IsActive", "EpochCommitted", "HasMore", "SnapshotIsLater", "StateIsStable",
	"VoterIsUp", "LogUpToDate", "LeaderChangeMissing", "LeaderLeads", "NotStale", "NotBelowLog", "BelowLog", "LogMatches", "ZeroIsSent", "HasMajority",
}

// guardsOf lists the guards of each action in order. A test compares the list with the source of the actions.
var guardsOf = map[Action][]module.Guard{
	BeginFormat:        {IsDown, NotFormatted, NotFormatting},
	WriteZeroPart:      {IsDown},
	FlushZeroPart:      {IsDown},
	RenameZero:         {IsDown},
	FlushZeroDirectory: {IsDown},
	WriteMetaTemp:      {IsDown},
	FlushMetaTemp:      {IsDown},
	RenameMeta:         {IsDown},
	FlushMetaDirectory: {IsDown},
	Start:              {IsDown, NotFormatting, IsFormatted, ZeroReadable},
	Elect:              {IsUp, VoterIsUp, NotLeading, LogUpToDate},
	AppendLeaderChange: {IsLeader, LeaderChangeMissing},
	Claim:              {IsUp, IsLeader, IsStandby, EpochCommitted},
	Activate:           {IsClaimed},
	AppendChunk:        {IsWriting},
	AppendOrdinary:     {IsUp, IsLeader, IsActive},
	Truncate:           {IsUp, LeaderLeads, NotStale, NotBelowLog},
	Replicate:          {IsUp, LeaderLeads, NotStale, NotBelowLog, LogMatches},
	InstallSnapshot:    {IsUp, LeaderLeads, NotStale, BelowLog},
	InstallZero:        {IsUp, LeaderLeads, NotStale, ZeroIsSent},
	Commit:             {IsLeader, EpochCommitted, HasMajority},
	Replay:             {IsUp, HasMore},
	TakeSnapshot:       {IsUp, SnapshotIsLater, StateIsStable},
	AdvanceLogStart:    {IsUp, SnapshotIsLater},
	DeleteZero:         {IsUp, HasFile, FileReplaced},
	DeleteLegacy:       {IsUp, HasFile, FileReplaced},
	Crash:              {IsRunning},
	Reformat:           {IsDown, NotFormatting, IsFormatted},
}
