package simcluster

// This file checks that a node starts, joins or is repaired while one voter has a fault that the manual calls tolerated. The faults
// of a schedule end too soon for that: a node that only waits for the faulty voter would pass.

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
)

// The fault lasts for comebackUnits. The node must serve two units earlier.
const comebackUnits = servesUnits + 8

// comeback is one way in which a node comes back or in.
type comeback struct {
	name string
	// begin starts it, and returns the node that must then serve. other is a healthy member.
	begin func(r Random, other *Node) *Node
}

// comeBackBesideFault gives a voter a fault, and keeps that until another node has come back.
func (c *Cluster) comeBackBesideFault() {
	shared := c.Random
	defer func() { c.Random = shared }()
	c.Random = c.Source("comeback") // so the rest of the run draws what it would without this
	r := c.Random

	victim := Pick(r, c.VoterNodes()...)
	other := Pick(r, victim.Others()...)
	ofOneVoter := slices.DeleteFunc(c.lastingFaults(), func(f lastingFault) bool { return strings.HasPrefix(f.name, "all-") })
	fault, way := Pick(r, ofOneVoter...), Pick(r, c.comebacks(other)...)
	c.Logf("node %d gets the fault %s, beside a comeback: %s", victim.ID, fault.name, way.name)
	c.Counts["action: beside a fault, "+way.name]++

	began, lasts := c.Now(), comebackUnits*c.Unit
	c.Disturb(lasts)
	fault.inject(victim, lasts)
	c.Sleep(r.UpTo(c.Unit))
	before := files(other.Computer.Disk())
	n := way.begin(r, other)
	c.within(began+lasts-2*c.Unit, func() error {
		victim.Shunned = !victim.Shunned // see outlast
		return c.Probe(n)
	}, "node %d does not serve after its %s, while node %d has the fault %s", n.ID, way.name, victim.ID, fault.name)
	victim.Shunned = false
	c.checkIdentityKept(other, before)
	c.Counts["checked: comeback beside a fault"]++

	c.Sleep(began + lasts - c.Now())
	c.Settle()
	c.Disturb(0)
}

// comebacks returns the ways that are tolerated for a member, while another voter is faulty.
func (c *Cluster) comebacks(other *Node) []comeback {
	damaging := func(isHit func(name string) bool, kinds ...string) func(Random, *Node) *Node {
		return func(r Random, n *Node) *Node {
			c.hold(n, stopped)
			targets := files(n.Computer.Disk())
			maps.DeleteFunc(targets, func(name string, _ []byte) bool { return !isHit(name) })
			c.damage(r, n, targets, kinds...)
			n.Held = false
			return n
		}
	}
	all := []comeback{
		{"start", func(r Random, n *Node) *Node {
			c.hold(n, Pick(r, stopped, killed, withoutPower))
			n.Held = false
			return n
		}},
		{"discovery", func(Random, *Node) *Node { return c.Add(&Node{}) }},
		{"repair of a small file", damaging(hasSecondCopy, wholeFileKinds...)},
	}
	if !other.Voter || len(c.VoterNodes()) >= 5 { // the intact voters are still a majority
		all = append(all, comeback{"repair of a segment", damaging(isSegment, flippedBit, zeroedSector)})
	}
	return all
}

// hasSecondCopy reports whether docs/repair.md restores a file from another, or the other from it.
func hasSecondCopy(name string) bool {
	return slices.Contains([]string{metaprops.FileName, metaprops.CopyName, quorumstate.FileName, "replica-state", "incarnation"}, path.Base(name))
}

// checkIdentityKept requires that a start or a repair has left a node's identity as it was, or has restored exactly that.
func (c *Cluster) checkIdentityKept(n *Node, before map[string][]byte) {
	after := files(n.Computer.Disk())
	for _, file := range []string{metaprops.FileName, metaprops.CopyName} {
		name := path.Join(DataDir, file)
		if was, existed := before[name]; existed && !bytes.Equal(was, after[name]) {
			c.Failf("lost", "node %d has changed its good file %s from %q to %q", n.ID, name, was, after[name])
		}
	}
}
