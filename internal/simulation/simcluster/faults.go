package simcluster

// This file defines each fault of a node once. Random runs, trials and the table of outages only choose its node and
// its time.

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Fault happens to a node, and lasts for d. It returns at once.
type Fault func(n *Node, d time.Duration)

// Together combines faults.
func Together(faults ...Fault) Fault {
	return func(n *Node, d time.Duration) {
		for _, f := range faults {
			f(n, d)
		}
	}
}

// Everywhere gives all members a fault.
func Everywhere(f Fault) Fault {
	return func(n *Node, d time.Duration) {
		for _, member := range n.c.Nodes {
			f(member, d)
		}
	}
}

// Kill ends the node's process, and keeps the supervisor from starting another.
func Kill(n *Node, d time.Duration) {
	n.downUntil = n.c.Now() + d
	if n.Running() {
		n.Process.Kill()
	}
}

// PowerOff switches the node's computer off.
func PowerOff(n *Node, d time.Duration) { n.Computer.PowerOff(d) }

// Inject returns a fault of the node's computer.
func Inject(f simhost.Fault) Fault {
	return func(n *Node, d time.Duration) { n.Computer.Inject(f, d) }
}

// FlushesTake slows the node's disk down.
func FlushesTake(each time.Duration) Fault {
	return func(n *Node, d time.Duration) { n.Computer.SlowFlushes(each, d) }
}

// Reset aborts the node's connections.
func Reset(n *Node, _ time.Duration) {
	n.c.Setback()
	n.Computer.ResetConnections()
}

// WithoutNames breaks the node's resolver. It also resets the connections, or else a leader would need no name.
var WithoutNames = Together(Inject(simhost.NoNames), Reset)

// Deaf holds back the packets from the other members to the node.
func Deaf(n *Node, d time.Duration) {
	for _, other := range n.Others() {
		other.Computer.Cut(n.Computer, d)
	}
}

// Mute holds back the packets from the node to the other members.
func Mute(n *Node, d time.Duration) {
	for _, other := range n.Others() {
		n.Computer.Cut(other.Computer, d)
	}
}

// Isolate separates the node from the other members. Clients still reach it.
func Isolate(n *Node, d time.Duration) { Partition([]*Node{n}, d) }

// Partition separates some nodes from the other members.
func Partition(side []*Node, d time.Duration) {
	for _, n := range side {
		for _, other := range n.Others() {
			if !slices.Contains(side, other) {
				n.Computer.Cut(other.Computer, d)
				other.Computer.Cut(n.Computer, d)
			}
		}
	}
}

// Outgoing filters the connections that the node opens to other members.
func Outgoing(f simhost.Filter) Fault {
	return func(n *Node, d time.Duration) {
		for _, other := range n.Others() {
			Filter(n, other, f, d)
		}
	}
}

// Incoming filters the connections that other members open to the node.
func Incoming(f simhost.Filter) Fault {
	return func(n *Node, d time.Duration) {
		for _, other := range n.Others() {
			Filter(other, n, f, d)
		}
	}
}

// Filter filters the connections that one node opens to another.
func Filter(from, to *Node, f simhost.Filter, d time.Duration) {
	from.c.Setback() // it ends the open connections
	from.Computer.SetFilter(to.Computer, f)
	time.AfterFunc(d, func() { from.Computer.SetFilter(to.Computer, simhost.Accept) })
}

// FarAway gives the node's links a round trip, until the end of the run.
func FarAway(roundTrip time.Duration) Fault {
	return func(n *Node, _ time.Duration) {
		for _, other := range n.Others() {
			n.Computer.SetLatency(other.Computer, roundTrip/2)
			other.Computer.SetLatency(n.Computer, roundTrip/2)
		}
	}
}

// FewDescriptors leaves the node only some spare descriptors, and notes that in [Cluster].Shortages.
func FewDescriptors(spare int) Fault {
	return func(n *Node, d time.Duration) {
		c := n.c
		n.Computer.LimitDescriptors(spare, d)
		noticed := max(c.Unit, 2*time.Second) / 8 // a node looks this often whether a shortage has ended
		c.Shortages = append(c.Shortages, exchange.Shortage{Node: n.ID, From: c.Now(), Until: c.Now() + d + noticed})
	}
}

// Unmount leaves the node with an empty mount point.
func Unmount(n *Node, d time.Duration) {
	exchange := func() { n.c.Must(n.Computer.Exchange(DataDir, "/unmounted")) }
	n.ExpectDamage()
	exchange()
	time.AfterFunc(d, func() { n.c.Locked(exchange) })
}

// failDiskCalls lets calls to the disks fail once. If all did in one run, its nodes would hardly get beyond their starts. The
// seeds take three programs in turn, so 18 consecutive ones select each call stack once for each program.
func (c *Cluster) failDiskCalls() {
	const programs, share = 3, 6
	c.World.FailDiskCalls(simhost.NewFailOnce(share, c.Seed/programs), c.Duration, func(verb, name, where string) {
		c.failedCalls.Add(1)
		c.Logf("%s %s fails: %s", verb, name, where)
	})
}
