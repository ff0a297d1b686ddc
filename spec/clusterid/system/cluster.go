package system

import "github.com/quorate/quorate/spec/clusterid"

// This file models a cluster, whose leader writes the records that its log lacks. The steps of the log are
// abstract.

// next returns the record that the leader of k must write, if any. own is the leader's id: formatted, learned or
// generated.
func (m *machine) next(c *clusterid.Cluster, k int, own clusterid.ID) (clusterid.Record, bool) {
	n := c.Log.End()
	made := func(kind clusterid.Kind, id clusterid.ID) (clusterid.Record, bool) {
		return clusterid.NewRecord(kind, c.Epoch, k, id), true
	}
	if c.Log.Last().Epoch() != c.Epoch {
		return made(clusterid.LeaderChange, clusterid.NoID)
	}
	image := clusterid.ImageOf(&c.Log, 0, n, clusterid.Image{})
	if image.Tx {
		switch last := c.Log[n-1]; {
		case began(c) != c.Epoch:
			return made(clusterid.Abort, clusterid.NoID)
		case last.Kind() == clusterid.Begin && c.New == clusterid.Yes:
			return made(clusterid.NewVersion, clusterid.NoID)
		case last.Kind() == clusterid.Begin:
			return made(clusterid.Version, clusterid.NoID)
		case last.Kind() == clusterid.NewVersion || last.Kind() == clusterid.Version && m.Rules.WritesOldID:
			if own == clusterid.NoID {
				own = clusterid.Drawn1 + clusterid.ID(c.Drawn)
			}
			return made(clusterid.ClusterID, own)
		}
		return made(clusterid.End, clusterid.NoID)
	}
	if image.Version == clusterid.NoVersion {
		return made(clusterid.Begin, clusterid.NoID)
	}
	if id := m.Rules.Rewrites(c, own); id != clusterid.NoID && image.ID != clusterid.NoID && !wroteID(c) {
		return made(clusterid.ClusterID, id)
	}
	if image.Version == clusterid.SupportsIDs && image.ID == clusterid.NoID && !m.Rules.UpgradeAtomic && c.Log[n-1].Kind() == clusterid.NewVersion {
		return made(clusterid.ClusterID, m.Rules.UpgradeID(k))
	}
	return 0, false
}

// began returns the epoch of the last Begin record.
func began(c *clusterid.Cluster) (e uint8) {
	for _, r := range c.Log[:c.Log.End()] {
		if r.Kind() == clusterid.Begin {
			e = r.Epoch()
		}
	}
	return e
}

// wroteID reports whether this leader has written an id.
func wroteID(c *clusterid.Cluster) bool {
	for _, r := range c.Log[:c.Log.End()] {
		if r.Epoch() == c.Epoch && (r.Kind() == clusterid.ClusterID || r.Kind() == clusterid.Upgrade) {
			return true
		}
	}
	return false
}

// appendNext appends the record that next returns.
func (m *machine) appendNext(c *clusterid.Cluster, k int, own clusterid.ID) bool {
	r, ok := m.next(c, k, own)
	if !ok || c.Log.End() == clusterid.MaxLog || !m.Require(clusterid.AppendNext, clusterid.HasLeader, c.Leader != clusterid.Nobody) {
		return false
	}
	if r.ID() >= clusterid.Drawn1 && own == clusterid.NoID {
		c.Drawn++
	}
	c.Log[c.Log.End()] = r
	return true
}

// upgrade models UpdateFeatures. It writes a metadata.version that supports cluster ids, followed by the id in the
// same batch.
func (m *machine) upgrade(c *clusterid.Cluster, k int) bool {
	n := c.Log.End()
	image := clusterid.ImageOf(&c.Log, 0, n, clusterid.Image{})
	if n == clusterid.MaxLog ||
		!m.Require(clusterid.UpgradeFeatures, clusterid.HasLeader, c.Leader != clusterid.Nobody) ||
		!m.Require(clusterid.UpgradeFeatures, clusterid.LeaderChangePresent, c.Log.Last().Epoch() == c.Epoch) ||
		!m.Require(clusterid.UpgradeFeatures, clusterid.OutsideTransaction, !image.Tx) ||
		!m.Require(clusterid.UpgradeFeatures, clusterid.HasVersion, image.Version != clusterid.NoVersion) {
		return false
	}
	if m.Rules.UpgradeAtomic {
		c.Log[n] = clusterid.NewRecord(clusterid.Upgrade, c.Epoch, k, m.Rules.UpgradeID(k))
	} else {
		c.Log[n] = clusterid.NewRecord(clusterid.NewVersion, c.Epoch, k, clusterid.NoID)
	}
	return true
}

// downgrade returns to a metadata.version without cluster ids, which drops the id.
func (m *machine) downgrade(c *clusterid.Cluster, k int) bool {
	n := c.Log.End()
	image := clusterid.ImageOf(&c.Log, 0, n, clusterid.Image{})
	if n == clusterid.MaxLog ||
		!m.Require(clusterid.DowngradeFeatures, clusterid.HasLeader, c.Leader != clusterid.Nobody) ||
		!m.Require(clusterid.DowngradeFeatures, clusterid.LeaderChangePresent, c.Log.Last().Epoch() == c.Epoch) ||
		!m.Require(clusterid.DowngradeFeatures, clusterid.OutsideTransaction, !image.Tx) ||
		!m.Require(clusterid.DowngradeFeatures, clusterid.HasVersion, image.Version == clusterid.SupportsIDs && image.ID != clusterid.NoID) {
		return false
	}
	c.Log[n] = clusterid.NewRecord(clusterid.Downgrade, c.Epoch, k, clusterid.NoID)
	return true
}

// advance commits the records of the current leader.
func (m *machine) advance(c *clusterid.Cluster) bool {
	n := c.Log.End()
	if n == c.HighWatermark ||
		!m.Require(clusterid.AdvanceHighWatermark, clusterid.HasLeader, c.Leader != clusterid.Nobody) ||
		!m.Require(clusterid.AdvanceHighWatermark, clusterid.LeaderChangePresent, c.Log.Last().Epoch() == c.Epoch) {
		return false
	}
	c.HighWatermark = n
	return true
}

// change replaces the leader with an unmodelled leader whose log ends at end.
func (m *machine) change(c *clusterid.Cluster, end uint8) bool {
	if c.Leader != clusterid.External || end > c.Log.End() || !m.Require(clusterid.ChangeLeader, clusterid.LogUpToDate, end >= c.HighWatermark) {
		return false
	}
	c.Epoch++
	clear(c.Log[end:])
	return true
}

// takeSnapshot moves the log start of the cluster to its high watermark.
func (m *machine) takeSnapshot(c *clusterid.Cluster) bool {
	image := clusterid.ImageOf(&c.Log, 0, c.HighWatermark, clusterid.Image{})
	if c.HighWatermark == c.Start ||
		!m.Require(clusterid.TakeSnapshot, clusterid.OutsideTransaction, !image.Tx) ||
		!m.Require(clusterid.TakeSnapshot, clusterid.HasVersion, image.Version != clusterid.NoVersion) {
		return false
	}
	c.Start, c.SnapVersion, c.SnapID = c.HighWatermark, image.Version, m.Rules.SnapshotID(image)
	return true
}

// lead makes a modelled node the leader of its cluster (R2). Its log has all committed records. The previous leader
// keeps its uncommitted records in its own log.
func (m *machine) lead(s *clusterid.State, i, k int) bool {
	c, n := &s.K[k], &s.N[i]
	if c.Leader == clusterid.External || c.Leader == uint8(i+1) ||
		!m.Require(clusterid.Lead, clusterid.IsVoter, n.Role == clusterid.StaticVoter) ||
		!m.Require(clusterid.Lead, clusterid.IsReady, n.Stage == clusterid.Unknown || n.Stage == clusterid.Known) {
		return false
	}
	if !m.Require(clusterid.Lead, clusterid.LogUpToDate, clusterid.CommonPrefix(&n.Log, &c.Log) >= c.HighWatermark) {
		return false
	}
	if c.Leader != clusterid.Nobody {
		m.unlead(s, int(c.Leader)-1, k)
	}
	c.Epoch++
	c.Log, c.Leader = n.Log, uint8(i+1)
	n.Leader = 0
	return true
}

// unlead moves a former leader's copy of the cluster's log back into its own node.
func (m *machine) unlead(s *clusterid.State, i, k int) {
	if c := &s.K[k]; c.Leader == uint8(i+1) {
		s.N[i].Log, s.N[i].HighWatermark, c.Leader = c.Log, c.HighWatermark, clusterid.Nobody
	}
}

// discover is a whole scan of a cluster's log, up to the first id that the node adopts. A scan that ends earlier leaves
// nothing behind, so it needs no step. spec/composed has each request.
func (m *machine) discover(n *clusterid.Node, c *clusterid.Cluster, own clusterid.ID) bool {
	var s clusterid.Scan
	m.ReadSnapshot(&s, int64(c.Start), clusterid.Image{Version: c.SnapVersion, ID: c.SnapID})
	for !m.AdoptScanned(n, &s, own) {
		at := s.Next
		if at == int64(c.Log.End()) {
			return false
		}
		if !m.ReadBatch(&s, clusterid.Batch{Base: at, End: at + 1, HighWatermark: int64(c.HighWatermark), Records: c.Log[at : at+1]}) {
			return false
		}
	}
	return true
}
