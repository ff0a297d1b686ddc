package setup

import (
	"github.com/quorate/quorate/spec/clusterid"
	event "github.com/quorate/quorate/traces/event/setup"
)

// This file handles the events of a node that reads a leader's log to find its cluster id.

// scanned is a node's scan over its latest connection.
type scanned struct {
	clusterid.Scan
	connection int
	// snapshot is the end of the snapshot that the last batch belonged to, or 0.
	snapshot int64
	// lackedID is set if a metadata.version without cluster ids has been in effect.
	lackedID bool
	// mayJoin is set unless a static voter of the leader has the node's id.
	mayJoin bool
}

// read validates a batch. A node records its first one, and then only those with relevant records.
func (v *validator) read(n *node, s *state, e *event.Event) {
	need(v.ids.Scans(&s.n), "only a node without a cluster id and without a replica scans a log")
	scan := &s.scan
	need(e.Connection >= max(1, scan.connection), "connection %d is not the node's latest", e.Connection)
	if e.Connection != scan.connection {
		v.ids.Disconnect(&scan.Scan)
		*scan = scanned{Scan: scan.Scan, connection: e.Connection, mayJoin: v.ids.MayJoinQuorum(n.id, e.StaticVoters)}
	} else if e.Snap == nil && e.Base > scan.Next {
		v.ids.ReadBatch(&scan.Scan, clusterid.Batch{Base: scan.Next, End: e.Base, HighWatermark: e.Base})
	}
	image := scan.Image
	if e.Snap != nil && e.Snap.End != scan.snapshot {
		image = clusterid.Image{}
	}
	batch := clusterid.Batch{Base: e.Base, End: e.End, HighWatermark: e.HighWatermark}
	for _, one := range v.batch(s, e) {
		r := one.ofIDs(image)
		batch.Records, image = append(batch.Records, r), image.Apply(r)
	}
	scan.snapshot, scan.lackedID = 0, scan.lackedID || image.Stable().Version == 1
	if e.Snap != nil {
		scan.snapshot = e.Snap.End
		need(v.ids.ReadSnapshot(&scan.Scan, e.Snap.End, image), "the snapshot ends before offset %d, which the scan had reached", scan.Next)
		return
	}
	agree(e.Action, "base", scan.Next, e.Base)
	if !v.ids.ReadBatch(&scan.Scan, batch) {
		because("the batch ends at offset %d, above the high watermark %d", e.End, e.HighWatermark).raise("CommittedOnly")
	}
}

// adoptScanned validates the id that a scan has found.
func (v *validator) adoptScanned(s *state, e *event.Event) {
	v.enabled(e, s.nodes(0, func(n *clusterid.Node) bool { return v.ids.AdoptScanned(n, &s.scan.Scan, clusterid.NoID) }))
	need(s.scan.mayJoin, "a static voter of that cluster has the same node id")
	agree(e.Action, "clusterId", v.clusterName(s.n.Target), *e.ID)
	switch {
	case s.scan.snapshot > 0:
		v.reached.ClusterID |= clusterid.LearnedFromSnapshot
	case s.scan.lackedID:
		v.reached.ClusterID |= clusterid.LearnedAfterUpgrade
	default:
		v.reached.ClusterID |= clusterid.LearnedByFetch
	}
}

// claim is a node's statement that the committed records below an offset set a cluster id.
type claim struct {
	end   int64
	id    string
	where *Rejection // of the event Adopt
}

// checkClaim compares the id that a node has scanned with the records that its cluster has applied, once those are known.
func (n *streamed) checkClaim(all *records) *Rejection {
	c := n.claim
	if c == nil {
		return nil
	}
	image, known := all.image(c.end)
	if !known {
		return nil
	}
	n.claim = nil
	if image.Cluster == c.id {
		return nil
	}
	why := because("the node has read cluster id %q below offset %d, but its cluster's committed records there set %s",
		c.id, c.end, show(image.Cluster))
	why.properties = []string{"CommittedOnly"}
	return reported{where: c.where}.because(why)
}

// awaitsID reports whether the process has yet to store the id that it looks for.
func (s *state) awaitsID() bool { return s.scans && s.n.Stage != clusterid.Known }

const noReplicaYet = "the node has started its replica before it has stored its cluster id"
