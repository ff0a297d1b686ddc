package setup

// This file has a node's state in the specifications of bootstrap and cluster ids.

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// Levels of metadata.version. transactionLevel introduces transactions (KIP-868, 3.6-IV1), and idLevel introduces
// the cluster id in the log (KIP-1262).
const (
	transactionLevel = 13
	idLevel          = 35
)

// firstContent is the first bootstrap.Content value that is assigned to recorded records.
const firstContent = bootstrap.Empty + 1

// state is a node's state in spec/bootstrap and spec/clusterid, with a summary in place of the log.
type state struct {
	c bootstrap.Controller
	n clusterid.Node
	// dirs lists the log directories, starting with the metadata log's. It is empty until an event reports them.
	dirs []directory
	// names holds the directory ids, indexed by the specification's number minus one. An empty entry was generated
	// but not observed yet.
	names []string
	// zeroKnown and legacyKnown are set once it is known whether the zero checkpoint and the legacy bootstrap file
	// exist.
	zeroKnown, legacyKnown bool

	// log holds the relevant records after base. The records before index submitted have been applied by the state
	// machine, and the rest have been submitted by activation.
	log       []record
	submitted int
	// base is the effect of the records below the log, from a snapshot or from fold.
	base     bootstrap.Image
	baseIDs  clusterid.Image
	loaded   int64 // offset up to which the state machine has applied the log
	snapshot int64 // end offset of the latest snapshot, or 0
	// older lists the snapshots that may still be the latest, because the process may end before a newer snapshot
	// is complete.
	older []taken

	// claimed is the epoch that the state machine currently leads, or 0. once lists the earlier ones in this
	// process.
	claimed int32
	once    []int32
	// inherited is the epoch that it led when its recording began, and in which it may have submitted more.
	inherited int32
	// rest is the number of bootstrap records that remain to be submitted after the metadata.version record.
	// resting is set from the submission of that record until the rest is complete.
	rest    int
	resting bool
	writes  event.File
	// transactions is set if the metadata.version used for activation supports transactions.
	transactions bool
	stopped      bool // the process recorded its shutdown

	// scans is set if the process finds its id before it becomes a replica, which earlier releases did not.
	scans bool
	scan  scanned
	// namesCauses is set if the process records defects and refusals, which earlier releases did not.
	namesCauses bool
	// r2 is set if a static voter needs no format.
	r2 bool

	hidden int
	idle   bool // the event changed nothing
}

// directory is what is known of one log directory.
type directory struct {
	now, disk clusterid.Meta
	offline   bool
	known     bool
}

// taken is a snapshot with its contents.
type taken struct {
	end  int64
	boot bootstrap.Image
	ids  clusterid.Image
}

// record is a relevant record, or stands for all other records of a bootstrap.
type record struct {
	kind    bootstrap.Kind
	content bootstrap.Content
	id      clusterid.ID // the id in a ClusterIdRecord
	isID    bool
	level   int16
}

func (s *state) clone() *state {
	c := *s
	c.dirs, c.names, c.log = slices.Clone(s.dirs), slices.Clone(s.names), slices.Clone(s.log)
	c.older, c.once = slices.Clone(s.older), slices.Clone(s.once)
	return &c
}

// key identifies a state independently of the path to it.
func (s *state) key() string {
	c := *s
	c.hidden, c.idle = 0, false
	return fmt.Sprintf("%v", c)
}

// errBounds means that a run exceeds a capacity of the specification's state. The step fails with it, and the run
// gets no verdict.
var errBounds = errors.New("the run exceeds the capacity of the specification's state")

// maxContents is the maximum number of distinct bootstrap contents.
const maxContents = 200

// content returns the number assigned to the records of a bootstrap.
func (v *validator) content(f event.File) bootstrap.Content {
	i := slices.Index(v.contents, f)
	if i < 0 {
		i = len(v.contents)
		if i == maxContents {
			panic(errBounds)
		}
		v.contents = append(v.contents, f)
	}
	return firstContent + bootstrap.Content(i)
}

// file returns the bootstrap file with that number.
func (v *validator) file(c bootstrap.Content) event.File {
	if c < firstContent {
		return event.File{}
	}
	return v.contents[c-firstContent]
}

// ofLevel returns the content number of a bootstrap of which only the metadata.version is known.
func (v *validator) ofLevel(level int16) bootstrap.Content {
	if level == 0 {
		return bootstrap.NoContent
	}
	return v.content(event.File{Level: level})
}

// numbers reports whether a cluster id has a number or can get one.
func (v *validator) numbers(id string) bool {
	return id == "" || slices.Contains(v.clusters, id) || len(v.clusters) < int(clusterid.Drawn4)
}

// cluster returns the number assigned to a cluster id.
func (v *validator) cluster(id string) clusterid.ID {
	need(v.numbers(id), "too many cluster ids: %q exceeds the specification's limit of %d", id, len(v.clusters))
	if id == "" {
		return clusterid.NoID
	}
	if !slices.Contains(v.clusters, id) {
		v.clusters = append(v.clusters, id)
	}
	return clusterid.ID(slices.Index(v.clusters, id) + 1)
}

func (v *validator) clusterName(id clusterid.ID) string {
	if id == clusterid.NoID {
		return ""
	}
	return v.clusters[id-1]
}

// maxViewRecords is the maximum number of records in a view of the log before the applied records are folded.
const maxViewRecords = 12

// fold replaces the applied records by their effect, unless a transaction is open.
func (v *validator) fold(s *state) {
	if s.submitted < maxViewRecords {
		return
	}
	boot, ids := s.applied()
	if boot.Tx == 0 {
		s.base, s.baseIDs = boot, ids
		s.log, s.submitted = slices.Clone(s.log[s.submitted:]), 0
	}
}

// applied returns the effect of all applied records.
func (s *state) applied() (bootstrap.Image, clusterid.Image) {
	boot, ids := s.base, s.baseIDs
	for _, r := range s.log[:s.submitted] {
		boot, ids = r.apply(boot, ids)
	}
	return boot, ids
}

// apply replays a record as both specifications do.
func (r record) apply(boot bootstrap.Image, ids clusterid.Image) (bootstrap.Image, clusterid.Image) {
	if r.kind != bootstrap.NoRecord {
		boot = boot.Apply(bootstrap.NewRecord(r.kind, 1, r.content))
	}
	if one := r.ofIDs(ids); one != 0 {
		ids = ids.Apply(one)
	}
	return boot, ids
}

// ofIDs converts the record for spec/clusterid, given the image before it. It returns 0 for a record that
// spec/clusterid does not model.
func (r record) ofIDs(m clusterid.Image) clusterid.Record {
	kind := clusterid.NoRecord
	switch {
	case r.isID:
		kind = clusterid.ClusterID
	case r.kind == bootstrap.Begin:
		kind = clusterid.Begin
	case r.kind == bootstrap.End:
		kind = clusterid.End
	case r.kind == bootstrap.Abort:
		kind = clusterid.Abort
	case r.level >= idLevel:
		kind = clusterid.NewVersion
	case r.level > 0 && m.ID != clusterid.NoID:
		kind = clusterid.Downgrade
	case r.level > 0:
		kind = clusterid.Version
	default:
		return 0
	}
	return clusterid.NewRecord(kind, 1, 0, r.id)
}

// view is a controller with an abridged log. The log keeps the relevant records, has a placeholder for other
// records, and represents the prefix by a snapshot or equivalent records.
type view struct {
	bootstrap.Controller
	at uint8 // the end of the log so far
}

func (w *view) put(k bootstrap.Kind, epoch uint8, c bootstrap.Content) {
	if w.at >= bootstrap.MaxLog-reserved {
		panic(errBounds)
	}
	w.Log[w.at] = bootstrap.NewRecord(k, epoch, c)
	w.at++
}

// reserved is the log space for the records that one action appends.
const reserved = 5

// others appends one placeholder for irrelevant records.
func (w *view) others(epoch uint8) { w.put(bootstrap.Ordinary, epoch, bootstrap.NoContent) }

// Epochs of a view: the epoch in which the node leads, and one that stands for all other epochs.
const (
	earlier uint8 = 1
	current uint8 = 2
)

// controller returns the node's view, with Loaded up to date.
func (s *state) controller() *view {
	w := &view{Controller: s.c}
	w.Epoch = current
	if s.claimed > 0 {
		w.Leading = 1
	}
	switch {
	case s.snapshot > 0:
		w.others(earlier)
		w.Snap, w.SnapVersion, w.SnapRest = w.at, s.base.Version, s.base.Rest
		w.LogStart = w.at
	case s.base.Version != bootstrap.NoContent:
		w.put(bootstrap.Version, earlier, s.base.Version)
		w.put(bootstrap.Rest, earlier, s.base.Rest)
	}
	for _, r := range s.log[:s.submitted] {
		if r.kind != bootstrap.NoRecord {
			w.put(r.kind, earlier, r.content)
		}
	}
	if s.loaded > 0 && w.at == 0 {
		w.others(earlier)
	}
	w.Loaded = w.at
	return w
}

// appendSubmitted appends the submitted records to the view.
func (w *view) appendSubmitted(s *state) {
	for _, r := range s.log[s.submitted:] {
		if r.kind != bootstrap.NoRecord {
			w.put(r.kind, current, r.content)
		}
	}
}

// take copies a view's fields other than the log into the state.
func (s *state) take(c bootstrap.Controller) {
	c.Log, c.LogStart, c.Epoch, c.Leading, c.Loaded = bootstrap.Log{}, 0, 0, 0, 0
	c.Snap, c.SnapVersion, c.SnapRest = 0, bootstrap.NoContent, bootstrap.NoContent
	s.c = c
}

// nodes builds one view of the node for each data directory, since the specification models one metadata directory
// and one data directory. A node without a data directory is modelled with an unreadable one.
func (s *state) nodes(only int, step func(n *clusterid.Node) bool) bool {
	was, dirs := s.n, slices.Clone(s.dirs)
	for d := 1; d < max(len(dirs), 2); d++ {
		if only > 0 && d != only {
			continue
		}
		n := was
		n.Meta[0], n.Disk[0], n.Offline = dirs[0].now, dirs[0].disk, 0
		n.Meta[1] = clusterid.Meta{Form: clusterid.Broken}
		n.Disk[1] = n.Meta[1]
		if d < len(dirs) {
			n.Meta[1], n.Disk[1] = dirs[d].now, dirs[d].disk
			if dirs[d].offline {
				n.Offline = 2
			}
		}
		s.seen(&n)
		if !step(&n) {
			return false
		}
		s.keep(n, d)
	}
	return true
}

// seen sets n's log to the records that its state machine has applied, all of which are committed.
func (s *state) seen(n *clusterid.Node) {
	n.Log, n.SnapVersion, n.SnapID, n.LogStart = clusterid.Log{}, s.baseIDs.Version, s.baseIDs.ID, 0
	at, image := uint8(0), s.baseIDs
	for _, r := range s.log[:s.submitted] {
		if one := r.ofIDs(image); one != 0 {
			if at == clusterid.MaxLog {
				panic(errBounds)
			}
			n.Log[at] = one
			image = image.Apply(one)
			at++
		}
	}
	n.HighWatermark, n.Leader = at, 1
}

// keep copies a view's fields other than the log into the state.
func (s *state) keep(n clusterid.Node, d int) {
	s.dirs[0].now, s.dirs[0].disk = n.Meta[0], n.Disk[0]
	if d < len(s.dirs) {
		s.dirs[d].now, s.dirs[d].disk = n.Meta[1], n.Disk[1]
		s.dirs[d].offline = n.Offline&2 != 0
	}
	n.Log, n.SnapVersion, n.SnapID, n.LogStart, n.HighWatermark, n.Leader = clusterid.Log{}, 0, clusterid.NoID, 0, 0, 0
	n.Meta, n.Disk, n.Offline = [clusterid.MaxDirs]clusterid.Meta{}, [clusterid.MaxDirs]clusterid.Meta{}, 0
	s.n = n
}

// forget empties the log.
func (s *state) forget() {
	s.log, s.submitted, s.base, s.baseIDs = nil, 0, bootstrap.Image{}, clusterid.Image{}
	s.loaded, s.snapshot, s.older = 0, 0, nil
}
