package simcluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Outage returns the duration of a fault. Some are shorter than every timeout, and some longer.
func (c *Cluster) Outage(r Random) time.Duration {
	d := min(r.UpTo(Pick(r, c.Unit/2, 3*c.Unit, 10*c.Unit)), c.untilCalm())
	c.disturb(d)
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

// faults returns the faults that apply to every program.
func (c *Cluster) faults() []Action {
	lasting := func(name string, fault simhost.Fault) Action {
		return Action{Name: name, Do: func(r Random, n *Node) { n.Computer.Inject(fault, c.Outage(r)) }}
	}
	return []Action{
		{Name: "kill", Allowed: (*Node).Running, Do: func(r Random, n *Node) {
			n.downUntil = c.Now() + c.Outage(r)
			n.Process.Kill()
		}},
		{Name: "power", Do: func(r Random, n *Node) { n.Computer.PowerOff(c.Outage(r)) }},
		{Name: "power-all", Do: func(r Random, _ *Node) {
			for _, n := range c.Nodes {
				n.Computer.PowerOff(c.Outage(r) / 4)
			}
		}},
		{Name: "crash-soon", Allowed: (*Node).Running, Do: func(r Random, n *Node) { n.Process.Schedule(c.crash(r, 60)) }},
		c.crashNextStarts(),
		lasting("pause", simhost.Paused),
		lasting("slow-disk", simhost.SlowDisk),
		lasting("full-disk", simhost.FullDisk),
		lasting("failing-disk", simhost.FailingDisk),
		lasting("delay", simhost.Delayed),
		lasting("throttle", simhost.Throttled),
		{Name: "no-names", Do: func(r Random, n *Node) {
			n.Computer.Inject(simhost.NoNames, c.Outage(r))
			n.Computer.ResetConnections() // or else a leader would need no name
		}},
		{Name: "reset", Do: func(_ Random, n *Node) { n.Computer.ResetConnections() }},
		{Name: "one-way", Do: func(r Random, n *Node) { n.Computer.Cut(Pick(r, c.Nodes...).Computer, c.Outage(r)) }},
		{Name: "isolate", Do: func(r Random, n *Node) { c.Partition([]*Node{n}, c.Outage(r)) }},
		{Name: "partition", Do: func(r Random, n *Node) { c.Partition([]*Node{n, Pick(r, c.Nodes...)}, c.Outage(r)) }},
	}
}

// Partition separates some nodes from the others.
func (c *Cluster) Partition(side []*Node, d time.Duration) {
	for _, other := range c.Nodes {
		if slices.Contains(side, other) {
			continue
		}
		for _, n := range side {
			n.Computer.Cut(other.Computer, d)
			other.Computer.Cut(n.Computer, d)
		}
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
				c.disturb(outage)
				if r.OneIn(2) {
					c.Nodes[i].Computer.Inject(simhost.Paused, outage)
				} else {
					c.Partition(c.Nodes[i:i+1], outage)
				}
				c.Counts["action: a transfer stalls"]++
				return
			}
		})
	}}
}
