package recovery

import (
	"bytes"
	"context"
	"encoding/json"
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
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
)

// This file is the first stage of Heal. It restores small files from their second copies, without touching the log.

func (d directory) hasPropertiesCopy() bool { return fs.Exists(d.fsys, d.join(metaprops.CopyName)) }

// exchanging reports whether Heal was interrupted while it exchanged the log directories.
func (d directory) exchanging() bool {
	text, _ := fs.ReadFile(d.fsys, d.join(metaprops.FileName))
	_, rest, _ := strings.Cut(string(text), swapMark)
	return strings.HasPrefix(rest, staged+" "+copies.KeptDir+"\n") || d.betweenRenames()
}

// betweenRenames reports whether Heal has moved the damaged log away, and not yet the new one into its place.
func (d directory) betweenRenames() bool {
	names, _ := d.fsys.List(d.path)
	return !slices.Contains(names, metadata.LogDir) && slices.Contains(names, staged) && slices.Contains(names, copies.KeptDir)
}

// finishExchange completes an interrupted exchange, even if its mark in meta.properties is damaged.
func (d directory) finishExchange() error {
	if !d.exchanging() {
		return nil
	}
	if d.betweenRenames() {
		if err := d.fsys.Rename(d.join(staged), d.join(metadata.LogDir)); err != nil {
			return err
		}
	}
	_, err := d.resume(true)
	return err
}

// restoreSmallFiles restores the node's identity and its election state, and completes the configuration. It reports
// whether the directory is this node's to repair.
func (h *healer) restoreSmallFiles(ctx context.Context) (usable bool, err error) {
	d := h.dir
	if err := d.finishExchange(); err != nil {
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
	state, err := smallfile.ReadState(d.fsys, d.join(metadata.LogDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, smallfile.ErrDamaged) {
		return false, err
	}
	if usable, err := h.restoreIncarnation(state); !usable || err != nil {
		return false, err
	}
	h.marks, _ = log.ReadMarks(d.fsys, d.join(metadata.LogDir)) // inspect reports any error
	if state != nil && state.Incarnation == h.incarnation && !h.marks.Foreign {
		if err := h.restoreElection(state); err != nil {
			return false, err
		}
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

// restoreIncarnation reads the node's last incarnation, and restores its file from the state, which may be nil. It
// returns false for a directory that the node refuses as a partial copy.
func (h *healer) restoreIncarnation(state *smallfile.State) (usable bool, err error) {
	d := h.dir
	last, _, err := smallfile.ReadNumber(d.fsys, d.join(incarnationFile))
	missing, damaged := errors.Is(err, fs.ErrNotExist), errors.Is(err, smallfile.ErrDamaged)
	switch {
	case err != nil && !missing && !damaged:
		return false, err
	case missing && h.cfg.Properties != "" && !d.hasPropertiesCopy() || err != nil && state == nil:
		// Only a log that nothing but Kafka has used has no incarnation.
		return missing && !fs.Exists(d.fsys, d.join(metadata.LogDir, log.PointFile)), nil
	case state == nil || err == nil && last >= int64(state.Incarnation):
		h.incarnation = int32(last)
		return true, nil
	}
	h.incarnation = state.Incarnation
	h.noteRestored(true, incarnationFile)
	return true, smallfile.Replace(d.fsys, d.join(incarnationFile), smallfile.Number(int64(state.Incarnation)))
}

// restoreElection compares quorum-state with its current second copy, and learns from that how the node stopped.
func (h *healer) restoreElection(state *smallfile.State) error {
	name := h.dir.join(metadata.LogDir, quorumstate.FileName)
	file, err := smallfile.ReadIfIntact(h.dir.fsys, name)
	if err != nil {
		return err
	}
	content, current := settleElection(file, state)
	if current {
		h.stopped, h.crashed = state.Stopped, state.Stopped == nil
	}
	if bytes.Equal(content, file) {
		return nil
	}
	h.noteRestored(true, metadata.LogDir, quorumstate.FileName)
	return smallfile.Replace(h.dir.fsys, name, content)
}

// settleElection returns the content that quorum-state should have, which never allows a second vote in an epoch. It also
// reports whether the second copy is the latest that was written.
func settleElection(file []byte, state *smallfile.State) (content []byte, current bool) {
	second, version, _ := quorumstate.Decode(state.Election)
	first, _, invalid := quorumstate.Decode(file)
	flipped := smallfile.OneBitApart(file, state.Election)
	switch {
	case invalid != nil || precedes(first, second):
		return state.Election, true
	case !flipped: // the files agree, or another program has written the file
		return file, first == second
	case first == second || state.Stopped != nil && state.Stopped.Offset > 0:
		return state.Election, true
	}
	// Either a bit has flipped, or the disk has lost the last write of the copy. A later epoch is safe in both cases.
	var voters struct{ CurrentVoters []struct{ VoterID int32 } }
	json.Unmarshal(state.Election, &voters)
	var ids []int32
	for _, v := range voters.CurrentVoters {
		ids = append(ids, v.VoterID)
	}
	content, err := quorumstate.Encode(noVote(max(first.Epoch, second.Epoch)+1), version, ids)
	if err != nil { // no epoch is left
		return state.Election, true
	}
	return content, false
}

// precedes reports whether a replica can get from one election state to another, different one.
func precedes(a, b quorumstate.Election) bool {
	switch none := int32(quorumstate.None); {
	case a.Epoch != b.Epoch:
		return a.Epoch < b.Epoch
	case a.Leader != none:
		return a.Leader == b.Leader && a.Voted == none && b.Voted != none
	default:
		return b.Leader != none || a.Voted == none && b.Voted != none
	}
}

// dropDamagedCommitted deletes the file committed if it is damaged. Its offset cannot be derived from the
// log; the node learns it from the leader.
func (h *healer) dropDamagedCommitted() error {
	name := h.dir.join(metadata.LogDir, driver.CommittedFile)
	below, sealed, err := smallfile.ReadNumber(h.dir.fsys, name)
	// Earlier releases wrote no checksum. The value counts for certain only as far as the recovery point confirms it.
	if h.committed = below; !sealed {
		h.committed = min(below, h.marks.Point)
	}
	if !errors.Is(err, smallfile.ErrDamaged) {
		return nil
	}
	h.log.Warn("deleting a damaged file", "error", err)
	return h.dir.fsys.Remove(name)
}
