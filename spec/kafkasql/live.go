package kafkasql

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// This file has the liveness properties. Up to some state, any step of the model may occur. After it nothing fails,
// and every enabled actor eventually acts.

// Atomic propositions for the liveness properties.
const (
	Covered contract.Atoms = 1 << iota
	RestoringB
	ServingB
)

// These atoms follow the lock's atoms. They state whether any instance has applied records that the journal lost.
const (
	stale contract.Atoms = UnfrozenA << (1 + iota)
	fresh
)

var atomNames = []string{
	"covered", "B restores", "B serves",
	"somebody asks", "somebody holds the lock", "the lock is of nobody", "the lock is of somebody, or free", "A is out of traffic", "A is not",
	"somebody runs on a lost tail", "nobody does",
}

// Liveness implements liveness.Spec. It returns nil, since each of [Lives] has its own.
func (m *machine) Liveness() *contract.Liveness { return nil }

// Atoms implements liveness.Spec.
func (m *machine) Atoms(s *State) contract.Atoms {
	if m.model.LockOnly {
		return m.lockAtoms(s)
	}
	b := &s.I[1]
	cut := slices.ContainsFunc(s.I[:], func(n Instance) bool { return n.Cut == 1 })
	return stale.If(cut) | fresh.If(!cut) | Covered.If(s.covers(s.N)) | RestoringB.If(b.restoring()) | ServingB.If(b.Phase == Ready || b.Phase == GaveUp)
}

// assumeStable assumes that failures eventually stop and that every continuously enabled actor proceeds.
func assumeStable(writes bool, properties ...contract.LivenessProperty) *contract.Liveness {
	never := []Action{Crash, DamageObject}
	if !writes {
		never = append(never, Append)
	}
	l := &contract.Liveness{
		Atoms: atomNames, Properties: properties,
		Finally: contract.Finally{Never: []contract.StepSet{module.Steps(never...)}},
		Assumes: "in the end nobody ends, and nothing is damaged; each step of an instance that stays possible is taken",
		Limits: []contract.StepLimit{
			{Bound: boundNames[boundCrashes], Steps: module.Steps(Crash)},
			{Bound: boundNames[boundDamages], Steps: module.Steps(DamageObject)},
		},
	}
	for a := Start; a <= AppendCommit; a++ {
		l.Fair = append(l.Fair, module.Fair(2, a)...)
	}
	return l
}

var (
	checkpointCompletes = contract.LivenessProperty{Name: "CheckpointCompletes", Form: contract.AlwaysEventually, Q: Covered, Doc: "again and again everything in the journal is in an image that is committed and complete"}
	recoveryEnds        = contract.LivenessProperty{Name: "RecoveryEnds", Form: contract.LeadsTo, P: RestoringB, Q: ServingB, Doc: "whoever starts comes to serve, or says that it cannot"}
)

// afterRewind also assumes that the journal eventually stops losing its tail.
func afterRewind() *contract.Liveness {
	l := assumeStable(false, contract.LivenessProperty{Name: "RewindNoticed", Form: contract.LeadsTo, P: stale, Q: fresh, Doc: "nobody goes on for ever with what the journal has lost"})
	l.Finally.Never = append(l.Finally.Never, module.Steps(RewindJournal, LoseDisk))
	l.Limits = append(l.Limits,
		contract.StepLimit{Bound: boundNames[boundRewinds], Steps: module.Steps(RewindJournal)},
		contract.StepLimit{Bound: boundNames[boundDisks], Steps: module.Steps(LoseDisk)})
	return l
}

// assumeStableLock assumes that kills and pauses eventually stop and that every enabled actor proceeds.
func assumeStableLock(properties ...contract.LivenessProperty) *contract.Liveness {
	l := &contract.Liveness{
		Atoms: atomNames, Properties: properties,
		Finally: contract.Finally{Never: []contract.StepSet{module.Steps(Crash, Pause)}},
		Fair: module.Fair(2, Start, SendRequest, ConfirmRequest, SendLock, ObserveCoord, LeaseExpires,
			NoteOffsets, WriteDataChunk, SendCommit, Resume),
		Assumes: "in the end nobody is killed or paused, and leases are longer than a dump; each step of an instance that is possible again and again is taken, and everybody wants a checkpoint, always",
	}
	for i := range l.Fair { // an append may be disabled by lagging readers, and a lease check by unread records
		l.Fair[i].Strong = true
	}
	return l
}

// committed returns the commit steps whose author holds the lock.
func committed() []contract.StepSet {
	s := module.Steps(SendCommit)
	s.Mask, s.Args = 1, 1
	return []contract.StepSet{s}
}

var (
	lockCommits    = contract.LivenessProperty{Name: "LockCommits", Form: contract.AlwaysEventually, Steps: committed(), Doc: "again and again a checkpoint is committed by who holds the lock"}
	requestsEnd    = contract.LivenessProperty{Name: "RequestsEnd", Form: contract.LeadsTo, P: Asked, Q: Held, Doc: "if somebody asks for the lock, then somebody comes to hold it: requesters do not livelock"}
	lostIsReplaced = contract.LivenessProperty{Name: "LostHolderReplaced", Form: contract.LeadsTo, P: LockOfNobody, Q: LockOfSomebody, Doc: "a lock whose holder is gone, or has given up, is replaced"}
	freezeEnds     = contract.LivenessProperty{Name: "FreezeEnds", Form: contract.LeadsTo, P: FrozenA, Q: UnfrozenA, Doc: "who is out of traffic comes back"}
)

// Lives lists the liveness models.
var Lives = []module.Live{
	{
		Name: "live-kafkasql-t", Why: "T: a writer ends, and an image is damaged", Model: "kafkasql-t-live",
		Pin:      module.LivePin{Distinct: 1950, Suffix: 1950, Fair: 142},
		Liveness: assumeStable(false, checkpointCompletes, recoveryEnds),
		Mutations: []module.LiveMutation{
			{ID: "damaged-counts-as-recent", Property: "CheckpointCompletes", Stem: 5},
			{ID: "failure-burns-interval", Property: "CheckpointCompletes", Stem: 4},
		},
	},
	{
		Name: "live-kafkasql-writer", Why: "T: an instance starts while clients write for ever", Model: "kafkasql-t-endless",
		Pin:       module.LivePin{Distinct: 117, Suffix: 117, Fair: 1},
		Liveness:  assumeStable(true, recoveryEnds),
		Mutations: []module.LiveMutation{{ID: "moving-target", Property: "RecoveryEnds", Stem: 2, Cycle: 3}},
	},
	{
		Name: "live-kafkasql-rewind", Why: "T: the journal loses records that an instance has applied",
		Model: "kafkasql-t-local", Set: []module.Setting{{Name: "attempts", Value: "0"}, {Name: "trims", Value: "0"}},
		Pin:      module.LivePin{Distinct: 1047, Suffix: 1047, Fair: 80},
		Liveness: afterRewind(),
	},
	{
		Name: "live-kafkasql-a-lock", Why: "A: everybody wants the lock, and holders are killed and paused", Model: "kafkasql-a-lock",
		Pin:      module.LivePin{Distinct: 40652, Suffix: 40652, Fair: 2},
		Liveness: assumeStableLock(lockCommits, requestsEnd, lostIsReplaced, freezeEnds),
		Mutations: []module.LiveMutation{
			{ID: "quiet-restarts", Property: "RequestsEnd", Stem: 5, Cycle: 3},
			{ID: "abort-on-request", Property: "LockCommits", Stem: 10, Cycle: 24},
			{ID: "withdraws-on-expiry", Property: "RequestsEnd", Stem: 9, Cycle: 8},
			{ID: "waiters-refresh", Property: "RequestsEnd", Stem: 23},
			{ID: "old-lock-holds", Property: "LostHolderReplaced", Stem: 7},
			{ID: "stays-frozen", Property: "FreezeEnds", Stem: 15, Cycle: 13},
			{ID: "probe-kills", Property: "LockCommits", Stem: 4, Cycle: 29},
		},
	},
}

// ifNone makes an image only if no image covers the whole journal and no attempt is in progress.
func ifNone(r *Rules) {
	r.Wants = func(s *State, i int) bool { return !s.everythingCommitted(&s.I[i]) && s.idle() }
}
