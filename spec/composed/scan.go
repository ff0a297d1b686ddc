package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the actions of a node that looks for its cluster id. A replica answers its requests as it answers any fetch.

// Scan is a node's position in the log that it reads.
type Scan struct {
	clusterid.Scan
	// Snapshot is the one that the leader has named, until all of it is read.
	Snapshot kraft.Snapshot
	// Position is the start of its next part.
	Position int64
	// LastEpoch is the epoch of the record before Next.
	LastEpoch kraft.Epoch
	// Goals is a ghost: those that the node reaches if it adopts an id now.
	Goals contract.Props
}

// sendScan makes a scanning node ask a controller for the next records, or the next part of a snapshot. The request names
// no cluster, and its sender is replica -1. So a leader does not count it, and has nothing to add to its voters.
func (x *Ctx) sendScan(p *Process, peer int, out *Outbox) bool {
	if !x.Require(SendScan, SameConnection, p.Peer == 0 || p.Peer == ConnectionTo(peer)) {
		return false
	}
	m := Msg{Purpose: ForScan, Anonymous: x.Rules.ScansAnonymously}
	m.Src, m.NewDirectory = p.ID, p.NewDirectory
	if at := &p.Scan; at.Snapshot.End > 0 {
		m.Kind = kraft.FetchSnapshot
		m.Snapshot, m.Position = at.Snapshot, at.Position
	} else {
		m.Kind = kraft.Fetch
		m.Offset, m.LastEpoch = kraft.Offset(at.Next), at.LastEpoch
	}
	x.sendTo(peer, m, out)
	return true
}

// scansAnonymously makes a node that looks for its id fetch as replica -1.
//
//spec:rule
const scansAnonymously = true

// beforeHandler gives a scan's request the epoch of its receiver. How the node has learned that epoch is not modelled.
func (p *Process) beforeHandler(m *Msg) {
	if m.Purpose == ForScan {
		m.Epoch = p.Election.Epoch
	}
}

// afterHandler keeps the state in which a handler leaves the replica, unless m is from replica -1, whose progress no leader records.
func (p *Process) afterHandler(m *Msg, handled *kraft.Replica) {
	if !m.Anonymous && !p.Other {
		p.Replica = *handled
	}
}

// read makes a scanning node handle a response. It keeps the effect of the records in memory and stores none of them,
// since they may be another cluster's. After an error or a divergence it begins again.
func (x *Ctx) read(p *Process, m *Msg, out *Outbox) bool {
	out.sometimes(ReadOtherCluster.If(m.Elsewhere))
	p.Peer = x.connectionOf(m)
	switch at := &p.Scan; {
	case m.Error != kraft.NoErrorCode || m.Diverging:
		x.endScan(p)
	case m.Kind == kraft.FetchSnapshot:
		x.readSnapshot(at, m)
	case m.Snapshot.End > 0:
		at.Snapshot = m.Snapshot
	default:
		x.readRecords(at, m, out)
	}
	return true
}

// readRecords reads the committed records of a response. The next request asks for the others again.
func (x *Ctx) readRecords(at *Scan, m *Msg, out *Outbox) {
	read := m.Records.End()
	if !x.readFirst(at, m, read) {
		read = min(read, max(m.HighWatermark, 0)-m.Offset)
		if !x.readFirst(at, m, read) {
			read = 0
		}
	}
	out.sometimes(IDSeenUncommitted.If(HasIDFrom(&m.Records, read)))
}

// readFirst reports whether a scan can read the first n records of a response as one batch, and reads them.
func (x *Ctx) readFirst(at *Scan, m *Msg, n kraft.Offset) bool {
	if n <= 0 {
		return false
	}
	records := NodeLog(&m.Records)
	batch := clusterid.Batch{
		Base: int64(m.Offset), End: int64(m.Offset + n), HighWatermark: int64(m.HighWatermark), Records: records.Records(0, uint8(n)),
	}
	if !x.Node.ReadBatch(&at.Scan, batch) {
		return false
	}
	at.LastEpoch, at.Goals = m.Records.At(n-1).Epoch, LearnedFromBootstrap.If(x.Bootstraps)
	return true
}

// readSnapshot reads a part of a snapshot. The contents travel with the last one.
func (x *Ctx) readSnapshot(at *Scan, m *Msg) {
	at.Position = m.Position + m.Bytes
	if at.Position < m.Size {
		return
	}
	at.Snapshot, at.Position = kraft.Snapshot{}, 0
	if x.Node.ReadSnapshot(&at.Scan, int64(m.Snapshot.End), clusterid.Image{Version: m.Contents.KnowsID, ID: m.Contents.ID}) {
		at.LastEpoch = m.Snapshot.Epoch
		at.Goals = LearnedFromSnapshot | FiveMet.If(LedAfterBootstrap(&m.Records))
	}
}

// adoptScanned ends a scan that has found a cluster id, once its transaction has ended: the next leader may abort an open one. It ignores
// the id that the leader gives as its own. The node then stores the id, and starts its replica with an empty log.
func (x *Ctx) adoptScanned(p *Process) bool {
	mayJoin := x.Node.MayJoinQuorum(int32(x.nodeID(p.ID)), x.staticVoters(p))
	if !x.Require(Adopt, NotStaticVoter, mayJoin) || !x.Node.AdoptScanned(&p.Node, &p.Scan.Scan, x.claimedID(p)) {
		return false
	}
	p.Scan, p.Peer = Scan{}, 0
	return true
}

// disconnect makes a scanning node lose its connection, for example because its peer has crashed. That ends the scan, since the next
// connection may lead to another cluster, even at the same address.
func (x *Ctx) disconnect(p *Process) bool {
	if !x.Require(Disconnect, IsConnected, p.Peer != 0) {
		return false
	}
	x.endScan(p)
	return true
}

// endScan closes the connection of a scan, and forgets all that was read over it.
func (x *Ctx) endScan(p *Process) {
	p.Peer = 0
	x.Node.Disconnect(&p.Scan.Scan)
	if p.Scan.Next == 0 {
		p.Scan = Scan{}
	}
}
