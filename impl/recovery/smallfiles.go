package recovery

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file is the first stage of Heal. It restores small files from their second copies, without touching the log.

func (d directory) hasPropertiesCopy() bool { return fs.Exists(d.fsys, d.join(metaprops.CopyName)) }

// The repair of an earlier release wrote a new log directory, and exchanged the two.

// exchanging reports whether such an exchange was interrupted.
func (d directory) exchanging() bool {
	text, _ := fs.ReadFile(d.fsys, d.join(metaprops.FileName))
	_, rest, _ := strings.Cut(string(text), swapMark)
	return strings.HasPrefix(rest, staged+" "+copies.KeptDir+"\n") || d.betweenRenames()
}

// betweenRenames reports whether the damaged log has moved away, and the new one is not yet in its place.
func (d directory) betweenRenames() bool {
	names, _ := d.fsys.List(d.path)
	return !slices.Contains(names, metadata.LogDir) && slices.Contains(names, staged) && slices.Contains(names, copies.KeptDir)
}

// endExchange completes an interrupted exchange if the log has moved, and otherwise undoes it: the log may be on a mount.
func (d directory) endExchange() error {
	if !d.exchanging() {
		return nil
	}
	if d.betweenRenames() {
		if err := d.fsys.Rename(d.join(staged), d.join(metadata.LogDir)); err != nil {
			return err
		}
	} else if err := fs.RemoveAll(d.fsys, d.join(staged)); err != nil {
		return err
	}
	_, err := d.resume(true) // it only removes the mark now
	return err
}

// restoreSmallFiles restores the node's identity and its election state, and completes the configuration. It reports
// whether the directory is this node's to repair.
func (h *healer) restoreSmallFiles(ctx context.Context) (usable bool, err error) {
	d := h.dir
	if err := d.endExchange(); err != nil {
		return false, err
	}
	restored, err := metaprops.Restore(d.fsys, d.path, func(id string) bool { return h.peerHasCluster(ctx, id) })
	if err != nil {
		return false, err
	}
	h.noteRestored(restored, metaprops.FileName)
	if refusesConfiguration(h.cfg) {
		return false, nil
	}
	if h.cfg.Properties != "" {
		meta, err := metaprops.Read(d.fsys, d.path)
		if err == nil && meta.ClusterID == "" && h.ClusterID != nil {
			meta.ClusterID = h.ClusterID()
		}
		if err != nil || meta.ClusterID == "" {
			return false, nil // the node refuses to start, or deletes its log
		}
		h.cfg.ClusterID, h.cfg.Directory = meta.ClusterID, core.DirectoryID(meta.Directory)
	}
	if h.last, err = lastrun.Read(d.fsys, d.path); err != nil || !h.last.HasRun() {
		return false, err
	}
	if usable, err := h.restoreIncarnation(); !usable || err != nil {
		return false, err
	}
	if err := h.restoreElection(); err != nil {
		return false, err
	}
	return !refusesConfiguration(h.cfg), h.dropDamagedCommitted()
}

func (h *healer) noteRestored(restored bool, name ...string) {
	if !restored {
		return
	}
	h.log.Warn("restored a damaged file", "file", h.dir.join(name...))
	if h.Restored != nil {
		h.Restored(h.dir.join(name...))
	}
}

// peerHasCluster reports whether any peer belongs to a cluster.
func (h *healer) peerHasCluster(ctx context.Context, id string) bool {
	var found atomic.Bool
	var asking sync.WaitGroup
	for _, addr := range h.addresses {
		asking.Go(func() {
			conn, err := node.DialPeer(ctx, h.cfg, addr)
			if err != nil {
				return
			}
			defer conn.Close()
			const controllers = 2
			answer, err := conn.Ask(&kmsg.DescribeClusterRequest{EndpointType: controllers})
			if err == nil && answer.(*kmsg.DescribeClusterResponse).ClusterID == id {
				found.Store(true)
			}
		})
	}
	asking.Wait()
	return found.Load()
}

// restoreIncarnation restores the number of the last incarnation. It returns false for a directory that the node refuses as a
// partial copy.
func (h *healer) restoreIncarnation() (usable bool, err error) {
	last, d := h.last, h.dir
	if last.FileIncarnation == last.Incarnation {
		return true, nil
	}
	isWholeDirectory := d.hasPropertiesCopy() || last.Incarnation > 0 && fs.Exists(d.fsys, d.join(smallfile.StateFile))
	if !isWholeDirectory {
		// Only a log that nothing but Kafka has used has no incarnation.
		return !fs.Exists(d.fsys, d.join(incarnationFile)) && !fs.Exists(d.fsys, d.join(metadata.LogDir, log.PointFile)), nil
	}
	last.Incarnation = max(last.Incarnation, 1) // the numbers only tell processes apart, so any will do if both copies are lost
	h.noteRestored(true, incarnationFile)
	return true, smallfile.Replace(d.fsys, d.join(incarnationFile), smallfile.Number(int64(last.Incarnation)))
}

// restoreElection writes quorum-state again from its second copy, if it differs.
func (h *healer) restoreElection() error {
	last := h.last
	if last.Election == nil || bytes.Equal(last.Election, last.File) {
		return nil
	}
	if err := fs.MkdirAll(h.dir.fsys, h.dir.join(metadata.LogDir)); err != nil {
		return err
	}
	h.noteRestored(true, metadata.LogDir, quorumstate.FileName)
	return smallfile.Replace(h.dir.fsys, last.ElectionFile(), last.Election)
}

// dropDamagedCommitted deletes the file committed if it is damaged. Its offset cannot be derived from the
// log; the node learns it from the leader.
func (h *healer) dropDamagedCommitted() error {
	name := h.dir.join(metadata.LogDir, driver.CommittedFile)
	_, _, err := smallfile.ReadNumber(h.dir.fsys, name)
	if !errors.Is(err, smallfile.ErrDamaged) {
		return nil
	}
	h.log.Warn("deleting a damaged file", "error", err)
	return h.dir.fsys.Remove(name)
}
