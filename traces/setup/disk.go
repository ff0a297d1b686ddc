package setup

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file handles the events of directories: format, starts, and the writes that adopt a cluster id.

// maxDirs bounds the number of log directories.
const maxDirs = 16

// dir returns log directory d, whose contents may still be unknown.
func (s *state) dir(d int) *directory {
	need(d < maxDirs, "log directory %d: at most %d directories are supported", d, maxDirs)
	for len(s.dirs) <= d {
		s.dirs = append(s.dirs, directory{})
	}
	return &s.dirs[d]
}

// meta converts a meta.properties file for the specification, numbering any new ids.
func (v *validator) meta(s *state, m event.Meta) (out clusterid.Meta) {
	switch m.Form {
	case event.Missing:
		return clusterid.Meta{}
	case event.Unreadable:
		return clusterid.Meta{Form: clusterid.Broken}
	case event.V0: // version 0 with an id is equivalent to version 1
		out.Form = clusterid.ByFormat
		if m.Cluster == "" {
			out.Form = clusterid.VersionZero
		}
	case event.V1:
		out.Form = clusterid.ByFormat
		if m.Cluster == "" {
			out.Form = clusterid.WithoutID
		}
	default:
		out.Form = clusterid.ByNode
	}
	out.ID = v.cluster(m.Cluster)
	out.Dir = s.number(m.Directory)
	return out
}

// number returns the number of a directory id, or 0 for none. If the specification has generated an id that was not
// observed yet, a new id takes that number.
func (s *state) number(id string) uint8 {
	if id == "" {
		return 0
	}
	i := slices.Index(s.names, id)
	if i < 0 {
		i = slices.Index(s.names, "")
		if i >= 0 {
			s.names[i] = id
		} else {
			i, s.names = len(s.names), append(s.names, id)
			s.n.Draws = uint8(len(s.names))
		}
	}
	return uint8(i + 1)
}

// drawn records that the specification has generated the next directory id.
func (s *state) drawn() {
	for len(s.names) < int(s.n.Draws) {
		s.names = append(s.names, "")
	}
}

// metaText describes a meta.properties file.
func (v *validator) metaText(s *state, m clusterid.Meta) string {
	form := [...]string{"missing", "unreadable", "V0 without id", "V1 without id", "V1", "V2"}[m.Form]
	if m.Form != clusterid.ByFormat && m.Form != clusterid.ByNode {
		return form
	}
	name := ""
	if m.Dir > 0 {
		name = cmp.Or(s.names[m.Dir-1], "a new id")
	}
	return form + " cluster " + show(v.clusterName(m.ID)) + " directory " + show(name)
}

// formatted copies the state of the metadata directory to the controller of spec/bootstrap.
func (s *state) formatted() {
	if s.c.FormatStep > 0 {
		return // format records its own event for this
	}
	usable := func(m clusterid.Meta) uint8 {
		if m.Form == clusterid.ByFormat || m.Form == clusterid.ByNode {
			return max(s.c.FormatRun, 1)
		}
		return 0
	}
	s.c.Meta, s.c.MetaOld, s.c.MetaPending, s.c.MetaUnsynced = usable(s.dirs[0].now), 0, 0, 0
}

func (v *validator) beginFormat(_ *node, s *state, e *event.Event) {
	d := s.dir(0)
	d.known, s.zeroKnown = true, true
	v.enabled(e, v.boot.BeginFormat(&s.c, 0xff))
}

// formatStep validates a disk step of the format command, and the order of these steps.
func (v *validator) formatStep(_ *node, s *state, e *event.Event) {
	need(s.c.FormatStep != 0, "no format command is in progress")
	next := v.rules.Bootstrap.FormatSteps()[s.c.FormatStep-1].String()
	need(next == e.Action, "the next step of format is %s", next)
	_, ok := v.boot.FormatStep(&s.c)
	v.enabled(e, ok)
	switch d := &s.dirs[0]; e.Action {
	case bootstrap.RenameZero.String():
		need(e.Zero != nil, "the event lacks the contents of the zero checkpoint")
		s.c.Zero = v.zero(e.Zero)
	case bootstrap.RenameMeta.String():
		need(e.Meta != nil, "the event lacks the contents of meta.properties")
		meta := v.meta(s, *e.Meta)
		agree(e.Action, "meta.unflushed", false, e.Meta.Unflushed)
		d.now = meta
	case bootstrap.FlushMetaDirectory.String():
		d.disk = d.now
	}
}

// zero converts a zero checkpoint to the specification's form.
func (v *validator) zero(f *event.File) bootstrap.ZeroFile {
	switch {
	case f.Unusable:
		return bootstrap.Torn
	case f.Records == 0:
		return bootstrap.ControlOnly
	}
	return bootstrap.ZeroWith(v.content(*f))
}

// format validates the formatting of a data directory, or of a directory of a node that is not a controller.
func (v *validator) format(_ *node, s *state, e *event.Event) {
	d := s.dir(e.Dir)
	need(e.Meta != nil, "the event lacks the contents of meta.properties")
	meta := v.meta(s, *e.Meta)
	n := s.n
	v.enabled(e, v.ids.Format(&n, meta.ID))
	agree(e.Action, "meta.clusterId", v.clusterName(n.Meta[0].ID), v.clusterName(meta.ID), "meta.unflushed", false, e.Meta.Unflushed)
	d.now, d.known = meta, true
	if e.Dir == 0 {
		s.formatted()
	}
}

func (v *validator) writeMeta(_ *node, s *state, e *event.Event) {
	d := s.dir(e.Dir)
	need(e.Meta != nil, "the event lacks the contents of meta.properties")
	if d.now.ID != clusterid.NoID && d.now.Dir == 0 && d.now.Form != clusterid.Missing {
		// Adding a missing directory id does not involve cluster ids.
		meta := v.meta(s, *e.Meta)
		d.now, s.idle = meta, true
		return
	}
	missing := d.now.Form == clusterid.Missing
	if missing && slices.Contains(s.names, e.Meta.Directory) && e.Meta.Directory != "" {
		agree(e.Action, "meta.directory", "a new id", e.Meta.Directory)
	}
	v.enabled(e, v.onNode(clusterid.WriteMeta, s, e.Dir, func(n *clusterid.Node) bool { return v.ids.WriteMeta(n, min(e.Dir, 1)) }))
	s.drawn()
	if e.Meta.Form == event.V1 && d.now.Form == clusterid.ByNode && d.now.ID != clusterid.NoID {
		d.now.Form = clusterid.ByFormat // with an id, the versions are equivalent, and Kafka reads only this one
	}
	was := v.metaText(s, d.now)
	meta := v.meta(s, *e.Meta)
	if meta == d.now {
		was = v.metaText(s, d.now)
	}
	s.formatted()
	agree(e.Action, "meta", was, v.metaText(s, meta), "meta.unflushed", false, e.Meta.Unflushed)
}

func (v *validator) flushMeta(_ *node, s *state, e *event.Event) {
	d := s.dir(e.Dir)
	if s.n.Stage == clusterid.Down || s.n.Stage == clusterid.Exited || d.now == d.disk { // the flush belongs to format, or there is nothing to flush
		s.idle = d.now == d.disk
		d.disk = d.now
		return
	}
	v.enabled(e, s.nodes(e.Dir, func(n *clusterid.Node) bool { return v.ids.FlushMeta(n, min(e.Dir, 1)) }))
	s.formatted()
}

// failMeta treats a failed flush as a failed write. The next start may find the old file or the new one.
func (v *validator) failMeta(_ *node, s *state, e *event.Event) {
	d := s.dir(e.Dir)
	written := d.now == d.disk && d.now.Dir != 0 && d.now.ID == s.n.Target
	if written && e.Dir > 0 && s.n.Stage == clusterid.Writing {
		d.offline = true // a start also flushes the directories that need no write, which the specification leaves out
		return
	}
	was := d.now
	d.now = d.disk
	v.enabled(e, v.onNode(clusterid.FailMeta, s, e.Dir, func(n *clusterid.Node) bool { return v.ids.FailMeta(n, min(e.Dir, 1)) }))
	d = &s.dirs[e.Dir]
	if was != d.disk {
		d.now = was
	}
}

// setMemory validates a change of the cluster id in the node's memory. The id is kept in two places, which are
// updated one after the other: the replica's requests and the state machine.
func (v *validator) setMemory(_ *node, s *state, e *event.Event) {
	need(e.ID != nil, "the event lacks the id")
	id := v.cluster(*e.ID)
	if s.n.Stage == clusterid.Known && id == s.n.Mem {
		s.idle = true
		return
	}
	need(len(s.dirs) != 0, "the log directories are unknown")
	v.enabled(e, s.nodes(0, v.ids.SetMemory))
	agree(e.Action, "clusterId", v.clusterName(s.n.Mem), *e.ID)
}

func (v *validator) adopt(_ *node, s *state, e *event.Event) {
	need(e.ID != nil, "the event lacks the id")
	need(len(s.dirs) != 0, "the log directories are unknown")
	if s.scans {
		v.adoptScanned(s, e)
		return
	}
	v.enabled(e, v.onNode(clusterid.Adopt, s, 0, func(n *clusterid.Node) bool { return v.ids.Adopt(n, &n.Log, n.HighWatermark, clusterid.NoID) }))
	agree(e.Action, "clusterId", v.clusterName(s.n.Target), *e.ID)
	if s.snapshot == 0 {
		upgraded := slices.ContainsFunc(s.log[:s.submitted], func(r record) bool { return r.level > 0 && r.level < idLevel })
		v.reached.ClusterID |= clusterid.LearnedByFetch.If(!upgraded) | clusterid.LearnedAfterUpgrade.If(upgraded)
	}
}

// fetch validates the first fetch from a new leader, before which a node that does not know its cluster drops its
// log. Other fetches are in the replica's trace.
func (v *validator) fetch(_ *node, s *state, e *event.Event) {
	need(!s.scans, "a node that scans has no log to drop")
	need(e.Drops, "a Fetch event must drop the log")
	s.n.Endpoints = 3
	ok := s.nodes(0, func(n *clusterid.Node) bool {
		if n.Stage != clusterid.Unknown {
			return false
		}
		v.ids.Fetch(n, &clusterid.Cluster{}, 1, clusterid.NoID)
		return true
	})
	need(ok, "Fetch must not drop the log: the node knows its cluster")
	v.reached.ClusterID |= clusterid.LogDiscarded
	s.n.Endpoints = 1
	s.forget()
	s.c.Up, s.c.Phase, s.c.Image, s.claimed = 0, bootstrap.Standby, bootstrap.Image{}, 0 // the state machine is replaced
	s.c.Zero, s.c.ZeroPending = bootstrap.NoZero, 0
}

// register validates a registration. The active controller uses the cluster id in its log or, if metadata.version
// is too old to have one, the id in its own directories.
func (v *validator) register(_ *node, s *state, e *event.Event) {
	need(e.ID != nil, "the event lacks the id")
	id := v.cluster(*e.ID)
	own := s.ownID(id)
	v.enabled(e, len(s.dirs) > 0 && v.onNode(clusterid.Register, s, 0, func(n *clusterid.Node) bool { return v.ids.Register(n, own) }))
	agree(e.Action, "clusterId", v.clusterName(s.n.Mem), *e.ID)
}

// ownID returns the cluster id in the log. If the log has none, it returns the given fallback.
func (s *state) ownID(otherwise clusterid.ID) clusterid.ID {
	_, ids := s.applied()
	if id := ids.Stable().ID; id != clusterid.NoID {
		return id
	}
	return otherwise
}

// join validates the event in which a node finds that it is a voter, at its own or an operator's request.
func (v *validator) join(_ *node, s *state, e *event.Event) {
	own := s.ownID(s.n.Mem)
	action := clusterid.AddVoter
	if e.Action == "AutoJoin" {
		action = clusterid.AutoJoin
	}
	ok := len(s.dirs) > 0 && v.onNode(action, s, 0, func(n *clusterid.Node) bool {
		if n.Log[0] == 0 { // the node has read the voter set, which is not a state machine record
			n.Log[0] = clusterid.NewRecord(clusterid.LeaderChange, 1, 0, clusterid.NoID)
		}
		if action == clusterid.AutoJoin {
			return v.ids.AutoJoin(n, own)
		}
		return v.ids.AddVoter(n)
	})
	v.enabled(e, ok)
}
