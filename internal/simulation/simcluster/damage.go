package simcluster

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file damages a whole disk, and classifies that damage as docs/repair.md does. It compares the bytes before and after, so
// it does not depend on the code under test.

var logDir = path.Join(DataDir, metadata.LogDir)

// harm describes all the damage that a trial has done to a node.
type harm struct {
	// changed has the names of the damaged files, without their directories.
	changed map[string]bool
	// onlyRecords is set if only segments are damaged. knowsEnd is set if the node could note where its log ended.
	onlyRecords, knowsEnd bool
	isStaticVoter         bool
}

func (h *harm) hasLost(names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !h.changed[name] })
}

// needsOperator reports whether the node may have lost its identity, or as a static voter its vote.
func (h *harm) needsOperator() bool {
	lostIdentity := h.hasLost(metaprops.FileName, metaprops.CopyName) || h.hasLost("incarnation", "replica-state", metaprops.CopyName)
	return lostIdentity || h.isStaticVoter && h.hasLost(quorumstate.FileName, "replica-state")
}

// KeepsDamage reports whether a trial has damaged a node's meta.properties together with its copy, and no operator has rebuilt
// the node. It may still run on what is left of that file, or have restored it from memory.
func (c *Cluster) KeepsDamage(n *Node) bool {
	if c.trial == nil || c.trial.outcome == TrialRebuilt {
		return false
	}
	return c.trial.victims[n] != nil && c.trial.victims[n].hasLost(metaprops.FileName, metaprops.CopyName)
}

// HasIdentity reports whether a node's meta.properties is fit for the tools that read its directory.
func (c *Cluster) HasIdentity(n *Node) bool {
	if !c.KeepsDamage(n) {
		return true
	}
	name := path.Join(DataDir, metaprops.FileName)
	content, err := fs.ReadFile(n.Computer.Disk(), name)
	return err == nil && len(content) > 0 && bytes.Equal(content, c.trial.before[n][name])
}

// damageDisk damages one file, several files or the whole log directory. It ends the trial if that is not tolerated.
func (c *Cluster) damageDisk(r Random, n *Node, how stopping, onlyRecords bool) {
	disk := n.Computer.Disk()
	before := files(disk)
	defer n.noteLostLogStart(before)
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(name string) bool { return len(before[name]) == 0 })
	pattern := Pick(r, "one file", "both copies of the vote", "some files", "many files", "all segments",
		"the files being written", "the log directory")
	if onlyRecords {
		pattern = "one segment"
	}
	c.Counts["action: damage "+pattern]++
	switch pattern {
	case "one file":
		c.damage(r, n, before, flippedBit, zeroedSector, cutFile, missingFile)
	case "one segment":
		segments := maps.Clone(before)
		maps.DeleteFunc(segments, func(name string, _ []byte) bool { return !isSegment(name) })
		c.damage(r, n, segments, flippedBit, zeroedSector)
	case "the log directory":
		c.Logf("damage on node %d: %s is deleted", n.ID, logDir)
		c.Must(fs.RemoveAll(disk, logDir))
		c.Must(disk.SyncDir(DataDir))
		n.damaged, n.everDamaged = true, true
		if !slices.ContainsFunc(names, isSegment) { // an empty log loses only its zero checkpoint, which the node does not miss
			c.DeletedSnapshot = true
		}
	default:
		kinds := Pick(r, []string{zeroedFile}, []string{missingFile}, []string{emptiedFile}, wholeFileKinds)
		for _, name := range names {
			if isHit(r, pattern, name, names) {
				c.damageFile(r, n, name, before[name], Pick(r, kinds...))
			}
		}
	}
	c.classify(n, how, before, files(disk))
}

var wholeFileKinds = []string{zeroedFile, missingFile, emptiedFile, cutFile}

// isHit draws whether a pattern of damage includes a file.
func isHit(r Random, pattern, name string, sorted []string) bool {
	switch pattern {
	case "some files":
		return r.OneIn(5)
	case "many files":
		return r.OneIn(2)
	case "all segments":
		return isSegment(name)
	case "both copies of the vote":
		return path.Base(name) == quorumstate.FileName || path.Base(name) == "replica-state"
	}
	isLastSegment := isSegment(name) && !slices.ContainsFunc(sorted, func(other string) bool { return isSegment(other) && other > name })
	return isLastSegment || path.Base(name) == log.PointFile || path.Base(name) == "committed"
}

// classify adds the difference between two states of a disk to its node's harm.
func (c *Cluster) classify(n *Node, how stopping, before, after map[string][]byte) {
	h := c.trial.victims[n]
	if h == nil {
		h = &harm{changed: map[string]bool{}, onlyRecords: true, knowsEnd: true, isStaticVoter: n.Voter && !c.program.Dynamic()}
		c.trial.victims[n] = h
	}
	h.knowsEnd = h.knowsEnd && (how == running || how == stopped)
	keepsEvidence := false
	for name, content := range before {
		now, exists := after[name]
		if !exists || !bytes.Equal(now, content) {
			h.changed[path.Base(name)], h.onlyRecords = true, h.onlyRecords && isSegment(name)
		}
		fromFormat := path.Base(name) == metaprops.FileName || strings.HasSuffix(name, ".checkpoint") || strings.HasPrefix(path.Base(name), ".")
		keepsEvidence = keepsEvidence || exists && !fromFormat
	}
	for _, name := range []string{metaprops.CopyName, "replica-state"} { // an interrupted start may not have written them
		if _, exists := before[path.Join(DataDir, name)]; !exists {
			h.changed[name] = true
		}
	}
	switch {
	case !keepsEvidence:
		c.EndTrial(trialNotTolerated + "the directory is as if just formatted")
	case how != running && looksTorn(before, after):
		c.EndTrial(trialNotTolerated + "records above the recovery point vanish like a torn write")
	}
}

// looksTorn reports whether damage has hit batches above an intact recovery point and the log start, but not the last one below
// that point. That one does not count in a segment that a node does not read.
func looksTorn(before, after map[string][]byte) bool {
	point, hasPoint := intactMark(before, after, log.PointFile, "%d")
	if !hasPoint {
		return false
	}
	start, _ := intactMark(before, after, logStartFile, "start %d")
	firstRead := firstSegmentRead(after, start)
	hitsAbove := false
	for name, was := range before {
		for it := log.NewBatches(was); isSegment(name) && it.Next(); {
			b := it.Batch()
			isUnread := name < firstRead && b.End <= start
			switch hit := !isIntact(b, it.Pos(), after[name]); {
			case hit && b.End == point && !isUnread:
				return false
			case hit && b.End > max(point, start):
				hitsAbove = true
			}
		}
	}
	return hitsAbove
}

// intactMark returns the offset in a small file of the log, unless that is missing or damaged.
func intactMark(before, after map[string][]byte, file, format string) (offset int64, ok bool) {
	name := path.Join(logDir, file)
	if !bytes.Equal(before[name], after[name]) {
		return 0, false
	}
	_, err := fmt.Sscanf(string(after[name]), format, &offset)
	return offset, err == nil
}

// firstSegmentRead returns the last segment of a disk that begins at or below the log start, or "" if there is none.
func firstSegmentRead(disk map[string][]byte, start int64) (first string) {
	atStart := path.Join(logDir, fmt.Sprintf("%020d.log", start))
	for name := range disk {
		if isSegment(name) && path.Dir(name) == logDir && name <= atStart {
			first = max(first, name)
		}
	}
	return first
}

// isIntact reports whether a segment still has a batch that ends at a position.
func isIntact(b log.Batch, end int, segment []byte) bool {
	return len(segment) >= end && bytes.Equal(segment[end-len(b.Bytes):end], b.Bytes)
}

// hasFloor reports whether a node's quorum-state has a floor.
func hasFloor(n *Node) bool {
	content, _ := fs.ReadFile(n.Computer.Disk(), path.Join(logDir, quorumstate.FileName))
	election, _, err := quorumstate.Decode(content)
	return err == nil && election.Floor != quorumstate.Floor{}
}

// hasIntactCopy reports whether some disk still has each record of the most up-to-date log, or a snapshot in its place.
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
				if isIntact(b, end, is) {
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
