package setup

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file handles the events of the state machine: its initial state, applied records and snapshots.

// begin validates the start of the state machine.
func (v *validator) begin(_ *node, s *state, e *event.Event) {
	s.older = nil // the replica has opened its log, which makes the latest snapshot durable
	if e.Snap == nil {
		agree(e.Action, "snapshot", s.snapshot, 0)
	} else {
		if s.n.Stage == clusterid.Down && s.snapshot == 0 { // nothing was recorded about the previous process
			s.snapshot = e.Snap.End
		}
		if e.Snap.End > s.snapshot { // the snapshot was installed since the start, or by the previous process
			s.snapshot, s.loaded = e.Snap.End, e.Snap.End
			s.base, s.baseIDs = bootstrap.Image{}, clusterid.Image{}
		}
		agree(e.Action, "snapshot", s.snapshot, e.Snap.End)
		if s.base == (bootstrap.Image{}) {
			v.load(s, *cmp.Or(e.Image, &event.Image{}))
		}
	}
	v.files(s, e)
	if len(s.dirs) == 0 || s.c.Meta == 0 {
		s.c.Meta = 1 // the node would not start; spec/clusterid checks that
	}
	w := s.controller()
	loaded := w.Loaded
	old := uint8(0)
	if e.Old {
		old = 1
	}
	v.enabled(e, v.onController(bootstrap.Start, &w.Controller, func(c *bootstrap.Controller) bool { return v.boot.Start(c, old) }))
	if e.Warned != nil && !e.Old {
		hasEmptyLegacy := e.Legacy != nil && w.Legacy == bootstrap.NoContent // it may warn of that too
		if !hasEmptyLegacy {
			differ(e.Action, "warned", w.Warned == bootstrap.Yes, *e.Warned).raise("Warned")
		}
	}
	w.Loaded = loaded
	s.take(w.Controller)
	s.claimed, s.once = 0, nil
	v.image(s, w, e)
	v.rightID(s, e)
}

// load makes the latest snapshot the base of the log. Its contents come from the records that the nodes reported,
// or else from a state machine's image.
func (v *validator) load(s *state, m event.Image) {
	s.base, s.baseIDs = v.snapshotAt(s.snapshot, v.cluster(m.Cluster))
	if s.base == (bootstrap.Image{}) {
		s.base.Version = v.ofLevel(m.Level)
		s.base.Rest = s.base.Version
	}
}

// files compares the bootstrap files with those in the specification's state.
func (v *validator) files(s *state, e *event.Event) {
	switch {
	case e.Old && s.zeroKnown && s.c.Zero.Content() != bootstrap.NoContent:
		// The state machine has loaded the file as if it were a snapshot, which does not change it.
	case e.Old && e.Image != nil && e.Image.Level == 0:
		s.c.Zero = bootstrap.ControlOnly
	case e.Old && e.Image != nil: // the event shows only the file's effect, so a later start may show its records
		s.c.Zero, s.zeroKnown = v.zero(&event.File{Records: 1, Level: e.Image.Level}), false
	case e.Zero != nil && s.c.Zero == bootstrap.NoZero && s.zeroKnown:
		agree(e.Action, "zero checkpoint", "none", "loaded")
	case e.Zero != nil && s.zeroKnown && s.c.Zero != bootstrap.Torn && !v.hidesDigest(s.c.Zero, *e.Zero):
		agree(e.Action, "zero checkpoint", v.fileText(v.file(s.c.Zero.Content())), v.fileText(*e.Zero))
	case e.Zero != nil:
		s.c.Zero, s.zeroKnown, s.c.HadZero = v.zero(e.Zero), true, 1
	case e.Zero == nil && s.snapshot == 0 && s.c.Zero != bootstrap.NoZero:
		agree(e.Action, "zero checkpoint", "loaded", "none")
	case e.Zero == nil && s.snapshot == 0:
		s.zeroKnown = true
	}
	switch {
	case e.Legacy != nil && e.Legacy.Unusable:
		s.c.Legacy = bootstrap.Ancient
	case e.Legacy != nil && e.Legacy.Records > 0:
		s.c.Legacy = v.content(*e.Legacy)
	default:
		s.c.Legacy = bootstrap.NoContent
	}
	s.legacyKnown = e.Legacy == nil || s.c.Legacy != bootstrap.NoContent
}

// hidesDigest reports whether a file is the known zero checkpoint, except that only one of the two has a digest.
// Earlier versions recorded one even for a bootstrap with credentials.
func (v *validator) hidesDigest(zero bootstrap.ZeroFile, f event.File) bool {
	known := v.file(zero.Content())
	onlyOne := (known.Digest == "") != (f.Digest == "")
	known.Digest = f.Digest
	return onlyOne && known == f
}

func (v *validator) fileText(f event.File) string {
	if f == (event.File{}) {
		return "no metadata records"
	}
	return fmt.Sprintf("%d records, metadata.version %d, cluster %s, digest %s", f.Records, f.Level, show(f.Cluster), f.Digest)
}

// replay validates the application of relevant records, and of any irrelevant records before them.
func (v *validator) replay(n *node, s *state, e *event.Event) {
	if e.Base < s.loaded || e.End <= e.Base {
		agree(e.Action, "base", fmt.Sprintf("at least %d", s.loaded), e.Base)
	}
	v.tie(n, e, e.End)
	need(!n.replica.tied(e.Inc, e.After) || n.replica.holds(e.Base, e.End, e.Epoch),
		"the log of the replica has no records of epoch %d from offset %d to %d", e.Epoch, e.Base, e.End)
	w := s.controller()
	if e.Base > s.loaded && s.loaded > 0 {
		w.others(earlier)
	}
	leads := s.claimed > 0 && e.Epoch == s.claimed
	before, _ := s.applied()
	for _, one := range v.batch(s, e) {
		submitted := s.submitted < len(s.log) && one.same(s.log[s.submitted])
		if leads && (submitted || e.Epoch != s.inherited) {
			need(submitted, "the leader applied a record of its own epoch that it never submitted: %s", one.text)
			one.record = s.log[s.submitted]
		} else {
			s.log = slices.Insert(s.log, s.submitted, one.record)
		}
		s.submitted++
		if one.kind != bootstrap.NoRecord {
			w.put(one.kind, earlier, one.content)
		}
	}
	to := w.at
	if to == w.Loaded { // no record that spec/bootstrap models
		w.others(earlier)
		to++
	}
	if broken := bootstrap.EffectOf(&w.Log, w.at).Broken; broken {
		panic(violated("TransactionClosed"))
	}
	v.enabled(e, v.boot.Replay(&w.Controller, to))
	// Applied records are committed.
	after, _ := s.applied()
	wasSet, isSet := before.Stable().Version != bootstrap.NoContent, after.Stable().Version != bootstrap.NoContent
	v.reached.Bootstrap |= bootstrap.BootstrapCommitted.If(isSet && !wasSet)
	s.loaded = e.End
	v.image(s, w, e)
	s.take(w.Controller)
	v.fold(s)
	v.rightID(s, e)
}

// part is a record of a batch in the specification's form.
type part struct {
	record
	text string
}

func (p part) same(r record) bool {
	return p.kind == r.kind && p.level == r.level && p.id == r.id && p.isID == r.isID
}

// batch returns the relevant records of an event. In a bootstrap without a transaction, the first record stands for
// the whole bootstrap.
func (v *validator) batch(s *state, e *event.Event) (list []part) {
	boot, ids := s.applied()
	for _, one := range e.Records {
		p := part{text: text(one)}
		switch one.Kind {
		case event.Data:
			continue
		case event.MetaVersion:
			p.kind, p.level, p.content = bootstrap.Version, one.Level, v.ofLevel(one.Level)
			if boot.Tx == 0 && boot.Version == bootstrap.NoContent {
				p.kind = bootstrap.Whole
			}
		case event.ClusterIDRec:
			p.isID = true
			p.id = v.cluster(one.Cluster)
		default:
			p.kind = kinds[one.Kind]
		}
		hadID := ids.ID != clusterid.NoID
		boot, ids = p.record.apply(boot, ids)
		if dropsID := hadID && ids.ID == clusterid.NoID; dropsID && e.Action == "Replay" {
			aborts := p.kind == bootstrap.Abort
			v.reached.ClusterID |= clusterid.TransactionAborted.If(aborts) | clusterid.IDDroppedByDowngrade.If(!aborts)
		}
		list = append(list, p)
	}
	return list
}

// tie checks that the state machine has not applied beyond the replica's high watermark.
func (v *validator) tie(n *node, e *event.Event, end int64) {
	if n.replica.tied(e.Inc, e.After) && end > n.replica.committed {
		because("the state machine has applied the log up to %d, but its replica's high watermark is %d", end, n.replica.committed).raise("NoUncommittedReplay")
	}
}

// takeSnapshot allows unreported records before the snapshot's end offset.
func (v *validator) takeSnapshot(n *node, s *state, e *event.Event) {
	v.tie(n, e, e.End)
	w := s.controller()
	later := max(s.loaded, e.End)
	if n.replica.tied(e.Inc, e.After) {
		later = n.replica.committed // the state machine does not count Raft control records
	}
	if later > s.snapshot && w.Loaded == w.Snap || e.End > s.loaded {
		w.others(earlier)
		w.Loaded = w.at
	}
	if rewrites := s.snapshot > 0 && w.Loaded == w.Snap && e.End <= s.snapshot; rewrites {
		// The file was damaged, or writing it had failed. The state does not change, but the contents must be right.
		v.image(s, w, e, "SnapshotStable")
		return
	}
	if w.Old == bootstrap.Yes && w.ImageAt(w.Loaded).Version == bootstrap.NoContent {
		because("software before KIP-1170 saves a bootstrap that was never committed: " +
			"its directory was formatted for later software").raise("NoUncommittedReplay")
	}
	v.enabled(e, v.boot.TakeSnapshot(&w.Controller))
	v.image(s, w, e, "SnapshotStable")
	s.older = append(s.older, taken{s.snapshot, s.base, s.baseIDs})
	s.base, s.baseIDs = s.applied()
	s.log, s.submitted = slices.Clone(s.log[s.submitted:]), 0
	s.loaded = max(s.loaded, e.End)
	s.snapshot = e.End
	s.take(w.Controller)
}

// installSnapshot replaces the state with another node's snapshot.
func (v *validator) installSnapshot(_ *node, s *state, e *event.Event) {
	need(e.Snap != nil && e.Image != nil, "the event lacks the snapshot's id or contents")
	if e.Snap.End <= s.loaded {
		agree(e.Action, "snapshot.end", fmt.Sprintf("above %d", s.loaded), e.Snap.End)
	}
	s.forget()
	s.snapshot, s.loaded = e.Snap.End, e.Snap.End
	v.load(s, *e.Image)
	w := s.controller()
	w.Image = bootstrap.Image{Version: s.base.Version, Rest: s.base.Rest}
	v.reached.Bootstrap |= bootstrap.ReachedBy(bootstrap.InstallSnapshot, &s.c, &w.Controller)
	s.take(w.Controller)
	v.image(s, w, e, "SnapshotStable", "SnapshotCarriesID")
	v.rightID(s, e)
}

// deleteZero validates the deletion of the zero checkpoint. The log must start at the snapshot that replaced it.
func (v *validator) deleteZero(n *node, s *state, e *event.Event) {
	w := s.controller()
	switch tied := n.replica.tied(e.Inc, e.After); {
	case tied && n.replica.logStart == 0:
		w.LogStart = 0
	case tied && n.replica.installed:
		w.allowForInstall()
	}
	v.enabled(e, v.onController(bootstrap.DeleteZero, &w.Controller, v.boot.DeleteZero))
	s.take(w.Controller)
}

// allowForInstall adds a snapshot that the replica has installed, and that the state machine has yet to load.
func (w *view) allowForInstall() {
	if w.Snap == 0 {
		w.others(earlier)
		w.Snap, w.LogStart, w.SnapVersion, w.SnapRest = w.at, w.at, bootstrap.Default, bootstrap.Default
	}
}

func (v *validator) deleteLegacy(_ *node, s *state, e *event.Event) {
	w := s.controller()
	v.enabled(e, v.onController(bootstrap.DeleteLegacy, &w.Controller, v.boot.DeleteLegacy))
	s.take(w.Controller)
}
