package kraft

// offer says how models offer an action. With the zero value, every model offers it to every replica, with each
// replica as its recipient or its voter if it has one, and counterexamples show its name.
type offer struct {
	// condition, if set, selects the models that have the action.
	condition func(m *Model) bool
	// params, if set, lists the parameters with which the action is offered to r.
	params func(m *Model, r *Replica, yield func(Args))
	// ordered marks an action that System.free or System.Deliver offers itself. Checkpoints record steps by their
	// position, so that order is fixed; all other actions are offered after these.
	ordered bool
	// sentence follows the replica's name in a counterexample. One that depends on the state goes into text_narrate.go.
	sentence string
}

func (o *offer) offeredIn(m *Model) bool { return o.condition == nil || o.condition(m) }

// offers has an entry for each action of [ActionTable] that differs from the default.
var offers = [NumActions]offer{
	ActionBecomeProspective:    {ordered: true, sentence: "asks around whether it would be elected"},
	ActionAbandonPreVote:       {ordered: true, sentence: "gives up asking whether it would be elected"},
	ActionBecomeCandidate:      {ordered: true},
	ActionSendVoteRequest:      {ordered: true},
	ActionBecomeLeader:         {ordered: true},
	ActionSendBeginQuorumEpoch: {ordered: true},
	ActionCheckQuorumResign:    {condition: checksQuorum},
	ActionSkipEpochs:           {condition: skipsEpochs, params: skips},
	ActionSendEndQuorumEpoch:   {ordered: true},
	ActionLeaveResigned:        {ordered: true},
	ActionAppendLeaderChange:   {ordered: true},
	ActionAppend:               {condition: appendsAtOnce, params: oneRecord},
	ActionQueueAppend:          {condition: queues, params: oneRecord},
	ActionWriteQueued:          {ordered: true, condition: queues},
	ActionFlush:                {ordered: true},
	ActionSendFetch:            {ordered: true},
	ActionTakeSnapshot:         {condition: snapshotsAtOnce, params: newSnapshots},
	ActionBeginSnapshot:        {condition: snapshotsSlowly, params: newSnapshots},
	ActionFinishSnapshot:       {ordered: true, condition: snapshotsSlowly},
	ActionAdvanceLogStart:      {ordered: true, params: logStarts},
	ActionSendFetchSnapshot:    {ordered: true},
	ActionInstallSnapshot:      {ordered: true},
	ActionAbandonSnapshot:      {ordered: true, sentence: "drops what it has received of a snapshot"},
	ActionUpgradeKRaftVersion:  {condition: beginsStatic, params: twicePerLog},
	ActionStartRead:            {params: newReads},
	ActionServeRead:            {ordered: true},
	ActionRestoreOldDisk:       {condition: restoresDisks},
	ActionLoseRecords:          {params: losses},
	ActionRestart:              {ordered: true},
}
