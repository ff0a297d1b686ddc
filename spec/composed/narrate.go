package composed

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the sentences of counterexamples.

// The actions of a process that its controller or its node can describe.
var (
	ofController = map[Action]bootstrap.Action{
		Replay: bootstrap.Replay, Claim: bootstrap.Claim, Activate: bootstrap.Activate, AppendChunk: bootstrap.AppendChunk,
		DeleteZero: bootstrap.DeleteZero, DeleteLegacy: bootstrap.DeleteLegacy,
	}
	ofNode = map[Action]clusterid.Action{
		WriteMeta: clusterid.WriteMeta, FlushMeta: clusterid.FlushMeta, SetMemory: clusterid.SetMemory, Adopt: clusterid.Adopt,
	}
)

// Narrate implements contract.Narrator.
func (s *System) Narrate(old, now []*Process, parts []contract.Part[Msg]) string {
	for _, part := range parts {
		if Action(part.Instance.Action) == Refuse && !part.Lost {
			who, m := s.info.ProcessName(part.Process), part.Message
			return fmt.Sprintf("%s refuses %s's %s request, for its cluster id", who, m.Src, m.Kind)
		}
	}
	if len(parts) > 0 && Action(parts[0].Instance.Action) >= Replay {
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
func (s *System) sentence(step contract.Instance, old, now *Process) string {
	a, arg := Action(step.Action), int(step.Args)
	if own, ok := ofController[a]; ok {
		return bootstrap.Sentence(own, new(old.controller()), new(now.controller()))
	}
	if own, ok := ofNode[a]; ok {
		return clusterid.Sentence(own, arg, &old.Node, &now.Node)
	}
	switch a {
	case StepDown:
		return "tells its state machine that it no longer leads"
	case UpgradeFeatures:
		return "writes an upgrade with the cluster id " + recordIn(now.Log.LastRun()).ID.String()
	case DowngradeFeatures:
		return "writes a downgrade, which drops the cluster id"
	case SendScan:
		return fmt.Sprintf("scans the log of %s, and is %s", s.info.ProcessName(arg), now.Scan.text())
	case Disconnect:
		return "loses its connection"
	case DescribeQuorum:
		return "has its operator ask " + s.info.ProcessName(arg) + " whether it is a voter, and format it if so"
	case Format:
		return "is formatted with this cluster's id"
	case SetAside:
		return "has its metadata directory set aside"
	}
	return "takes the step " + a.String()
}

func replicasOf(processes []*Process) (replicas []*kraft.Replica) {
	for _, p := range processes {
		replicas = append(replicas, &p.Replica)
	}
	return replicas
}

// replicaParts returns the parts of a step as the replicas see them.
func replicaParts(parts []contract.Part[Msg]) (list []contract.Part[kraft.Msg]) {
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
