package kafkasql

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// Properties: invariants first, then reachability properties.
const (
	RestoredIsReplay contract.Props = 1 << iota
	ServingIsReplay
	NoHole
	OnceOnly
	CommitNamesComplete
	ChosenNeverBack
	TrimCovered
	Recoverable
	ReadyCaughtUp
	RightJournal
	VersionSafe
	NoNeedlessRefusal
	WaiterAnswered
	ReadYourWrites
	OneDumper
	SomebodyServes
	NoNeedlessAttempt
	LiveImageKept

	RestoredAndServed
	ReplayedAll
	FellBack
	RefusedWithHole
	DamageRejected
	HalfUploadAbandoned
	AttemptLost
	LateCommit
	LateCommitAfterTrim
	LateCommitPassedOver
	CommittedTwice
	RetryKnown
	Trimmed
	TrimmedAgain
	GarbageCollected
	OrphanCollected
	FetchedNothing
	FellOutOfRange
	TailLostImageRejected
	GrownPastImageRejected
	OtherJournalRejected
	StartedOnLocal
	LocalRejected
	MigratedImage
	NewerImageRejected
	StoppedAtUnknown
	RejectedInImage
	RestoredWhileUploading
	CapturedBehind
	ClockAheadOlder
	RestoredWhileWritten
	AnsweredWaiter
	LostLockCommitted
	LostLockAborted
	LockTakenOver
	RequestWithdrawn
	ForeignChunkPassedOver
	OldLockRead
	WaitedForNobody
	MadeAfterDamage
	AttemptFailed

	// Properties of any kind that were added since the last release.

	RestoredAfterDelete
	NewRecordApplied
	TrimmedBehindChunks
	LockPassedOn
)

// Properties lists the properties in the order of their bits.
var Properties = []contract.Property{
	{Name: "RestoredIsReplay", Kind: contract.Always, Doc: "S1: what is restored is what a replay of the journal up to its offset gives, counter included", Subject: "Install"},
	{Name: "ServingIsReplay", Subject: "Apply BecomeReady", Doc: "S2, S7: a ready instance has the database that a replay up to its position gives"},
	{Name: "NoHole", Subject: "Apply BecomeReady", Doc: "S2, S14: a ready instance has applied every record before its position"},
	{Name: "OnceOnly", Subject: "Apply BecomeReady", Doc: "S2: no ready instance has two rows of one operation"},
	{Name: "CommitNamesComplete", Kind: contract.Always, Subject: "AppendCommit SendCommit", Doc: "S3: a commit, when it is appended, names an image that is complete, unless as many better ones as are kept are there already"},
	{Name: "ChosenNeverBack", Kind: contract.Always, Doc: "S6: who starts after an image was restored restores none with a smaller offset, while that one can be had", Subject: "Install"},
	{Name: "TrimCovered", Kind: contract.Always, Subject: "TrimJournal RetentionByTime", Doc: "S5: what is trimmed is in an image that is committed, and complete"},
	{Name: "Recoverable", Subject: "TrimJournal RetentionByTime", Doc: "S4: the state can be recovered, also after one object was damaged since the last trim"},
	{Name: "ReadyCaughtUp", Kind: contract.Always, Doc: "S8: who becomes ready has applied what the journal had when it started", Subject: "BecomeReady"},
	{Name: "RightJournal", Subject: "RewindJournal RecreateJournal", Doc: "S9: a ready instance has applied a prefix of the journal as it is, not of one that is gone"},
	{Name: "VersionSafe", Subject: "ChangeVersion MigratedImage NewerImageRejected", Doc: "S10: no instance serves a database with a newer schema than its program knows"},
	{Name: "NoNeedlessRefusal", Kind: contract.Always, Subject: "Start", Doc: "S14: an instance that was not paused gives up only if there is no image that it can use"},
	{Name: "WaiterAnswered", Subject: "AnsweredWaiter", Doc: "L4: no client waits for a record that its instance has passed"},
	{Name: "ReadYourWrites", Subject: "AnsweredWaiter", Doc: "S15: what an instance acknowledged is in its database"},
	{Name: "OneDumper", Subject: "SendLock", Doc: "S11: with clocks that can be relied upon, one instance at a time is between lock and commit"},
	{Name: "SomebodyServes", Subject: "SendLock", Doc: "while an instance is out of traffic for its checkpoint, another one serves"},
	{Name: "NoNeedlessAttempt", Kind: contract.Always, Subject: "BeginCapture SendRequest", Doc: "no attempt is begun while an image of everything is committed, and can be had"},
	{Name: "LiveImageKept", Kind: contract.Always, Doc: "S13: nothing is collected that may be needed: the images with the greatest offsets, as many as are kept, stay", Subject: "CollectGarbage"},

	{Name: "RestoredAndServed", Kind: contract.Sometimes, Doc: "an instance restores an image, replays a tail and serves"},
	{Name: "ReplayedAll", Kind: contract.Sometimes, Doc: "an instance replays a journal that is whole, since there is no image"},
	{Name: "FellBack", Kind: contract.Sometimes, Doc: "an instance restores an older image after a newer one was rejected"},
	{Name: "RefusedWithHole", Kind: contract.Sometimes, Doc: "no image can be had, the journal is trimmed: the instance gives up"},
	{Name: "DamageRejected", Kind: contract.Sometimes, Doc: "a damaged image is rejected"},
	{Name: "HalfUploadAbandoned", Kind: contract.Sometimes, Doc: "a writer finds that the store has half of its image, and gives it up"},
	{Name: "AttemptLost", Kind: contract.Sometimes, Doc: "a writer ends before its commit"},
	{Name: "LateCommit", Kind: contract.Sometimes, Doc: "a commit lands behind one with a greater offset"},
	{Name: "LateCommitAfterTrim", Kind: contract.Sometimes, Doc: "a commit lands for an offset that is trimmed already"},
	{Name: "LateCommitPassedOver", Kind: contract.Sometimes, Doc: "an instance restores another image than that of the last commit"},
	{Name: "CommittedTwice", Kind: contract.Sometimes, Doc: "a commit whose acknowledgement was lost is sent again"},
	{Name: "RetryKnown", Kind: contract.Sometimes, Doc: "the journal knows a record that is sent again"},
	{Name: "Trimmed", Kind: contract.Sometimes, Doc: "the journal is trimmed"},
	{Name: "TrimmedAgain", Kind: contract.Sometimes, Doc: "the journal is trimmed further"},
	{Name: "GarbageCollected", Kind: contract.Sometimes, Doc: "an image that was committed is deleted, as there are better ones"},
	{Name: "OrphanCollected", Kind: contract.Sometimes, Doc: "an object that no commit names is deleted"},
	{Name: "FetchedNothing", Kind: contract.Sometimes, Doc: "what an instance has chosen is gone when it fetches it"},
	{Name: "FellOutOfRange", Kind: contract.Sometimes, Doc: "what an instance reads next was trimmed, and it ends"},
	{Name: "TailLostImageRejected", Kind: contract.Sometimes, Doc: "an image is passed over that is ahead of a rewound journal"},
	{Name: "GrownPastImageRejected", Kind: contract.Sometimes, Doc: "an image is passed over of a tail that is gone, though the journal is longer again"},
	{Name: "OtherJournalRejected", Kind: contract.Sometimes, Doc: "an image is passed over of another journal of the same name"},
	{Name: "StartedOnLocal", Kind: contract.Sometimes, Doc: "an instance starts on what is on its disk"},
	{Name: "LocalRejected", Kind: contract.Sometimes, Doc: "an instance passes over what is on its disk"},
	{Name: "MigratedImage", Kind: contract.Sometimes, Doc: "an image of an older schema is migrated"},
	{Name: "NewerImageRejected", Kind: contract.Sometimes, Doc: "an image of a newer schema is passed over"},
	{Name: "StoppedAtUnknown", Kind: contract.Sometimes, Doc: "an instance ends at a record that it cannot decode"},
	{Name: "RejectedInImage", Kind: contract.Sometimes, Doc: "an image is restored whose last operation was rejected"},
	{Name: "RestoredWhileUploading", Kind: contract.Sometimes, Doc: "an instance restores while another one uploads"},
	{Name: "CapturedBehind", Kind: contract.Sometimes, Doc: "records are applied while an image is copied"},
	{Name: "ClockAheadOlder", Kind: contract.Sometimes, Doc: "the commit with the newest time is not that with the greatest offset"},
	{Name: "RestoredWhileWritten", Kind: contract.Sometimes, Doc: "an instance becomes ready though the journal has grown since it started"},
	{Name: "AnsweredWaiter", Kind: contract.Sometimes, Doc: "a client is answered"},
	{Name: "LostLockCommitted", Kind: contract.Sometimes, Doc: "A: a holder commits that has lost the lock and has not read so"},
	{Name: "LostLockAborted", Kind: contract.Sometimes, Doc: "A: a holder reads that it has lost the lock, and aborts"},
	{Name: "LockTakenOver", Kind: contract.Sometimes, Doc: "A: a lock is taken over"},
	{Name: "RequestWithdrawn", Kind: contract.Sometimes, Doc: "A: of two that request the lock one withdraws"},
	{Name: "ForeignChunkPassedOver", Kind: contract.Sometimes, Doc: "A: chunks of another attempt lie within the range of an image that is restored"},
	{Name: "OldLockRead", Kind: contract.Sometimes, Doc: "A: an instance starts and reads a lock whose holder is gone"},
	{Name: "WaitedForNobody", Kind: contract.Sometimes, Doc: "A: an instance waits for a lease that nobody holds any more (A-8)"},
	{Name: "MadeAfterDamage", Kind: contract.Sometimes, Doc: "an image is committed in the place of one that cannot be used any more"},
	{Name: "AttemptFailed", Kind: contract.Sometimes, Doc: "an attempt fails for a reason of its own, and its instance commits another one"},

	{Name: "RestoredAfterDelete", Kind: contract.Sometimes, Added: true, Doc: "an image is restored whose newest row was deleted, so that only its counter knows the next id"},
	{Name: "NewRecordApplied", Kind: contract.Sometimes, Added: true, Doc: "an instance of the newer version applies a record that the older one cannot decode"},
	{Name: "TrimmedBehindChunks", Kind: contract.Sometimes, Added: true, Doc: "A: the journal is trimmed behind an image in the data topic"},
	{Name: "LockPassedOn", Kind: contract.Sometimes, Added: true, Doc: "A: after a commit the lock is free, and another instance takes it"},
}

// Check implements checker.Spec.
func (m *machine) Check(s *State) (bad, reached contract.Props) {
	dumpers := 0
	for i := range m.model.Instances {
		n := &s.I[i]
		if n.up() && n.Step >= Locked && n.Paused == 0 {
			dumpers++
		}
		bad |= SomebodyServes.If(n.Frozen == 1 && m.model.JudgesService && !m.anyServes(s))
		bad |= WaiterAnswered.If(n.up() && n.Cut == 0 && n.Wait != 0 && n.Wait <= n.Pos)
		if n.Phase == Ready && n.Cut == 0 && n.Applied == 0 {
			bad |= m.checkReady(s, n)
		}
	}
	if m.model.BoundedClocks && !m.model.LockOnly && dumpers > 1 { // the lock-only model does not limit pauses
		bad |= OneDumper
	}
	bad |= Recoverable.If(s.LogStart > 0 && s.Hurt <= 1 && !s.recoverable())
	return bad, 0
}

func (m *machine) checkReady(s *State, n *Instance) (bad contract.Props) {
	if !s.lineage(n.DB.Journal, n.DB.Off, n.DB.Epoch) {
		return RightJournal
	}
	bad |= ServingIsReplay.If(!sameContent(n.DB, s.replay(n.Pos)))
	if all := uint8(1)<<n.Pos - 1; n.DB.Has&all != all {
		bad |= NoHole
	}
	for x, row := range n.DB.Rows {
		for _, other := range n.DB.Rows[x+1:] {
			bad |= OnceOnly.If(row != 0 && row == other)
		}
	}
	bad |= VersionSafe.If(n.DB.Schema > n.Version)
	bad |= ReadYourWrites.If(n.Acked&^n.DB.Has != 0 || !s.showsAcked(n))
	return bad
}

// showsAcked reports whether an instance has the rows that it acknowledged since the last delete.
func (s *State) showsAcked(n *Instance) bool {
	for off := int(min(n.Pos, s.N)) - 1; n.Acked != 0 && off >= 0 && s.J[off].Kind != Delete; off-- {
		if r := s.J[off]; n.Acked>>off&1 == 1 && r.Kind != Touch && !slices.Contains(n.DB.Rows[:], r.Number) {
			return false
		}
	}
	return true
}

// recoverable reports whether some image can be restored and all later records exist.
func (s *State) recoverable() bool {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att != 0 && s.usable(c) {
			return true
		}
	}
	return s.LogStart == 0
}

func (m *machine) anyServes(s *State) bool {
	for i := range m.model.Instances {
		if n := &s.I[i]; n.Phase == Ready && n.Frozen == 0 {
			return true
		}
	}
	return false
}

// suits reports whether a version of the program can use an image.
func (s *State) suits(version uint8) bool {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att != 0 && s.usable(c) && s.Atts[c.Att-1].Img.Schema <= version {
			return true
		}
	}
	return false
}

// everythingCommitted reports whether an available image covers everything that an instance has applied.
func (s *State) everythingCommitted(n *Instance) bool {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att != 0 && s.usable(c) && s.Atts[c.Att-1].Off >= n.DB.Off {
			return true
		}
	}
	return false
}

// ruledOut returns the guarantees whose subject the model's constants exclude.
func (m *Model) ruledOut() (set contract.Props) {
	set |= OneDumper.If(!m.BoundedClocks || m.LockOnly)
	set |= SomebodyServes.If(!m.JudgesService)
	set |= NoNeedlessAttempt.If(!m.Scheduled)
	return set
}
