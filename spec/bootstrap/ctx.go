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

// Guards.
const (
	IsUp module.Guard = iota + 1
	IsDown
	IsRunning
	IsFormatted
	NotFormatted
	NotFormatting
	ZeroReadable
	HasFile
	FileReplaced
	IsLeader
	NotLeading
	IsStandby
	IsClaimed
	IsWriting
	IsActive
	EpochCommitted
	HasMore
	SnapshotIsLater
	StateIsStable
	VoterIsUp
	LogUpToDate
	LeaderChangeMissing
	LeaderLeads
	NotStale
	NotBelowLog
	BelowLog
	LogMatches
	ZeroIsSent
	HasMajority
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
