package kraft

// Args are the parameters of an action. Each is a number or a boolean, and has one meaning.
type Args struct {
	// Dst is the recipient of a message.
	Dst ID
	// Voter is the replica that is added, removed or updated.
	Voter ID
	// Records is the number of records to append, or to return for a fetch.
	Records int64
	// Kind is the kind of the appended records. 0 means Data.
	Kind RecordKind
	// WithVoters makes a leader write the voter set with its LeaderChange even if the log already has one.
	WithVoters bool
	// Accepted is the epoch in which the append that is now being written was queued.
	Accepted Epoch
	// UpTo is the offset up to which the log is flushed.
	UpTo Offset
	// Park makes the leader hold a fetch, to answer it later.
	Park bool
	// From is the offset at which a pipelined response begins, or 0 if the response is not pipelined.
	From Offset
	// OmitLeader makes a response name no leader, if [Ctx.MayOmitLeader].
	OmitLeader bool
	// SnapshotEnd is the end of a new snapshot, and LogStart a new log start.
	SnapshotEnd, LogStart Offset
	// Bytes is the size of a returned chunk, and Size that of its snapshot.
	Bytes, Size int64
	// Epochs is the number of epochs that a leader skips.
	Epochs Epoch
	// Overlap lets a read begin while earlier ones are pending.
	Overlap bool
	// Keep selects the log that survives a crash; see Survivors.
	Keep int
	// Remaining is the end of the log that damage or an old copy of the disk leaves.
	Remaining Offset
	// KnowsEnd is set if a damaged replica knows where its log ended.
	KnowsEnd bool

	// Count is the single number by which recordings and scripts give a step's parameter (former_actions.go). No action reads it.
	Count int64
}

// Action is a step that one replica takes on its own. If a guard fails, it returns false and leaves the replica
// unchanged.
type Action func(c *Ctx, r *Replica, a Args, out *Outbox) bool

// Handler is a replica's action for a received message.
type Handler func(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool

// Ctx holds the inputs of an action besides its replica: the model's constants, the rules, and a record of the
// guards evaluated.
type Ctx struct {
	Rules *Rules
	// Voters is the initial voter set. It never changes unless the quorum is Dynamic (kraft.version 1, KIP-853).
	Voters  Set
	Dynamic bool
	// BeginsStatic keeps a Dynamic quorum at kraft.version 0 until it is upgraded (upgrade.go).
	BeginsStatic bool
	// Directories identifies voters by id and directory, so a replica that has lost its disk is no longer a voter.
	Directories bool
	// Rejoins lets a voter be added again with its new directory (directories.go).
	Rejoins bool
	// Old holds the replicas whose software does not support pre-votes. Peers learn this from ApiVersions when they
	// connect, which is not modelled.
	Old Set

	// Trial, if not nil, observes every guard and may override it.
	Trial *Trial
	// Timer is the action's effect on the replica's timer.
	Timer TimerEffect

	action ActionID
	// onMake, if not nil, sees each call of nextEpoch and ownRun. See [System.Watch]. A pointer keeps Ctx comparable.
	onMake *func(a ActionID, r *Replica, isEpoch bool)
}

// nextEpoch returns the epoch after that of r. Actions otherwise only copy and compare epochs.
func (c *Ctx) nextEpoch(r *Replica) Epoch {
	if c.onMake != nil {
		(*c.onMake)(c.action, r, true)
	}
	return r.Election.Epoch + 1
}

// Require evaluates a guard, a named condition. An action evaluates its guards before it changes the replica,
// except that a handler may first adopt a newer epoch.
func (c *Ctx) Require(g Guard, cond bool) bool {
	if c.Trial != nil {
		return c.Trial.note(c.action, g, cond)
	}
	return cond
}

// Quorum holds the constants that the history needs: the initial voters, and whether they may change.
type Quorum struct {
	Voters  Set
	Dynamic bool
	Rejoins bool
}

// Quorum returns the model's quorum constants.
func (c *Ctx) Quorum() Quorum { return Quorum{c.Voters, c.Dynamic, c.Rejoins} }

// VoterSet returns the voter set in effect at r.
func (c *Ctx) VoterSet(r *Replica) Set {
	if r.Voters != 0 {
		return r.Voters
	}
	return c.Voters
}

// VotersOf returns the voter set in effect at r.
func (c *Ctx) VotersOf(r *Replica) Set { return c.VoterSet(r) }

// IsVoter reports whether r is in its own voter set, by id and directory.
func (c *Ctx) IsVoter(r *Replica) bool {
	return c.VoterSet(r).Has(r.ID) && c.knowsOwnDirectory(r) && !r.HasFloor()
}

// Trial observes the evaluation of guards, and can drop one guard.
type Trial struct {
	// Counts records how often each guard of each action was false and true.
	Counts [NumActions][NumGuards][2]uint64
	// DropAction and DropGuard name a guard that is treated as true, unless DropGuard is NoGuard.
	DropAction ActionID
	DropGuard  Guard
	// Granted holds the guards that are treated as true in every action.
	Granted GuardSet
	// Refused is the last guard that failed during one run of an action.
	Refused Guard
	// Tried lists the guards that were evaluated during that run.
	Tried []Guard
	// Record enables the collection of Tried.
	Record bool
}

func (t *Trial) note(a ActionID, g Guard, cond bool) bool {
	if t.DropGuard == g && t.DropAction == a || t.Granted.has(g) {
		cond = true
	}
	if cond {
		t.Counts[a][g][1]++
	} else {
		t.Counts[a][g][0]++
		t.Refused = g
	}
	if t.Record {
		t.Tried = append(t.Tried, g)
	}
	return cond
}

// Guard names a condition.
type Guard uint8

// NoGuard is the zero value.
const NoGuard Guard = 0

func (g Guard) String() string { return GuardNames[g] }

// GuardSet is a set of guards.
type GuardSet [NumGuards/64 + 1]uint64

// Guards returns the set of the given guards.
func Guards(guards ...Guard) GuardSet {
	var s GuardSet
	for _, g := range guards {
		s.add(g)
	}
	return s
}

func (s *GuardSet) add(g Guard) { s[g/64] |= 1 << (g % 64) }

func (s *GuardSet) has(g Guard) bool { return s[g/64]>>(g%64)&1 == 1 }

// GuardsOf returns the guards that an action may evaluate, including those of shared helpers, in order.
func GuardsOf(a ActionID) []Guard { return ActionTable[a].guards }
