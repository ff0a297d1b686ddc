package kraft

import "github.com/quorate/quorate/checker/contract"

// In releases up to f2d244ae, actions were functions, six steps had the name of another action, and Args.Count and
// Args.Park had several meanings. Programs and recordings that use those forms are translated here.

// Recorded returns the action whose name a has in recordings and in earlier releases.
func (a ActionID) Recorded() ActionID {
	switch a {
	case ActionQueueAppend, ActionWriteQueued:
		return ActionAppend
	case ActionBeginSnapshot, ActionFinishSnapshot:
		return ActionTakeSnapshot
	case ActionSkipEpochs:
		return ActionResign
	case ActionRestoreOldDisk:
		return ActionLoseDisk
	}
	return a
}

// RecordedActions yields the actions of a replica that have a name of their own in recordings.
func RecordedActions(yield func(ActionID) bool) {
	for a := range NumReplicaActions {
		if a.Recorded() == a && !yield(a) {
			return
		}
	}
}

// AddedActions returns the actions that released checkpoints lack, or count under another name. See [contract.Info].
func AddedActions() []string {
	names := []string{ActionUpgradeKRaftVersion.String(), ActionLoseRecords.String()}
	for a := range NumReplicaActions {
		if a.Recorded() != a {
			names = append(names, a.String())
		}
	}
	return names
}

// current returns the action that a step of r in the former form stands for, and translates its parameters.
func (a ActionID) current(r *Replica, args *Args) ActionID {
	if a == ActionTakeSnapshot && r.SnapshotInProgress > 0 {
		*args = Args{SnapshotEnd: r.SnapshotInProgress}
		return ActionFinishSnapshot
	}
	if args.Count == 0 && !args.Park && args.Accepted == 0 {
		return a
	}
	return a.withCurrentArgs(args)
}

// withCurrentArgs is like current, for a step whose replica is unknown.
func (a ActionID) withCurrentArgs(args *Args) ActionID {
	switch {
	case a == ActionAppend && args.Accepted != 0:
		a = ActionWriteQueued
	case a == ActionAppend && args.Park:
		a = ActionQueueAppend
	case a == ActionTakeSnapshot && args.Park:
		a = ActionBeginSnapshot
	case a == ActionStartRead && args.Park:
		args.Overlap = true
	case a == ActionResign && args.Count > 0:
		a = ActionSkipEpochs
	case a == ActionLoseDisk && args.Count > 0:
		a = ActionRestoreOldDisk
	}
	if args.Count != 0 {
		args.setCount(a)
	}
	args.Count, args.Park = 0, args.Park && a == ActionHandleFetchRequest
	return a
}

// setCount copies Count to the field that it stands for in an action.
func (args *Args) setCount(a ActionID) {
	switch n := args.Count; a.Recorded() {
	case ActionAppend, ActionHandleFetchRequest:
		args.Records = n
	case ActionHandleFetchSnapshotRequest:
		args.Bytes = n
	case ActionFlush:
		args.UpTo = Offset(n)
	case ActionTakeSnapshot:
		args.SnapshotEnd = Offset(n)
	case ActionAdvanceLogStart:
		args.LogStart = Offset(n)
	case ActionResign:
		args.Epochs = Epoch(n)
	case ActionLoseDisk:
		args.Remaining = Offset(n)
	}
}

// count returns the field that Count stands for. An action has at most one of them.
func (args *Args) count() int64 {
	return max(args.Records, args.Bytes, int64(max(args.UpTo, args.SnapshotEnd, args.LogStart, args.Remaining)), int64(args.Epochs))
}

// withoutRepeatedCount undoes the addition of Count by UnpackArgs.
func (args Args) withoutRepeatedCount() Args {
	if args.Count == args.count() {
		args.Count = 0
	}
	return args
}

// UnpackArgs returns the parameters of a model's step as [StepOf] does, and also in the form that the [ActionID.Recorded]
// action takes.
func UnpackArgs(i contract.Instance) Args {
	a, args := StepOf(i)
	if a != ActionLoseRecords {
		args.Count = args.count()
	}
	args.Park = args.Park || args.Overlap || a == ActionQueueAppend || a == ActionBeginSnapshot
	return args
}

// Writing returns [Replica.SnapshotInProgress].
func (r *Replica) Writing() Offset { return r.SnapshotInProgress }

// run is [Ctx.Take] without its resets.
func (c *Ctx) run(a ActionID, r *Replica, m *Msg, args Args, out *Outbox) bool {
	t := &ActionTable[a.current(r, &args)]
	if t.handler != nil {
		return t.handler(c, r, m, args, out)
	}
	return t.local(c, r, args, out)
}

// BecomeProspective calls [Ctx.BecomeProspective].
func BecomeProspective(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.BecomeProspective(r, a, out)
}

// AbandonPreVote calls [Ctx.AbandonPreVote].
func AbandonPreVote(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.AbandonPreVote(r, a, out)
}

// BecomeCandidate calls [Ctx.BecomeCandidate].
func BecomeCandidate(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.BecomeCandidate(r, a, out)
}

// SendVoteRequest calls [Ctx.SendVoteRequest].
func SendVoteRequest(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.SendVoteRequest(r, a, out)
}

// HandleVoteRequest calls [Ctx.HandleVoteRequest].
func HandleVoteRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleVoteRequest(r, m, a, out)
}

// HandleVoteResponse calls [Ctx.HandleVoteResponse].
func HandleVoteResponse(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleVoteResponse(r, m, a, out)
}

// BecomeLeader calls [Ctx.BecomeLeader].
func BecomeLeader(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.BecomeLeader(r, a, out)
}

// SendBeginQuorumEpoch calls [Ctx.SendBeginQuorumEpoch].
func SendBeginQuorumEpoch(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.SendBeginQuorumEpoch(r, a, out)
}

// HandleBeginQuorumEpochRequest calls [Ctx.HandleBeginQuorumEpochRequest].
func HandleBeginQuorumEpochRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleBeginQuorumEpochRequest(r, m, a, out)
}

// HandleBeginQuorumEpochResponse calls [Ctx.HandleBeginQuorumEpochResponse].
func HandleBeginQuorumEpochResponse(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleBeginQuorumEpochResponse(r, m, a, out)
}

// CheckQuorumResign calls [Ctx.CheckQuorumResign].
func CheckQuorumResign(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.CheckQuorumResign(r, a, out)
}

// Resign calls [Ctx.Resign].
func Resign(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionResign, r, nil, a, out)
}

// SendEndQuorumEpoch calls [Ctx.SendEndQuorumEpoch].
func SendEndQuorumEpoch(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.SendEndQuorumEpoch(r, a, out)
}

// HandleEndQuorumEpochRequest calls [Ctx.HandleEndQuorumEpochRequest].
func HandleEndQuorumEpochRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleEndQuorumEpochRequest(r, m, a, out)
}

// HandleEndQuorumEpochResponse calls [Ctx.HandleEndQuorumEpochResponse].
func HandleEndQuorumEpochResponse(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleEndQuorumEpochResponse(r, m, a, out)
}

// LeaveResigned calls [Ctx.LeaveResigned].
func LeaveResigned(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.LeaveResigned(r, a, out)
}

// AppendLeaderChange calls [Ctx.AppendLeaderChange].
func AppendLeaderChange(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.AppendLeaderChange(r, a, out)
}

// Append calls [Ctx.Append].
func Append(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionAppend, r, nil, a, out)
}

// Flush calls [Ctx.Flush].
func Flush(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionFlush, r, nil, a, out)
}

// SendFetch calls [Ctx.SendFetch].
func SendFetch(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.SendFetch(r, a, out)
}

// HandleFetchRequest calls [Ctx.HandleFetchRequest].
func HandleFetchRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.run(ActionHandleFetchRequest, r, m, a, out)
}

// HandleFetchResponse calls [Ctx.HandleFetchResponse].
func HandleFetchResponse(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleFetchResponse(r, m, a, out)
}

// TakeSnapshot calls [Ctx.TakeSnapshot].
func TakeSnapshot(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionTakeSnapshot, r, nil, a, out)
}

// AdvanceLogStart calls [Ctx.AdvanceLogStart].
func AdvanceLogStart(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionAdvanceLogStart, r, nil, a, out)
}

// SendFetchSnapshot calls [Ctx.SendFetchSnapshot].
func SendFetchSnapshot(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.SendFetchSnapshot(r, a, out)
}

// HandleFetchSnapshotRequest calls [Ctx.HandleFetchSnapshotRequest].
func HandleFetchSnapshotRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.run(ActionHandleFetchSnapshotRequest, r, m, a, out)
}

// HandleFetchSnapshotResponse calls [Ctx.HandleFetchSnapshotResponse].
func HandleFetchSnapshotResponse(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	return c.HandleFetchSnapshotResponse(r, m, a, out)
}

// InstallSnapshot calls [Ctx.InstallSnapshot].
func InstallSnapshot(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.InstallSnapshot(r, a, out)
}

// AbandonSnapshot calls [Ctx.AbandonSnapshot].
func AbandonSnapshot(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.AbandonSnapshot(r, a, out)
}

// AddVoter calls [Ctx.AddVoter].
func AddVoter(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.AddVoter(r, a, out)
}

// RemoveVoter calls [Ctx.RemoveVoter].
func RemoveVoter(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.RemoveVoter(r, a, out)
}

// UpdateVoter calls [Ctx.UpdateVoter].
func UpdateVoter(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.UpdateVoter(r, a, out)
}

// UpgradeKRaftVersion calls [Ctx.UpgradeKRaftVersion].
func UpgradeKRaftVersion(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.UpgradeKRaftVersion(r, a, out)
}

// StartRead calls [Ctx.StartRead].
func StartRead(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionStartRead, r, nil, a, out)
}

// ServeRead calls [Ctx.ServeRead].
func ServeRead(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.ServeRead(r, a, out)
}

// Crash calls [Ctx.Crash].
func Crash(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.Crash(r, a, out)
}

// LoseDisk calls [Ctx.LoseDisk].
func LoseDisk(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.run(ActionLoseDisk, r, nil, a, out)
}

// Restart calls [Ctx.Restart].
func Restart(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	return c.Restart(r, a, out)
}
