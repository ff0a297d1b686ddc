package simcluster

// This file has the random faults of old and overloaded machines, and the step that damages a file.

import (
	"bytes"
	"fmt"
	"path"
	"time"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// ageing returns the faults of old and overloaded machines.
func (c *Cluster) ageing() []Action {
	if !c.Hostile {
		return nil
	}
	hasCopies := func(n *Node) bool { return !n.Voter || len(c.VoterNodes()) >= 3 }
	return []Action{
		c.Drawn("hung-disk", Inject(simhost.HungDisk)),
		{Name: "small-disk", Do: func(r Random, n *Node) {
			n.Computer.LimitSpace(r.Int64N(Pick[int64](r, 1<<10, 16<<10, 1<<20)), c.Outage(r))
		}},
		{Name: "few-descriptors", Do: func(r Random, n *Node) { FewDescriptors(r.IntN(6)-2)(n, c.Outage(r)) }},
		{Name: "clock-jump", Allowed: func(*Node) bool { return simhost.Exact }, Do: func(r Random, n *Node) {
			// The simulation's certificates are valid from an hour before the start, and for a day.
			n.Computer.SetClock(Pick(r, -r.UpTo(10*c.Unit), r.UpTo(10*c.Unit), -r.UpTo(time.Hour/2), r.UpTo(12*time.Hour)), c.Outage(r))
		}},
		{Name: "rot", Step: true, Allowed: hasCopies, Do: c.rot},
		{Name: "lose-vote", Step: true, Allowed: hasCopies, Do: c.loseVote},
	}
}

// rot damages a file in one of the ways that docs/repair.md tolerates. It is a step, so that the operator does not remove
// the intact copies or take a backup before the repair. All other faults continue.
func (c *Cluster) rot(r Random, n *Node) {
	c.Settle()
	n.Held = n.serves.IsZero() || r.OneIn(2)
	if n.Held { // damage during a start may end that process
		if r.OneIn(2) {
			c.Stop(n)
		} else {
			n.Computer.PowerOff(0)
		}
	}
	c.damage(r, n, c.settledFiles(n), flippedBit, zeroedSector, cutFile, missingFile, badSector, lostWrite, misdirectedWrite)
	c.awaitRepair(n)
}

// settledFiles returns a node's files, with the segments cut at the recovery point. After a crash, later damage looks like
// a torn write.
func (c *Cluster) settledFiles(n *Node) map[string][]byte {
	all, pointFile := files(n.Computer.Disk()), path.Join(logDir, "recovery-point")
	var point int64
	if _, err := fmt.Sscanf(string(all[pointFile]), "%d", &point); err == nil {
		c.overwrite(n, pointFile, 0, all[pointFile]) // its flush may be pending
	}
	for name, content := range all {
		if isSegment(name) {
			end := 0
			for it := log.NewBatches(content); it.Next() && it.Batch().End <= point; {
				end = it.Pos()
			}
			all[name] = content[:end]
		}
	}
	return all
}

// loseVote makes a node elect or follow another leader, and then undoes its writes of quorum-state. The second copy stays.
func (c *Cluster) loseVote(_ Random, n *Node) {
	name := path.Join(logDir, "quorum-state")
	c.Settle()
	before, err := fs.ReadFile(n.Computer.Disk(), name)
	if leader := c.Node(c.program.Leader()); leader != nil {
		c.Stop(leader)
	}
	c.Await(n)
	n.Held = true
	n.Computer.PowerOff(0)
	if now, _ := fs.ReadFile(n.Computer.Disk(), name); err == nil && !bytes.Equal(before, now) {
		c.Must(fs.WriteFile(n.Computer.Disk(), name, before))
		c.Counts["action: damage, lost write of quorum-state"]++
		n.damaged, n.everDamaged = true, true
	}
	c.awaitRepair(n)
}

// awaitRepair gives a running node the time of a background check, and then restarts it. It must then make progress with
// what is on its disk.
func (c *Cluster) awaitRepair(n *Node) {
	if !n.Held {
		c.Sleep(node.DefaultCheckEvery + c.Unit)
		c.Await(n)
		c.Stop(n)
	}
	n.Held = false
	c.Await(n)
	n.damaged = false
}
