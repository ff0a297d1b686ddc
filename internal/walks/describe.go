package walks

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// Describe replays enabled events as a behaviour. A request, its handling and the response are one step if nothing lies
// between them, and no later event handles one of those messages again.
func (begin Begin[E, R, M, G]) Describe(events []E) []report.TraceStep {
	c := begin(contract.PropSet{})
	s, lastHandling := c.WalkState(), LastHandlings(events)
	sys, info := s.System, s.System.Info()
	trace := []report.TraceStep{
		{Process: -1, Step: "initial state", Sentence: sys.Narrate(nil, s.Processes, nil), Fields: s.Fields()},
	}
	var start []*R               // the processes before the current step
	var parts []contract.Part[M] // its events so far
	for i := range events {
		e, old := events[i].Link(), s.CopyProcesses()
		c.Apply(&events[i])
		part := contract.Part[M]{Process: e.Process, Instance: c.Instance(&events[i]), Message: s.Sent[e.Cause]}
		inner := report.InnerStep{Process: e.Process, Actor: info.Processes[e.Process], Instance: part.Instance}
		inner.Step = info.StepText(e.Process, part.Instance)
		if part.Message != nil {
			inner.Message = sys.DescribeMessage(part.Message)
		}
		if m := s.Sent[e.ID]; m != nil {
			part.Sends, inner.Sends = []*M{m}, []report.Sent{{Message: sys.DescribeMessage(m), To: int(sys.Route(m).Dst)}}
		}
		isKept := e.Cause != 0 && lastHandling[e.Cause] != e.ID
		if i > 0 && e.Cause == events[i-1].Link().ID && !isKept && parts[0].Message == nil {
			trace[len(trace)-1].Inner = append(trace[len(trace)-1].Inner, inner)
		} else {
			start, parts = old, nil
			trace = append(trace, report.TraceStep{
				Process: inner.Process, Actor: inner.Actor, Instance: inner.Instance,
				Step: inner.Step, Message: inner.Message, Sends: inner.Sends, Kept: isKept,
			})
		}
		parts = append(parts, part)
		step := &trace[len(trace)-1]
		step.Sentence, step.Fields = sys.Narrate(start, s.Processes, parts), s.Fields()
	}
	return trace
}

// LastHandlings returns the ID of the last event that handles each message, by the ID of the event that has sent it.
func LastHandlings[E Event](events []E) map[int]int {
	last := map[int]int{}
	for _, e := range events {
		last[e.Link().Cause] = e.Link().ID
	}
	return last
}

// CopyProcesses returns a shallow copy of each process.
func (s *State[R, M, G]) CopyProcesses() (list []*R) {
	for _, p := range s.Processes {
		list = append(list, new(*p))
	}
	return list
}

// Fields describes the processes and the history.
func (s *State[R, M, G]) Fields() (list []contract.Field) {
	for i, p := range s.Processes {
		for _, f := range s.System.DescribeProcess(p) {
			list = append(list, contract.Field{Path: s.System.Info().Processes[i] + "." + f.Path, Value: f.Value})
		}
	}
	return append(list, s.System.DescribeGhost(s.Ghost)...)
}
