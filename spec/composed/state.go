package composed

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// Process is one replica with its controller and node. The log fields of the controller and the node are zero,
// because the replica holds the log.
type Process struct {
	kraft.Replica
	// Controller has the bootstrap files and the state machine.
	Controller bootstrap.Controller
	// Node has meta.properties and the cluster id.
	Node clusterid.Node
	// Held has the contents of the replica's snapshots, ordered by end offset. Receiving has the contents of a
	// fully received snapshot.
	Held      [maxHeld]Contents
	Receiving Contents
	// Claimed is the epoch of the leadership that the state machine was notified of.
	Claimed uint8
	//lint:ignore U1000 what is interned has no padding
	spare [3]uint8

	// Scan is what a node without an id has read, and Peer identifies its connection, or is 0.
	Scan Scan
	Peer uint8
	// Earlier is set until a node of an earlier release restarts.
	Earlier Earlier
	// Other marks the voter of the second cluster.
	Other bool
}

// Earlier describes a node of a release that replicates without an id. It reaches only one cluster, and is upgraded at
// its first restart, so that release does no harm of its own.
type Earlier uint8

// Values of Earlier, by the cluster that the node reaches.
const (
	NotEarlier Earlier = iota
	EarlierHere
	EarlierElsewhere
)

const maxHeld = 2

// Contents is the metadata in a snapshot.
type Contents struct {
	End           uint8
	Version, Rest bootstrap.Content
	// KnowsID is 1 if there is a metadata.version, and 2 if that version supports cluster ids.
	KnowsID uint8
	ID      clusterid.ID
	// Others is the number of client records in the snapshot.
	Others uint8
	//lint:ignore U1000 what is interned has no padding
	spare [2]uint8
}

// Msg is a message, with a request's cluster id and a transferred snapshot's contents.
type Msg struct {
	kraft.Msg
	Contents Contents
	ID       clusterid.ID
	//lint:ignore U1000 what is interned has no padding
	spare [7]uint8

	Purpose Purpose
	// Anonymous is set in a fetch of replica -1. Src then only addresses the response.
	Anonymous bool
	// Elsewhere is set if the network carries the message to or from the second cluster.
	Elsewhere bool
}

// Purpose identifies the sender of a request, and the receiver of its response.
type Purpose uint8

// Values of Purpose.
const (
	ForReplica Purpose = iota
	ForScan
	ForOperator
)

// Record kinds. A replica sees metadata records as additional kinds: the lower four bits hold the kind, and the
// upper bits hold the value.
const (
	beginRecord = kraft.OwnKinds + iota
	endRecord
	abortRecord
	versionRecord // the value is the record's source
	restRecord    // the value is the source; includes the source's ClusterIdRecord, if any
	wholeRecord   // the whole bootstrap in one batch
	upgradeRecord // a metadata.version that supports ids, with the id in the same batch
	// These are restRecord and wholeRecord with an id that the leader has drawn (R2).
	drawnRestRecord
	drawnWholeRecord
)

// drawnIn returns the id that the leader of an epoch draws.
func drawnIn(e kraft.Epoch) clusterid.ID { return clusterid.Drawn1 + clusterid.ID(e-1) }

// MaxDrawingEpochs is the most epochs of a model of R2: each needs an id of its own.
const MaxDrawingEpochs = kraft.Epoch(clusterid.Drawn4 - clusterid.Drawn1 + 1)

func recordOf(kind kraft.RecordKind, says uint8) kraft.RecordKind {
	return kind | kraft.RecordKind(says)<<4
}

// foreigner is the author of the other cluster's records.
const foreigner = kraft.ID(kraft.MaxReplicas)

// idIn returns the cluster id in the bootstrap records of a source. Only a KIP-1262 format writes one; the
// software's default bootstrap has none.
func idIn(c bootstrap.Content) clusterid.ID {
	switch c {
	case bootstrap.OfZero:
		return clusterid.OfA
	case bootstrap.OfOther:
		return clusterid.OfB
	}
	return clusterid.NoID
}

// knowsIDs reports whether the metadata.version of a source supports cluster ids. Those written by earlier software
// do not.
func knowsIDs(c bootstrap.Content) bool { return c != bootstrap.OfLegacy }

// metadataKinds maps a replica's record kinds to a controller's record kinds. A controller treats all control records
// alike, and all other kinds are ordinary records.
var metadataKinds = [16]bootstrap.Kind{
	kraft.LeaderChange: bootstrap.LeaderChange, kraft.KRaftVersion: bootstrap.LeaderChange, kraft.KRaftVoters: bootstrap.LeaderChange,
	beginRecord: bootstrap.Begin, endRecord: bootstrap.End, abortRecord: bootstrap.Abort,
	versionRecord: bootstrap.Version, restRecord: bootstrap.Rest, wholeRecord: bootstrap.Whole,
	drawnRestRecord: bootstrap.Rest, drawnWholeRecord: bootstrap.Whole,
}

// metadata converts a replica's log to a controller's view of it.
func metadata(l *kraft.Log) (out bootstrap.Log) {
	at := 0
	for _, run := range l.Runs() {
		kind, says := metadataKinds[run.Kind&0xf], bootstrap.Content(run.Kind>>4)
		if kind == bootstrap.NoRecord {
			kind, says = bootstrap.Ordinary, bootstrap.NoContent
		}
		for range run.Count {
			out[at] = bootstrap.NewRecord(kind, uint8(run.Epoch), says)
			at++
		}
	}
	return out
}

// ids converts a replica's log to a node's view of it.
func ids(l *kraft.Log) (out clusterid.Log) {
	at := 0
	for _, run := range l.Runs() {
		kind, id := clusterid.LeaderChange, clusterid.NoID
		switch source := bootstrap.Content(run.Kind >> 4); run.Kind & 0xf {
		case beginRecord:
			kind = clusterid.Begin
		case endRecord:
			kind = clusterid.End
		case abortRecord:
			kind = clusterid.Abort
		case versionRecord:
			kind = clusterid.Version
			if knowsIDs(source) {
				kind = clusterid.NewVersion
			}
		case restRecord:
			if id = idIn(source); id != clusterid.NoID {
				kind = clusterid.ClusterID
			}
		case wholeRecord:
			switch id = idIn(source); {
			case id != clusterid.NoID:
				kind = clusterid.Upgrade
			case knowsIDs(source):
				kind = clusterid.NewVersion
			default:
				kind = clusterid.Version
			}
		case drawnRestRecord:
			kind, id = clusterid.ClusterID, drawnIn(run.Epoch)
		case drawnWholeRecord:
			kind, id = clusterid.Upgrade, drawnIn(run.Epoch)
		case upgradeRecord:
			kind, id = clusterid.Upgrade, clusterid.ID(run.Kind>>4)
		}
		cluster := 0
		if run.Origin == foreigner {
			cluster = 1
		}
		for range run.Count {
			out[at] = clusterid.NewRecord(kind, uint8(run.Epoch), cluster, id)
			at++
		}
	}
	return out
}

// latest returns the contents of the latest snapshot.
func (p *Process) latest() (c Contents) {
	for _, held := range p.Held {
		if held.End >= c.End {
			c = held
		}
	}
	return c
}

// hold adds a snapshot's contents, and drops those of snapshots that the replica no longer has.
func (p *Process) hold(more Contents) {
	var kept [maxHeld]Contents
	n := 0
	for _, s := range p.Snapshots.All() {
		for _, c := range append(p.Held[:], more) {
			if c.End == 0 || kraft.Offset(c.End) != s.End {
				continue
			}
			if n == maxHeld {
				panic(errTooManyHeld)
			}
			kept[n] = c
			n++
			break
		}
	}
	p.Held = kept
}

// known returns the end offset that the process knows to be committed.
func (p *Process) known() uint8 {
	return uint8(max(0, min(p.HighWatermark, p.Log.End())))
}

// controls reports whether the controller is running.
func (p *Process) controls() bool { return p.Controller.Up == 1 }

// controller returns the process's controller, filled in with the replica's log.
func (p *Process) controller() bootstrap.Controller {
	c, held := p.Controller, p.latest()
	c.Log, c.LogStart, c.Epoch = metadata(&p.Log), uint8(p.LogStart), uint8(p.Election.Epoch)
	c.Snap, c.SnapVersion, c.SnapRest = held.End, held.Version, held.Rest
	if p.Role == kraft.Leader {
		c.Leading = 1
	}
	return c
}

// takeController copies a controller's fields other than the log.
func (p *Process) takeController(c bootstrap.Controller) {
	c.Log, c.LogStart, c.Epoch, c.Leading = bootstrap.Log{}, 0, 0, 0
	c.Snap, c.SnapVersion, c.SnapRest = 0, bootstrap.NoContent, bootstrap.NoContent
	p.Controller = c
}

// node returns the process's node, filled in with the replica's log.
func (p *Process) node() clusterid.Node {
	n, held := p.Node, p.latest()
	n.Log, n.LogStart, n.HighWatermark = ids(&p.Log), uint8(p.LogStart), p.known()
	n.SnapVersion, n.SnapID = held.KnowsID, held.ID
	n.Leader = 1
	return n
}

// takeNode copies a node's fields other than the log.
func (p *Process) takeNode(n clusterid.Node) {
	n.Log, n.LogStart, n.HighWatermark, n.SnapVersion, n.SnapID, n.Leader = clusterid.Log{}, 0, 0, 0, clusterid.NoID, 0
	p.Node = n
}

// contents computes the contents of a snapshot at end from the log.
func (p *Process) contents(end uint8) Contents {
	m, id := metadata(&p.Log), ids(&p.Log)
	took := bootstrap.EffectOf(&m, end)
	image := clusterid.ImageOf(&id, 0, end, clusterid.Image{})
	c := Contents{End: end, Version: took.Version, Rest: took.Rest, KnowsID: image.Version, ID: image.ID}
	for _, r := range m[:end] {
		if r.Kind() == bootstrap.Ordinary {
			c.Others++
		}
	}
	return c
}
