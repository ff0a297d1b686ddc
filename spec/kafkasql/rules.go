package kafkasql

// Variant selects a checkpoint protocol.
type Variant uint8

// A and B are the originally proposed variants, and T is the recommended one.
const (
	A Variant = iota
	B
	T
)

var variantNames = [...]string{"A", "B", "T"}

func (v Variant) String() string { return variantNames[v] }

// Rules holds the named decisions of an instance. A mutation overrides one of them.
type Rules struct {
	// BlocksApply stops records from being applied while an image is copied. CopiesAtEnd makes the copy reflect the
	// database at the end of the copy instead of at its start.
	BlocksApply, CopiesAtEnd bool
	// Noted returns the offset to record with an image. img is the copy; begun and ended are the instance's applied
	// offsets when the copy began and ended.
	Noted func(img *DB, begun, ended uint8) uint8
	// Image returns the part of a database that an image contains.
	Image func(db DB) DB
	// Stamp returns the value that an instance adds to rows besides the record's data.
	Stamp func(i int) uint8
	// Key returns the 1-based key to which an attempt uploads.
	Key func(s *State, att uint8) uint8
	// Wants reports whether instance i begins an attempt.
	Wants func(s *State, i int) bool
	// VerifiesUpload makes an instance read back the size and digest before it commits.
	VerifiesUpload bool
	// Tags makes the chunks in A's data topic name their attempt.
	Tags bool
	// CommitAfterLoss lets an instance commit after reading that it lost the lock (A).
	CommitAfterLoss bool
	// AbortsOnRequest makes the holder abort on any other instance's request, not only on its lock record.
	AbortsOnRequest bool
	// KeepsSilence stops an instance from repeating a request that was not first until the lock is decided.
	KeepsSilence bool
	// KeepsAsking makes a waiting request become the first when the first request expires, instead of being
	// withdrawn (A).
	KeepsAsking bool
	// WaitersRefresh lets an instance that waits behind another request refresh its own (A).
	WaitersRefresh bool
	// Unfreezes returns an instance to service when its attempt is aborted.
	Unfreezes bool
	// FreezeHolds stops a frozen instance from applying records.
	FreezeHolds bool
	// JudgesAtEnd lets an instance expire a lease only after reading the coordination topic to its end.
	JudgesAtEnd bool
	// LocksExpire lets a lock expire if its holder is silent. ForgetsOld ignores a lock that is read at startup.
	// TrustsSilence makes an instance that has not read a refresh assume that there is none.
	LocksExpire, ForgetsOld, TrustsSilence bool

	// Visible reports whether an instance sees a commit that precedes the end offset that it recorded at startup.
	Visible func(s *State, n *Instance, c int) bool
	// Eligible reports whether a commit may be tried. Better reports whether commit x is tried before y.
	Eligible func(s *State, n *Instance, c Commit) bool
	Better   func(s *State, x, y int) bool
	// Accepts validates a fetched image.
	Accepts func(s *State, n *Instance, c Commit) bool
	// FallsBack makes an instance try the next commit after it rejects one.
	FallsBack bool
	// Guesses replays the remaining journal if there is no image.
	Guesses bool
	// Resume returns the offset from which the journal is read after a restore.
	Resume func(off uint8) uint8
	// Resets moves a reader below the start of the journal to that start.
	Resets bool
	// InPlace makes a restore write into the live database.
	InPlace bool
	// ReusesLocal reports whether an instance may use the database on its disk.
	ReusesLocal func(s *State, db *DB) bool
	// End returns the offset that an instance must apply to be ready.
	End func(s *State, n *Instance) uint8

	// CachedEnd makes an instance use a journal end offset from before its restart.
	CachedEnd bool

	// SkipsUnknown makes an instance skip records that it cannot decode.
	SkipsUnknown bool
	// RejectedKeepsRow stops a rejected operation from advancing the offset row. CountsEffects makes the offset row
	// count the operations that took effect.
	RejectedKeepsRow, CountsEffects bool
	// SplitsTransaction writes the offset row in a separate transaction after the operation.
	SplitsTransaction bool
	// TwoPartitions gives the journal two partitions, while the offset remains a single number.
	TwoPartitions bool
	// Cleans lets an instance delete rows from its database on its own.
	Cleans bool

	// TrimTo returns the offset up to which the journal may be trimmed.
	TrimTo func(s *State) uint8
	// Collects reports whether an object is garbage.
	Collects func(s *State, key uint8) bool
	// TrimsData trims A's data topic up to the commit that would be chosen now.
	TrimsData bool
	// ExpiresByTime deletes journal records by age.
	ExpiresByTime bool

	// Idempotent makes the journal recognize a record that it has already received.
	Idempotent bool
	// RegistersFirst registers a waiter before its record is appended.
	RegistersFirst bool
	// TakesEarly lets an instance accept writes before it is ready.
	TakesEarly bool
	// AnswersAtAppend acknowledges a write before it is applied.
	AnswersAtAppend bool

	// PublishesNull publishes a capture that timed out as if it had completed.
	PublishesNull bool
	// ProbeKills treats an instance that is out of traffic as dead (A).
	ProbeKills bool
}

// CleanRules returns the rules of a variant, with every open decision resolved so that the properties hold.
func CleanRules(v Variant, keep int) *Rules {
	r := &Rules{
		Noted:     func(img *DB, _, _ uint8) uint8 { return img.Off },
		Image:     func(db DB) DB { return db },
		Stamp:     func(int) uint8 { return 0 },
		Key:       func(_ *State, att uint8) uint8 { return att },
		Wants:     func(*State, int) bool { return true },
		Tags:      true,
		Unfreezes: true, FreezeHolds: true, JudgesAtEnd: true, KeepsSilence: true, KeepsAsking: true, LocksExpire: true,
		VerifiesUpload: v == T,
		Visible:        func(*State, *Instance, int) bool { return true },
		FallsBack:      true,
		Resume:         func(off uint8) uint8 { return off },
		Idempotent:     true,
		RegistersFirst: true,
	}
	if v != T {
		// The instance stops applying records to get a consistent cut, and stores the offset outside the image.
		r.BlocksApply = true
		r.Noted = func(_ *DB, begun, _ uint8) uint8 { return begun }
	}
	r.Eligible = func(s *State, n *Instance, c Commit) bool {
		a := &s.Atts[c.Att-1]
		return c.Fenced == 0 && s.lineage(a.Journal, a.Off, a.Epoch) && a.Off >= s.LogStart && a.Img.Schema <= n.Version
	}
	r.Better = func(s *State, x, y int) bool {
		ox, oy := s.Atts[s.Commits[x].Att-1].Off, s.Atts[s.Commits[y].Att-1].Off
		return ox > oy || ox == oy && x > y
	}
	r.Accepts = func(_ *State, n *Instance, c Commit) bool {
		return n.Bad == 0 && n.First == c.Att && n.Second == c.Att
	}
	r.ReusesLocal = func(s *State, db *DB) bool {
		return db.Journal != 0 && s.lineage(db.Journal, db.Off, db.Epoch) && db.Off >= s.LogStart
	}
	r.End = func(_ *State, n *Instance) uint8 { return n.End }
	r.TrimTo = func(s *State) uint8 { return s.trimTo(keep) }
	r.Collects = func(s *State, key uint8) bool { return s.garbage(keep, key) }
	return r
}

// usable reports whether an instance of any version that starts now can restore an image.
func (s *State) usable(c Commit) bool {
	a := &s.Atts[c.Att-1]
	return c.Fenced == 0 && s.available(c) && s.lineage(a.Journal, a.Off, a.Epoch) && a.Off >= s.LogStart
}

// kept returns the keep images with the greatest offsets that were just read back and match their commits.
func (s *State) kept(keep int) ([MaxCommits]Commit, int) {
	return s.best(keep, func(int) bool { return true })
}

// settled is like kept, for the images that all restoring instances know. A grace period is longer than a restore,
// unless the instance was paused.
func (s *State) settled(keep int) ([MaxCommits]Commit, int) { return s.best(keep, s.knownToAll) }

func (s *State) best(keep int, of func(commit int) bool) (list [MaxCommits]Commit, count int) {
	for i, c := range s.Commits[:s.NCommits] {
		if c.Att == 0 || !s.usable(c) || !of(i) {
			continue
		}
		at := count
		for j, other := range list[:count] {
			if other.Att == c.Att {
				at = -1 // the same commit, appended twice
				break
			}
			if at == count && s.Atts[other.Att-1].Off < s.Atts[c.Att-1].Off {
				at = j
			}
		}
		if at < 0 {
			continue
		}
		copy(list[at+1:], list[at:count])
		list[at] = c
		count = min(count+1, MaxCommits)
	}
	return list, min(count, keep)
}

// knownToAll reports whether every restoring instance that was not paused recorded the end of the checkpoints topic
// after the given commit.
func (s *State) knownToAll(commit int) bool {
	for i := range s.I {
		if n := &s.I[i]; n.restoring() && n.Lagged == 0 && int(n.CkEnd) <= commit {
			return false
		}
	}
	return true
}

// trimTo returns the offset of the oldest kept image, provided that keep images exist.
func (s *State) trimTo(keep int) uint8 {
	list, count := s.settled(keep)
	if count < keep {
		return 0
	}
	return s.Atts[list[count-1].Att-1].Off
}

// garbage reports whether an object can be deleted: it is not kept, and keep images have the same or greater
// offsets. An object's key contains its offset, so this also applies to objects that were never committed. It needs
// no knowledge of the uploader and no clock, because a late commit is never chosen.
func (s *State) garbage(keep int, key uint8) bool {
	list, count := s.settled(keep)
	for _, c := range list[:count] {
		if c.Key == key {
			return false
		}
	}
	return count == keep && s.Atts[list[count-1].Att-1].Off >= s.Atts[key-1].Off
}
