package simcluster

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// A repair must take the leader's state if it cannot tell that its own machine has the results since the start of the log.
// This file decides from the damaged bytes alone when that is so, and so a repair cannot excuse itself.

const logStartFile = "log-start"

// HasLostLogStart reports whether a trial has damaged what shows where the node's log starts.
func (n *Node) HasLostLogStart() bool { return n.hasLostLogStart }

// noteLostLogStart compares a node's files with those before some damage.
func (n *Node) noteLostLogStart(before map[string][]byte) {
	n.hasLostLogStart = n.hasLostLogStart || losesLogStart(before, files(n.Computer.Disk()))
}

// losesLogStart reports whether damage has hit a checkpoint or, in a log without a snapshot, the evidence that it never had one.
// That is its first batch and its marks: without them, a snapshot may have been lost too.
func losesLogStart(before, after map[string][]byte) bool {
	marks := []string{log.PointFile, logStartFile}
	var hasSnapshot, hitsEvidence bool
	for name, was := range before {
		id, isSnapshot := snapshot.ParseFileName(name)
		hasSnapshot = hasSnapshot || isSnapshot && id.End > 0
		switch {
		case bytes.Equal(was, after[name]):
		case strings.HasSuffix(name, ".checkpoint"):
			return true
		case slices.Contains(marks, path.Base(name)), isSegment(name) && losesFirstBatch(was, after[name]):
			hitsEvidence = true
		}
	}
	return hitsEvidence && !hasSnapshot
}

// losesFirstBatch reports whether a segment had the batch at offset 0, and no longer has it.
func losesFirstBatch(was, is []byte) bool {
	batches := log.NewBatches(was)
	return batches.Next() && batches.Batch().Base == 0 && !isIntact(batches.Batch(), batches.Pos(), is)
}
