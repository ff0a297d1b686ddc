package simcluster

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/snapshot"
)

// A damage trial has a single fault: one file is damaged on each of one to three voters, which may be all of them. It ends
// like any other run, or with a node's refusal. A refusal must be justified by a comparison of the files before and after.

var logDir = path.Join(DataDir, metadata.LogDir)

// The keys of [Cluster].Counts for the outcomes of a trial.
const (
	trialHealed  = "checked: damage trial, every write on every node"
	trialRefused = "checked: damage trial, refused without an intact copy"
)

// trial is the state of a damage trial.
type trial struct {
	// hopeless is set if some record had no intact copy on any disk.
	hopeless bool
}

// damageTrial performs the fault of a trial, and gives the background checks time to find it.
func (c *Cluster) damageTrial() {
	r := c.Random.Fork()
	c.Sleep(c.Duration*2/3 - c.Now())
	nodes := slices.Clone(c.Nodes)
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	victims, stopsAll := nodes[:1+r.IntN(min(3, len(nodes)))], r.OneIn(3)
	for _, n := range nodes {
		how := Pick(r, "running", "running", "stopped", "stopped", "killed", "without power")
		if stopsAll && how == "running" {
			how = "stopped"
		} else if !stopsAll && !slices.Contains(victims, n) {
			continue
		}
		c.Logf("node %d is %s", n.ID, how)
		if slices.Contains(victims, n) {
			c.Counts["action: damage a node that is "+how]++
		}
		switch n.Held = how != "running"; how {
		case "stopped":
			c.Stop(n)
		case "killed":
			n.Process.Kill()
		case "without power":
			n.Computer.PowerOff(c.Unit / 10)
		}
	}
	before, after := map[*Node]map[string][]byte{}, map[*Node]map[string][]byte{}
	for _, n := range nodes {
		before[n] = files(n.Computer.Disk())
		if slices.Contains(victims, n) {
			c.damage(r, n, files(n.Computer.Disk()), flippedBit, zeroedSector, cutFile, missingFile)
		}
		after[n], n.Held = files(n.Computer.Disk()), false
	}
	c.Counts[fmt.Sprintf("action: damage %d of %d voters", len(victims), len(nodes))]++
	c.trial = &trial{hopeless: !hasIntactCopy(before, after)}
	c.Sleep(max(c.untilCalm(), 2*node.DefaultCheckEvery+c.Unit))
	c.Settle()
	c.restartAll()
}

// restartAll stops every node, and lets them start again. They then have only what is on their disks.
func (c *Cluster) restartAll() {
	for _, n := range c.Nodes {
		n.Held = true
		c.Stop(n)
	}
	for _, n := range c.Nodes {
		n.Held = false
	}
}

// hasIntactCopy reports whether some disk still has each record of the most up-to-date log, or a snapshot in its place. It
// takes a piece for intact if its bytes are unchanged, so it does not depend on the code under test.
func hasIntactCopy(before, after map[*Node]map[string][]byte) bool {
	type batch struct {
		base, end int64
		epoch     int32
	}
	var last batch
	var longest []batch
	intact, from := map[batch]bool{}, int64(0)
	for n, all := range before {
		var own []batch
		for _, name := range slices.Sorted(maps.Keys(all)) {
			was, is := all[name], after[n][name]
			if id, ok := snapshot.ParseFileName(name); ok {
				own = append(own, batch{id.End, id.End, id.Epoch})
				if bytes.Equal(was, is) {
					from = max(from, id.End)
				}
			}
			for it := log.NewBatches(was); strings.HasSuffix(name, ".log") && it.Next(); {
				b, end := it.Batch(), it.Pos()
				own = append(own, batch{b.Base, b.End, b.Epoch})
				if len(is) >= end && bytes.Equal(is[end-len(b.Bytes):end], b.Bytes) {
					intact[own[len(own)-1]] = true
				}
			}
		}
		for _, b := range own {
			if b.epoch > last.epoch || b.epoch == last.epoch && b.end > last.end {
				last, longest = b, own
			}
		}
	}
	for from < last.end {
		next := from
		for b := range intact {
			replaced := slices.ContainsFunc(longest, func(own batch) bool { return own.base == from && own.end > from && own != b })
			if b.base == from && !replaced {
				next = b.end
			}
		}
		if next == from {
			return false
		}
		from = next
	}
	return true
}

// refusedRightly ends a trial if a node has refused to start for lack of an intact copy, and reports whether it has.
func (c *Cluster) refusedRightly(err error) bool {
	if c.trial == nil || !c.trial.hopeless || !CausedBy(err, Equals(recovery.ErrNoCopy)) {
		return false
	}
	c.Counts[trialRefused]++
	c.Refused = true
	c.end()
	return true
}
