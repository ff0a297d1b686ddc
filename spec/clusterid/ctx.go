package clusterid

import "github.com/quorate/quorate/checker/module"

// Ctx holds the inputs of a node's actions besides its state: the rules, and an optional dropped guard.
type Ctx struct {
	Rules *Rules
	Drop  module.Drop
}

// Require evaluates a guard, which is a named precondition of an action. An action evaluates all guards before it
// changes any state.
func (x *Ctx) Require(a Action, g module.Guard, cond bool) bool {
	return cond || x.Drop.Takes(uint8(a), g)
}

// Guards.
const (
	IsDown module.Guard = iota + 1
	IsWriting
	IsOnline
	NotWritten
	DataFirst
	IsRunning
	SomethingToFlush
	IsPersisted
	IsUnknown
	IDCommitted
	IsReady
	IsEndpoint
	SameCluster
	IsKnown
	IsVoter
	HasLeader
	NotRegistered
	IsObserver
	NotVoter
	HasRecords
	NotStanding
	HasDeadline
	IsWaiting
	NotLocked
	NotDown
	HasFile
	LeaderChangePresent
	OutsideTransaction
	HasVersion
	LogUpToDate
)

// GuardName returns the name of a guard.
func GuardName(g module.Guard) string { return guardNames[g] }

var guardNames = []string{
	"",
	"IsDown", "IsWriting", "IsOnline", "NotWritten", "DataFirst", "IsRunning", "SomethingToFlush", "IsPersisted",
	"IsUnknown", "IDCommitted", "IsReady", "IsEndpoint", "SameCluster", "IsKnown", "IsVoter", "HasLeader",
	"NotRegistered", "IsObserver", "NotVoter", "HasRecords", "NotStanding", "HasDeadline", "IsWaiting", "NotLocked",
	"NotDown", "HasFile", "LeaderChangePresent", "OutsideTransaction", "HasVersion", "LogUpToDate",
}

// guardsOf lists the guards of each action in order. A test compares the list with the source of the actions.
var guardsOf = map[Action][]module.Guard{
	Start:                {IsDown},
	WriteMeta:            {IsWriting, IsOnline, NotWritten, DataFirst},
	FlushMeta:            {IsRunning, SomethingToFlush},
	FailMeta:             {IsWriting, IsOnline, NotWritten},
	SetMemory:            {IsWriting, IsPersisted},
	Fetch:                {IsReady, IsEndpoint, SameCluster},
	Adopt:                {IsUnknown, IDCommitted},
	Register:             {IsReady, HasLeader, NotRegistered, IsKnown, SameCluster},
	AutoJoin:             {IsObserver, IsReady, HasLeader, NotVoter, IsKnown, SameCluster},
	AddVoter:             {IsObserver, IsReady, HasLeader, HasRecords, NotVoter},
	Stand:                {IsReady, NotStanding, IsKnown, IsVoter},
	PeerError:            {IsKnown, IsVoter},
	Timeout:              {HasDeadline, IsWaiting},
	SecondProcess:        {IsRunning, NotLocked},
	Crash:                {NotDown},
	LoseDirectory:        {IsDown, HasFile},
	LoseDisks:            {IsDown},
	Format:               {IsDown},
	AppendNext:           {HasLeader},
	UpgradeFeatures:      {HasLeader, LeaderChangePresent, OutsideTransaction, HasVersion},
	DowngradeFeatures:    {HasLeader, LeaderChangePresent, OutsideTransaction, HasVersion},
	AdvanceHighWatermark: {HasLeader, LeaderChangePresent},
	ChangeLeader:         {LogUpToDate},
	Lead:                 {IsVoter, IsReady, LogUpToDate},
	TakeSnapshot:         {OutsideTransaction, HasVersion},
}
