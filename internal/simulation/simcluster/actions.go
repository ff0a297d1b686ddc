package simcluster

// This file lists the random faults that every program gets, and draws their durations.

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Outage returns the duration of a fault. Some are shorter than every timeout, and some longer.
func (c *Cluster) Outage(r Random) time.Duration {
	d := min(r.UpTo(Pick(r, c.Unit/2, 3*c.Unit, 10*c.Unit)), c.untilCalm())
	c.Disturb(d)
	return d
}

// crash returns a crash within a number of operations.
func (c *Cluster) crash(r Random, operations int) simhost.Crash {
	return simhost.Crash{After: 1 + r.IntN(operations), Power: r.OneIn(2), Before: c.began.Add(c.Duration)}
}

// crashNextStarts interrupts the next processes on any node, be they nodes or an operator's tools.
func (c *Cluster) crashNextStarts() Action {
	return Action{Name: "crash-next-starts", Do: func(r Random, _ *Node) {
		for range 1 + r.IntN(4) {
			c.crashes = append(c.crashes, c.crash(r, Pick(r, 30, 150)))
		}
	}}
}

// Drawn returns the action that gives a node a fault for a random time.
func (c *Cluster) Drawn(name string, f Fault) Action {
	return Action{Name: name, Do: func(r Random, n *Node) { f(n, c.Outage(r)) }}
}

// faults returns the faults that apply to every program.
func (c *Cluster) faults() []Action {
	kill := c.Drawn("kill", Kill)
	kill.Allowed = (*Node).Running
	return []Action{
		kill,
		c.Drawn("power", PowerOff),
		{Name: "power-all", Do: func(r Random, _ *Node) {
			for _, n := range c.Nodes {
				PowerOff(n, c.Outage(r)/4)
			}
		}},
		{Name: "crash-soon", Allowed: (*Node).Running, Do: func(r Random, n *Node) { n.Process.Schedule(c.crash(r, 60)) }},
		c.crashNextStarts(),
		c.Drawn("pause", Inject(simhost.Paused)),
		c.Drawn("slow-disk", Inject(simhost.SlowDisk)),
		c.Drawn("full-disk", Inject(simhost.FullDisk)),
		c.Drawn("failing-disk", Inject(simhost.FailingDisk)),
		c.Drawn("delay", Inject(simhost.Delayed)),
		c.Drawn("throttle", Inject(simhost.Throttled)),
		c.Drawn("no-names", WithoutNames),
		{Name: "reset", Do: func(_ Random, n *Node) { Reset(n, 0) }},
		{Name: "one-way", Do: func(r Random, n *Node) { n.Computer.Cut(Pick(r, c.Nodes...).Computer, c.Outage(r)) }},
		c.Drawn("isolate", Isolate),
		{Name: "partition", Do: func(r Random, n *Node) { Partition([]*Node{n, Pick(r, c.Nodes...)}, c.Outage(r)) }},
	}
}

// stallTransfer waits for a node to receive a snapshot, and then stops it until the leader may have replaced that snapshot.
func (c *Cluster) stallTransfer() Action {
	const waitUnits, stallUnits = 5, 8
	receives := func(n *Node) bool { return n.Running() && slices.ContainsFunc(deletableFiles(n), isPartlyReceived) }
	return Action{Name: "stall-transfer", EveryRun: true, Do: func(r Random, _ *Node) {
		c.Go(func() {
			for limit := c.Now() + waitUnits*c.Unit; c.Now() < limit && !c.Calm(); c.Sleep(c.Unit / 8) {
				i := slices.IndexFunc(c.Nodes, receives)
				if i < 0 {
					continue
				}
				outage := min(stallUnits*c.Unit, c.untilCalm())
				c.Disturb(outage)
				Pick(r, Inject(simhost.Paused), Isolate)(c.Nodes[i], outage)
				c.Counts["action: a transfer stalls"]++
				return
			}
		})
	}}
}
