package setup

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	replicaevent "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file counts the goals that no single step shows: they span processes, or the events of a node's replica. It
// decides no verdict.

// history is what a node has done in all its processes so far.
type history struct {
	// formatting is set from the beginning of a format to its end. formatFailed is set if one has not got there.
	formatting, formatFailed bool
	hasStarted, reformatted  bool
	ranOld                   bool
	// zeroID is the id in the zero checkpoint that format has last written.
	wroteZero bool
	zeroID    string
	// meta has the files that were written since the last start, by directory.
	meta                       map[int]event.Meta
	deletedZero, deletedLegacy bool
	drawn, adopted             string
	// movedOn is set if the node has adopted another id than in an earlier process.
	movedOn bool
	// bootstrap and ordinary are the latest records of each kind that the node has submitted as leader.
	bootstrap, ordinary submission
}

// submission is the place of a record that a leader has submitted: it is of that epoch, at that offset or later.
type submission struct {
	epoch  int32
	offset int64
}

// noteSetup returns the goals of an accepted event. r is the node's replica, or nil.
func (h *history) noteSetup(e *event.Event, r *replica) (g Goals) {
	switch e.Action {
	case "BeginFormat":
		h.formatFailed, h.formatting = h.formatFailed || h.formatting, true
	case "RenameZero":
		h.wroteZero, h.zeroID = true, e.Zero.Cluster
	case "RenameMeta", "Format", "WriteMeta":
		h.reformatted = h.reformatted || h.hasStarted && e.Action != "WriteMeta"
		if h.meta == nil {
			h.meta = map[int]event.Meta{}
		}
		h.meta[e.Dir] = *e.Meta
	case "FlushMetaDirectory":
		g.Bootstrap, h.formatting = bootstrap.FormatRedone.If(h.formatFailed), false
	case "DeleteZero":
		h.deletedZero = true
	case "DeleteLegacy":
		h.deletedLegacy = true
	case "Start":
		if e.Found != nil {
			return h.noteStart(e)
		}
		g.Bootstrap, h.ranOld = bootstrap.SoftwareUpgraded.If(h.ranOld && !e.Old), e.Old
	case "Activate":
		if e.Writes != nil && e.Source != nil && e.Writes.Cluster != e.Source.File.Cluster {
			h.drawn = e.Writes.Cluster
		}
	case "AppendChunk":
		h.bootstrap = submission{e.Epoch, r.end()}
	case "AppendOrdinary":
		h.ordinary = submission{e.Epoch, r.end()}
	case "Adopt":
		g.ClusterID = clusterid.LeaderDrewID.If(h.drawn == *e.ID) | clusterid.DrawnIDLost.If(h.drawn != "" && h.drawn != *e.ID)
		h.movedOn, h.adopted = h.adopted != "" && h.adopted != *e.ID, *e.ID
	case "Register":
		g.ClusterID = clusterid.JoinedOther.If(h.movedOn)
	}
	return g
}

// noteStart compares the files that a process finds with those that the earlier ones have left.
func (h *history) noteStart(e *event.Event) (g Goals) {
	f := e.Found
	for dir, written := range h.meta {
		lost := dir < len(f.Dirs) && f.Dirs[dir] != written
		g.Bootstrap |= bootstrap.MetaLostByCrash.If(lost && h.formatting && dir == 0)
		g.ClusterID |= clusterid.RenameLost.If(lost && !h.formatting)
	}
	if h.formatting && h.wroteZero {
		g.Bootstrap |= bootstrap.ZeroLostByCrash.If(!f.Zero) | bootstrap.EarlierZeroBack.If(f.Zero && f.ZeroID != h.zeroID)
	}
	g.Bootstrap |= bootstrap.ZeroBackAfterCrash.If(h.deletedZero && f.Zero) | bootstrap.LegacyBackAfterCrash.If(h.deletedLegacy && f.Legacy)
	g.ClusterID |= clusterid.StartedAfterFormat.If(h.reformatted && e.Fatal == "")
	h.hasStarted, h.meta = true, nil
	h.wroteZero, h.deletedZero, h.deletedLegacy = false, false, false
	return g
}

// noteReplica returns the goals of an event that a replica is about to take.
func (h *history) noteReplica(e *replicaevent.Event, r *replica) (g Goals) {
	if e.Log != nil && e.Log.Reset == 0 && e.Log.Truncated >= 0 && e.Log.Truncated < r.end() {
		g.ClusterID = clusterid.LogTruncated
		g.Bootstrap = bootstrap.UncommittedBootstrapLost.If(r.has(h.bootstrap) && e.Log.Truncated <= h.bootstrap.offset)
	}
	if h.ordinary.epoch > 0 && r.committed > h.ordinary.offset {
		g.Bootstrap |= bootstrap.OrdinaryCommitted.If(r.has(h.ordinary))
		h.ordinary = submission{}
	}
	return g
}
