package order

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// counters count the events taken.
type counters struct {
	Events         int64
	ByAction       [kraft.NumReplicaActions]int
	Unnamed        int // events whose action was not logged
	Crashes, Sent  int
	Received, Lost int
	Copies         int
	MaxWorlds      int
	Checked        int64
	NotWhole       int64 // those of Checked at which the formulas of all replicas were left out
	Undecided      map[string]int
}

func (c *counters) event(e *event.Event, received bool, sent int) {
	c.Events++
	if a, named := step.ActionNamed(e.Action); named {
		c.ByAction[a]++
	} else if e.Attach == nil && e.Detach == nil {
		c.Unnamed++
	}
	c.Sent += sent
	if received {
		c.Received++
	}
}
