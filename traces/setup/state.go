package setup

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// Levels of metadata.version: from transactionLevel on there are transactions (KIP-868,
// 3.6-IV1), from idLevel on there is a cluster id in the log (KIP-1262).
const (
	transactionLevel = 13
	idLevel          = 35
)

// firstContent is the first bootstrap.Content that stands for records that were recorded.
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
	// zeroKnown: it is known whether there is a zero checkpoint, and with it legacyKnown.
	zeroKnown, legacyKnown bool

	// log are the records that matter behind base: those that the machine has applied, and
	// behind those, from handed on, those that activation has handed over.
	log    []record
	handed int
	// base is the effect of the records below the log, from a snapshot or from fold.
	base     bootstrap.Image
	baseIDs  clusterid.Image
	loaded   int64 // up to where the machine has applied the log
	snapshot int64 // where the latest snapshot ends, 0 if there is none
	// older are snapshots that may be the latest one still, as the process may end before a
	// later one is whole.
	older []taken

	// claimed is the epoch that the state machine currently leads, or 0. once lists the earlier ones in this
	// process.
	claimed int32
	once    []int32
	// rest is how many records of the bootstrap are still to be handed over behind its
	// metadata.version; resting: that was, and the rest as a whole was not.
	rest    int
	resting bool
	writes  event.File
	// transactions: the metadata.version that counts for activation has them.
	transactions bool
	stopped      bool // the process recorded its shutdown

	hidden int
	idle   bool // the event changed nothing
}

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

// record is one that matters, or the set of the other records of a bootstrap.
type record struct {
	kind    bootstrap.Kind
	content bootstrap.Content
	id      clusterid.ID // of a ClusterIdRecord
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

// content gives records of a bootstrap a number.
func (v *validator) content(f event.File) bootstrap.Content {
	i := slices.Index(v.contents, f)
	if i < 0 {
		if i = len(v.contents); i == maxContents {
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

// ofLevel is the content of a metadata.version of which nothing more is known.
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

// cluster gives a cluster id a number.
func (v *validator) cluster(id string) clusterid.ID {
	need(v.numbers(id), "cluster id %q is one more than the %d that the specification can tell apart", id, len(v.clusters))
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

// most is the maximum number of records in a view of the log before the applied ones are folded.
const most = 12

// fold replaces the applied records by their effect, unless a transaction is open.
func (v *validator) fold(s *state) {
	if s.handed < most {
		return
	}
	boot, ids := s.applied()
	if boot.Tx == 0 {
		s.base, s.baseIDs = boot, ids
		s.log, s.handed = slices.Clone(s.log[s.handed:]), 0
	}
}

// applied returns the effect of all applied records.
func (s *state) applied() (bootstrap.Image, clusterid.Image) {
	boot, ids := s.base, s.baseIDs
	for _, r := range s.log[:s.handed] {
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

// view is a controller whose log keeps the relevant records, one placeholder for others, and a snapshot or
// equivalent records for the prefix.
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

// others puts one record in the place of those that do not matter.
func (w *view) others(epoch uint8) { w.put(bootstrap.Ordinary, epoch, bootstrap.NoContent) }

// Epochs of a view: that in which the node leads, and any other.
const (
	earlier uint8 = 1
	current uint8 = 2
)

// controller is the view of a node, of which Loaded is up to date.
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
	for _, r := range s.log[:s.handed] {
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

// handedOver appends the submitted records to the view.
func (w *view) handedOver(s *state) {
	for _, r := range s.log[s.handed:] {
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

// seen gives a node the log that its machine has applied, all of which is committed.
func (s *state) seen(n *clusterid.Node) {
	n.Log, n.SnapVersion, n.SnapID, n.LogStart = clusterid.Log{}, s.baseIDs.Version, s.baseIDs.ID, 0
	at, image := uint8(0), s.baseIDs
	for _, r := range s.log[:s.handed] {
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
	s.log, s.handed, s.base, s.baseIDs = nil, 0, bootstrap.Image{}, clusterid.Image{}
	s.loaded, s.snapshot, s.older = 0, 0, nil
}
