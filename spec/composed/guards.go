package composed

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
)

// The guards that a process adds to those of its three parts, with the condition that each requires.
const (
	_ module.Guard = iota

	hasClaimed     // the state machine has been told that it leads
	epochEnded     // the replica no longer leads that epoch
	inClaimedEpoch // the replica is still in that epoch
	bootstrapHasID // the bootstrap has the cluster id that its metadata.version requires
	servesClients  // the controller is active in the replica's epoch
	lacksID        // the log's metadata.version does not support cluster ids
	hasID          // the log sets a cluster id
	controllerRuns // the process has a controller, which runs
	endsAtLoaded   // the snapshot ends where the state machine is
	stateIsStable  // there is a metadata.version, and no open transaction
	knowsID        // the node has its cluster id, or may stand without one
	hasFetched     // the new voter has fetched from the leader
	isController   // it is not only a broker
	sameCluster    // the request has no other cluster's id
	sameConnection // the scan has no connection to another peer
	isConnected    // it has a connection
	notStaticVoter // no static voter of the peer's cluster has the node's id
)

var guardNames = []string{
	"", "HasClaimed", "EpochEnded", "InClaimedEpoch", "BootstrapHasID", "ServesClients", "LacksID", "HasID", "ControllerRuns",
	"EndsAtLoaded", "StateIsStable", "KnowsID", "HasFetched", "IsController", "SameCluster", "SameConnection", "IsConnected",
	"NotStaticVoter",
}

// The actions of a replica to which a process adds guards.
const (
	actionAppend       = Action(kraft.ActionAppend)
	actionTakeSnapshot = Action(kraft.ActionTakeSnapshot)
	actionAddVoter     = Action(kraft.ActionAddVoter)
)

// guardsOf lists the guards of each action in order. A test compares the list with the source of the actions.
var guardsOf = map[Action][]module.Guard{
	StepDown:          {hasClaimed, epochEnded},
	Activate:          {bootstrapHasID},
	AppendChunk:       {inClaimedEpoch},
	UpgradeFeatures:   {servesClients, lacksID},
	DowngradeFeatures: {servesClients, hasID},
	SendScan:          {sameConnection},
	Disconnect:        {isConnected},
	Adopt:             {notStaticVoter},

	actionAppend:       {servesClients},
	actionTakeSnapshot: {controllerRuns, endsAtLoaded, stateIsStable},
	actionAddVoter:     {hasFetched, isController},

	Action(kraft.ActionBecomeProspective): {knowsID},
	Action(kraft.ActionBecomeCandidate):   {knowsID},

	Action(kraft.ActionHandleVoteRequest):             {sameCluster},
	Action(kraft.ActionHandleBeginQuorumEpochRequest): {sameCluster},
	Action(kraft.ActionHandleEndQuorumEpochRequest):   {sameCluster},
	Action(kraft.ActionHandleFetchRequest):            {sameCluster},
	Action(kraft.ActionHandleFetchSnapshotRequest):    {sameCluster},
}

// require evaluates a guard, which is a named precondition of an action.
func (s *System) require(a Action, g module.Guard, cond bool) bool {
	return cond || s.rules.drop.Takes(uint8(a), g)
}

// Without makes the rules treat a guard as true. It is named as Action.Guard.
func (r *Rules) Without(guard string) (err error) {
	r.drop, err = listing.GuardNamed(guard)
	return err
}
