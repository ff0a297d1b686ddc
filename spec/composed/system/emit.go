package system

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// This file takes a chosen action, with those that the model merges into it, and turns the result into a step of the checker.

type replicaStep = contract.Step[kraft.Replica, kraft.Msg]

// take runs an action on a copy of p, which is s.next.
func (s *System) take(p *composed.Process, m *composed.Msg, a composed.Action, args composed.Args) bool {
	s.next = *p
	return composed.Take(&s.ctx, a, &s.next, m, args, &s.outbox)
}

// then runs a further action in the same step, if it is enabled. Such an action sends nothing.
func (s *System) then(a composed.Action, args composed.Args) {
	composed.Take(&s.ctx, a, &s.next, nil, args, &s.unused)
}

// mergeFlush flushes the log in the step that has written it, if the model does.
func (s *System) mergeFlush() {
	if p := &s.next; s.systemOf(p).Model().MergeFlush && p.Role != kraft.Down && !p.Flushed() {
		s.then(composed.Action(kraft.ActionFlush), composed.Args{UpTo: p.Log.End()})
	}
}

// try emits the step of an action of a controller or a node, and reports whether that is enabled.
func (s *System) try(p *composed.Process, m *composed.Msg, a composed.Action, args composed.Args, out *stepList) bool {
	if !s.take(p, m, a, args) {
		return false
	}
	var violated contract.PropSet
	appends := a == composed.AppendChunk || a == composed.UpgradeFeatures || a == composed.DowngradeFeatures
	if appends {
		violated = s.checkAppend(&p.Replica)
	}
	if a == composed.WriteMeta && s.model.Crashes == 0 { // only a crash shows whether the file was flushed
		s.then(composed.FlushMeta, args)
	}
	step := s.emit(p, contract.Instance{Action: contract.ActionID(a), Args: uint32(args.Directory + args.Peer)}, out)
	step.Violated |= inherit(violated)
	step.Observe = appends && kraft.Concerns(&p.Replica, &s.next.Replica)
	return true
}

// checkAppend completes a step in which a controller has submitted a record, and returns the replica's properties that it violates.
func (s *System) checkAppend(old *kraft.Replica) contract.PropSet {
	written := s.next.Replica
	s.mergeFlush()
	violated := (&runner.Move{Action: kraft.ActionAppend, Old: old, Now: &written}).Violated()
	if !written.Flushed() && s.next.Flushed() {
		violated = violated.Or((&runner.Move{Action: kraft.ActionFlush, Old: &written, Now: &s.next.Replica}).Violated())
	}
	return violated
}

// tryOffered emits a step that the model of the replicas offers, if the process can take it too. args has the parameters that the
// process adds.
func (s *System) tryOffered(p *composed.Process, m *composed.Msg, offered *replicaStep, args composed.Args, out *stepList) bool {
	var a kraft.ActionID
	a, args.Args = runner.StepOf(offered.Instance)
	if !s.take(p, m, composed.Action(a), args) {
		return false
	}
	if a.Stops() && !s.model.StaysDown {
		s.then(composed.Action(kraft.ActionRestart), composed.Args{})
	}
	s.mergeFlush()
	step := s.emit(p, offered.Instance, out)
	s.inheritChecks(step, p, offered)
	step.Keep = offered.Keep
	if offered.SendN == 0 { // the model may lose each response of a kind
		step.Sends[0], step.SendN = composed.Msg{}, 0
	}
	return true
}

// tryCountedRefusal emits the step in which a mutated replica refuses a request, after it has counted it as offered.
func (s *System) tryCountedRefusal(p *composed.Process, m *composed.Msg, offered *replicaStep, out *stepList) bool {
	_, args := runner.StepOf(offered.Instance)
	if !s.take(p, m, composed.Refuse, composed.Args{Args: args}) {
		return false
	}
	s.inheritChecks(s.emit(p, contract.Instance{Action: contract.ActionID(composed.Refuse)}, out), p, offered)
	return true
}

// emit adds the step that leads from old to s.next.
func (s *System) emit(old *composed.Process, instance contract.Instance, out *stepList) *contract.Step[composed.Process, composed.Msg] {
	step := out.Add()
	step.Instance, step.Next = instance, s.next
	step.Violated, step.Reached = s.ctx.CheckStep(composed.Action(instance.Action), old, &s.next)
	step.Reached |= s.outbox.Reached
	if s.outbox.HasSent {
		step.Sends[0], step.SendN = s.outbox.Sent, 1
	}
	return step
}

// inheritChecks adds what the model of the replicas has found in its part of a step.
func (s *System) inheritChecks(step *contract.Step[composed.Process, composed.Msg], old *composed.Process, offered *replicaStep) {
	// Under a mutation, even a replica outside the voters may lead.
	mayChangeHistory := !s.model.staysObserver(old.ID) || old.Role == kraft.Leader || step.Next.Role == kraft.Leader
	step.Observe = mayChangeHistory && (offered.Observe || kraft.Concerns(&old.Replica, &step.Next.Replica))
	step.Violated |= inherit(contract.PropSet{First: offered.Violated, More: offered.MoreViolated})
	step.Reached |= composed.TransferOvertaken.If(offered.Reached&kraft.TransferOvertaken != 0)
}

// emptyList returns the reusable list for the replica's steps.
func (s *System) emptyList() *replicaSteps {
	s.list.List, s.list.Bounded = s.list.List[:0], 0
	return &s.list
}
