package kafkasql

import "github.com/quorate/quorate/checker/module"

func mutation(id, title, source, story, model, property string, steps int, override func(*Rules)) module.Mutated[Change] {
	return module.Bug(id, title, source, story, model, property, steps, func(c *Change) { *c = override })
}

// Mutations lists the mutations of this module.
var Mutations = []module.Mutated[Change]{
	mutation("zombie-writer", "chunks do not name their attempt", "",
		"A holds the lock and stalls in the middle of its dump. Its lease expires, and B takes the lock and dumps. A resumes, and its second half lands inside B's range. Nothing in the range shows which instance wrote which half.",
		"kafkasql-a", "RestoredIsReplay", 24, func(r *Rules) { r.Tags, r.Accepts = false, acceptAll }),
	mutation("late-commit-after-trim", "every instance chooses the last commit in the topic", "",
		"A uploads an image of offset 2 and is slow. B commits an image of offset 3, and the journal is trimmed to that offset. A's commit then lands last in the topic. A starting instance restores A's image, and the records between the two images are gone.",
		"kafkasql-t", "NoNeedlessRefusal", 17, func(r *Rules) {
			chooseLast(r)
			r.Eligible, r.TrimTo = eligibleBelowStart, trimToLast
		}),
	mutation("last-in-topic", "the last commit in the topic is chosen, and there is no trim", "",
		"An older image is chosen although a newer image exists.",
		"kafkasql-t", "ChosenNeverBack", 21, chooseLast),
	mutation("last-in-topic-fenced", "A chooses the last commit whose author held the lock", "",
		"Holding the lock does not show how far the holder has read the journal: B takes the lock correctly, with an older offset than A's.",
		"kafkasql-a", "ChosenNeverBack", 32, chooseLast),
	mutation("newest-time", "the commit with the newest time is chosen", "",
		"The clock of A is ahead, so its image counts as the newest although that of B has a greater offset.",
		"kafkasql-b", "ChosenNeverBack", 19, chooseNewest),
	mutation("offset-before-copy", "the offset is recorded before a copy that reflects the state at its end", "",
		"A record is applied while the image is copied. The image contains the record, but its offset excludes it.",
		"kafkasql-t-capture", "RestoredIsReplay", 14, func(r *Rules) {
			r.CopiesAtEnd = true
			r.Noted = func(_ *DB, begun, _ uint8) uint8 { return begun }
		}),
	mutation("offset-after-copy", "the offset is recorded after a copy that reflects the state at its start", "",
		"A record is applied while the image is copied. The image lacks the record, but its offset includes it.",
		"kafkasql-t-capture", "RestoredIsReplay", 14, func(r *Rules) {
			r.Noted = func(_ *DB, _, ended uint8) uint8 { return ended }
		}),
	mutation("dump-beside-applying", "B's thread keeps applying records while it dumps", "",
		"As in offset-before-copy: B relies on the pause for a consistent cut. Without it, the offset and the dump reflect different moments.",
		"kafkasql-b-capture", "RestoredIsReplay", 13, func(r *Rules) {
			r.BlocksApply, r.CopiesAtEnd = false, true
		}),
	mutation("freeze-leaks", "a frozen instance keeps applying records", "",
		"A records its offset, writes its rows, applies a record and writes its counter. The image matches no single moment.",
		"kafkasql-a", "RestoredIsReplay", 15, func(r *Rules) { r.FreezeHolds = false }),
	mutation("resume-at-last", "the journal is read from the last record that is applied", "",
		"The record is applied twice, which shows because there is a counter.",
		"kafkasql-t", "ServingIsReplay", 13, func(r *Rules) { r.Resume = func(off uint8) uint8 { return off - min(off, 1) } }),
	mutation("resume-one-behind", "the first record after the image is left out", "",
		"It is missing for as long as the instance lives, and in each image that it makes.",
		"kafkasql-t", "NoHole", 10, func(r *Rules) { r.Resume = func(off uint8) uint8 { return off + 1 } }),
	mutation("trim-to-newest", "two images are kept, but the journal is trimmed to the newest", "",
		"The newest image is damaged. The older image exists, but the records after it were trimmed.",
		"kafkasql-t-damage", "Recoverable", 6, func(r *Rules) { r.TrimTo = func(s *State) uint8 { return s.trimTo(1) } }),
	mutation("trim-unverified", "the journal is trimmed to an image that has not been read back", "",
		"The store has acknowledged an upload and kept half of it. The commit names it, and the records are gone.",
		"kafkasql-t-store", "TrimCovered", 6, func(r *Rules) { r.VerifiesUpload, r.TrimTo = false, trimToAnyCommit }),
	mutation("trim-before-commit", "the journal is trimmed to an uncommitted image", "",
		"The writer crashes before its commit.",
		"kafkasql-t", "TrimCovered", 2, func(r *Rules) {
			r.TrimTo = func(s *State) (off uint8) {
				for _, a := range s.Atts[:s.NAtts] {
					off = max(off, a.Off)
				}
				return off
			}
		}),
	mutation("retention-by-time", "the journal is deleted by age", "",
		"Nobody has made a checkpoint, and records get old.",
		"kafkasql-t", "TrimCovered", 1, func(r *Rules) { r.ExpiresByTime = true }),
	mutation("hole-is-replayed", "without an image, the remaining journal is treated as complete", "",
		"The journal was deleted by age, and there is no image. The instance replays the remaining records and serves.",
		"kafkasql-t", "NoHole", 6, func(r *Rules) { r.ExpiresByTime, r.Guesses = true, true }),
	mutation("reset-to-earliest", "a reader below the start of the journal skips to the start", "",
		"The journal is trimmed while an instance is paused. The instance resumes after the gap.",
		"kafkasql-t-gc", "NoHole", 8, func(r *Rules) { r.Resets = true }),
	mutation("end-from-before", "the target end offset is left over from before the restart", "",
		"The instance becomes ready with the state that it had when it stopped, although others have acknowledged more records.",
		"kafkasql-t", "ReadyCaughtUp", 7, func(r *Rules) { r.CachedEnd = true }),
	mutation("first-poll-lost", "the result of the first poll of the checkpoints topic is discarded", "",
		"There is one image, and the journal is trimmed to it, but the instance never sees the image.",
		"kafkasql-t", "NoNeedlessRefusal", 8, func(r *Rules) { r.Visible = func(_ *State, n *Instance, c int) bool { return c+1 < int(n.CkEnd) } }),
	mutation("empty-poll-ends", "an empty poll is treated as the end of the checkpoints topic", "",
		"The broker is slow, so the instance reads only the first commit. The journal is trimmed to the second commit.",
		"kafkasql-t", "NoNeedlessRefusal", 14, func(r *Rules) { r.Visible = func(_ *State, _ *Instance, c int) bool { return c == 0 } }),
	mutation("null-published", "a timeout is published like a location", "",
		"The copy outlasts the waiter's timeout, and a commit that names no image is appended.",
		"kafkasql-t-store", "CommitNamesComplete", 3, func(r *Rules) {
			r.VerifiesUpload = false
			r.PublishesNull = true
		}),
	mutation("recency-fails-open", "if it is not known whether there is a recent image, one is made", "",
		"An up-to-date image exists, but another is begun.",
		"kafkasql-t-schedule", "NoNeedlessAttempt", 5, func(r *Rules) { r.Wants = func(*State, int) bool { return true } }),
	mutation("recency-counts-unusable", "an image that cannot be used counts as recent", "",
		"The only image is damaged, and no instance ever makes another.",
		"kafkasql-t-schedule", "MadeAfterDamage", 0, func(r *Rules) {
			r.Wants = func(s *State, i int) bool {
				for _, c := range s.Commits[:s.NCommits] {
					if c.Att != 0 && s.Atts[c.Att-1].Off >= s.I[i].DB.Off {
						return false
					}
				}
				return s.idle()
			}
		}),
	mutation("lease-judged-behind", "an instance declares a lease expired before it has read to the end of the topic", "",
		"A refreshes its lease, but B has not read the refresh. B mistakes its own lag for A's silence and takes over the lock. Both dump at once, although clocks are bounded.",
		"kafkasql-a-clock", "OneDumper", 10, func(r *Rules) { r.TrustsSilence = true }),
	mutation("old-lock-is-dead", "a lock that is read at startup is assumed to be dead", "",
		"An instance starts, reads the lock of a healthy holder, and takes it over.",
		"kafkasql-a-clock", "OneDumper", 11, func(r *Rules) { r.ForgetsOld = true }),
	mutation("counter-left-out", "the counter is not in the image", "",
		"The row with the highest id was deleted. The restored instance gives that id again, and the others do not.",
		"kafkasql-t", "RestoredIsReplay", 9, func(r *Rules) { r.Image = withoutCounter }),
	mutation("export-without-counter", "A's dump is an export, which lacks the counter", "",
		"As in counter-left-out: an export does not produce the same state as a replay.",
		"kafkasql-a-export", "RestoredIsReplay", 12, func(r *Rules) { r.Image = withoutCounter }),
	mutation("wall-clock", "rows have the time at which they were applied", "",
		"Two instances apply the same record at different times.",
		"kafkasql-t", "ServingIsReplay", 2, func(r *Rules) { r.Stamp = func(i int) uint8 { return uint8(i) << 3 } }),
	mutation("cleans-by-itself", "an instance deletes a row on its own", "",
		"The row is gone on one instance, and in the images that it makes.",
		"kafkasql-t", "RestoredIsReplay", 12, func(r *Rules) { r.Cleans = true }),
	mutation("rows-counted", "the offset row counts the operations that took effect", "",
		"The first operation was rejected, so the offset in the image is one less than what it has applied.",
		"kafkasql-t-rejected", "RestoredIsReplay", 12, func(r *Rules) { r.CountsEffects = true }),
	mutation("row-after-operation", "the offset row is written in a transaction of its own", "",
		"The instance crashes between the two transactions, and applies the operation again when it restarts on its database.",
		"kafkasql-t-local", "ServingIsReplay", 5, func(r *Rules) { r.SplitsTransaction = true }),
	mutation("row-after-operation-copied", "the same, and an image is made in between", "",
		"The image has the operation, and its offset does not.",
		"kafkasql-t", "RestoredIsReplay", 10, func(r *Rules) { r.SplitsTransaction = true }),
	mutation("other-journal", "an image of another journal of the same name is restored", "",
		"The topic was deleted and made again. The image is of the old one.",
		"kafkasql-t-recreated", "RightJournal", 10, func(r *Rules) { r.Eligible = eligible(lineageByOffset) }),
	mutation("ahead-of-journal", "an image ahead of a rewound journal is restored", "",
		"The tail that the image has is gone from the journal.",
		"kafkasql-t-rewind", "RightJournal", 9, func(r *Rules) {
			r.Eligible = eligible(func(s *State, a *Attempt) bool { return a.Journal == s.Journal })
		}),
	mutation("grown-past", "an image counts as of this journal if the journal is long enough", "",
		"The journal lost its tail and has grown past the offset of the image, with other records.",
		"kafkasql-t-rewind", "RightJournal", 10, func(r *Rules) {
			r.Eligible = eligible(func(s *State, a *Attempt) bool { return a.Journal == s.Journal && a.Off <= s.N })
		}),
	mutation("local-unchecked", "a local database is used without checking its epoch", "",
		"It has applied a tail that the journal has lost.",
		"kafkasql-t-local", "RightJournal", 6, func(r *Rules) {
			r.ReusesLocal = func(s *State, db *DB) bool { return db.Journal == s.Journal && db.Off >= s.LogStart }
		}),
	mutation("local-below-start", "a local database is used without checking that the journal still has the records after it", "",
		"The database is older than the start of the journal. The instance exits, and finds the same database on every restart.",
		"kafkasql-t-local-behind", "NoNeedlessRefusal", 10, func(r *Rules) {
			r.ReusesLocal = func(s *State, db *DB) bool { return db.Journal != 0 && s.lineage(db.Journal, db.Off, db.Epoch) }
		}),
	mutation("newer-schema", "an image of a newer schema is restored by an older program", "",
		"It serves a database that it does not understand.",
		"kafkasql-t-versions", "VersionSafe", 10, func(r *Rules) {
			r.Eligible = func(s *State, _ *Instance, c Commit) bool {
				a := &s.Atts[c.Att-1]
				return s.lineage(a.Journal, a.Off, a.Epoch) && a.Off >= s.LogStart
			}
		}),
	mutation("unknown-skipped", "a record that cannot be decoded is skipped", "",
		"The instance makes an image without the operation. It is missing for ever, in newer programs as well.",
		"kafkasql-t-versions", "RestoredIsReplay", 11, func(r *Rules) { r.SkipsUnknown = true }),
	mutation("gc-under-restore", "an image is collected while an instance restores it", "",
		"The instance fixed the end of the checkpoints before the better images were committed, and knows no other.",
		"kafkasql-t-gc", "NoNeedlessRefusal", 17, func(r *Rules) { r.Collects = collectsOld }),
	mutation("gc-by-age", "objects that no commit names are collected when they are old", "",
		"The writer was paused between upload and commit. Its commit names a deleted image, and there is no better image.",
		"kafkasql-t-gc-paused", "CommitNamesComplete", 7, func(r *Rules) {
			clean := r.Collects
			r.Collects = func(s *State, key uint8) bool { return clean(s, key) || s.abandoned(key) }
		}),
	mutation("gc-without-count", "everything but the newest image is collected", "",
		"Two should be kept.",
		"kafkasql-t-damage-gc", "LiveImageKept", 11, func(r *Rules) { r.Collects = func(s *State, key uint8) bool { return s.garbage(1, key) } }),
	mutation("key-reused", "a key is the offset, and an upload overwrites", "",
		"Two attempts at the same offset upload under one key, and the object gets one half from each.",
		"kafkasql-t-store", "CommitNamesComplete", 5, func(r *Rules) { r.VerifiesUpload, r.Key = false, keyOfOffset }),
	mutation("upload-unverified", "neither writers nor readers verify a stored image", "",
		"The store has acknowledged an upload and kept half of it.",
		"kafkasql-t-store", "RestoredIsReplay", 9, func(r *Rules) { r.VerifiesUpload, r.Accepts = false, acceptAll }),
	mutation("digest-unchecked", "a reader installs an image without verifying it", "",
		"An object was damaged after it was verified.",
		"kafkasql-t-damage", "RestoredIsReplay", 9, func(r *Rules) { r.Accepts = acceptAll }),
	mutation("no-fall-back", "a rejected image makes the start fail", "",
		"The previous image exists, and is kept for exactly this case.",
		"kafkasql-t-damage", "NoNeedlessRefusal", 13, func(r *Rules) { r.FallsBack = false }),
	mutation("restore-in-place", "an image is restored into the live database", "",
		"The instance crashes halfway. When it restarts, the database has an offset but no rows.",
		"kafkasql-t-local-restore", "ServingIsReplay", 13, func(r *Rules) { r.InPlace = true }),
	mutation("waiter-late", "a waiter is registered after its record is appended", "",
		"The record is applied before anybody waits for it.",
		"kafkasql-t-clients", "WaiterAnswered", 3, func(r *Rules) { r.RegistersFirst = false }),
	mutation("answer-at-append", "a write is acknowledged when it is appended", "",
		"A client that reads its write back does not find it.",
		"kafkasql-t-clients", "ReadYourWrites", 1, func(r *Rules) { r.AnswersAtAppend = true }),
	mutation("retry-not-known", "a record that is sent again is appended again", "",
		"Its acknowledgement was lost. The operation takes effect twice.",
		"kafkasql-t-clients", "OnceOnly", 4, func(r *Rules) { r.Idempotent = false }),
	mutation("two-partitions", "the journal has two partitions, and the offset is one number", "",
		"The later record of one partition is applied before the earlier record of the other. The image has only one record, but its offset covers both.",
		"kafkasql-t-capture", "RestoredIsReplay", 15, func(r *Rules) { r.TwoPartitions = true }),
	mutation("data-trimmed", "A's data topic is trimmed up to the newest commit", "",
		"An instance read the end of the checkpoints topic before that commit, and the image that it chose is gone.",
		"kafkasql-a", "NoNeedlessRefusal", 27, func(r *Rules) { r.TrimsData = true }),

	livenessBug("moving-target", "an instance is ready only when it has applied the journal's current end", "",
		"Other instances write continuously. The end advances whenever the instance has nearly reached it.",
		"kafkasql-t-endless", "live-kafkasql-writer",
		func(r *Rules) { r.End = func(s *State, _ *Instance) uint8 { return s.N } }),
	livenessBug("damaged-counts-as-recent", "a commit counts as recent even if its image is unusable", "",
		"The only image is damaged, and nobody makes another one.",
		"kafkasql-t-live", "live-kafkasql-t",
		func(r *Rules) { r.Wants = func(s *State, _ int) bool { return s.NCommits == 0 && s.idle() } }),
	livenessBug("failure-burns-interval", "an attempt counts as recent even if it failed", "",
		"A writer crashes before its commit, and no instance tries again.",
		"kafkasql-t-live", "live-kafkasql-t",
		func(r *Rules) { r.Wants = func(s *State, _ int) bool { return s.NAtts == 0 } }),
	livenessBug("quiet-restarts", "any request restarts the quiet period, and later requesters repeat their requests", "",
		"A was first and waits for silence. B asks again before it is over, and again, and nobody ever takes the lock.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.KeepsSilence = false }),
	livenessBug("abort-on-request", "a holder aborts on any foreign request", "",
		"A holds the lock. B has not read A's lock record and sends a request. A aborts silently and sends a new request. B lets the old lock expire, and sends another request before it reads the new lock.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.AbortsOnRequest = true }),
	livenessBug("withdraws-on-expiry", "when a request expires, the next requester withdraws its own request and sends a new one", "",
		"The first requester was killed. A and B each let that request expire. Each then finds the other's already withdrawn request ahead of its own.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.KeepsAsking = false }),
	livenessBug("waiters-refresh", "an instance that waits behind another request keeps its own request from expiring", "",
		"A sees a lock expire before B's request, and B sees it expire afterwards. Each considers the other to be first, and waits for it.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.WaitersRefresh = true }),
	livenessBug("old-lock-holds", "a lock never expires", "",
		"The holder was killed. Every instance waits for a commit that never comes.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.LocksExpire = false }),
	livenessBug("stays-frozen", "an attempt that is aborted leaves its instance out of traffic", "",
		"A was paused for longer than its lease, reads that the lock is lost, and serves nobody any more.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.Unfreezes = false }),
	livenessBug("probe-kills", "an instance that is out of traffic is considered dead and is killed", "",
		"The probe that fails during a dump is also the liveness probe, so every attempt is killed as soon as it begins.",
		"kafkasql-a-lock", "live-kafkasql-a-lock", func(r *Rules) { r.ProbeKills = true }),

	harmless("commit-after-loss", "a holder that has read that it lost the lock commits nevertheless", "",
		"kafkasql-a", func(r *Rules) { r.CommitAfterLoss = true },
		"in log order the lock was already lost, which a holder that has not read that far cannot know either; each image comes from one attempt, and images are chosen by offset"),
	harmless("fence-ignored", "readers accept a commit whose author had lost the lock", "",
		"kafkasql-a", acceptFenced,
		"the image is complete, since chunks name their attempt, and it is chosen only if its offset is the greatest; with the last commit chosen it is late-commit-after-trim"),
	harmless("lag-with-leases", "an instance declares a lease expired before it has read to the end of the topic, and clocks are unbounded", "",
		"kafkasql-a", func(r *Rules) { r.JudgesAtEnd = false },
		"two instances dump at once, which does not affect safety"),
	harmless("rejected-keeps-row", "a rejected operation does not advance the offset row", "",
		"kafkasql-t-rejected", func(r *Rules) { r.RejectedKeepsRow = true },
		"the next operation that takes effect writes its own offset over it; what is executed again was rejected on this very database and is rejected again"),
	harmless("writes-before-ready", "writes are taken before the instance is ready", "",
		"kafkasql-t-early", func(r *Rules) { r.TakesEarly = true },
		"both ends are fixed at the start: no image that is restored has the record, so it is applied here, and its client is answered"),
	harmless("commit-twice", "the commit of an attempt is appended twice", "",
		"kafkasql-t-store", func(r *Rules) { r.Idempotent = false },
		"both name the same image"),
	harmless("chunk-twice", "a chunk is appended twice", "",
		"kafkasql-a-lost", func(r *Rules) { r.Idempotent = false },
		"it names its attempt and its half, so a reader takes it once"),
}

func harmless(id, title, source, model string, override func(*Rules), why string) module.Mutated[Change] {
	m := mutation(id, title, source, "", model, "", 0, override)
	m.Harmless = why
	return m
}

// livenessBug returns a mutation that loses no data but prevents progress.
func livenessBug(id, title, source, story, model, live string, override func(*Rules)) module.Mutated[Change] {
	m := harmless(id, title, source, model, override, "nothing is lost; liveness is checked in "+live)
	m.Story = story
	return m
}

// chooseLast tries the last commit of the topic first.
func chooseLast(r *Rules) { r.Better = func(_ *State, x, y int) bool { return x > y } }

// chooseNewest tries the commit with the newest time first.
func chooseNewest(r *Rules) { r.Better = newer }

// withoutCounter returns an image whose counter is derived from its rows.
func withoutCounter(db DB) DB {
	db.Counter = db.highest()
	return db
}

// acceptAll installs the fetched data without validation.
func acceptAll(*State, *Instance, Commit) bool { return true }

// acceptFenced tries commits whose author had lost the lock, too.
func acceptFenced(r *Rules) {
	clean := r.Eligible
	r.Eligible = func(s *State, n *Instance, c Commit) bool {
		c.Fenced = 0
		return clean(s, n, c)
	}
}

// eligible returns the unmutated rule with a different test of an image's lineage.
func eligible(lineage func(s *State, a *Attempt) bool) func(s *State, n *Instance, c Commit) bool {
	return func(s *State, n *Instance, c Commit) bool {
		a := &s.Atts[c.Att-1]
		return lineage(s, a) && a.Off >= s.LogStart && a.Img.Schema <= n.Version
	}
}

func lineageByOffset(s *State, a *Attempt) bool {
	return a.Off <= s.N && (a.Off == 0 || s.J[a.Off-1].Epoch == a.Epoch)
}

// eligibleBelowStart does not check that the records after an image still exist.
func eligibleBelowStart(s *State, n *Instance, c Commit) bool {
	a := &s.Atts[c.Att-1]
	return s.lineage(a.Journal, a.Off, a.Epoch) && a.Img.Schema <= n.Version
}

// trimToAnyCommit trims to any commit without verifying its image.
func trimToAnyCommit(s *State) (off uint8) {
	for _, c := range s.Commits[:s.NCommits] {
		if c.Att != 0 {
			off = max(off, s.Atts[c.Att-1].Off)
		}
	}
	return off
}

// trimToLast trims to the last commit in the topic.
func trimToLast(s *State) uint8 {
	if s.NCommits == 0 || !s.usable(s.Commits[s.NCommits-1]) || !s.knownToAll(int(s.NCommits)-1) {
		return 0
	}
	return s.Atts[s.Commits[s.NCommits-1].Att-1].Off
}

// collectsOld deletes an image as soon as better ones exist, even during its restore.
func collectsOld(s *State, key uint8) bool {
	list, count := s.kept(1)
	return count == 1 && list[0].Key != key && s.Atts[list[0].Att-1].Off >= s.Atts[key-1].Off
}

// abandoned reports whether no commit names an object and no unpaused instance works on it.
func (s *State) abandoned(key uint8) bool {
	for i := range s.I {
		if n := &s.I[i]; n.up() && n.Att == key && n.Paused == 0 {
			return false
		}
	}
	return !s.committed(key)
}

// keyOfOffset returns the key of the first attempt with the same offset.
func keyOfOffset(s *State, att uint8) uint8 {
	for i, a := range s.Atts[:s.NAtts] {
		if a.Off == s.Atts[att-1].Off {
			return uint8(i + 1)
		}
	}
	return att
}
