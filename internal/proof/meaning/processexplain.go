package meaning

import (
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
)

// This file is not trusted. It is to spec/composed what explain.go is to spec/kraft.

// ExplainProcess names the actions of bootstrap.fol and cluster-ids.fol that follow those of [Explain] in a step.
func ExplainProcess(do Do, q ProcessConstants, action composed.Action, old, now *Process, got, out *composed.Msg) {
	if now.Log != old.Log && action != composed.Activate {
		kept := Offset(old.Controller.Loaded)
		if action == composed.Action(kraft.ActionLoseRecords) {
			kept = now.LogStart
		}
		for _, end := range [...]Offset{kept, Offset(old.Held[0].End), Offset(old.Held[1].End)} {
			agreeBelow(old.Log, now.Log, end)
		}
	}
	explainController(do, q, action, old, now)
	explainFiles(do, action, &old.Node, &now.Node)
	explainID(do, q, action, old, now)

	switch kind := ProcessKindOf(got); {
	case now.Scan.Scan == old.Scan.Scan:
	case now.Scan.Next == 0:
		do("Disconnect")
	case kind == "ScanRecords":
		do("ReadRecords", received, now.Scan.Next)
	case kind == "ScanSnapshot":
		do("ReadSnapshot", received)
	}
	switch ProcessKindOf(out) {
	case "SnapshotRequest":
		do("RequestSnapshot", sent)
		do("RequestSnapshot", copied)
	case "ScanRecords":
		do("AnswerScan", sent, upTo(now.Log, out.Offset), upTo(now.Log, q.MsgRecordsEnd(out)))
	case "ScanSnapshot":
		do("AnswerScanWithSnapshot", sent)
	}
}

// UsesReplica reports whether an action that is not the replica's may change that.
func UsesReplica(action composed.Action) bool {
	return action == composed.Activate || action == composed.AppendChunk || action == composed.UpgradeFeatures || action == composed.DowngradeFeatures
}

// starts reports whether an action may start a controller or a node. That spares the solver work on the others.
func starts(action composed.Action) bool {
	return action == composed.Action(kraft.ActionRestart) || action == composed.Format
}

func explainController(do Do, q ProcessConstants, action composed.Action, old, now *Process) {
	switch {
	case now.Controller.Up != old.Controller.Up && starts(action):
		do("StartController", q.NodeLoaded(now))
	case now.Controller.Up != old.Controller.Up:
		do("StopController")
	case action == composed.Action(kraft.ActionInstallSnapshot) && now.Controls():
		do("LoadSnapshot", now.Log)
	case action == composed.StepDown:
		do("Renounce")
	case action == composed.Activate:
		do("Activate")
	case (action == composed.Replay || action == composed.Claim) && now.Controller.Loaded != old.Controller.Loaded:
		do("Replay", q.NodeLoaded(now))
	}
	if action == composed.Claim {
		do("Claim")
	}
	for _, file := range [...]string{"Zero", "Legacy"} {
		switch {
		case q.NodeDeleted(now, file) == q.NodeDeleted(old, file):
		case action == composed.DeleteZero || action == composed.DeleteLegacy:
			do("DeleteFile", file, upTo(now.Log, Offset(now.Latest().End)))
		default:
			do("RestoreFile", file)
		}
	}
}

// explainFiles names the actions that change meta.properties.
func explainFiles(do Do, action composed.Action, old, now *clusterid.Node) {
	if action == composed.Format {
		if id := now.Meta[0].ID; id != clusterid.NoID {
			do("Format", id)
		}
		return
	}
	for d := range clusterid.MaxDirs {
		switch id := now.Meta[d].ID; id {
		case old.Meta[d].ID:
		case old.Disk[d].ID:
			do("RevertMeta", d > 0)
		default:
			do("WriteMeta", d > 0)
		}
		if now.Disk[d].ID != old.Disk[d].ID {
			do("FlushMeta", d > 0)
		}
	}
}

// explainID names the actions that change the id that a node writes or uses.
func explainID(do Do, q ProcessConstants, action composed.Action, old, now *Process) {
	switch was, is := &old.Node, &now.Node; {
	case is.Mem == was.Mem && is.Target == was.Target:
	case is.Mem != clusterid.NoID:
		do("SetMemory", is.Mem)
	case is.Target == clusterid.NoID || action != composed.Adopt && !starts(action):
		do("StopNode")
	case is.Meta[0].ID != clusterid.NoID || is.Meta[1].ID != clusterid.NoID:
		do("ResumeWriting", is.Meta[0].ID == clusterid.NoID)
	case action == composed.Adopt && !q.NodeReplicatesWithoutID(Self(&old.Replica)):
		do("AdoptScanned")
	case action == composed.Adopt:
		do("AdoptReplicated", upTo(now.Log, Offset(max(now.Latest().End, now.Known()))))
	default:
		do("AdoptReplicated", upTo(now.Log, Offset(now.Latest().End)))
	}
}
