package bootstrap

import "github.com/quorate/quorate/checker/contract"

// ReachedBy returns the goals that show in the step of one controller. The validator of recordings calls it too.
func ReachedBy(a Action, old, now *Controller) (reached contract.Props) {
	switch a {
	case AppendChunk:
		r := now.Log.Last()
		if k := r.Kind(); k == Version || k == Whole {
			isLegacy, isZero := r.Content() == now.Legacy, r.Content() == now.Zero.Content()
			reached |= FromLegacy.If(isLegacy && now.Legacy != Ancient)
			reached |= FromZero.If(isZero)
			reached |= FromDefault.If(r.Content() == Default && !isLegacy && !isZero)
			reached |= FromAncient.If(r.Content() == Ancient && now.Old == Yes)
		}
		reached |= OpenTransactionAborted.If(r.Kind() == Abort)
		if n := now.Log.End(); n > 1 && r.Kind() == Begin {
			reached |= RewrittenAfterAbort.If(now.Log.At(n-2).Kind() == Abort)
			for _, before := range now.Log.Records(0, n-2) {
				reached |= RewrittenAfterAbortOnly.If(before.Kind() == Abort && before.Epoch() < now.Epoch && old.Image.Tx == No)
			}
		}
	case Activate:
		reached |= NothingLeftToWrite.If(now.Phase == Active && now.Image.Version != NoContent)
		reached |= OtherZeroIgnored.If(now.Phase == Active && now.Zero.Content() != NoContent && now.Zero.Content() != now.Image.Version)
		reached |= AncientIgnored.If(now.Phase == Active && now.Legacy == Ancient)
		reached |= AncientRefused.If(now.Phase == Fatal && now.Up == No && now.Legacy == Ancient)
	case Start:
		reached |= WarnedOfTwo.If(now.hasTwoSources() && now.Warned == Yes)
		reached |= StartedOnSnapshot.If(now.Up == Yes && now.Snap > 0 && now.Loaded == now.Snap && now.Image.Version != NoContent)
		reached |= SoftwareUpgraded.If(old.Old == Yes && now.Old == No)
	case Truncate:
		for _, r := range old.Log.Records(now.Log.End(), old.Log.End()) {
			reached |= UncommittedBootstrapLost.If(r.Content() != NoContent)
		}
	case DeleteZero:
		reached |= ZeroDeleted.If(now.Zero == NoZero)
	case DeleteLegacy:
		reached |= LegacyDeleted.If(now.Legacy == NoContent)
	case InstallSnapshot:
		reached |= SnapshotInstalled.If(now.Image.Version != NoContent)
	case FlushMetaDirectory:
		reached |= FormatRedone.If(now.FormatRun > 1 && now.Meta == now.FormatRun && now.MetaPending == No)
	case Crash:
		reached |= ZeroBackAfterCrash.If(old.Zero == NoZero && old.Up == Yes && now.Zero != NoZero)
		reached |= ZeroLostByCrash.If(old.Zero != NoZero && now.Zero == NoZero)
		reached |= EarlierZeroBack.If(now.Zero != NoZero && now.ZeroRun != NoRun && now.ZeroRun < old.ZeroRun)
		reached |= MetaLostByCrash.If(old.Meta != NoRun && now.Meta == NoRun)
		reached |= LegacyBackAfterCrash.If(old.Legacy == NoContent && now.Legacy != NoContent)
	}
	return reached
}
