package system

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/clusterid"
	clusteridsystem "github.com/quorate/quorate/spec/clusterid/system"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the sentences of counterexamples.

// The actions of a process that its controller or its node can describe.
var (
	ofController = map[composed.Action]bootstrap.Action{
		composed.Replay: bootstrap.Replay, composed.Claim: bootstrap.Claim, composed.Activate: bootstrap.Activate, composed.AppendChunk: bootstrap.AppendChunk,
		composed.DeleteZero: bootstrap.DeleteZero, composed.DeleteLegacy: bootstrap.DeleteLegacy,
	}
	ofNode = map[composed.Action]clusterid.Action{
		composed.WriteMeta: clusterid.WriteMeta, composed.FlushMeta: clusterid.FlushMeta, composed.SetMemory: clusterid.SetMemory, composed.Adopt: clusterid.Adopt,
	}
)

// Narrate implements contract.Narrator.
func (s *System) Narrate(old, now []*composed.Process, parts []contract.Part[composed.Msg]) string {
	for _, part := range parts {
		if composed.Action(part.Instance.Action) == composed.Refuse && !part.Lost {
			who, m := s.info.ProcessName(part.Process), part.Message
			return fmt.Sprintf("%s refuses %s's %s request, for its cluster id", who, m.Src, m.Kind)
		}
	}
	if len(parts) > 0 && composed.Action(parts[0].Instance.Action) >= composed.Replay {
		first := &parts[0]
		return s.info.ProcessName(first.Process) + " " + s.sentence(first.Instance, old[first.Process], now[first.Process])
	}
	if len(parts) == 0 { // the second cluster has the name of a replica
		return s.replicas.Narrate(nil, replicasOf(now[:s.model.Size()]), nil)
	}
	text := s.replicas.Narrate(replicasOf(old), replicasOf(now), replicaParts(parts))
	if len(parts) > 1 && parts[1].Message.Elsewhere {
		text += "; A's address has led to " + otherName
	}
	return text
}

// sentence describes a step of a controller or a node. The name of its process goes before it.
func (s *System) sentence(step contract.Instance, old, now *composed.Process) string {
	a, arg := composed.Action(step.Action), int(step.Args)
	if own, ok := ofController[a]; ok {
		return bootstrapsystem.Sentence(own, new(old.ControllerView()), new(now.ControllerView()))
	}
	if own, ok := ofNode[a]; ok {
		return clusteridsystem.Sentence(own, arg, &old.Node, &now.Node)
	}
	switch a {
	case composed.StepDown:
		return "tells its state machine that it no longer leads"
	case composed.UpgradeFeatures:
		return "writes an upgrade with the cluster id " + composed.RecordIn(now.Log.LastRun()).ID.String()
	case composed.DowngradeFeatures:
		return "writes a downgrade, which drops the cluster id"
	case composed.SendScan:
		return fmt.Sprintf("scans the log of %s, and is %s", s.info.ProcessName(arg), scanText(now.Scan))
	case composed.Disconnect:
		return "loses its connection"
	case composed.DescribeQuorum:
		return "has its operator ask " + s.info.ProcessName(arg) + " whether it is a voter, and format it if so"
	case composed.Format:
		return "is formatted with this cluster's id"
	case composed.SetAside:
		return "has its metadata directory set aside"
	}
	return "takes the step " + a.String()
}

func replicasOf(processes []*composed.Process) (replicas []*kraft.Replica) {
	for _, p := range processes {
		replicas = append(replicas, &p.Replica)
	}
	return replicas
}

// replicaParts returns the parts of a step as the replicas see them.
func replicaParts(parts []contract.Part[composed.Msg]) (list []contract.Part[kraft.Msg]) {
	for _, part := range parts {
		own := contract.Part[kraft.Msg]{Process: part.Process, Instance: part.Instance, Lost: part.Lost}
		if part.Message != nil {
			own.Message = &part.Message.Msg
		}
		for _, m := range part.Sends {
			own.Sends = append(own.Sends, &m.Msg)
		}
		list = append(list, own)
	}
	return list
}
