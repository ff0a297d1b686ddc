package kraft

import "github.com/quorate/quorate/checker/contract"

// ActionID identifies an action. Traces, stories and docs use the same action names.
type ActionID uint8

// Actions.
const (
	ActionBecomeProspective ActionID = iota
	ActionBecomeCandidate
	ActionAbandonPreVote
	ActionSendVoteRequest
	ActionBecomeLeader
	ActionAppendLeaderChange
	ActionSendBeginQuorumEpoch
	ActionAppend
	ActionFlush
	ActionSendFetch
	ActionCheckQuorumResign
	ActionResign
	ActionSendEndQuorumEpoch
	ActionLeaveResigned
	ActionStartRead
	ActionServeRead
	ActionTakeSnapshot
	ActionAdvanceLogStart
	ActionSendFetchSnapshot
	ActionInstallSnapshot
	ActionAbandonSnapshot
	ActionAddVoter
	ActionRemoveVoter
	ActionUpdateVoter
	ActionCrash
	ActionLoseDisk
	ActionRestart
	ActionHandleVoteRequest
	ActionHandleVoteResponse
	ActionHandleBeginQuorumEpochRequest
	ActionHandleBeginQuorumEpochResponse
	ActionHandleEndQuorumEpochRequest
	ActionHandleEndQuorumEpochResponse
	ActionHandleFetchRequest
	ActionHandleFetchResponse
	ActionHandleFetchSnapshotRequest
	ActionHandleFetchSnapshotResponse
	ActionUpgradeKRaftVersion
	NumReplicaActions

	// The environment's actions on messages follow.
	ActionDrop            = NumReplicaActions + ActionID(Drop)
	ActionDuplicate       = NumReplicaActions + ActionID(Duplicate)
	ActionCloseConnection = NumReplicaActions + ActionID(CloseConnection)
	NumActions            = ActionCloseConnection + 1
)

// actionInfo declares an action. Only its name and function are required: by default every
// model offers it to every replica, without parameters and at no cost, and counterexamples
// show its name.
type actionInfo struct {
	name    string
	local   Action
	handler Handler
	Kind    Kind // kind of the message that the handler receives
	Answer  bool // whether that message is a response
	guards  []Guard

	budget    contract.Budget
	params    func(m *Model, r *Replica, yield func(Args))
	condition func(m *Model) bool
	sentence  string
	ordered   bool
}

// costs makes each step of the action use up one unit of a budget, which actions may share.
func (a actionInfo) costs(b contract.Budget) actionInfo { a.budget = b; return a }

// with sets the function that lists the parameters with which the action is offered to r.
func (a actionInfo) with(params func(m *Model, r *Replica, yield func(Args))) actionInfo {
	a.params = params
	return a
}

// onlyIf offers the action only in models that satisfy a condition.
func (a actionInfo) onlyIf(condition func(m *Model) bool) actionInfo {
	a.condition = condition
	return a
}

// reads sets the words that follow the replica's name in a counterexample. A sentence that
// depends on the state goes into text_narrate.go.
func (a actionInfo) reads(sentence string) actionInfo { a.sentence = sentence; return a }

// inOrder marks an action that System.free offers itself. Checkpoints record steps by their
// position, so that order is fixed; all other actions are offered after these.
func (a actionInfo) inOrder() actionInfo { a.ordered = true; return a }

func (a *actionInfo) offeredIn(m *Model) bool { return a.condition == nil || a.condition(m) }

func local(name string, a Action, guards ...Guard) actionInfo {
	return actionInfo{name: name, local: a, guards: guards}
}

const ofRequest, ofResponse = false, true

func handler(name string, h Handler, k Kind, answer bool, guards ...Guard) actionInfo {
	return actionInfo{name: name, handler: h, Kind: k, Answer: answer, guards: guards}
}

// ActionTable declares each action, with the guards that it may require; a test compares them
// with its source. A new action needs a constant above and one entry here, such as
//
//	ActionCompact: local("Compact", Compact, IsUp).costs(budgetSnapshots).reads("compacts its log"),
var ActionTable = [NumActions]actionInfo{
	ActionBecomeProspective:              local("BecomeProspective", BecomeProspective, IsVoter, SupportsPreVote, MayStand).inOrder().reads("asks around whether it would be elected"),
	ActionBecomeCandidate:                local("BecomeCandidate", BecomeCandidate, IsVoter, MayStand, HasPreVotes, IsProspective).inOrder(),
	ActionAbandonPreVote:                 local("AbandonPreVote", AbandonPreVote, IsProspective).inOrder().reads("gives up asking whether it would be elected"),
	ActionSendVoteRequest:                local("SendVoteRequest", SendVoteRequest, IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter).inOrder(),
	ActionBecomeLeader:                   local("BecomeLeader", BecomeLeader, IsCandidate, HasMajority).inOrder(),
	ActionAppendLeaderChange:             local("AppendLeaderChange", AppendLeaderChange, IsLeader, LeaderChangeMissing, TruncationFlushed).inOrder(),
	ActionSendBeginQuorumEpoch:           local("SendBeginQuorumEpoch", SendBeginQuorumEpoch, IsLeader, ToOtherVoter).inOrder(),
	ActionAppend:                         local("Append", Append, IsLeader, LeaderChangePresent).costs(BudgetRecords),
	ActionFlush:                          local("Flush", Flush, IsUp, SomethingToFlush, FlushInRange).inOrder(),
	ActionSendFetch:                      local("SendFetch", SendFetch, IsFetcher, ToOther, ToLeader, LogFlushed).inOrder(),
	ActionCheckQuorumResign:              local("CheckQuorumResign", CheckQuorumResign, IsLeader, OthersVote).costs(budgetResigns).onlyIf(checksQuorum),
	ActionResign:                         local("Resign", Resign, IsLeader).costs(budgetResigns).with(resignations),
	ActionSendEndQuorumEpoch:             local("SendEndQuorumEpoch", SendEndQuorumEpoch, IsResigned, ToOtherVoter).inOrder(),
	ActionLeaveResigned:                  local("LeaveResigned", LeaveResigned, SupportsPreVote, IsResigned).inOrder(),
	ActionStartRead:                      local("StartRead", StartRead, IsLeader, NotReading, EpochCommitted).costs(budgetReads),
	ActionServeRead:                      local("ServeRead", ServeRead, IsLeader, IsReading, ReadConfirmed).inOrder(),
	ActionTakeSnapshot:                   local("TakeSnapshot", TakeSnapshot, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed).costs(budgetSnapshots).with(newSnapshots),
	ActionAdvanceLogStart:                local("AdvanceLogStart", AdvanceLogStart, IsUp, LogStartIsLater, SnapshotHeld).inOrder().with(batchEnds),
	ActionSendFetchSnapshot:              local("SendFetchSnapshot", SendFetchSnapshot, IsFollower, ToLeader, IsReceiving, LogFlushed).inOrder(),
	ActionInstallSnapshot:                local("InstallSnapshot", InstallSnapshot, IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed).inOrder(),
	ActionAbandonSnapshot:                local("AbandonSnapshot", AbandonSnapshot, IsReceiving).inOrder().reads("drops what it has received of a snapshot"),
	ActionAddVoter:                       local("AddVoter", AddVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, NotInVoterSet).costs(budgetAdds),
	ActionRemoveVoter:                    local("RemoveVoter", RemoveVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet, NotLastVoter).costs(budgetRemoves),
	ActionUpdateVoter:                    local("UpdateVoter", UpdateVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet).costs(budgetUpdates),
	ActionCrash:                          local("Crash", Crash, IsUp, KeepInRange).costs(BudgetCrashes),
	ActionLoseDisk:                       local("LoseDisk", LoseDisk, IsUp).costs(budgetDisks),
	ActionRestart:                        local("Restart", Restart, IsDown).inOrder(),
	ActionHandleVoteRequest:              handler("HandleVoteRequest", HandleVoteRequest, Vote, ofRequest, IsUp, NotStale, NewerEpoch, VoteAllowed, FirstVote),
	ActionHandleVoteResponse:             handler("HandleVoteResponse", HandleVoteResponse, Vote, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, Tallying, WasGranted),
	ActionHandleBeginQuorumEpochRequest:  handler("HandleBeginQuorumEpochRequest", HandleBeginQuorumEpochRequest, BeginQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleBeginQuorumEpochResponse: handler("HandleBeginQuorumEpochResponse", HandleBeginQuorumEpochResponse, BeginQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromReader),
	ActionHandleEndQuorumEpochRequest:    handler("HandleEndQuorumEpochRequest", HandleEndQuorumEpochRequest, EndQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleEndQuorumEpochResponse:   handler("HandleEndQuorumEpochResponse", HandleEndQuorumEpochResponse, EndQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader),
	ActionHandleFetchRequest:             handler("HandleFetchRequest", HandleFetchRequest, Fetch, ofRequest, IsUp, PrefixInRange, ServesFetch, NotBelowLog, FetchIsValid, OfVoter),
	ActionHandleFetchResponse:            handler("HandleFetchResponse", HandleFetchResponse, Fetch, ofResponse, IsUp, TruncationFlushed, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, AnswersFetch, NamesSnapshot, SnapshotWanted, FetchDiverges, MovesForward),
	ActionHandleFetchSnapshotRequest:     handler("HandleFetchSnapshotRequest", HandleFetchSnapshotRequest, FetchSnapshot, ofRequest, IsUp, ServesFetch, SnapshotHeld, PositionInSnapshot, PartInRange),
	ActionHandleFetchSnapshotResponse:    handler("HandleFetchSnapshotResponse", HandleFetchSnapshotResponse, FetchSnapshot, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, IsReceiving, PartFits),
	ActionUpgradeKRaftVersion:            local("UpgradeKRaftVersion", UpgradeKRaftVersion, IsLeader, LeaderChangePresent, IsStatic).onlyIf(beginsStatic).with(twicePerLog),
	ActionDrop:                           {name: "Drop"},
	ActionDuplicate:                      {name: "Duplicate"},
	ActionCloseConnection:                {name: "CloseConnection"},
}

// String returns the name of the action.
func (a ActionID) String() string { return ActionTable[a].name }

// ActionNames returns the names of all actions, indexed by ActionID.
func ActionNames() (names []string) {
	for a := range NumActions {
		names = append(names, a.String())
	}
	return names
}

// AddedActions returns the actions that are newer than the released checkpoints. See [contract.Info].
func AddedActions() []string { return []string{ActionUpgradeKRaftVersion.String()} }

// ActionNamed finds an action of a replica by its name.
func ActionNamed(name string) (ActionID, bool) {
	for a := ActionID(0); a < NumReplicaActions; a++ {
		if ActionTable[a].name == name {
			return a, true
		}
	}
	return 0, false
}

// AboutSnapshots reports whether an action occurs only in models with snapshots.
func (a ActionID) AboutSnapshots() bool {
	switch a {
	case ActionTakeSnapshot, ActionAdvanceLogStart, ActionSendFetchSnapshot, ActionInstallSnapshot, ActionAbandonSnapshot,
		ActionHandleFetchSnapshotRequest, ActionHandleFetchSnapshotResponse:
		return true
	}
	return a.Budget() == budgetSnapshots
}

// Budget returns the budget that an action uses up, 0 if it is free.
func (a ActionID) Budget() contract.Budget { return ActionTable[a].budget }

// AboutMembership reports whether an action occurs only in models whose voter set may change.
func (a ActionID) AboutMembership() bool {
	return a == ActionAddVoter || a == ActionRemoveVoter || a == ActionUpdateVoter || a == ActionUpgradeKRaftVersion
}

// Handles reports whether the action handles a message.
func (a ActionID) Handles() bool { return ActionTable[a].handler != nil }

// HandlerOf returns the action that handles m.
func HandlerOf(m *Msg) ActionID {
	if m.Kind == queued {
		return ActionAppend
	}
	for a := NumReplicaActions; a > 0; { // most handlers are at the end
		a--
		if t := &ActionTable[a]; t.handler != nil && t.Kind == m.Kind && t.Answer == m.Response {
			return a
		}
	}
	panic(modelError("no action handles %v", m.Kind))
}

// Take runs one action of r, with m if the action handles a message. It reports whether the action was enabled. If
// it was not, r is unchanged.
func (c *Ctx) Take(a ActionID, r *Replica, m *Msg, args Args, out *Outbox) bool {
	out.Reset()
	c.action = a
	c.Reached, c.Timer = 0, TimerRuns
	if t := &ActionTable[a]; t.handler != nil {
		enabled := t.handler(c, r, m, args, out)
		if args.OmitLeader && c.MayOmitLeader(r) {
			out.msgs[0].Leader = Nobody
		}
		return enabled
	}
	return ActionTable[a].local(c, r, args, out)
}
