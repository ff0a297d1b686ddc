package setup

import (
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file handles the start events: the files found and the decision.

// roles maps the role names in events to the specification's roles.
var roles = map[string]clusterid.Role{
	event.Broker: clusterid.Broker, event.Observer: clusterid.Observer, event.StaticVoter: clusterid.StaticVoter, event.DynamicVoter: clusterid.DynamicVoter,
}

// start checks the files that a process found against the possible states after a crash, and checks its decision
// against the specification's start table.
func (v *validator) start(_ *node, s *state, e *event.Event) {
	f := e.Found
	need(f != nil, "the event lacks the files that were found")
	v.find(s, f)
	if mayBeUnread := e.Fatal != "" && f.Snapshot > 0 && f.SnapID == ""; !mayBeUnread { // a damaged node may exit before that
		v.findSnapshot(s, f)
	}
	snapID, zeroID := v.cluster(f.SnapID), v.cluster(f.ZeroID)
	s.n.Role, s.r2 = roles[f.Role], f.R2
	s.n.Zero, s.n.ZeroID = 0, zeroID
	if f.Zero && f.Role != event.Broker {
		s.n.Zero = 1
	}
	rules := *v.ids.Rules
	rules.StaticMayDiscover = rules.StaticMayDiscover || f.R2
	ids := v.ids
	ids.Rules = &rules
	s.namesCauses = f.Defect != ""
	drops, mayExit := false, false
	ok := v.onNode(clusterid.Start, s, 0, func(n *clusterid.Node) bool {
		n.SnapID = snapID // the committed part of the log is unknown
		if f.Log {
			n.Log[0] = clusterid.NewRecord(clusterid.LeaderChange, 1, 0, clusterid.NoID)
		}
		started := ids.Start(n, 1)
		drops = f.Log && n.Log[0] == 0
		mayExit = mayExit || n.Stage == clusterid.Exited // for the metadata directory and one data directory
		return started
	})
	v.enabled(e, ok)
	if e.Fatal != "" {
		refusedStart(e, mayExit)
		s.n.Stage, s.stopped = clusterid.Exited, true
		return
	}
	id := ""
	if e.ID != nil {
		id = *e.ID
	}
	target, exits := s.n.Target, s.n.Stage == clusterid.Exited || isUnusable(f)
	agree(e.Action, "fatal", exits, false, "clusterId", v.clusterName(target), id, "drops", drops, e.Drops)
	if e.Drops {
		v.reached.ClusterID |= clusterid.LogDiscarded
		s.forget()
		s.c.Zero, s.c.ZeroPending = bootstrap.NoZero, 0 // the zero checkpoint is inside the log's directory
	}
	s.formatted()
}

// find compares the files that a process found with the known part of the specification's disk state.
func (v *validator) find(s *state, f *event.Found) {
	need(len(f.Dirs) != 0, "no log directory was found")
	s.dir(len(f.Dirs) - 1)
	need(len(s.dirs) <= len(f.Dirs), "found %d log directories, but the node had %d", len(f.Dirs), len(s.dirs))
	if f.Repaired { // a repair may drop a zero checkpoint, and exchange snapshots for records or other snapshots
		s.zeroKnown = false
	}
	var fields []any
	for i := range f.Dirs {
		d := &s.dirs[i]
		if d.known {
			was := v.metaText(s, d.now) // format the old file first, or a new id would be given the old id's name
			name := "meta.properties"
			if i > 0 {
				name = "meta.properties of a data directory"
			}
			found := v.meta(s, f.Dirs[i])
			renamed := d.now
			renamed.Dir = found.Dir
			if f.Repaired && i == 0 && found == renamed { // a node that has lost its vote
				d.now, d.disk = found, found
			} else if found != d.now {
				fields = append(fields, name, was, v.metaText(s, found))
			}
			continue
		}
		meta := v.meta(s, f.Dirs[i])
		if i == 0 && s.c.FormatRun > 0 { // the directory was being formatted
			fields = append(fields, "meta.properties exists", s.c.Meta != 0, meta.Form != clusterid.Missing)
		}
		*d = directory{now: meta, disk: meta, known: true}
	}
	switch {
	case s.zeroKnown:
		fields = append(fields, "zero checkpoint", s.c.Zero != bootstrap.NoZero, f.Zero)
	case f.Zero:
		s.c.Zero, s.c.HadZero = bootstrap.ControlOnly, 1 // assumed until the file is loaded
	default:
		s.c.Zero = bootstrap.NoZero
	}
	if s.legacyKnown {
		fields = append(fields, "bootstrap.checkpoint", s.c.Legacy != bootstrap.NoContent, f.Legacy)
	}
	if r := differ("Start", fields...); r != nil {
		r.why = "the files that were found cannot result from a crash"
		panic(r)
	}
	if !f.Legacy {
		s.c.Legacy, s.legacyKnown = bootstrap.NoContent, true
	}
}

// findSnapshot checks the snapshot that a starting process found. It must be the latest snapshot taken, an older
// one if the latest was incomplete, or a snapshot that the replica installed.
func (v *validator) findSnapshot(s *state, f *event.Found) {
	id := v.cluster(f.SnapID)
	all := append(slices.Clone(s.older), taken{s.snapshot, s.base, s.baseIDs})
	s.log, s.submitted, s.loaded = nil, 0, 0
	// The previous process may not have flushed the name of this snapshot. A power failure can then bring back an older one,
	// until the replica opens its log.
	s.older = slices.DeleteFunc(slices.Clone(all), func(t taken) bool { return t.end >= f.Snapshot })
	s.base, s.baseIDs, s.snapshot = bootstrap.Image{}, clusterid.Image{}, f.Snapshot
	if f.Snapshot == 0 {
		if !slices.ContainsFunc(all, func(t taken) bool { return t.end == 0 }) && s.zeroKnown {
			agree("Start", "snapshot", all[len(all)-1].end, f.Snapshot)
		}
		return
	}
	s.loaded = f.Snapshot
	at := slices.IndexFunc(all, func(t taken) bool { return t.end == f.Snapshot })
	switch {
	case at >= 0:
		s.base, s.baseIDs = all[at].boot, all[at].ids
	case s.zeroKnown && all[0].end > f.Snapshot:
		agree("Start", "snapshot", all[0].end, f.Snapshot)
	default:
		s.base, s.baseIDs = v.snapshotAt(f.Snapshot, id)
		// A snapshot from a leader or a repair may cover records that no node has reported yet. It still has the earlier id.
		last := all[len(all)-1]
		if unknown := s.base == (bootstrap.Image{}); unknown && last.ids.ID != clusterid.NoID && last.end < f.Snapshot {
			s.baseIDs = last.ids
		}
	}
	differ("Start", "snapshot.clusterId", v.clusterName(s.baseIDs.ID), f.SnapID).raise("SnapshotCarriesID")
}

// snapshotAt returns the contents of a snapshot: the effect of the records below its end offset or, if some are
// unknown, the recorded contents.
func (v *validator) snapshotAt(end int64, id clusterid.ID) (bootstrap.Image, clusterid.Image) {
	ids := clusterid.Image{ID: id}
	if id != clusterid.NoID {
		ids.Version = 2
	}
	m, ok := v.records.image(end)
	if !ok {
		return bootstrap.Image{}, ids
	}
	content := v.ofLevel(m.Level)
	switch {
	case m.Level >= idLevel:
		ids.Version = 2
	case m.Level > 0:
		ids.Version = 1
	}
	if v.numbers(m.Cluster) {
		ids.ID = v.cluster(m.Cluster)
	}
	return bootstrap.Image{Version: content, Rest: content}, ids
}
