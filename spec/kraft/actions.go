package kraft

// ActionID numbers the actions; the names are those of traces, stories and docs.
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
	NumReplicaActions

	// What the environment does to messages follows.
	ActionDrop            = NumReplicaActions + ActionID(Drop)
	ActionDuplicate       = NumReplicaActions + ActionID(Duplicate)
	ActionCloseConnection = NumReplicaActions + ActionID(CloseConnection)
	NumActions            = ActionCloseConnection + 1
)

type actionInfo struct {
	name    string
	local   Action
	handler Handler
	Kind    Kind // of the message that the handler handles
	Answer  bool // which is a response
	guards  []Guard
}

func local(name string, a Action, guards ...Guard) actionInfo {
	return actionInfo{name: name, local: a, guards: guards}
}

const ofRequest, ofResponse = false, true

func handler(name string, h Handler, k Kind, answer bool, guards ...Guard) actionInfo {
	return actionInfo{name: name, handler: h, Kind: k, Answer: answer, guards: guards}
}

// ActionTable has each action with the guards that it may ask for, which a test compares
// with its text.
var ActionTable = [NumActions]actionInfo{
	ActionBecomeProspective:              local("BecomeProspective", BecomeProspective, IsVoter, SupportsPreVote, MayStand),
	ActionBecomeCandidate:                local("BecomeCandidate", BecomeCandidate, IsVoter, MayStand, HasPreVotes, IsProspective),
	ActionAbandonPreVote:                 local("AbandonPreVote", AbandonPreVote, IsProspective),
	ActionSendVoteRequest:                local("SendVoteRequest", SendVoteRequest, IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter),
	ActionBecomeLeader:                   local("BecomeLeader", BecomeLeader, IsCandidate, HasMajority),
	ActionAppendLeaderChange:             local("AppendLeaderChange", AppendLeaderChange, IsLeader, LeaderChangeMissing, TruncationFlushed),
	ActionSendBeginQuorumEpoch:           local("SendBeginQuorumEpoch", SendBeginQuorumEpoch, IsLeader, ToOtherVoter),
	ActionAppend:                         local("Append", Append, IsLeader, LeaderChangePresent),
	ActionFlush:                          local("Flush", Flush, IsUp, SomethingToFlush, FlushInRange),
	ActionSendFetch:                      local("SendFetch", SendFetch, IsFetcher, ToOther, ToLeader, LogFlushed),
	ActionCheckQuorumResign:              local("CheckQuorumResign", CheckQuorumResign, IsLeader, OthersVote),
	ActionResign:                         local("Resign", Resign, IsLeader),
	ActionSendEndQuorumEpoch:             local("SendEndQuorumEpoch", SendEndQuorumEpoch, IsResigned, ToOtherVoter),
	ActionLeaveResigned:                  local("LeaveResigned", LeaveResigned, SupportsPreVote, IsResigned),
	ActionStartRead:                      local("StartRead", StartRead, IsLeader, NotReading, EpochCommitted),
	ActionServeRead:                      local("ServeRead", ServeRead, IsLeader, IsReading, ReadConfirmed),
	ActionTakeSnapshot:                   local("TakeSnapshot", TakeSnapshot, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed),
	ActionAdvanceLogStart:                local("AdvanceLogStart", AdvanceLogStart, IsUp, LogStartIsLater, SnapshotHeld),
	ActionSendFetchSnapshot:              local("SendFetchSnapshot", SendFetchSnapshot, IsFollower, ToLeader, IsReceiving, LogFlushed),
	ActionInstallSnapshot:                local("InstallSnapshot", InstallSnapshot, IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed),
	ActionAbandonSnapshot:                local("AbandonSnapshot", AbandonSnapshot, IsReceiving),
	ActionAddVoter:                       local("AddVoter", AddVoter, IsLeader, EpochCommitted, NoUncommittedChange, NotInVoterSet),
	ActionRemoveVoter:                    local("RemoveVoter", RemoveVoter, IsLeader, EpochCommitted, NoUncommittedChange, InVoterSet, NotLastVoter),
	ActionUpdateVoter:                    local("UpdateVoter", UpdateVoter, IsLeader, EpochCommitted, NoUncommittedChange, InVoterSet),
	ActionCrash:                          local("Crash", Crash, IsUp, KeepInRange),
	ActionLoseDisk:                       local("LoseDisk", LoseDisk, IsUp),
	ActionRestart:                        local("Restart", Restart, IsDown),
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
	ActionDrop:                           {name: "Drop"},
	ActionDuplicate:                      {name: "Duplicate"},
	ActionCloseConnection:                {name: "CloseConnection"},
}

// String is the name of the action.
func (a ActionID) String() string { return ActionTable[a].name }

// ActionNames has the names of all actions, by number.
func ActionNames() (names []string) {
	for a := range NumActions {
		names = append(names, a.String())
	}
	return names
}

// ActionNamed finds an action of a replica by its name.
func ActionNamed(name string) (ActionID, bool) {
	for a := ActionID(0); a < NumReplicaActions; a++ {
		if ActionTable[a].name == name {
			return a, true
		}
	}
	return 0, false
}

// AboutSnapshots says whether an action happens only where there are snapshots.
func (a ActionID) AboutSnapshots() bool {
	switch a {
	case ActionTakeSnapshot, ActionAdvanceLogStart, ActionSendFetchSnapshot, ActionInstallSnapshot, ActionAbandonSnapshot,
		ActionHandleFetchSnapshotRequest, ActionHandleFetchSnapshotResponse:
		return true
	}
	return false
}

// AboutMembership says whether an action happens only where the voter set may change.
func (a ActionID) AboutMembership() bool {
	return a == ActionAddVoter || a == ActionRemoveVoter || a == ActionUpdateVoter
}

// Handles says whether the action handles a message.
func (a ActionID) Handles() bool { return ActionTable[a].handler != nil }

// HandlerOf is the action that handles m.
func HandlerOf(m *Msg) ActionID {
	if m.Kind == queued {
		return ActionAppend
	}
	for a := ActionHandleVoteRequest; a < NumReplicaActions; a++ {
		if t := &ActionTable[a]; t.Kind == m.Kind && t.Answer == m.Response {
			return a
		}
	}
	panic(modelError("no action handles %v", m.Kind))
}

// Take runs one action of r, with m if the action handles a message. It returns
// whether the action was enabled; if not, r is unchanged.
func (c *Ctx) Take(a ActionID, r *Replica, m *Msg, args Args, out *Outbox) bool {
	out.Reset()
	c.action = a
	c.Reached = 0
	if t := &ActionTable[a]; t.handler != nil {
		return t.handler(c, r, m, args, out)
	}
	return ActionTable[a].local(c, r, args, out)
}
