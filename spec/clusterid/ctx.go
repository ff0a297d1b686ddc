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

// The guards, with the condition that each requires.
const (
	_ module.Guard = iota

	IsDown              // the node's process does not run
	IsWriting           // it is writing meta.properties
	IsOnline            // the directory is in use
	NotWritten          // the directory lacks the required meta.properties
	DataFirst           // the data directories in use already have it
	IsRunning           // the process runs
	SomethingToFlush    // a rename of meta.properties is not flushed
	IsPersisted         // every directory in use has the id, and is flushed
	IsUnknown           // the node runs without an id
	IDCommitted         // it has found a committed id, outside any open transaction
	IsReady             // it has finished writing its files; to fetch, it also needs a replica
	IsEndpoint          // one of its addresses reaches the cluster
	SameCluster         // the leader accepts the id in the request
	IsKnown             // the node has its id in memory
	IsVoter             // it is a voter
	HasLeader           // it has found a leader, or the cluster has one
	NotRegistered       // this process has not registered
	IsObserver          // the node is a controller that began as an observer
	NotVoter            // it has not been added to the voters
	HasRecords          // it has fetched a record
	NotStanding         // this process has not asked for votes
	HasDeadline         // the node does not wait for ever
	IsWaiting           // it waits for its id, or for its registration
	NotLocked           // the directories are not locked, which only a mutation allows
	NotDown             // the machine has started since its last power loss
	HasFile             // the directory has meta.properties
	LeaderChangePresent // the leader has written the first record of its epoch
	OutsideTransaction  // no transaction is open
	HasVersion          // the log sets a metadata.version; for a downgrade, one with an id
	LogUpToDate         // the new leader has every committed record
	BatchIsNext         // the batch begins where the scan is
	BatchCommitted      // it ends at or below the leader's high watermark
	SnapshotIsLater     // the snapshot covers all that the scan has read
)

// GuardName returns the name of a guard.
func GuardName(g module.Guard) string { return guardNames[g] }

var guardNames = []string{
	"",
	"IsDown", "IsWriting", "IsOnline", "NotWritten", "DataFirst", "IsRunning", "SomethingToFlush", "IsPersisted",
	"IsUnknown", "IDCommitted", "IsReady", "IsEndpoint", "SameCluster", "IsKnown", "IsVoter", "HasLeader",
	"NotRegistered", "IsObserver", "NotVoter", "HasRecords", "NotStanding", "HasDeadline", "IsWaiting", "NotLocked",
	"NotDown", "HasFile", "LeaderChangePresent", "OutsideTransaction", "HasVersion", "LogUpToDate",
	"BatchIsNext", "BatchCommitted", "SnapshotIsLater",
}

// guardsOf lists the guards of each action in order. A test compares the list with the source of the actions.
var guardsOf = map[Action][]module.Guard{
	Start:                {IsDown},
	WriteMeta:            {IsWriting, IsOnline, NotWritten, DataFirst},
	FlushMeta:            {IsRunning, SomethingToFlush},
	FailMeta:             {IsWriting, IsOnline, NotWritten},
	SetMemory:            {IsWriting, IsPersisted},
	Fetch:                {IsReady, IsEndpoint, SameCluster},
	Adopt:                {IsUnknown, IDCommitted, BatchIsNext, BatchCommitted, SnapshotIsLater},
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
