package simcluster

// This file damages the files of a node in the ways that a disk or an operator can.

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// These are the kinds of damage to a file.
const (
	flippedBit   = "flipped bit"
	zeroedSector = "zeroed sector"
	cutFile      = "cut"
	zeroedFile   = "zeroed file"
	emptiedFile  = "emptied file"
	missingFile  = "missing file"
	badSector    = "unreadable sector"
	// A batch of a segment was never written, or another batch was written in its place.
	lostWrite        = "lost write"
	misdirectedWrite = "misdirected write"
)

// files returns the contents of a node's files, by path.
func files(disk fs.FS) map[string][]byte {
	all := map[string][]byte{}
	for _, dir := range []string{DataDir, logDir} {
		names, _ := disk.List(dir)
		for _, name := range names {
			if content, err := fs.ReadFile(disk, path.Join(dir, name)); err == nil { // otherwise it is a directory
				all[path.Join(dir, name)] = content
			}
		}
	}
	return all
}

func isSegment(name string) bool { return strings.HasSuffix(name, ".log") }

func isTemporary(name string) bool { return path.Ext(name) == ".tmp" || path.Ext(name) == ".part" }

func isSmallFile(name string) bool {
	return !isSegment(name) && !strings.HasSuffix(name, ".checkpoint")
}

// damage does one kind of damage to a node. targets has the beginnings of the files that may be hit. Half of the time, the
// file is a segment or a snapshot.
func (c *Cluster) damage(r Random, n *Node, targets map[string][]byte, kinds ...string) {
	kind := Pick(r, kinds...)
	ofBatch := kind == lostWrite || kind == misdirectedWrite
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(targets)), func(name string) bool {
		// Deleting a file before its rename is a failed write, which failing-disk covers.
		failsWrite := kind == missingFile && !n.Held && isTemporary(name)
		return len(targets[name]) == 0 || ofBatch && !isSegment(name) || failsWrite
	})
	if data := slices.DeleteFunc(slices.Clone(names), isSmallFile); len(data) > 0 && r.OneIn(2) {
		names = data
	}
	if len(names) == 0 {
		return
	}
	name := Pick(r, names...)
	c.damageFile(r, n, name, targets[name], kind)
}

// damageFile does one kind of damage to a file that begins with some content.
func (c *Cluster) damageFile(r Random, n *Node, name string, content []byte, kind string) {
	disk := n.Computer.Disk()
	at := r.IntN(len(content))
	sector := at - at%fs.SectorSize
	n.damaged, n.everDamaged = true, true
	switch kind {
	case flippedBit:
		c.overwrite(n, name, at, []byte{content[at] ^ 1<<r.IntN(8)})
	case zeroedSector:
		c.overwrite(n, name, sector, make([]byte, min(fs.SectorSize, len(content)-sector)))
	case badSector:
		spoiled, err := n.Computer.SpoilSector(name, int64(at))
		c.Must(err)
		if !spoiled {
			return
		}
	case lostWrite, misdirectedWrite:
		batches, starts := batchesOf(content)
		i := r.IntN(len(batches))
		written := make([]byte, len(batches[i]))
		if kind == misdirectedWrite {
			copy(written, Pick(r, batches...))
		}
		at = starts[i]
		c.overwrite(n, name, at, written)
	case cutFile:
		c.edit(n, name, func(f fs.File) error { return f.Truncate(int64(at)) })
	case zeroedFile:
		c.overwrite(n, name, 0, make([]byte, len(content)))
	case emptiedFile:
		c.edit(n, name, func(f fs.File) error { return f.Truncate(0) })
	case missingFile:
		c.Must(disk.Remove(name))
		c.Must(disk.SyncDir(path.Dir(name)))
		// A running node misses the snapshots that its replica holds, but a fault may end it before it looks.
		_, isSnapshot := snapshot.ParseFileName(name)
		c.DeletedSnapshot = c.DeletedSnapshot || isSnapshot || path.Base(name) == "log-start"
	}
	c.Logf("damage on node %d: %s, %s, at byte %d of %d", n.ID, name, kind, at, len(content))
	c.Counts["action: damage, "+kind]++
}

// DropUnreadSegments deletes the segments below the log start, if the node's files were ever damaged. A node no longer
// reads those, so it does not notice their damage. Call it only after the run.
func (n *Node) DropUnreadSegments() error {
	if !n.everDamaged {
		return nil
	}
	disk := n.Computer.Disk()
	marks, _ := log.ReadMarks(disk, logDir) // without a log start, every segment stays
	names, _ := disk.List(logDir)
	segments := slices.DeleteFunc(names, func(name string) bool { return !isSegment(name) })
	first := fmt.Sprintf("%020d.log", max(marks.Start, 0))
	for ; len(segments) > 1 && segments[1] <= first; segments = segments[1:] {
		if err := disk.Remove(path.Join(logDir, segments[0])); err != nil {
			return err
		}
	}
	return nil
}

// batchesOf returns the batches of a segment, and their positions.
func batchesOf(segment []byte) (batches [][]byte, starts []int) {
	for it := log.NewBatches(segment); it.Next(); {
		b := it.Batch().Bytes
		batches, starts = append(batches, b), append(starts, it.Pos()-len(b))
	}
	return batches, starts
}

func (c *Cluster) overwrite(n *Node, name string, at int, b []byte) {
	c.edit(n, name, func(f fs.File) error {
		_, err := f.WriteAt(bytes.Clone(b), int64(at))
		return err
	})
}

// edit changes a file durably and in place, so that a process which has it open sees the change.
func (c *Cluster) edit(n *Node, name string, change func(fs.File) error) {
	f, err := n.Computer.Disk().Open(name)
	c.Must(err)
	if err == nil {
		defer f.Close()
		c.Must(change(f))
		c.Must(f.Sync())
	}
}
