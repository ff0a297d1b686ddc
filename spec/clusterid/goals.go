package clusterid

import "github.com/quorate/quorate/checker/contract"

// ReachedBy returns the goals that show in the step of one node, whatever the clusters do. The validator of recordings
// calls it too.
func ReachedBy(a Action, arg int, old, now *Node) (reached contract.Props) {
	switch a {
	case Start:
		reached |= StartedAfterFormat.If(now.Stage == Writing && now.Meta[metadataDir].Form == V1 && now.Meta[metadataDir].Dir > MaxDirs)
		reached |= StartRefused.If(now.Stage == Exited)
		reached |= LearnedAtStart.If(now.Target != NoID && old.Meta[metadataDir].ID == NoID && old.Meta[dataDir].ID == NoID)
		reached |= LogDiscarded.If(old.hasRecords() && !now.hasRecords())
		oneHasID := (old.Meta[metadataDir].ID == NoID) != (old.Meta[dataDir].ID == NoID)
		reached |= CompletedAtStart.If(now.Stage == Writing && oneHasID && now.online(dataDir))
	case FailMeta:
		reached |= DirectoryWentOffline.If(arg == dataDir && now.Stage == Writing && now.Target != NoID)
		reached |= WriteFailed.If(arg == metadataDir && now.Stage == Exited)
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
