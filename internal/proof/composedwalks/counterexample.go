package composedwalks

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/shrink"
)

// shorten leaves out events, as long as a new cluster still violates its property.
func shorten(events []event, begin func() *cluster) []event {
	for before := len(events) + 1; len(events) < before; {
		before = len(events)
		shrink.List(events, func(fewer []event) bool {
			c := begin()
			err := guarded(func() {
				for i := 0; i < len(fewer) && c.violated == 0; i++ {
					c.replay(fewer[i])
				}
			})
			if err != nil || c.violated == 0 {
				return false
			}
			events = c.events // without those that are no longer enabled
			return true
		})
	}
	return events
}

// describe replays events as a behaviour.
func describe(c *cluster, events []event) []report.TraceStep {
	info := c.sys.Info()
	lastHandling := map[int]int{}
	for _, e := range events {
		lastHandling[e.cause] = e.id
	}
	trace := []report.TraceStep{{Process: -1, Step: "initial state", Fields: c.fields()}}
	for _, e := range events {
		c.replay(e)
		step := report.TraceStep{Process: e.process, Actor: info.Processes[e.process], Instance: e.instance, Fields: c.fields()}
		step.Step = info.StepText(e.process, e.instance)
		if m := c.sent[e.cause]; m != nil {
			step.Message, step.Kept = c.sys.DescribeMessage(&m.Msg), lastHandling[e.cause] != e.id
		}
		if m := c.sent[e.id]; m != nil {
			step.Sends = []report.Sent{{Message: c.sys.DescribeMessage(&m.Msg), To: c.receiver(m)}}
		}
		trace = append(trace, step)
	}
	return trace
}

// fields describes the processes and the history.
func (c *cluster) fields() (list []contract.Field) {
	for i, name := range c.sys.Info().Processes {
		for _, f := range c.sys.DescribeProcess(&c.processes[i]) {
			list = append(list, contract.Field{Path: name + "." + f.Path, Value: f.Value})
		}
	}
	return append(list, c.sys.DescribeGhost(&c.ghost)...)
}
