package bootstrap

import "github.com/quorate/quorate/checker/contract"

// The guarantees, followed by the goals. [Properties] describes each.
const (
	OneBootstrap contract.Props = 1 << iota
	AllOrNothing
	FirstData
	SourceOrder
	ZeroDeletedSafe
	LegacyDeletedSafe
	NoUncommittedReplay
	TransactionClosed
	SnapshotStable
	AtomicWithoutTransactions
	CommittedStable
	FormatCommit
	FormatWhole
	ApiUnknown
	Warned
	VotersBeforeData
	ActiveHasVersion
	NoNeedlessFailure

	BootstrapCommitted
	FromLegacy
	FromZero
	FromDefault
	OpenTransactionAborted
	RewrittenAfterAbort
	RewrittenAfterAbortOnly
	NothingLeftToWrite
	OrdinaryCommitted
	UncommittedBootstrapLost
	WarnedOfTwo
	ZeroDeleted
	LegacyDeleted
	ZeroBackAfterCrash
	SnapshotInstalled
	StartedOnSnapshot
	OtherZeroIgnored
	FormatRedone
	ZeroLostByCrash
	AncientIgnored
	AncientRefused
	SoftwareUpgraded

	// Later guarantees and goals. Append new ones here.

	FailsOnlyOverAncient
	NoFalseWarning
	EpochsInOrder
	FromAncient
	EarlierZeroBack
	MetaLostByCrash
	LegacyBackAfterCrash
	RefusalChangesNothing
)

// Properties lists the properties in the order of their bits.
var Properties = []contract.Property{
	{Name: "OneBootstrap", Doc: "at most one set of bootstrap records ever takes effect"},
	{Name: "AllOrNothing", Doc: "a bootstrap takes effect with all of its records, or with none"},
	{Name: "FirstData", Doc: "no ordinary record is committed before the bootstrap takes effect"},
	{Name: "SourceOrder", Kind: contract.Always, Doc: "a leader writes the records of its zero checkpoint, else those of bootstrap.checkpoint, else the default", Subject: "AppendChunk"},
	{Name: "ZeroDeletedSafe", Doc: "a zero checkpoint is deleted only after a bootstrap is committed"},
	{Name: "LegacyDeletedSafe", Doc: "bootstrap.checkpoint is deleted only after a bootstrap is committed"},
	{Name: "NoUncommittedReplay", Doc: "a state machine has only a committed metadata.version, or one that it wrote as leader"},
	{Name: "TransactionClosed", Doc: "transactions do not nest, and only an open one ends or is aborted"},
	{Name: "SnapshotStable", Doc: "a snapshot equals the committed log before it, has a metadata.version, and is outside any transaction"},
	{Name: "AtomicWithoutTransactions", Doc: "without transactions, a bootstrap is written in one batch"},
	{Name: "CommittedStable", Kind: contract.Always, Doc: "the committed log only grows"},
	{Name: "FormatCommit", Doc: "a directory with meta.properties has the whole zero checkpoint of the same run of format, or a later snapshot"},
	{Name: "FormatWhole", Doc: "a crash never leaves a file without its contents"},
	{Name: "ApiUnknown", Doc: "ApiVersions reports only a metadata.version that has taken effect, or none"},
	{Name: "Warned", Kind: contract.Always, Doc: "a controller without a snapshot warns at its start if both files have bootstrap records", Subject: "Start"},
	{Name: "VotersBeforeData", Doc: "a dynamic quorum commits its voter set before any data record"},
	{Name: "ActiveHasVersion", Doc: "an active controller's log sets a metadata.version, and has no open transaction"},
	{Name: "NoNeedlessFailure", Doc: "a controller whose log or snapshot sets a metadata.version does not exit because of its bootstrap files"},

	{Name: "BootstrapCommitted", Kind: contract.Sometimes, Doc: "a bootstrap takes effect"},
	{Name: "FromLegacy", Kind: contract.Sometimes, Doc: "a leader writes the records of bootstrap.checkpoint"},
	{Name: "FromZero", Kind: contract.Sometimes, Doc: "a leader writes the records of its zero checkpoint"},
	{Name: "FromDefault", Kind: contract.Sometimes, Doc: "a leader with records in neither file writes the default"},
	{Name: "OpenTransactionAborted", Kind: contract.Sometimes, Doc: "a leader aborts a transaction that another one left open"},
	{Name: "RewrittenAfterAbort", Kind: contract.Sometimes, Doc: "a leader aborts a transaction and begins its own"},
	{Name: "RewrittenAfterAbortOnly", Kind: contract.Sometimes, Doc: "a leader writes its bootstrap after another leader wrote only the abort"},
	{Name: "NothingLeftToWrite", Kind: contract.Sometimes, Doc: "a leader finds the bootstrap committed and writes none"},
	{Name: "OrdinaryCommitted", Kind: contract.Sometimes, Doc: "an ordinary record is committed"},
	{Name: "UncommittedBootstrapLost", Kind: contract.Sometimes, Doc: "a controller truncates uncommitted bootstrap records"},
	{Name: "WarnedOfTwo", Kind: contract.Sometimes, Doc: "a controller warns that both files have bootstrap records"},
	{Name: "ZeroDeleted", Kind: contract.Sometimes, Doc: "a zero checkpoint is deleted"},
	{Name: "LegacyDeleted", Kind: contract.Sometimes, Doc: "a bootstrap.checkpoint is deleted"},
	{Name: "ZeroBackAfterCrash", Kind: contract.Sometimes, Doc: "a crash brings a deleted zero checkpoint back"},
	{Name: "SnapshotInstalled", Kind: contract.Sometimes, Doc: "a controller gets the bootstrap in a snapshot"},
	{Name: "StartedOnSnapshot", Kind: contract.Sometimes, Doc: "a controller starts on a committed snapshot"},
	{Name: "OtherZeroIgnored", Kind: contract.Sometimes, Doc: "a leader whose zero checkpoint differs from the committed bootstrap writes nothing"},
	{Name: "FormatRedone", Kind: contract.Sometimes, Doc: "format succeeds after an interrupted run"},
	{Name: "ZeroLostByCrash", Kind: contract.Sometimes, Doc: "a crash loses a zero checkpoint whose rename was not flushed"},
	{Name: "AncientIgnored", Kind: contract.Sometimes, Doc: "a controller becomes active though its bootstrap.checkpoint cannot be used"},
	{Name: "AncientRefused", Kind: contract.Sometimes, Doc: "a controller exits instead of writing a bootstrap that it cannot use"},
	{Name: "SoftwareUpgraded", Kind: contract.Sometimes, Doc: "a controller restarts with software that has KIP-1170"},

	{Name: "FailsOnlyOverAncient", Added: true, Doc: "a controller exits only because of a bootstrap.checkpoint that its software cannot use"},
	{Name: "NoFalseWarning", Kind: contract.Always, Added: true, Doc: "a controller warns of two sources only if both files have bootstrap records"},
	{Name: "EpochsInOrder", Added: true, Doc: "the epochs of the records in a log never decrease"},
	{Name: "FromAncient", Kind: contract.Sometimes, Added: true, Doc: "software before KIP-1170 writes a bootstrap that later software could not use"},
	{Name: "EarlierZeroBack", Kind: contract.Sometimes, Added: true, Doc: "a crash during format brings back the zero checkpoint of an earlier run"},
	{Name: "MetaLostByCrash", Kind: contract.Sometimes, Added: true, Doc: "a crash loses a meta.properties whose rename was not flushed"},
	{Name: "LegacyBackAfterCrash", Kind: contract.Sometimes, Added: true, Doc: "a crash brings a deleted bootstrap.checkpoint back"},
	{
		Name: "RefusalChangesNothing", Kind: contract.Always, Added: true, Restates: "Fail", Subject: "Activate",
		Doc: "a controller that refuses to start or to become active keeps its log, its snapshot and its bootstrap files",
	},
}

// CaseOf returns the content that an empty log must receive, given bootstrap.checkpoint and the zero checkpoint. It
// is an explicit table, independent of Rules.SourceOf.
func CaseOf(legacy Content, zero ZeroFile) Content {
	type files struct {
		legacy  bool
		zero    bool
		records bool
	}
	table := map[files]string{
		{true, false, false}:  "legacy",  // 1
		{true, true, false}:   "legacy",  // 2
		{false, true, true}:   "zero",    // 3
		{true, true, true}:    "zero",    // 4
		{false, false, false}: "default", // 5
		{false, true, false}:  "default", // 6
	}
	switch table[files{legacy != NoContent, zero != NoZero, zero.Content() != NoContent}] {
	case "legacy":
		return legacy
	case "zero":
		return zero.Content()
	}
	return Default
}

// Check implements module.Spec.
func (m *machine) Check(s *State) (bad contract.Props) {
	all := EffectOf(&s.Committed, s.HighWatermark)
	took := all.Stable()
	bad |= OneBootstrap.If(all.Bootstraps > 1)
	bad |= AllOrNothing.If(took.Version != took.Rest)
	bad |= FirstData.If(all.Early)
	bad |= VotersBeforeData.If(m.model.Dynamic && all.Bare)
	for i := range m.model.Controllers {
		bad |= m.checkOne(s, &s.C[i], took)
	}
	return bad
}

func (m *machine) checkOne(s *State, c *Controller, took Image) (bad contract.Props) {
	bad |= ZeroDeletedSafe.If(c.HadZero == 1 && c.Zero == NoZero && took.Version == NoContent && c.ZeroPending == 1 && c.FormatStep == 0)
	bad |= ZeroDeletedSafe.If(m.model.Runs == 0 && c.HadZero == 1 && c.Zero == NoZero && took.Version == NoContent)
	bad |= LegacyDeletedSafe.If(c.HadLegacy == 1 && c.Legacy == NoContent && took.Version == NoContent)
	end := c.Log.end()
	own := EffectOf(&c.Log, end)
	if c.Up == 1 && c.Image.Version != NoContent {
		known := c.Image.Version == took.Version || s.Committed.Sets(s.HighWatermark, c.Image.Version)
		bad |= NoUncommittedReplay.If(!known && !(c.Leading == 1 && c.Log.Sets(end, c.Image.Version)))
	}
	bad |= TransactionClosed.If(own.Broken)
	if c.Snap > 0 {
		at := EffectOf(&s.Committed, min(c.Snap, s.HighWatermark))
		if at.Tx != 0 || c.Snap > s.HighWatermark || at.Version == NoContent || at.Version != c.SnapVersion || at.Rest != c.SnapRest {
			bad |= SnapshotStable
		}
	}
	if !m.model.Transactions {
		for _, r := range c.Log[:end] {
			if k := r.Kind(); k == Version || k == Rest {
				bad |= AtomicWithoutTransactions
			}
		}
	}
	if m.model.Runs > 0 && c.Meta != 0 && c.FormatStep == 0 && c.Snap == 0 && (c.Zero != ZeroWith(OfZero) && c.Zero != ZeroWith(OfOther) || c.ZeroRun != c.Meta) {
		bad |= FormatCommit
	}
	bad |= FormatWhole.If(c.Zero == Torn || c.Meta == tornMeta)
	if c.Up == 1 {
		v, known := m.Rules.Reports(c)
		bad |= ApiUnknown.If(known != (v != NoContent) || known && v != took.Version)
	}
	if c.Phase == Active {
		if at := c.ImageAt(end); at.Tx != 0 || at.Version == NoContent {
			bad |= ActiveHasVersion
		}
	}
	if c.Phase == Fatal {
		bad |= NoNeedlessFailure.If(c.ImageAt(end).Stable().Version != NoContent)
		bad |= FailsOnlyOverAncient.If(c.Legacy != Ancient || c.Old == 1)
	}
	for i := uint8(1); i < end; i++ {
		bad |= EpochsInOrder.If(c.Log[i].Epoch() < c.Log[i-1].Epoch())
	}
	return bad
}

// Sets reports whether a record below end sets the metadata.version of c.
func (l *Log) Sets(end uint8, c Content) bool {
	for _, r := range l[:end] {
		if k := r.Kind(); (k == Version || k == Whole) && r.Content() == c {
			return true
		}
	}
	return false
}

// checkStep returns the properties that a step violates and reaches.
func (m *machine) checkStep(a Action, args, i int, s, t *State) (bad, reached contract.Props) {
	old, now := &s.C[i], &t.C[i]
	reached = ReachedBy(a, old, now)
	if refuses := (a == Start || a == Activate) && now.Phase == Fatal; refuses {
		bad |= RefusalChangesNothing.If(!now.hasFilesOf(old))
	}
	switch a {
	case AppendChunk:
		r := now.Log[now.Log.end()-1]
		if k := r.Kind(); k == Version || k == Whole {
			bad |= SourceOrder.If(now.Snap == 0 && r.Content() != CaseOf(now.Legacy, now.Zero))
		}
	case Start:
		bad |= Warned.If(now.hasTwoSources() && now.Warned == 0 && now.Up == 1)
		bad |= NoFalseWarning.If(now.Warned == 1 && (now.Zero.Content() == NoContent || now.Legacy == NoContent))
	case Commit:
		bad |= CommittedStable.If(common(&s.Committed, &t.Committed) < s.HighWatermark)
		reached |= BootstrapCommitted.If(EffectOf(&t.Committed, t.HighWatermark).Bootstraps > EffectOf(&s.Committed, s.HighWatermark).Bootstraps)
		reached |= OrdinaryCommitted.If(t.Committed[t.HighWatermark-1].Kind() == Ordinary)
	}
	return bad, reached
}

func (c *Controller) hasFilesOf(o *Controller) bool {
	sameRecords := c.Log == o.Log && c.LogStart == o.LogStart && c.Snap == o.Snap
	return sameRecords && c.Zero == o.Zero && c.Legacy == o.Legacy && c.Meta == o.Meta
}

func (c *Controller) hasTwoSources() bool {
	return c.Snap == 0 && c.Old == 0 && c.Zero.Content() != NoContent && c.Legacy != NoContent
}

// ReachedBy returns the goals that show in the step of one controller. The validator of recordings calls it too.
func ReachedBy(a Action, old, now *Controller) (reached contract.Props) {
	switch a {
	case AppendChunk:
		r := now.Log[now.Log.end()-1]
		if k := r.Kind(); k == Version || k == Whole {
			isLegacy, isZero := r.Content() == now.Legacy, r.Content() == now.Zero.Content()
			reached |= FromLegacy.If(isLegacy && now.Legacy != Ancient)
			reached |= FromZero.If(isZero)
			reached |= FromDefault.If(r.Content() == Default && !isLegacy && !isZero)
			reached |= FromAncient.If(r.Content() == Ancient && now.Old == 1)
		}
		reached |= OpenTransactionAborted.If(r.Kind() == Abort)
		if n := now.Log.end(); n > 1 && r.Kind() == Begin {
			reached |= RewrittenAfterAbort.If(now.Log[n-2].Kind() == Abort)
			for _, before := range now.Log[:n-2] {
				reached |= RewrittenAfterAbortOnly.If(before.Kind() == Abort && before.Epoch() < now.Epoch && old.Image.Tx == 0)
			}
		}
	case Activate:
		reached |= NothingLeftToWrite.If(now.Phase == Active && now.Image.Version != NoContent)
		reached |= OtherZeroIgnored.If(now.Phase == Active && now.Zero.Content() != NoContent && now.Zero.Content() != now.Image.Version)
		reached |= AncientIgnored.If(now.Phase == Active && now.Legacy == Ancient)
		reached |= AncientRefused.If(now.Phase == Fatal && now.Up == 0 && now.Legacy == Ancient)
	case Start:
		reached |= WarnedOfTwo.If(now.hasTwoSources() && now.Warned == 1)
		reached |= StartedOnSnapshot.If(now.Up == 1 && now.Snap > 0 && now.Loaded == now.Snap && now.Image.Version != NoContent)
		reached |= SoftwareUpgraded.If(old.Old == 1 && now.Old == 0)
	case Truncate:
		for _, r := range old.Log[now.Log.end():old.Log.end()] {
			reached |= UncommittedBootstrapLost.If(r.Content() != NoContent)
		}
	case DeleteZero:
		reached |= ZeroDeleted.If(now.Zero == NoZero)
	case DeleteLegacy:
		reached |= LegacyDeleted.If(now.Legacy == NoContent)
	case InstallSnapshot:
		reached |= SnapshotInstalled.If(now.Image.Version != NoContent)
	case FlushMetaDirectory:
		reached |= FormatRedone.If(now.FormatRun > 1 && now.Meta == now.FormatRun && now.MetaPending == 0)
	case Crash:
		reached |= ZeroBackAfterCrash.If(old.Zero == NoZero && old.Up == 1 && now.Zero != NoZero)
		reached |= ZeroLostByCrash.If(old.Zero != NoZero && now.Zero == NoZero)
		reached |= EarlierZeroBack.If(now.Zero != NoZero && now.ZeroRun != 0 && now.ZeroRun < old.ZeroRun)
		reached |= MetaLostByCrash.If(old.Meta != 0 && now.Meta == 0)
		reached |= LegacyBackAfterCrash.If(old.Legacy == NoContent && now.Legacy != NoContent)
	}
	return reached
}
