package kafkatest

// This file has the faults of a node's disk.

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/kafka/records"
)

func (c *cluster) directory(n *node) string {
	return filepath.Join(c.lab.Dir, fmt.Sprintf("%d-%d", n.Node, n.Disk), "__cluster_metadata-0")
}

// wipe stops a node, and gives it an empty disk with a new directory id. A static voter keeps its disk, since losing
// it is known to be unsafe.
func (c *cluster) wipe(n *node) {
	if c.script.Setup.get("dynamic") == 0 && int(n.Node) <= c.script.Setup.get("voters") || !c.judge.MayReplaceDisk() {
		return
	}
	c.kill(n)
	n.Disk++
	n.wipedEpoch, n.state = max(n.wipedEpoch, n.state.Epoch), peer.State{}
	c.judge.ReplaceDisk(n.Key)
}

// powerOff stops a node, which loses what it has not flushed.
func (c *cluster) powerOff(n *node) {
	if n.up() {
		n.failsFlush = true
		c.call(n, &peer.Call{Op: peer.Kill, Count: 1}, nil)
	}
}

// loseUnflushed cuts a stopped node's log at a random batch at or after its flushed end, and returns the new end.
func (c *cluster) loseUnflushed(n *node) int64 {
	end := n.state.LogEnd
	flushed := max(c.judge.Flushed(n.Node), n.state.LogStart)
	if flushed >= end || c.judge.Stopped() && c.judge.Damage() == "" {
		return end
	}
	random := random(c.script.Setup, 2<<40|uint64(n.starts)<<8|uint64(n.Node))
	from := flushed + random.Int64N(end-flushed)*random.Int64N(2)
	files, err := os.ReadDir(c.directory(n)) // sorted, so segments are in order
	c.fail(err)
	lost := false
	for _, file := range files {
		name := filepath.Join(c.directory(n), file.Name())
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		if lost {
			c.fail(os.Remove(name))
			continue
		}
		segment, err := os.ReadFile(name)
		c.fail(err)
		for rest := segment; len(rest) > 0 && !lost && c.err == nil; {
			batch, next, err := records.CutBatch(rest)
			c.fail(err)
			lost = batch.End() > from
			if lost {
				end = batch.Base
				const torn = 20 // bytes of the first lost batch that reached the disk
				c.fail(os.Truncate(name, int64(len(segment)-len(rest))+torn*random.Int64N(2)))
			}
			rest = next
		}
	}
	return end
}

// checkRecoveries reports the crashes during a call after which a node's storage would have broken a promise.
func (c *cluster) checkRecoveries(n *node, recoveries []peer.Breach) {
	if c.judge.Damage() != "" {
		return // the log may already be inconsistent
	}
	c.outcome.Crashes += int64(len(recoveries))
	for _, r := range recoveries {
		if r.Kind != "" {
			f := Finding{Kind: r.Kind, Text: fmt.Sprintf("node %v %s", n.Key, r.Text)}
			c.found((&symptom{cluster: c, node: n, breach: r.Kind}).explain(f, func(b *Bug) func(*symptom) bool { return b.recovers }))
		}
	}
}

// writtenBatch is a batch that some leader wrote.
type writtenBatch struct {
	base, end int64
	epoch     int32
	bytes     int
}

func (c *cluster) noteBatches(raw []byte) {
	for b, rest, err := records.CutBatch(raw); err == nil; b, rest, err = records.CutBatch(raw) {
		c.batches, raw = append(c.batches, writtenBatch{b.Base, b.End(), b.Epoch, len(raw) - len(rest)}), rest
	}
}

// snapshotInside asks a node for a snapshot that ends inside its last batch, which it must refuse.
func (c *cluster) snapshotInside(n *node) {
	s := &n.state
	i := slices.IndexFunc(c.batches, func(b writtenBatch) bool { return b.end == s.LogEnd && b.epoch == s.LastEpoch && b.end-b.base > 1 })
	if i < 0 || s.Applied < s.LogEnd || s.Snapshot.End >= s.LogEnd {
		return
	}
	end := s.LogEnd - 1
	c.command(n, peer.Call{Op: peer.TrySnapshot, Value: end, Count: s.LastEpoch})
	if s.Snapshot.End == end {
		f := Finding{Kind: "snapshot inside a batch", Text: fmt.Sprintf("node %v writes a snapshot that ends at offset %d, inside a batch; a replica that installs it cannot fetch the rest", n.Key, end)}
		f = (&symptom{cluster: c, node: n}).explain(f, func(b *Bug) func(*symptom) bool { return b.splitsBatch })
		c.found(f)
		c.judge.Stop(f.Kind)
	}
}
