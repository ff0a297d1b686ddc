package simcluster

// This file draws the events of a run from its seed, before it begins.

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Action is a kind of fault, or of an operator's step.
type Action struct {
	Name string
	// Step marks an operator's step. Steps follow each other, and may wait for the cluster. Faults return at once.
	Step bool
	// EveryRun marks a fault that occurs about three times in each run, besides those that the run draws.
	EveryRun bool
	// OneRunIn, if not 0, marks an action of production. It occurs once or twice in one of that many runs, and changes no
	// other event of a seed.
	OneRunIn int
	// Allowed, if not nil, reports whether the action applies to a node now.
	Allowed func(*Node) bool
	Do      func(Random, *Node)
}

// Event is an action at a time. The seed determines all events before the run, so leaving one out moves no other.
type Event struct {
	Number int           `json:"number"`
	Name   string        `json:"name"`
	At     time.Duration `json:"at"`
	// Node is set when the event begins. At then becomes the actual time, which is later if a step had to wait.
	Node int `json:"node"`

	action Action
	random Random
}

func (e Event) String() string {
	return fmt.Sprintf("#%d at %.1f s: %s, node %d", e.Number, e.At.Seconds(), e.Name, e.Node)
}

// schedule draws the events. A run has only about half of the actions, so that it repeats and combines those more.
func (c *Cluster) schedule(actions []Action) (faults, steps []Event) {
	ofProduction := slices.DeleteFunc(slices.Clone(actions), func(a Action) bool { return a.OneRunIn == 0 || !c.Production })
	actions = slices.DeleteFunc(actions, func(a Action) bool { return a.OneRunIn > 0 })
	r, count := c.Random.Fork(), 0
	newEvent := func(a Action, at time.Duration) Event {
		count++
		return Event{Number: count, Name: a.Name, At: at, action: a, random: r.Fork()}
	}
	draw := func(step bool) (events []Event) {
		chosen := slices.DeleteFunc(slices.Clone(actions), func(a Action) bool { return a.Step != step || a.EveryRun || r.OneIn(2) })
		pause := c.Unit * Pick[time.Duration](r, 2, 4, 8)
		for at := r.UpTo(pause); at < c.Duration && len(chosen) > 0; at += r.UpTo(pause) {
			events = append(events, newEvent(Pick(r, chosen...), at))
		}
		return events
	}
	if r.OneIn(3) { // interrupt the very first starts
		faults = append(faults, newEvent(c.crashNextStarts(), 0))
	}
	faults = append(faults, draw(false)...)
	if c.Operator {
		steps = draw(true)
	}
	for _, a := range actions {
		for at := r.UpTo(c.Duration / 2); a.EveryRun && at < c.Duration; at += r.UpTo(c.Duration / 2) {
			faults = append(faults, newEvent(a, at))
		}
	}
	for _, a := range ofProduction {
		r = c.Source(a.Name)
		if !r.OneIn(a.OneRunIn) {
			continue
		}
		for range 1 + r.IntN(2) {
			if e := newEvent(a, r.UpTo(c.Duration)); !a.Step {
				faults = append(faults, e)
			} else if c.Operator {
				steps = append(steps, e)
			}
		}
	}
	byTime := func(a, b Event) int { return cmp.Compare(a.At, b.At) }
	slices.SortStableFunc(faults, byTime)
	slices.SortStableFunc(steps, byTime)
	return faults, steps
}

// perform performs events in order, until the faults end.
func (c *Cluster) perform(events []Event) {
	for _, e := range events {
		c.Sleep(e.At - c.Now())
		if c.Calm() {
			return
		}
		if len(c.Nodes) == 0 || c.Omit != nil && c.Omit(e) {
			continue
		}
		n := Pick(e.random, c.Nodes...)
		if leader := c.Node(c.program.Leader()); e.random.OneIn(3) && leader != nil {
			n = leader
		}
		if e.action.Allowed != nil && !e.action.Allowed(n) {
			continue
		}
		e.At, e.Node = c.Now(), n.ID
		c.Performed = append(c.Performed, e)
		c.Counts["action: "+e.Name]++
		c.Logf("%v", e)
		c.latencies.actions++
		if e.action.Step {
			c.step = &step{n, c.VoterNodes()}
		}
		e.action.Do(e.random, n)
		if e.action.Step {
			c.step = nil
		}
		c.latencies.actions--
		c.Disturb(0)
	}
}
