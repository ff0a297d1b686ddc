package kafkasql

import "github.com/quorate/quorate/checker/contract"

// checkStep returns the properties that a step violates and reaches.
func (m *machine) checkStep(a Action, arg uint32, p int, s, t *State) (bad, reached contract.Props) {
	if m.model.LockOnly {
		return 0, 0
	}
	j := stepResult{m: m, s: s, t: t, arg: arg}
	if p >= 0 && p < m.model.Instances {
		j.old, j.now = &s.I[p], &t.I[p]
		switch a {
		case Start, Choose, FetchImage, RejectImage, Install, ReplayAll, GiveUp, BecomeReady, OutOfRange, Apply:
			j.starts(a)
		case Append, RetryAppend:
			j.reached |= RetryKnown.If(a == RetryAppend && t.N == s.N)
		default:
			j.works(a, p)
		}
		return j.bad, j.reached
	}
	switch a {
	case TrimJournal, RetentionByTime:
		j.bad |= TrimCovered.If(!s.covers(t.LogStart))
		j.reached |= Trimmed | TrimmedBehindChunks.If(m.model.Variant == A)
		j.reached |= TrimmedAgain.If(s.LogStart > 0)
	case CollectGarbage:
		key := uint8(arg & 0xf)
		list, count := s.kept(m.model.Keep)
		for _, c := range list[:count] {
			j.bad |= LiveImageKept.If(c.Key == key)
		}
		j.reached |= GarbageCollected.If(s.committed(key))
		j.reached |= OrphanCollected.If(!s.committed(key))
	}
	return j.bad, j.reached
}

type stepResult struct {
	m            *machine
	s, t         *State
	old, now     *Instance
	arg          uint32
	bad, reached contract.Props
}

// covers reports whether a committed, complete image includes every record before an offset.
func (s *State) covers(off uint8) bool {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att == 0 {
			continue
		}
		if a := &s.Atts[c.Att-1]; s.available(c) && c.Fenced == 0 && s.lineage(a.Journal, a.Off, a.Epoch) && a.Off >= off {
			return true
		}
	}
	return false
}

func (j *stepResult) starts(a Action) {
	s, old, now, m := j.s, j.old, j.now, j.m
	refused := false
	switch a {
	case Start:
		j.reached |= StartedOnLocal.If(now.Phase == Replaying)
		j.reached |= LocalRejected.If(now.Phase == Choosing && old.DB.Off > 0)
		j.reached |= OldLockRead.If(m.model.Variant == A && now.Holder != 0 && !m.alive(s, now.Holder))
	case Choose, ReplayAll:
		for c := range int(old.CkEnd) {
			j.passedOver(s, old, s.Commits[c])
		}
		j.reached |= ReplayedAll.If(a == ReplayAll)
	case FetchImage:
		j.reached |= FetchedNothing.If(now.First == 0)
	case RejectImage:
		j.reached |= DamageRejected.If(old.Bad == 1)
		refused = now.Phase == GaveUp
	case GiveUp:
		j.reached |= RefusedWithHole
		refused = true
	case OutOfRange:
		j.reached |= FellOutOfRange.If(now.Phase == GaveUp)
		refused = now.Phase == GaveUp && old.Phase != Ready
	case Install:
		if now.Phase == Replaying {
			j.installed()
		}
	case BecomeReady:
		j.bad |= ReadyCaughtUp.If(old.Pos < old.Must)
		j.reached |= RestoredAndServed.If(s.Best != 0 && s.N > s.Atts[s.Commits[s.Best-1].Att-1].Off)
		j.reached |= RestoredWhileWritten.If(s.N > old.Must)
	case Apply:
		j.reached |= StoppedAtUnknown.If(now.Phase == GaveUp)
		j.reached |= CapturedBehind.If(old.Step == Capturing && old.Att != 0 && now.Pos > old.Pos && m.model.Variant != A)
		j.reached |= AnsweredWaiter.If(old.Wait != 0 && now.Wait == 0 && now.Acked>>(old.Wait-1)&1 == 1)
		j.reached |= NewRecordApplied.If(now.Pos > old.Pos && s.J[old.Pos].Kind == CreateV2 && now.DB.Rows != old.DB.Rows)
	}
	j.bad |= NoNeedlessRefusal.If(refused && old.Lagged == 0 && s.suits(old.Version) && !s.sawNewer(old))
}

// sawNewer reports whether an instance knows of an image that only another version can use. It may then give up; at
// its next start it finds any later commits.
func (s *State) sawNewer(n *Instance) bool {
	for _, c := range s.Commits[:n.CkEnd] {
		if c.Att != 0 && s.Atts[c.Att-1].Img.Schema > n.Version {
			return true
		}
	}
	return false
}

// passedOver records why a commit is not eligible.
func (j *stepResult) passedOver(s *State, n *Instance, c Commit) {
	if c.Att == 0 {
		return
	}
	a := &s.Atts[c.Att-1]
	switch {
	case c.Fenced == 1:
	case a.Journal != s.Journal:
		j.reached |= OtherJournalRejected
	case a.Off > s.N:
		j.reached |= TailLostImageRejected
	case !s.lineage(a.Journal, a.Off, a.Epoch):
		j.reached |= GrownPastImageRejected
	case a.Img.Schema > n.Version:
		j.reached |= NewerImageRejected
	}
}

func (j *stepResult) installed() {
	s, old, now, m := j.s, j.old, j.now, j.m
	c := s.Commits[old.Cand-1]
	db, off := now.DB, now.DB.Off
	a := &s.Atts[c.Att-1]
	switch {
	case !s.lineage(db.Journal, off, db.Epoch):
		j.bad |= RightJournal
	case !sameContent(db, s.replay(off)):
		j.bad |= RestoredIsReplay
	}
	if s.Best != 0 {
		best := s.Commits[s.Best-1]
		b := &s.Atts[best.Att-1]
		j.bad |= ChosenNeverBack.If(s.Best-1 < old.CkEnd && s.usable(best) && b.Img.Schema <= old.Version && off < b.Off)
	}
	j.reached |= RestoredAfterDelete.If(db.Counter > 0 && db.Rows[db.Counter-1] == 0)
	j.reached |= FellBack.If(old.Tried != 0)
	j.reached |= LateCommitPassedOver.If(old.CkEnd > old.Cand && s.Commits[old.CkEnd-1].Att != c.Att && s.Atts[s.Commits[old.CkEnd-1].Att-1].Off < off)
	j.reached |= MigratedImage.If(s.Atts[c.Att-1].Img.Schema < now.DB.Schema)
	j.reached |= RejectedInImage.If(off > 0 && s.J[off-1].Kind == Delete && sameContent(s.replay(off), s.replay(off-1)))
	for i := range m.model.Instances {
		n := &s.I[i]
		j.reached |= RestoredWhileUploading.If(n.Step == HalfUploaded || n.Step == Uploaded)
	}
	if m.model.Variant == A {
		for at := a.From; at < a.To; at++ {
			j.reached |= ForeignChunkPassedOver.If(s.Data[at]>>1 != c.Att)
		}
	}
	newest := old.Cand - 1
	for x := range old.CkEnd {
		if s.Commits[x].Att != 0 && newer(s, int(x), int(newest)) {
			newest = x
		}
	}
	stamped := &s.Atts[s.Commits[newest].Att-1]
	j.reached |= ClockAheadOlder.If(stamped.Ahead == 1 && stamped.Off < off)
}

// newer reports whether one commit has a later time than another.
func newer(s *State, x, y int) bool {
	ax, ay := s.Atts[s.Commits[x].Att-1].Ahead, s.Atts[s.Commits[y].Att-1].Ahead
	return ax > ay || ax == ay && x > y
}

// alive reports whether an author's incarnation is still running.
func (m *machine) alive(s *State, by uint8) bool {
	i := int(instanceOf(by)) - 1
	return s.I[i].up() && author(i, &s.I[i]) == by
}

func (j *stepResult) works(a Action, p int) {
	s, t, old, now, m := j.s, j.t, j.old, j.now, j.m
	switch a {
	case BeginCapture, SendRequest:
		j.bad |= NoNeedlessAttempt.If(m.model.Scheduled && s.everythingCommitted(old))
	case AbandonAttempt:
		j.reached |= HalfUploadAbandoned.If(j.arg>>12 == 0)
	case AppendCommit, SendCommit:
		j.reached |= CommittedTwice.If(old.Step == Unacknowledged)
		if t.NCommits > s.NCommits {
			j.committed()
		}
	case Crash:
		j.reached |= AttemptLost.If(old.Att != 0)
	case SendLock:
		j.reached |= LockTakenOver.If(s.CoordHolder != 0 && s.CoordHolder != author(p, old))
		j.reached |= LockPassedOn.If(s.CoordHolder == 0 && s.NCommits > 0 && s.Atts[s.NAtts-1].By != uint8(p+1))
	case ObserveCoord:
		j.reached |= LostLockAborted.If(old.Step >= Locked && now.Step == Idle)
		j.reached |= RequestWithdrawn.If(old.Step == Requested && now.Step == Idle)
	case LeaseExpires:
		by := max(old.Holder, old.FirstBy)
		n := &s.I[instanceOf(by)-1]
		j.reached |= WaitedForNobody.If(m.alive(s, by) && n.Step == Idle)
	}
}

// better counts the committed images, damaged or not, whose offset is at least that of than.
func (s *State) better(than Commit) int {
	seen, count := [MaxAttempts + 1]bool{}, 0
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att == 0 || c.Att == than.Att || seen[c.Att] {
			continue
		}
		o, a := &s.Objects[c.Key-1], &s.Atts[c.Att-1]
		if o.First == c.Att && o.Second == c.Att && o.Gone == 0 && s.lineage(a.Journal, a.Off, a.Epoch) && a.Off >= s.Atts[than.Att-1].Off {
			seen[c.Att] = true
			count++
		}
	}
	return count
}

func (j *stepResult) committed() {
	s, t, m := j.s, j.t, j.m
	c := t.Commits[t.NCommits-1]
	if c.Att == 0 {
		j.bad |= CommitNamesComplete
		return
	}
	a := &t.Atts[c.Att-1]
	superseded := s.better(c) >= m.model.Keep
	first, second, _ := m.bytesOf(t, c)
	whole := first == c.Att && second == c.Att
	j.bad |= CommitNamesComplete.If(!whole && !superseded && c.Fenced == 0)
	for _, other := range s.Commits[:s.NCommits] {
		j.reached |= MadeAfterDamage.If(other.Att != 0 && other.Fenced == 0 && s.Atts[other.Att-1].Off >= a.Off && !s.available(other))
		j.reached |= LateCommit.If(other.Att != 0 && s.Atts[other.Att-1].Off > a.Off)
	}
	j.reached |= LateCommitAfterTrim.If(a.Off < s.LogStart)
	j.reached |= LostLockCommitted.If(c.Fenced == 1)
	j.reached |= AttemptFailed.If(s.Failures > 0 && m.model.Instances == 1)
}
