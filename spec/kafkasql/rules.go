package kafkasql

// Variant is a protocol.
type Variant uint8

// Variants: the two of the original discussion, and the recommended one.
const (
	A Variant = iota
	B
	T
)

var variantNames = [...]string{"A", "B", "T"}

func (v Variant) String() string { return variantNames[v] }

// Rules are the decisions of an instance, by name. A mutation overrides one.
type Rules struct {
	// BlocksApply: nothing is applied while an image is copied. CopiesAtEnd: the copy shows
	// the database as it is when it ends, not as it was when it began.
	BlocksApply, CopiesAtEnd bool
	// Noted returns the offset to record with an image. img is the copy; begun and ended are the instance's applied
	// offsets when the copy began and ended.
	Noted func(img *DB, begun, ended uint8) uint8
	// Image returns the part of a database that an image contains.
	Image func(db DB) DB
	// Stamp returns the value that an instance adds to rows besides the record's data.
	Stamp func(i int) uint8
	// Key is where an attempt uploads to, 1 and up.
	Key func(s *State, att uint8) uint8
	// Wants: an instance begins an attempt.
	Wants func(s *State, i int) bool
	// VerifiesUpload: size and digest are read again before the commit.
	VerifiesUpload bool
	// Tags: chunks of A's data topic name their attempt.
	Tags bool
	// CommitAfterLoss lets an instance commit after reading that it lost the lock (A).
	CommitAfterLoss bool
	// AbortsOnRequest: the holder aborts on any foreign request, not on a foreign lock.
	AbortsOnRequest bool
	// KeepsSilence: a request that was not first is not repeated before the lock is decided.
	KeepsSilence bool
	// KeepsAsking: when the request that was first expires, one that is in the log goes on as
	// the first, and is not withdrawn (A).
	KeepsAsking bool
	// WaitersRefresh lets an instance that waits behind another request refresh its own (A).
	WaitersRefresh bool
	// Unfreezes: an attempt that is aborted gives the instance back to its clients.
	Unfreezes bool
	// FreezeHolds: a frozen instance applies nothing.
	FreezeHolds bool
	// JudgesAtEnd lets an instance expire a lease only after reading the coordination topic to its end.
	JudgesAtEnd bool
	// LocksExpire: a lock expires if its holder is silent. ForgetsOld: a lock read at a start is ignored.
	// TrustsSilence: an instance that has not read a refresh assumes that there is none.
	LocksExpire, ForgetsOld, TrustsSilence bool

	// Visible reports whether an instance sees a commit before the end that it fixed.
	Visible func(s *State, n *Instance, c int) bool
	// Eligible: a commit may be tried. Better: x is tried before y.
	Eligible func(s *State, n *Instance, c Commit) bool
	Better   func(s *State, x, y int) bool
	// Accepts validates a fetched image.
	Accepts func(s *State, n *Instance, c Commit) bool
	// FallsBack: after a commit that was rejected the next one is tried.
	FallsBack bool
	// Guesses replays the remaining journal if there is no image.
	Guesses bool
	// Resume is the offset from which the journal is read after a restore.
	Resume func(off uint8) uint8
	// Resets moves a reader below the start of the journal to that start.
	Resets bool
	// InPlace: a restore writes into the live database.
	InPlace bool
	// ReusesLocal reports whether an instance may use the database on its disk.
	ReusesLocal func(s *State, db *DB) bool
	// End returns the offset that an instance must apply to be ready.
	End func(s *State, n *Instance) uint8

	// CachedEnd: the end of the journal is one from before the start.
	CachedEnd bool

	// SkipsUnknown: records that cannot be decoded are passed over.
	SkipsUnknown bool
	// RejectedKeepsRow: a rejected operation does not advance the offset row.
	// CountsEffects: the offset row counts the operations that took effect.
	RejectedKeepsRow, CountsEffects bool
	// SplitsTransaction: the offset row is written after the operation.
	SplitsTransaction bool
	// TwoPartitions: the journal has two, and the offset is one number.
	TwoPartitions bool
	// Cleans: an instance tidies up its database by itself.
	Cleans bool

	// TrimTo is the offset up to which the journal may be trimmed.
	TrimTo func(s *State) uint8
	// Collects: an object is garbage.
	Collects func(s *State, key uint8) bool
	// TrimsData: A's data topic is trimmed up to the commit that is chosen now.
	TrimsData bool
	// ExpiresByTime: records of the journal are deleted when they are old.
	ExpiresByTime bool

	// Idempotent: the journal knows a record that it has got before.
	Idempotent bool
	// RegistersFirst: a waiter is registered before its record is appended.
	RegistersFirst bool
	// TakesEarly: writes are taken before the instance is ready.
	TakesEarly bool
	// AnswersAtAppend: a write is acknowledged before it is applied.
	AnswersAtAppend bool

	// PublishesNull: a capture that takes too long is published like one that has ended.
	PublishesNull bool
	// ProbeKills treats an instance that is out of traffic as dead (A).
	ProbeKills bool
}

// CleanRules are those of a variant in which every open decision is taken so that it holds.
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
		// The cut is made by standing still, and the offset is noted beside the image.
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

// knownToAll reports whether every restoring instance that was not paused fixed the end of the checkpoints after a
// commit.
func (s *State) knownToAll(commit int) bool {
	for i := range s.I {
		if n := &s.I[i]; n.restoring() && n.Lagged == 0 && int(n.CkEnd) <= commit {
			return false
		}
	}
	return true
}

// trimTo is the offset of the oldest image that is kept, if as many are kept as should be.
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
