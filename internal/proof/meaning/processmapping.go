package meaning

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	composedvalues "github.com/quorate/quorate/spec/composed/values"
	"github.com/quorate/quorate/spec/kraft"
)

// This file is trusted. It gives the symbols of bootstrap.fol and cluster-ids.fol their meanings in spec/composed. Each is a
// method of [ProcessConstants]. Those of model.fol keep their meanings in the replica, except the kind of a message.

// Process is a replica with its controller and its node.
type Process = composed.Process

// ReplicaOf returns the replica of a process.
func ReplicaOf(p *Process) *Replica { return &p.Replica }

// MsgOf returns the part of a message that replicas see.
func MsgOf(m *composed.Msg) *Msg { return &m.Msg }

// The constants of a node. Each is one function for a whole run, of which the proof knows nothing else.

// formattedWith returns the bootstrap records that format has written to the zero checkpoint, and to bootstrap.checkpoint.
func formattedWith(ID) (zero, legacy bootstrap.Content) { return bootstrap.OfZero, bootstrap.NoContent }

func roleOf(ID) clusterid.Role { return clusterid.StaticVoter }

// idOf returns the one cluster id that a node ever uses, if it uses any.
func idOf(node ID) clusterid.ID { return clusterid.OfA + clusterid.ID(node%2) }

// representableProcess states that the symbols below hide no defect of a process.
func representableProcess(fact Fact, p *Process) {
	c := &p.Controller
	zero, legacy := formattedWith(p.ID)
	fact("FilesAreOnlyDeleted", isOrNone(zeroContent(c.Zero), zero) && isOrNone(c.Legacy, legacy))
	fact("RoleIsKept", p.Node.Role == roleOf(p.ID))
	fact("IsOfThisCluster", !p.Other && p.Earlier == composed.NotEarlier && !p.NewDirectory)
	fact("LoadedIsInLog", Offset(c.Loaded) <= p.Log.End())
	for _, contents := range p.Held {
		records := upTo(p.Log, Offset(contents.End))
		isHeld := Constants{}.NodeSnapshot(&p.Replica, records)
		fact("ContentsAreOfSnapshot", contents == composed.Contents{} || isHeld && describes(contents, records))
	}
	fact("SnapshotsHaveContents", forall(func(s Snapshot) bool { return !holds(p.Snapshots, s) || endsOne(p.Held, s) }))
}

func isOrNone(c, want bootstrap.Content) bool { return c == want || c == bootstrap.NoContent }

func zeroContent(z bootstrap.ZeroFile) bootstrap.Content {
	const withoutRecords = bootstrap.Torn + 1
	return bootstrap.Content(max(z, withoutRecords) - withoutRecords)
}

// describes reports whether a snapshot holds the whole effect of some records.
func describes(c composed.Contents, records Log) bool {
	whole := effect{bootstrap.Image{Version: c.Version, Rest: c.Rest}, clusterid.Image{Version: c.KnowsID, ID: c.ID}}
	return Offset(c.End) == records.End() && effectOf(records) == whole
}

// Records and images.

func (ProcessConstants) NoSource() bootstrap.Content { return bootstrap.NoContent }

func (ProcessConstants) DefaultSource() bootstrap.Content { return bootstrap.Default }

func (ProcessConstants) NoID() clusterid.ID { return clusterid.NoID }

func (ProcessConstants) Follows(x, y Log) bool { return follows(x, y) }

func lastOf(x Log) composedvalues.Record { return composedvalues.RecordIn(lastRecord(x)) }

func (ProcessConstants) LogLast(x Log) string {
	switch lastOf(x).Kind {
	case composedvalues.BeginRecord:
		return "Begin"
	case composedvalues.VersionRecord:
		return "Version"
	case composedvalues.RestRecord:
		return "Rest"
	case composedvalues.EndRecord:
		return "End"
	case composedvalues.AbortRecord:
		return "Abort"
	case composedvalues.WholeRecord:
		return "Whole"
	case kraft.Data, composedvalues.UpgradeRecord, composedvalues.DowngradeRecord:
		return "Ordinary"
	}
	return "Control"
}

func (ProcessConstants) LogSource(x Log) bootstrap.Content { return lastOf(x).Source }

func (ProcessConstants) LogSetsID(x Log) clusterid.ID { return lastOf(x).ID }

func (ProcessConstants) LogDropsID(x Log) bool {
	last := lastOf(x)
	return last.Kind == composedvalues.DowngradeRecord || last.Kind == composedvalues.UpgradeRecord && last.ID == clusterid.NoID
}

func (ProcessConstants) LogImage(x Log) bootstrap.Image { return effectOf(x).image }

func (ProcessConstants) LogIDs(x Log) clusterid.Image { return effectOf(x).ids }

func (ProcessConstants) LogIsOf(x Log, id clusterid.ID) bool {
	return x.End() == 0 || id != clusterid.NoID && clusterOf(x) == id
}

func (q ProcessConstants) BatchIsOf(b Log, id clusterid.ID) bool { return q.LogIsOf(b, id) }

func (ProcessConstants) ImageInTransaction(m bootstrap.Image) bool { return m.Tx != bootstrap.No }

func (q ProcessConstants) ImageVersion(m bootstrap.Image) bootstrap.Content {
	if q.ImageInTransaction(m) {
		return m.StableVersion
	}
	return m.Version
}

func (q ProcessConstants) ImageRest(m bootstrap.Image) bootstrap.Content {
	if q.ImageInTransaction(m) {
		return m.StableRest
	}
	return m.Rest
}

func (ProcessConstants) ImageNextVersion(m bootstrap.Image) bootstrap.Content { return m.Version }

func (ProcessConstants) ImageNextRest(m bootstrap.Image) bootstrap.Content { return m.Rest }

func (ProcessConstants) IDImageID(m clusterid.Image) clusterid.ID {
	if m.Tx {
		return m.OldID
	}
	return m.ID
}

func (ProcessConstants) IDImageNextID(m clusterid.Image) clusterid.ID { return m.ID }

// The state of a controller.

func (ProcessConstants) NodeFormatted(v Node, file string) bootstrap.Content {
	zero, legacy := formattedWith(v.ID)
	if file == "Zero" {
		return zero
	}
	return legacy
}

func (q ProcessConstants) NodeDeleted(p *Process, file string) bool {
	contents := p.Controller.Legacy
	if file == "Zero" {
		contents = zeroContent(p.Controller.Zero)
	}
	return contents != q.NodeFormatted(Self(&p.Replica), file)
}

func (ProcessConstants) NodeSource(p *Process) bootstrap.Content { return p.Controller.Source }

func (ProcessConstants) NodeLoaded(p *Process) Log { return upTo(p.Log, Offset(p.Controller.Loaded)) }

func (ProcessConstants) NodeImage(p *Process) bootstrap.Image { return p.Controller.Image }

func (ProcessConstants) NodePhase(p *Process) string { return PhaseOf(&p.Controller) }

// PhaseOf returns the model's phase of a controller.
func PhaseOf(c *bootstrap.Controller) string {
	switch {
	case c.Phase == bootstrap.Claimed:
		return "Claimed"
	case c.Phase == bootstrap.Active:
		return "Active"
	case c.Phase != bootstrap.Writing:
		return "Standby"
	case c.Chunk < c.Aborts:
		return "WritesAbort"
	}
	return [...]string{"WritesBegin", "WritesVersion", "WritesRest", "WritesEnd"}[min(c.Chunk-c.Aborts, 3)]
}

func (q ProcessConstants) NodeClaimed(p *Process) uint8 {
	if q.NodePhase(p) == "Standby" {
		return 0
	}
	return p.Claimed
}

// The state of a node.

func (q ProcessConstants) Revision1() bool { return !q.R2 }

func (q ProcessConstants) NodeReplicatesWithoutID(v Node) bool {
	return q.R2 && roleOf(v.ID) == clusterid.StaticVoter
}

func (ProcessConstants) MetadataDir() bool { return false }

func (ProcessConstants) NodeLastDir(Node) bool { return true }

func (ProcessConstants) DirLE(a, b bool) bool { return !a || b }

func idIn(files [2]clusterid.Meta, isData bool) clusterid.ID {
	if isData {
		return files[1].ID
	}
	return files[0].ID
}

func (ProcessConstants) NodeMeta(p *Process, dir bool) clusterid.ID { return idIn(p.Node.Meta, dir) }

func (ProcessConstants) NodeStored(p *Process, dir bool) clusterid.ID { return idIn(p.Node.Disk, dir) }

func (ProcessConstants) NodeTarget(p *Process) clusterid.ID { return p.Node.Target }

func (ProcessConstants) NodeID(p *Process) clusterid.ID { return p.Node.Mem }

func (ProcessConstants) NodeScanEnd(p *Process) int64 { return p.Scan.Next }

func (ProcessConstants) NodeScanned(p *Process) clusterid.Image { return p.Scan.Image }

func (ProcessConstants) NodeScannedFrom(p *Process, v Node) bool {
	return p.Scan.Next > 0 && v == Node{ID: ID(p.Peer)}
}

// The fields of a message.

func (ProcessConstants) MsgID(m *composed.Msg) clusterid.ID { return m.ID }

func (ProcessConstants) MsgRecordsEnd(m *composed.Msg) Offset { return m.Offset + m.Records.End() }

func (ProcessConstants) Replayed(image clusterid.Image, m *composed.Msg, end Offset) clusterid.Image {
	return idsAfter(image, m.Records, end-max(m.Offset, 0))
}

func (ProcessConstants) MsgKind(m *composed.Msg) string { return ProcessKindOf(m) }

// ProcessKindOf returns the model's kind of a message between processes.
func ProcessKindOf(m *composed.Msg) string {
	switch kind, ofScan := KindOf(&m.Msg), m.Purpose == composed.ForScan && (m.Response || m.Anonymous); {
	case ofScan && kind == "Records":
		return "ScanRecords"
	case ofScan && kind == "SnapshotData":
		return "ScanSnapshot"
	case ofScan:
		return "Other"
	case m.Kind == kraft.FetchSnapshot && !m.Response:
		return "SnapshotRequest"
	default:
		return kind
	}
}
