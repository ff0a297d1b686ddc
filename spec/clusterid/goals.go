package clusterid

import "github.com/quorate/quorate/checker/contract"

// ReachedBy returns the goals that show in the step of one node, whatever the clusters do. The validator of recordings
// calls it too.
func ReachedBy(a Action, arg int, old, now *Node) (reached contract.Props) {
	switch a {
	case Start:
		reached |= StartedAfterFormat.If(now.Stage == Writing && now.Meta[MetadataDir].Form == ByFormat && now.Meta[MetadataDir].Dir > MaxDirs)
		reached |= StartRefused.If(now.Stage == Exited)
		reached |= LearnedAtStart.If(now.Target != NoID && old.Meta[MetadataDir].ID == NoID && old.Meta[DataDir].ID == NoID)
		reached |= LogDiscarded.If(old.hasRecords() && !now.hasRecords())
		oneHasID := (old.Meta[MetadataDir].ID == NoID) != (old.Meta[DataDir].ID == NoID)
		reached |= CompletedAtStart.If(now.Stage == Writing && oneHasID && now.Online(DataDir))
	case FailMeta:
		reached |= DirectoryWentOffline.If(arg == DataDir && now.Stage == Writing && now.Target != NoID)
		reached |= WriteFailed.If(arg == MetadataDir && now.Stage == Exited)
	case Adopt:
		reached |= LearnedFromSnapshot.If(old.LogStart > 0 && old.SnapID != NoID)
	case Register:
		reached |= RegisteredAnywhere.If(now.In == Yes)
	case AutoJoin:
		reached |= BecameVoter.If(old.Role == Observer && old.Voter == No && now.Voter == Yes)
	case AddVoter:
		if old.Role == Observer && now.Voter == Yes {
			reached |= AddedWithoutID.If(now.Mem == NoID) | AddedWithID.If(now.Mem != NoID)
		}
	case Stand:
		reached |= InitialVoterStands.If(now.Stands == Yes && now.Zero == Yes && now.Voter == No)
		reached |= VoterStands.If(now.Stands == Yes)
	case Timeout:
		reached |= EndedWithoutID.If(old.Stage == Unknown)
		reached |= EndedAtOther.If(old.Stage == Known && old.Rejected == Yes)
	case Crash:
		reached |= RenameLost.If(arg != 0 && old.Meta != now.Meta)
	}
	return reached
}

// clusterGoals returns the goals that a step of a cluster reaches.
func clusterGoals(a Action, was, c *Cluster) (reached contract.Props) {
	if a == AppendNext {
		n := c.Log.End()
		reached |= TransactionAborted.If(c.Log.At(n-1).Kind() == Abort && ImageOf(&was.Log, 0, n-1, Image{}).ID != NoID)
	}
	reached |= IDDroppedByDowngrade.If(a == AdvanceHighWatermark && was.committed().ID != NoID && c.committed().ID == NoID)
	reached |= DrawnIDLost.If(a == AdvanceHighWatermark && c.committed().ID > Drawn1)
	return reached
}

// adoptionGoals returns the goals that say where a node has found its id in the log of a cluster.
func adoptionGoals(n *Node, source *Cluster, scanned bool) contract.Props {
	start := n.LogStart
	if scanned {
		start = source.Start
	}
	return LearnedFromSnapshot.If(scanned && source.SnapID != NoID) |
		LearnedByFetch.If(start == 0 && source.New == Yes) |
		LearnedAfterUpgrade.If(start == 0 && source.New == No)
}
