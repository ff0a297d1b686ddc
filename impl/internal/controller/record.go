package controller

import (
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/internal/setup"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file records the controller's actions of spec/bootstrap, and the state machine's actions of spec/clusterid.
// See package impl/internal/setup.

// record adds the resulting state to an event, and records it. Only the state machine's goroutine may call it.
func (c *Controller) record(e event.Event) {
	if c.cfg.Trace == nil {
		return
	}
	c.mu.RLock()
	e.Image = &event.Image{Level: int16(c.image.Version()), Cluster: c.state.log.Cluster, Open: c.state.log.Transaction != nil}
	c.mu.RUnlock()
	e.Memory, e.Active = c.knownID(), c.serves()
	c.cfg.Trace.Record(e)
}

// serves reports whether the node is the active controller, without waiting for an activation.
func (c *Controller) serves() bool {
	t := c.term.Load()
	if t == nil {
		return false
	}
	select {
	case <-t.activated:
		return t.active
	default:
		return false
	}
}

// start describes the state machine's initial state.
type start struct {
	zero    bool // the zero checkpoint was loaded as bootstrap records
	records [][]byte
	snap    *event.Snap
	old     bool  // the zero checkpoint was loaded as a snapshot
	failed  error // the error that stops the node
	// warned is set after the warning of two sources. refused is set if the zero checkpoint stops the node before that.
	warned, refused bool
}

// begins records the state machine's start. Only the first call has an effect.
func (c *Controller) begins(s start) {
	if c.begun || c.cfg.Trace == nil {
		return
	}
	c.begun = true
	e := event.Event{Concern: event.Bootstrap, Action: "Start", Snap: s.snap, Old: s.old}
	if !s.refused {
		e.Warned = &s.warned
	}
	if s.snap != nil {
		e.End = s.snap.End
	}
	if s.failed != nil {
		e.Fatal = s.failed.Error()
	}
	if s.zero {
		f := setup.FileOf(s.records, nil)
		e.Zero = &f
	}
	if l := c.cfg.Legacy; l.Name != "" || l.Err != nil {
		_, err := newBootstrap(l.Name, l.Records)
		if err = errors.Join(err, l.Err); len(l.Records) == 0 {
			err = l.Err
		}
		f := setup.FileOf(l.Records, err)
		e.Legacy = &f
	}
	c.record(e)
}

// loaded records that a snapshot has replaced the state. The argument failed is the error that stops the node, if
// any.
func (c *Controller) loaded(id snapshot.ID, failed error) {
	if c.cfg.Trace == nil {
		return
	}
	snap := &event.Snap{End: id.End, Epoch: id.Epoch}
	switch {
	case id.End == 0:
		c.begins(start{zero: true, old: true, failed: failed})
	case !c.begun:
		c.begins(start{snap: snap, failed: failed})
	default:
		e := event.Event{Concern: event.Bootstrap, Action: "InstallSnapshot", Snap: snap, End: id.End}
		if failed != nil {
			e.Fatal = failed.Error()
		}
		c.record(e)
	}
}

// replayed records a batch, unless the specifications model none of its records. The argument failed is the error
// that stops the node, if any.
func (c *Controller) replayed(b node.Batch, failed error) {
	modelled := func(r node.Record) bool { return setup.RecordOf(r.Value).Kind != event.Data }
	if c.cfg.Trace == nil || !slices.ContainsFunc(b.Records, modelled) {
		return
	}
	var values [][]byte
	for _, r := range b.Records {
		values = append(values, r.Value)
	}
	records := setup.RecordsOf(values)
	e := event.Event{Concern: event.Bootstrap, Action: "Replay", Epoch: b.Epoch, Base: b.Base, End: b.End, Records: records}
	if failed != nil {
		e.Fatal = failed.Error()
	}
	c.record(e)
}

func (c *Controller) adopts(id string) {
	c.record(event.Event{Concern: event.ClusterID, Action: "Adopt", ID: &id})
}

func (c *Controller) remembers(id string) {
	c.record(event.Event{Concern: event.ClusterID, Action: "SetMemory", ID: &id})
}

func (c *Controller) claims(epoch int32) {
	c.record(event.Event{Concern: event.Bootstrap, Action: "Claim", Epoch: epoch})
}

// stepsDown records the end of this node's leadership, if it led.
func (c *Controller) stepsDown() {
	if t := c.term.Load(); t != nil {
		c.record(event.Event{Concern: event.Bootstrap, Action: "StepDown", Epoch: t.epoch})
	}
}

// activates records the activation records that a new leader will write.
func (c *Controller) activates(epoch int32, records [][]byte, failed error) {
	if c.cfg.Trace == nil {
		return
	}
	e := event.Event{Concern: event.Bootstrap, Action: "Activate", Epoch: epoch, Total: len(records)}
	if failed != nil {
		e.Fatal = failed.Error()
	}
	var written [][]byte
	for _, r := range records {
		switch setup.RecordOf(r).Kind {
		case event.Abort:
			e.Aborts = true
		case event.Begin, event.EndOfTx:
		default:
			written = append(written, r)
		}
	}
	if len(written) > 0 {
		f := setup.FileOf(written, nil)
		e.Writes = &f
		if b, err := c.source(); err == nil {
			e.Source = &event.Source{From: event.FromDefault, File: setup.FileOf(b.records, nil)}
			switch b.source {
			case c.cfg.ZeroName:
				e.Source.From = event.FromZero
			case c.cfg.Legacy.Name:
				e.Source.From = event.FromLegacy
			}
		}
	}
	c.record(e)
}

// appends records the next batch of an activation, before it is handed to the replica.
func (c *Controller) appends(epoch int32, chunk [][]byte) {
	c.recordExternal(event.Event{Action: "AppendChunk", Epoch: epoch, Records: setup.RecordsOf(chunk)})
}

// upgrades records a change of metadata.version, before it is proposed.
func (c *Controller) upgrades(epoch int32, records [][]byte) {
	id := c.knownID()
	c.recordExternal(event.Event{Action: "UpgradeFeatures", Epoch: epoch, Records: setup.RecordsOf(records), ID: &id})
}

// writes records the first client write in an epoch. That event represents all writes of the epoch.
func (c *Controller) writes(epoch int32) {
	if c.served.Swap(epoch) != epoch {
		c.recordExternal(event.Event{Action: "AppendOrdinary", Epoch: epoch})
	}
}

// recordExternal records an event from a goroutine other than the state machine's.
func (c *Controller) recordExternal(e event.Event) {
	if c.cfg.Trace == nil {
		return
	}
	e.Concern, e.Memory, e.Active = event.Bootstrap, c.knownID(), c.serves()
	c.cfg.Trace.Record(e)
}

// Snapshot implements [node.Machine].
func (c *Controller) Snapshot() (func(node.SnapshotWriter) error, error) {
	write, err := c.state.Snapshot()
	if err == nil {
		c.record(event.Event{Concern: event.Bootstrap, Action: "TakeSnapshot", End: c.last + 1})
	}
	return write, err
}

// StateDigest implements [node.Digester]. An open transaction is not part of the state yet.
func (c *Controller) StateDigest() (hash uint64, size int64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	hash, size = c.image.Digest()
	return hash + xxhash.Sum64String(c.state.log.Cluster), size
}

// StateDigestVersion implements [node.VersionedDigester].
func (c *Controller) StateDigestVersion() uint8 { return image.DigestVersion }
