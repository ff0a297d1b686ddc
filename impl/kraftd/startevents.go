package kraftd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/internal/digest"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/recording"
	record "github.com/quorate/quorate/impl/internal/setup"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file records startup and cluster id events, in the node's recording. See package impl/internal/setup.

// readTraceKey reads the key of the recording's digests. setting is the name under which the file is configured.
func (o *options) readTraceKey(setting, path string) error {
	if path == "" {
		if records := o.node.Trace != "" || o.file != nil && o.file.Quorate.TraceDir != ""; records {
			o.warnings = append(o.warnings, setting+" is not set, so quorate trace check cannot compare "+
				"the recorded logs, batches and states with those of other nodes")
		}
		return nil
	}
	content, err := o.host().ReadText(path)
	if err == nil {
		o.node.TraceKey, err = digest.KeyIn(content)
	}
	if err != nil {
		return fmt.Errorf("%s: %s: %w", setting, path, err)
	}
	return nil
}

// openRecorder creates the recorder that the setup events share with the node, and starts it if the node records
// from its start.
func (o *options) openRecorder() error {
	c := &o.node
	c.Recorder = recording.New(recording.Config{
		FS: o.host().FS, Node: int32(c.ID), Limit: c.TraceMaxBytes, Log: c.Logger,
		Key: digest.KeyOrOwn(c.TraceKey, o.host().FS, c.Dir), StateVersion: image.DigestVersion,
	})
	if c.Trace != "" || o.file.Quorate.TraceDir != "" {
		o.setup = record.New(c.Recorder.Setup)
	}
	if err := c.Recorder.Start(c.Trace, c.TraceOptional); err != nil {
		return fmt.Errorf("quorate.trace.file: %s: %w", c.Trace, err)
	}
	return nil
}

// recorded returns a file system that records its operations.
func (o *options) recorded(fsys fs.FS) fs.FS { return o.setup.FS(fsys, Directories(o.file), false) }

func (o *options) record(action string, e event.Event) {
	e.Concern, e.Action = event.ClusterID, action
	o.setup.Record(e)
}

// foundOf describes the node's directories for the trace. It fails only if a call was inconclusive: the start itself reports damage.
func (o *options) foundOf(local metadata.Local, localErr error, set metaprops.Set, stray string) (*event.Found, error) {
	if o.setup == nil {
		return nil, nil
	}
	fsys := o.host().FS
	var zeroErr error
	f := &event.Found{
		Role: event.Observer, R2: o.file.Quorate.UnformattedVoters, Zero: local.HasZero,
		ZeroID: local.ZeroClusterID, SnapID: local.SnapshotClusterID, Log: local.HasLog, Defect: o.defectOf(localErr, set, stray),
	}
	switch {
	case o.file.Broker:
		f.Role = event.Broker
	case o.file.IsVoter():
		f.Role = event.StaticVoter
	case local.HasZero:
		b, ok, err := metadata.ReadZero(fsys, o.node.Dir)
		if ok && err == nil && b.IsVoter(int32(o.node.ID)) {
			f.Role = event.DynamicVoter
		}
		zeroErr = err
	}
	for _, d := range set.Dirs {
		f.Dirs = append(f.Dirs, record.MetaOf(d))
	}
	last, lastErr := lastrun.Read(fsys, o.node.Dir)
	f.Repaired = lastErr == nil && last.Repaired
	hasLegacy, legacyErr := fs.Has(fsys, filepath.Join(o.node.Dir, metadata.LegacyFile))
	f.Legacy = hasLegacy
	id, hasSnapshot, snapshotErr := snapshot.Latest(fsys, filepath.Join(o.node.Dir, metadata.LogDir))
	if hasSnapshot && snapshotErr == nil {
		f.Snapshot = id.End
	}
	for _, err := range []error{zeroErr, lastErr, legacyErr, snapshotErr} {
		if fs.IsInconclusive(err) {
			return nil, err
		}
	}
	return f, nil
}

// defectOf returns what keeps the node from using its directories, apart from their cluster ids. It does not depend on
// the node's decision, so that the validator can check that.
func (o *options) defectOf(checkpointErr error, set metaprops.Set, stray string) string {
	if checkpointErr != nil {
		return event.BadCheckpoint
	}
	for i, d := range set.Dirs {
		hasSameID := func(other metaprops.Dir) bool { return other.Err == nil && other.Directory == d.Directory }
		isDuplicate := d.Err == nil && d.Directory != metaprops.DirectoryID{} && slices.ContainsFunc(set.Dirs[:i], hasSameID)
		switch {
		case d.Err == nil && d.Formatted && d.NodeID != metaprops.NoNode && d.NodeID != o.file.NodeID:
			return event.OtherNodeID
		case isDuplicate || errors.Is(d.Err, metaprops.ErrReserved):
			return event.BadDirectoryID
		case d.Path == stray:
			return event.StrayLog
		}
	}
	return event.NoDefect
}

// recordStart records the state of the directories and the decision.
func (o *options) recordStart(d metaprops.Decision, err error) {
	e := event.Event{Found: o.found}
	if err != nil {
		e.Fatal = err.Error()
	} else {
		e.ID, e.Drops = &d.ClusterID, d.DropLog
		e.Scans = d.ClusterID == "" && o.observes()
	}
	o.record("Start", e)
	o.startRecorded = true
}

// recordExit records the error that ends a start, if any. A node that stops for a repair starts again.
func (o *options) recordExit(err error) {
	goesOn := errors.Is(err, node.ErrDamaged)
	if err != nil && o.startRecorded && !goesOn && !errors.Is(err, context.Canceled) {
		_, isSystem := errors.AsType[syscall.Errno](err)
		o.record("Exit", event.Event{Fatal: err.Error(), System: isSystem})
	}
	o.startRecorded = false
}

// recordRejection records, once, that a peer has refused a request for its cluster id.
func (d *discovery) recordRejection() {
	d.rejection.Do(func() { d.o.record("Rejected", event.Event{}) })
}

// noteRejection is recordRejection, if the replica has had such a request.
func (d *discovery) noteRejection() {
	if d.node.Inconsistent() {
		d.recordRejection()
	}
}

// recordOffline records that a data directory goes offline.
func (o *options) recordOffline(dir string) {
	o.record("FailMeta", event.Event{Dir: slices.Index(Directories(o.file), dir)})
}

// recordID records that the node uses the given cluster id from now on. An empty id means that the node begins
// discovery.
func (o *options) recordID(id string) { o.record("SetMemory", event.Event{ID: &id}) }

// registered records that the active controller has accepted the registration.
func (o *options) registered(id string) { o.record("Register", event.Event{ID: &id}) }

// recordTimeout records that the node has not joined in time.
func (o *options) recordTimeout(err error) { o.record("Timeout", event.Event{Fatal: err.Error()}) }

// legacyDeleted records that bootstrap.checkpoint is gone.
func (o *options) legacyDeleted() {
	o.setup.Record(event.Event{Concern: event.Bootstrap, Action: "DeleteLegacy"})
}

// becomesVoter returns a function that records, once, that the observer has become a voter. It returns nil if the
// node cannot become a voter.
func (o *options) becomesVoter() func(node.State) {
	if o.setup == nil || !o.observes() || !o.file.Controller || o.found == nil || o.found.Role != event.Observer {
		return nil
	}
	action, is := "AddVoter", false
	if o.file.AutoJoin {
		action = "AutoJoin"
	}
	return func(s node.State) {
		if is || !s.VoterSet.Dynamic() {
			return
		}
		if v, ok := s.VoterSet.Find(o.node.ID); ok && v.Key.Directory == o.node.Directory {
			is = true
			o.record(action, event.Event{})
		}
	}
}

// zeroDeleted returns a function that records, once, that the zero checkpoint was deleted. It returns nil if there
// is no zero checkpoint.
func (o *options) zeroDeleted() func() {
	if o.setup == nil || o.found == nil || !o.found.Zero {
		return nil
	}
	name, gone := filepath.Join(o.node.Dir, metadata.LogDir, metadata.ZeroID.FileName()), false
	return func() {
		if gone {
			return
		}
		if exists, err := fs.Has(o.host().FS, name); !exists && err == nil { // the next call looks again
			gone = true
			o.setup.Record(event.Event{Concern: event.Bootstrap, Action: "DeleteZero"})
		}
	}
}
