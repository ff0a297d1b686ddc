package order

import "github.com/quorate/quorate/traces/event"

// counters count the events taken.
type counters struct {
	Events         int64
	ByName         map[string]int
	Crashes, Sent  int
	Received, Lost int
	Copies         int
	MaxWorlds      int
	Checked        int64
	Undecided      map[string]int
}

func (c *counters) event(e *event.Event, received bool, sent int) {
	c.Events++
	if c.ByName == nil {
		c.ByName = map[string]int{}
	}
	if e.Action != "" || e.Attach == nil && e.Detach == nil {
		c.ByName[e.Action]++
	}
	c.Sent += sent
	if received {
		c.Received++
	}
}
