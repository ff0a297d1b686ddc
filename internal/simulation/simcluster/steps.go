package simcluster

import (
	"fmt"
	"slices"
	"time"
)

// The operator follows the manual, and finishes each change of the members before the next. Faults continue meanwhile.

// steps returns the operator's steps that apply to every program.
func (c *Cluster) steps() []Action {
	dynamic := func(*Node) bool { return c.program.Dynamic() }
	hasRoom := func(*Node) bool { return len(c.Nodes) < c.Voters+2 }
	removable := func(n *Node) bool { return !n.Voter || dynamic(n) && len(c.VoterNodes()) > 1 }
	both := func(a, b func(*Node) bool) func(*Node) bool {
		return func(n *Node) bool { return a(n) && b(n) }
	}
	return []Action{
		{Name: "restart", Step: true, Do: func(_ Random, n *Node) { c.Stop(n) }},
		{Name: "add-observer", Step: true, Allowed: hasRoom, Do: func(Random, *Node) { c.Add(&Node{}) }},
		{Name: "add-voter", Step: true, Allowed: both(hasRoom, dynamic), Do: func(Random, *Node) {
			c.Await(c.Add(&Node{Voter: true}))
		}},
		{Name: "demote", Step: true, Allowed: removable, Do: func(_ Random, n *Node) { c.Demote(n) }},
		{Name: "remove", Step: true, Allowed: removable, Do: func(r Random, n *Node) {
			c.Demote(n)
			c.Retire(r, n)
		}},
		{Name: "replace", Step: true, Allowed: removable, Do: c.replace},
		{Name: "wipe", Step: true, Allowed: both(removable, c.survivesLossOf), Do: c.wipe},
		{Name: "new-ip", Step: true, Do: func(r Random, n *Node) { c.move(n, n.Name, c.Outage(r)/2) }},
		{Name: "move", Step: true, Allowed: dynamic, Do: func(r Random, n *Node) {
			c.move(n, c.newName(), c.Outage(r)/2)
			c.Await(n)
		}},
	}
}

// Demote removes a node from the voters. It keeps running as an observer.
func (c *Cluster) Demote(n *Node) {
	if n.Voter {
		n.Voter = false
		c.Until(fmt.Sprint("remove node ", n.ID), func() error { return c.program.Demote(n) })
		c.Logf("node %d is removed", n.ID)
	}
}

// replace removes a node, and then adds an empty one with its id.
func (c *Cluster) replace(r Random, n *Node) {
	successor := &Node{ID: n.ID, Voter: n.Voter, Name: Pick(r, n.Name, "")}
	c.Demote(n)
	c.Retire(r, n)
	c.Await(c.Add(successor))
}

// survivesLossOf reports whether the other voters are a majority, and all know the current voter set.
func (c *Cluster) survivesLossOf(n *Node) bool {
	if !n.Voter {
		return true
	}
	voters := c.VoterNodes()
	return len(voters) >= 3 && !slices.ContainsFunc(voters, func(v *Node) bool { return c.Probe(v) != nil })
}

// wipe replaces a node's disk without warning. [Program.Promote] removes the old voter.
func (c *Cluster) wipe(r Random, n *Node) {
	c.Retire(r, n)
	c.Await(c.Add(&Node{ID: n.ID, Voter: n.Voter, Replaces: n.Voter, Name: n.Name}))
}

// move restarts a node at a new IP address, which its name gets after a delay.
func (c *Cluster) move(n *Node, name string, delay time.Duration) {
	n.Held = true
	c.Stop(n)
	n.Computer.Move(name, delay)
	n.Name, n.Held = name, false
}
