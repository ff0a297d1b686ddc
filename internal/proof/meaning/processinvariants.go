package meaning

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
)

// This file is not trusted. It is to spec/composed what invariants.go is to spec/kraft.

func controllerInvariant(fact Fact, q ProcessConstants, p *Process) {
	c := &p.Controller
	zero, legacy := formattedWith(p.ID)
	fact("FormatIsOver", c.ZeroUnsynced == bootstrap.No && c.MetaUnsynced == bootstrap.No && c.MetaPending == bootstrap.No)
	fact("FilesHaveRecords", zero != bootstrap.Empty && legacy != bootstrap.Empty)
	fact("DeletionsMayBeUndone", (c.ZeroPending != bootstrap.Yes || c.Zero == bootstrap.NoZero && isOrNone(zeroContent(c.ZeroOld), zero)) &&
		(c.LegacyPending != bootstrap.Yes || c.Legacy == bootstrap.NoContent && c.LegacyOld == legacy))
	fact("LeadingIsReplicas", c.Leading == bootstrap.No && c.Up <= bootstrap.Yes)
	fact("ReceivesContents", p.Fetching.Contents.End() == 0 || describes(p.Receiving, p.Fetching.Contents))

	if !p.Controls() {
		fact("StoppedIsBlank", c.Source == bootstrap.NoContent && c.Loaded == 0 && c.Image == bootstrap.Image{} && PhaseOf(c) == "Standby")
		return
	}
	fact("ReplicaRuns", p.Role != kraft.Down)
	fact("HasStarted", c.Source != bootstrap.NoContent && c.Source != bootstrap.Empty && c.Phase <= bootstrap.Active)
	fact("ClaimHasEpoch", c.Phase == bootstrap.Standby || p.Election.Epoch > 0)
	fact("SnapshotsAreLoaded", max(p.Held[0].End, p.Held[1].End) <= c.Loaded)

	batches := uint8(1)
	if q.Transactions {
		batches = 4
	}
	fact("HasBatchesLeft", c.Phase != bootstrap.Writing || c.Writes == bootstrap.Yes && c.Aborts <= bootstrap.Yes && c.Chunk < c.Aborts+batches)
	isOpen := c.Image.Tx == bootstrap.Yes && c.Image.StableVersion == bootstrap.NoContent
	fact("OnlyBootstrapsAreOpen", c.Phase != bootstrap.Claimed || c.Image.Tx == bootstrap.No || isOpen)
}

func nodeInvariant(fact Fact, q ProcessConstants, p *Process) {
	n := &p.Node
	isSound := func(m clusterid.Meta) bool {
		return m.Usable() || m.Form == clusterid.Missing && m.ID == clusterid.NoID
	}
	fact("NoDirectoryFails", n.Offline == 0 && isSound(n.Meta[0]) && isSound(n.Meta[1]) && isSound(n.Disk[0]) && isSound(n.Disk[1]))
	fact("StageFits", (n.Stage == clusterid.Known) == (n.Mem != clusterid.NoID) && (n.Stage == clusterid.Writing || n.Target == clusterid.NoID))
	lacksID := n.Stage == clusterid.Unknown || n.Stage == clusterid.Writing && n.Target == clusterid.NoID
	fact("UnknownHasNoID", !lacksID || n.Meta[0].ID == clusterid.NoID && n.Meta[1].ID == clusterid.NoID)

	if !q.NodeReplicatesWithoutID(Self(&p.Replica)) {
		fact("LeaderHasID", p.Role != kraft.Leader || n.Mem != clusterid.NoID)
		fact("NoLogWithoutID", n.Disk[0].ID != clusterid.NoID || p.Log.End() == 0 && p.Disk.End() == 0 && p.Stored.Epoch == 0)
	}
	at := &p.Scan
	fact("ScanHasPeer", at.Next == 0 && at.Image == clusterid.Image{} || at.Next > 0 && isID(ID(p.Peer)))
}

func processMessageInvariant(fact Fact, m *composed.Msg) {
	fact("HasHandler", kraft.Vote <= m.Kind && m.Kind < kraft.NumKinds && m.Kind != kraft.Queued)
	if m.Purpose != composed.ForScan {
		return
	}
	fact("ScanIsAddressed", isID(m.Src) && isID(m.Dst) && !m.NewDirectory && (m.Kind == kraft.Fetch || m.Kind == kraft.FetchSnapshot))
	fact("ScanIsInLog", m.Offset >= 0)
	if m.Kind == kraft.FetchSnapshot && m.Response && m.Error == kraft.NoErrorCode {
		fact("ChunkIsInSnapshot", 0 <= m.Position && 0 <= m.Bytes && m.Position+m.Bytes <= m.Size)
		fact("LastChunkHasRecords", m.Position+m.Bytes < m.Size || m.Records.End() > 0 && m.Records.End() == m.Snapshot.End)
	}
}
