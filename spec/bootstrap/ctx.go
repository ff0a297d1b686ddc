package bootstrap

import "github.com/quorate/quorate/checker/module"

// Ctx holds the inputs of a controller's actions besides its state: the rules, the shape of the bootstrap, and an
// optional dropped guard.
type Ctx struct {
	Rules *Rules
	// Transactions is set if the bootstrap's metadata.version allows transactions. Dynamic is set if the voters are
	// stored in the log.
	Transactions, Dynamic bool
	// Controllers is the size of the cluster, and Runs limits the runs of format. Only properties read these two.
	Controllers int
	Runs        uint8
	Drop        module.Drop
}

// Require evaluates a guard, which is a named precondition of an action. An action evaluates all guards before it
// changes any state.
func (x *Ctx) Require(a Action, g module.Guard, cond bool) bool {
	return cond || x.Drop.Takes(uint8(a), g)
}

// Action identifies an action.
type Action uint8

// Actions. Checkpoints store their numbers, so a new one goes last. go generate derives their names, and the guards of each.
const (
	BeginFormat Action = iota
	WriteZeroPart
	FlushZeroPart
	RenameZero
	FlushZeroDirectory
	WriteMetaTemp
	FlushMetaTemp
	RenameMeta
	FlushMetaDirectory
	Start
	Elect
	AppendLeaderChange
	Claim
	Activate
	AppendChunk
	AppendOrdinary
	Truncate
	Replicate
	InstallSnapshot
	InstallZero
	Commit
	Replay
	TakeSnapshot
	AdvanceLogStart
	DeleteZero
	DeleteLegacy
	Crash
	Reformat
)
