package clusterid

import "github.com/quorate/quorate/checker/contract"

// This file defines the guarantees that properties.go lists, and the goals that depend on a cluster.

// startTable implements the table of starts in docs/protocol/cluster-id.md row by row, independently of Ctx.decide.
func startTable(n *Node, r2 bool, r *Rules) (fatal bool, id ID) {
	meta, data := n.Meta[MetadataDir], n.Meta[DataDir]
	voter := n.Role == StaticVoter || n.Zero == Yes
	if r2 && n.Role == StaticVoter {
		voter = false
	}
	hasID := func(m Meta) bool { return (m.Form == ByFormat || m.Form == ByNode) && m.ID != NoID }
	bare := func(m Meta) bool { return m.Form == ByNode && m.ID == NoID }
	switch {
	case meta.Form == VersionZero || data.Form == VersionZero: // row 12
		return true, NoID
	case meta.Form == Broken || meta.Form == WithoutID: // rows 10, 15 and 16
		return true, NoID
	case hasID(meta) && hasID(data) && meta.ID != data.ID: // row 8
		return true, NoID
	case meta.Form == Missing && voter, data.Form == Missing && voter: // rows 1, 6 and 7
		return true, NoID
	case !hasID(meta) && !hasID(data) && voter: // row 4
		return true, NoID
	}
	switch {
	case hasID(meta): // rows 2, 3, 5, 6, 9 and 11
		id = meta.ID
	case hasID(data): // rows 5 and 6
		id = data.ID
	case bare(meta) || meta.Form == Missing: // rows 1, 4, 7, 18 and 21
		mayHaveVoted := n.Role != Broker && n.Role != StaticVoter && n.hasRecords()
		return mayHaveVoted && n.SnapID == NoID && r.ScansFirst, n.SnapID
	}
	if zero := n.zeroID(r); n.SnapID != NoID && n.SnapID != id || zero != NoID && zero != id { // row 20, and the zero checkpoint
		return true, NoID
	}
	return false, id
}

// Check returns the invariants that a state violates.
func (x *Ctx) Check(s *State) (bad, reached contract.Props) {
	for k := range x.Clusters {
		bad |= x.checkCluster(&s.K[k], k)
	}
	for i := range x.Nodes {
		n := &s.N[i]
		bad |= x.checkNode(n)
		if n.Mem != NoID && n.hasRecords() {
			k := &s.K[n.Log.At(0).Origin()-1]
			if id := k.committed().ID; id != NoID && id != n.Mem {
				bad |= RightID
			}
		}
	}
	return bad, 0
}

// checkCluster returns the invariants that the log of cluster k violates.
func (x *Ctx) checkCluster(c *Cluster, k int) (bad contract.Props) {
	image, first := Image{}, NoID
	for at, r := range c.Log.Records(0, c.Log.End()) {
		bad |= UpgradeKeeps.If(r.Kind() == Upgrade && r.ID() != IDOf(k))
		if at >= int(c.HighWatermark) {
			continue
		}
		image.apply(r)
		now := image.Stable()
		bad |= IDGate.If((now.Version == SupportsIDs) != (now.ID != NoID))
		if now.ID != NoID {
			bad |= OneClusterID.If(first != NoID && first != now.ID)
			first = now.ID
		}
	}
	if c.Start > 0 {
		at := ImageOf(&c.Log, 0, c.Start, Image{})
		bad |= SnapshotCarriesID.If(at.ID != c.SnapID || at.Version != c.SnapVersion)
	}
	return bad
}

// checkNode returns the invariants that a node violates.
func (x *Ctx) checkNode(n *Node) (bad contract.Props) {
	if n.Mem != NoID {
		for d := range MaxDirs {
			bad |= PersistFirst.If(n.Online(d) && n.Disk[d].ID != n.Mem)
		}
	}
	bad |= SingleID.If(n.HeldSeveralIDs())
	for _, r := range n.Log.Records(0, n.Log.End()) {
		bad |= NoCrossing.If(r.Origin() != n.Log.At(0).Origin())
		bad |= RightID.If((n.Mem == OfA || n.Mem == OfB) && ID(r.Origin()) != n.Mem)
	}
	if n.LogStart > 0 { // the copy that a node has fetched
		at := ImageOf(&n.Log, 0, n.LogStart, Image{})
		bad |= SnapshotCarriesID.If(at.ID != n.SnapID || at.Version != n.SnapVersion)
	}
	bad |= LeaderHasID.If(n.Stands == Yes && n.Mem == NoID && !x.R2)
	bad |= RegisteredAfterKnown.If(n.In == Yes && n.Mem == NoID)
	if n.Stage == Known || n.Stage == Unknown {
		if a, b := n.Meta[MetadataDir].ID, n.Meta[DataDir].ID; n.Online(MetadataDir) && n.Online(DataDir) && a != b {
			bad |= DirectoriesAgree
		}
		bad |= ZeroMatches.If(n.zeroID(x.Rules) != NoID && n.Mem != n.ZeroID)
		bad |= RunsWithMetadata.If(!n.Online(MetadataDir))
	}
	bad |= VoteMemory.If(n.Role == StaticVoter && n.Lost == Yes && n.Stands == Yes)
	bad |= NewDirectoryNoVoter.If(n.Role != StaticVoter && n.Lost == Yes && n.Stands == Yes && n.Voter == No)
	return bad
}

func onlyNotesRefusal(old, now Node) bool {
	old.Rejected = now.Rejected
	return old == now
}

// CheckStep returns the properties that the action a of process p violates and reaches, in a step from s to t.
func (x *Ctx) CheckStep(a Action, arg, p int, s, t *State) (bad, reached contract.Props) {
	if p >= x.Nodes {
		reached = clusterGoals(a, &s.K[p-x.Nodes], &t.K[p-x.Nodes])
		return bad, reached
	}
	old, now := &s.N[p], &t.N[p]
	for d := range MaxDirs {
		if x, y := old.Meta[d], now.Meta[d]; x.Usable() && y.Usable() && x.Dir != y.Dir && a != Format && a != Crash {
			bad |= DirectoryIDStable
		}
		if y := now.Meta[d]; y.Usable() && (a == Format || !old.Meta[d].Usable()) {
			bad |= DirectoryIDUnique.If(y.Dir == 0 || y.Dir == old.Meta[d].Dir || y.Dir == old.Meta[1-d].Dir || y.Dir == now.Meta[1-d].Dir)
		}
	}
	reached = ReachedBy(a, arg, old, now)
	switch a {
	case Start:
		fatal, id := startTable(old, x.R2, x.Rules)
		bad |= StartTable.If(fatal != (now.Stage == Exited) || !fatal && now.Target != id)
		taken := now.Target
		isFromLog := taken != NoID && taken != now.Meta[MetadataDir].ID && taken != now.Meta[DataDir].ID
		bad |= CommittedOnly.If(isFromLog && old.hasRecords() && !s.K[old.Log.At(0).Origin()-1].everCommitted(taken))
	case WriteMeta:
		bad |= BootstrapNeedsFormat.If(old.Meta[arg].Form == Missing && (old.Role == StaticVoter && !x.R2 || old.Zero == Yes))
	case Fetch:
		asked, own := x.Rules.RequestID(now), s.Own(arg)
		served := now.Stage == old.Stage && (now.Log != old.Log || now.HighWatermark != old.HighWatermark || now.Leader != old.Leader)
		bad |= Reject.If(served && asked != NoID && own != NoID && asked != own)
		bad |= RefusalChangesNothing.If(old.Mem != NoID && own != NoID && old.Mem != own && !onlyNotesRefusal(*old, *now))
		bad |= NoForget.If(now.Stage == Known && asked != now.Mem || asked == NoID && old.Disk[MetadataDir].ID != NoID && now.Stage != Exited)
		if c := &s.K[arg]; old.Stage == Known && now.Log != old.Log {
			bad |= FetchKeepsCommitted.If(CommonPrefix(&now.Log, &c.Log) < min(CommonPrefix(&old.Log, &c.Log), c.HighWatermark))
		}
		reached |= RejectedByOther.If(now.Rejected == Yes && old.Rejected == No)
		reached |= LogTruncated.If(now.Leader == old.Leader && now.Log.End() < old.Log.End())
		reached |= LogDiscarded.If(now.Leader != old.Leader && now.Log.End() < old.Log.End())
	case Adopt:
		source := &s.K[s.sourceOfID(p, arg)]
		bad |= CommittedOnly.If(!source.everCommitted(now.Target))
		reached |= adoptionGoals(old, source, arg > 0) | LeaderDrewID.If(arg == 0 && s.Leads(p) >= 0 && now.Target >= Drawn1)
	case Register:
		reached |= JoinedOther.If(old.Leader == 2 && old.Endpoints == With(0, 1) && s.Moves > 0)
		if own := s.Own(int(old.Leader) - 1); old.Mem != own {
			bad |= Reject
		}
	case AutoJoin:
		bad |= RegisteredAfterKnown.If(now.Mem == NoID)
	case PeerError:
		bad |= RunningSurvives.If(now.Stage == Exited) | RefusalChangesNothing.If(!onlyNotesRefusal(*old, *now))
		reached |= PeerErrorSurvived.If(now.Stage == Known)
	}
	return bad, reached
}

// sourceOfID returns the cluster from which node p adopts an id: the one that it scans, leads or fetches from.
func (s *State) sourceOfID(p, scanned int) int {
	if scanned > 0 {
		return scanned - 1
	}
	if k := s.Leads(p); k >= 0 {
		return k
	}
	return int(s.N[p].Leader) - 1
}
