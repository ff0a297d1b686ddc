package bootstrap

import "github.com/quorate/quorate/checker/contract"

// This file defines the guarantees that properties.go lists.

// CaseOf returns the content that an empty log must receive, given bootstrap.checkpoint and the zero checkpoint. It
// is an explicit table, independent of Rules.SourceOf.
func CaseOf(legacy Content, zero ZeroFile) Content {
	type files struct {
		legacy  bool
		zero    bool
		records bool
	}
	table := map[files]string{
		{true, false, false}:  "legacy",
		{true, true, false}:   "legacy",
		{false, true, true}:   "zero",
		{true, true, true}:    "zero",
		{false, false, false}: "default",
		{false, true, false}:  "default",
	}
	switch table[files{legacy != NoContent, zero != NoZero, zero.Content() != NoContent}] {
	case "legacy":
		return legacy
	case "zero":
		return zero.Content()
	}
	return Default
}

// Check returns the invariants that a state violates.
func (x *Ctx) Check(s *State) (bad, reached contract.Props) {
	all := EffectOf(&s.Committed, s.HighWatermark)
	inEffect := all.Stable()
	bad |= OneBootstrap.If(all.Bootstraps > 1)
	bad |= AllOrNothing.If(inEffect.Version != inEffect.Rest)
	bad |= FirstData.If(all.Early)
	bad |= VotersBeforeData.If(x.Dynamic && all.Bare)
	for i := range x.Controllers {
		c := &s.C[i]
		bad |= x.checkFiles(c, inEffect) | x.checkLog(s, c) | x.checkProcess(s, c, inEffect)
	}
	return bad, 0
}

// checkFiles returns the guarantees that a controller's files violate. inEffect is the committed bootstrap.
func (x *Ctx) checkFiles(c *Controller, inEffect Image) (bad contract.Props) {
	modelFormats, isFormatting := x.Runs > 0, c.FormatStep != 0
	if inEffect.Version == NoContent {
		// A crash during format may also lose a zero checkpoint. That is no deletion.
		wasDeleted := !modelFormats || c.ZeroPending == Yes && !isFormatting
		bad |= ZeroDeletedSafe.If(c.HadZero == Yes && c.Zero == NoZero && wasDeleted)
		bad |= LegacyDeletedSafe.If(c.HadLegacy == Yes && c.Legacy == NoContent)
	}
	if isFormatted := c.Meta != NoRun && !isFormatting; modelFormats && isFormatted && c.Snap == 0 {
		hasRecords := c.Zero == ZeroWith(OfZero) || c.Zero == ZeroWith(OfOther)
		bad |= FormatCommit.If(!hasRecords || c.ZeroRun != c.Meta)
	}
	return bad | FormatWhole.If(c.Zero == Torn || c.Meta == TornMeta)
}

// checkLog returns the guarantees that a controller's log and snapshot violate.
func (x *Ctx) checkLog(s *State, c *Controller) (bad contract.Props) {
	end := c.Log.End()
	bad |= TransactionClosed.If(EffectOf(&c.Log, end).Broken)
	for i, r := range c.Log.Records(0, end) {
		bad |= AtomicWithoutTransactions.If(!x.Transactions && (r.Kind() == Version || r.Kind() == Rest))
		bad |= EpochsInOrder.If(i > 0 && r.Epoch() < c.Log.At(uint8(i-1)).Epoch())
	}
	if c.Snap > 0 {
		at := EffectOf(&s.Committed, min(c.Snap, s.HighWatermark))
		equalsCommitted := c.Snap <= s.HighWatermark && at.Version == c.SnapVersion && at.Rest == c.SnapRest
		bad |= SnapshotStable.If(!equalsCommitted || at.Tx == Yes || at.Version == NoContent)
	}
	return bad
}

// checkProcess returns the guarantees that a controller's state machine violates.
func (x *Ctx) checkProcess(s *State, c *Controller, inEffect Image) (bad contract.Props) {
	if c.Up == Yes {
		if v := c.Image.Version; v != NoContent && v != inEffect.Version {
			wroteItself := c.Leading == Yes && SetsVersion(&c.Log, c.Log.End(), v)
			bad |= NoUncommittedReplay.If(!wroteItself && !SetsVersion(&s.Committed, s.HighWatermark, v))
		}
		reported, known := x.Rules.Reports(c)
		bad |= ApiUnknown.If(known != (reported != NoContent) || known && reported != inEffect.Version)
	}
	switch c.Phase {
	case Active:
		at := c.ImageAt(c.Log.End())
		bad |= ActiveHasVersion.If(at.Tx == Yes || at.Version == NoContent)
	case Fatal:
		bad |= NoNeedlessFailure.If(c.ImageAt(c.Log.End()).Stable().Version != NoContent)
		bad |= FailsOnlyOverAncient.If(c.Legacy != Ancient || c.Old == Yes)
	}
	return bad
}

// SetsVersion reports whether a record of a log below end sets the metadata.version of c.
func SetsVersion(l *Log, end uint8, c Content) bool {
	for _, r := range l.Records(0, end) {
		if k := r.Kind(); (k == Version || k == Whole) && r.Content() == c {
			return true
		}
	}
	return false
}

// CheckStep returns the properties that the action a of controller i violates and reaches, in a step from s to t.
func (x *Ctx) CheckStep(a Action, args, i int, s, t *State) (bad, reached contract.Props) {
	old, now := &s.C[i], &t.C[i]
	reached = ReachedBy(a, old, now)
	if refuses := (a == Start || a == Activate) && now.Phase == Fatal; refuses {
		bad |= RefusalChangesNothing.If(!now.hasFilesOf(old))
	}
	switch a {
	case AppendChunk:
		r := now.Log.Last()
		if k := r.Kind(); k == Version || k == Whole {
			bad |= SourceOrder.If(now.Snap == 0 && r.Content() != CaseOf(now.Legacy, now.Zero))
		}
	case Start:
		bad |= Warned.If(now.hasTwoSources() && now.Warned == No && now.Up == Yes)
		bad |= NoFalseWarning.If(now.Warned == Yes && (now.Zero.Content() == NoContent || now.Legacy == NoContent))
	case Commit:
		bad |= CommittedStable.If(CommonPrefix(&s.Committed, &t.Committed) < s.HighWatermark)
		reached |= BootstrapCommitted.If(EffectOf(&t.Committed, t.HighWatermark).Bootstraps > EffectOf(&s.Committed, s.HighWatermark).Bootstraps)
		reached |= OrdinaryCommitted.If(t.Committed.At(t.HighWatermark-1).Kind() == Ordinary)
	}
	return bad, reached
}

func (c *Controller) hasFilesOf(o *Controller) bool {
	sameRecords := c.Log == o.Log && c.LogStart == o.LogStart && c.Snap == o.Snap
	return sameRecords && c.Zero == o.Zero && c.Legacy == o.Legacy && c.Meta == o.Meta
}

func (c *Controller) hasTwoSources() bool {
	return c.Snap == 0 && c.Old == No && c.Zero.Content() != NoContent && c.Legacy != NoContent
}
