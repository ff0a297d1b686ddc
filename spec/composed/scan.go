package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file has the requests of a node that looks for its cluster id. A replica answers them as it answers any fetch.

// Scan is a node's position in the log that it reads.
type Scan struct {
	clusterid.Scan
	// Snapshot is the one that the leader has named, until all of it is read. Position is the next part.
	Snapshot kraft.Snapshot
	Position int64
	// LastEpoch is the epoch of the record before Next.
	LastEpoch kraft.Epoch
	// Goals is a ghost: those that the node reaches if it adopts an id now.
	Goals contract.Props
}

// scan emits the steps of a node that has neither an id nor a replica. It adopts an id as soon as it has read a
// committed one. Until then it asks for more, or loses its connection.
func (s *System) scan(p *Process, out *stepList) {
	next := *p
	mayJoin := s.ids.MayJoinQuorum(int32(s.model.nodeID(p.ID)), s.staticVoters(p))
	if mayJoin && s.ids.AdoptScanned(&next.Node, &next.Scan.Scan, s.claimedID(p)) {
		next.Scan, next.Peer = Scan{}, 0
		s.add(p, &next, Adopt, 0, out)
		return
	}
	for peer := range s.info.Processes {
		isOpen := p.Peer == connectionTo(peer)
		if isOpen || p.Peer == 0 && s.model.answersAtAddress(peer) && peer != p.ID.Index() {
			s.sendScan(p, peer, out)
		}
	}
	if p.Peer != 0 {
		s.disconnect(&next)
		s.add(p, &next, Disconnect, 0, out)
	}
}

// sendScan asks for the next records, or the next part of a snapshot. The request names no cluster and no replica, so a
// leader does not count it, and has nothing to add to its voters.
func (s *System) sendScan(p *Process, peer int, out *stepList) {
	m := Msg{Purpose: ForScan, Anonymous: s.rules.ScansAnonymously}
	m.Src, m.NewDirectory = p.ID, p.NewDirectory
	m.Dst, m.Elsewhere = s.model.addressOf(peer)
	if at := &p.Scan; at.Snapshot.End > 0 {
		m.Kind, m.Snapshot, m.Position = kraft.FetchSnapshot, at.Snapshot, at.Position
	} else {
		m.Kind, m.Offset, m.LastEpoch = kraft.Fetch, kraft.Offset(at.Next), at.LastEpoch
	}
	s.send(p, SendScan, peer, &m, out)
}

// read makes a scanning node handle a response. It keeps the effect of the records in memory and stores none of them,
// since they may be another cluster's. After an error it begins again.
func (s *System) read(p *Process, m *Msg, out *stepList) {
	next, reached := *p, ReadOtherCluster.If(m.Elsewhere)
	next.Peer = s.connectionOf(m)
	switch at := &next.Scan; {
	case m.Error != kraft.NoErrorCode || m.Diverging:
		s.disconnect(&next)
	case m.Kind == kraft.FetchSnapshot:
		s.readSnapshot(at, m)
	case m.Snapshot.End > 0:
		at.Snapshot = m.Snapshot
	default:
		reached |= s.readRecords(at, m)
	}
	s.add(p, &next, Read, 0, out)
	out.List[len(out.List)-1].Reached |= reached
}

// readRecords reads the committed records of a response.
func (s *System) readRecords(at *Scan, m *Msg) (reached contract.Props) {
	records := ids(&m.Records)
	for i := range m.Records.End() {
		base := int64(m.Offset + i)
		batch := clusterid.Batch{Base: base, End: base + 1, HighWatermark: int64(m.HighWatermark), Records: records[i : i+1]}
		if s.ids.ReadBatch(&at.Scan, batch) {
			at.LastEpoch, at.Goals = m.Records.At(i).Epoch, LearnedFromBootstrap.If(s.model.Bootstraps)
		} else {
			reached |= IDSeenUncommitted.If(records[i].ID() != clusterid.NoID)
		}
	}
	return reached
}

// readSnapshot reads a part of a snapshot. The contents travel with the last one.
func (s *System) readSnapshot(at *Scan, m *Msg) {
	at.Position += m.Bytes
	if at.Position < m.Size {
		return
	}
	at.Snapshot, at.Position = kraft.Snapshot{}, 0
	if s.ids.ReadSnapshot(&at.Scan, int64(m.Snapshot.End), clusterid.Image{Version: m.Contents.KnowsID, ID: m.Contents.ID}) {
		at.LastEpoch, at.Goals = m.Snapshot.Epoch, LearnedFromSnapshot|FiveMet.If(ledAfterBootstrap(&m.Records))
	}
}

// disconnect closes the connection of a scan.
func (s *System) disconnect(p *Process) {
	p.Peer = 0
	s.ids.Disconnect(&p.Scan.Scan)
	if p.Scan.Next == 0 {
		p.Scan = Scan{}
	}
}
