package kraft

import "github.com/quorate/quorate/checker/contract"

// Recordings, scripts and older checkpoints name six steps after another action, and give parameters in Args.Count and
// Args.Park. This file translates between that form and the actions of the specification.

// Recorded returns the action whose name a has in recordings.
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
		if a.Recorded() != a || a.OfKIP() && (a.Handles() || a.Budget() != 0) {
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
