package composed

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// safety is the number of KRaft's safety properties that come first here, and keep their bits.
const safety = 18

// appended lists the numbers of KRaft's other safety properties, which come last here.
var appended = func() (numbers []int) {
	omitted := contract.PropSet{First: 1<<safety - 1}
	for i, p := range kraft.AllProperties {
		if p.Kind != contract.Sometimes && !omitted.Has(i) {
			numbers = append(numbers, i)
		}
	}
	return numbers
}()

// withInherited returns the properties of this package between those of KRaft.
func withInherited(own ...contract.Property) []contract.Property {
	all := slices.Concat(kraft.AllProperties[:safety], own)
	for _, i := range appended {
		all = append(all, kraft.AllProperties[i])
	}
	if len(all) > 64 {
		panic("composed: more than 64 properties need contract.MoreSystem")
	}
	return all
}

// inherit converts a set of KRaft's safety properties to the bits of this package.
func inherit(set contract.PropSet) contract.Props {
	bits := set.First & (1<<safety - 1)
	for at, i := range appended {
		if set.Has(i) {
			bits |= 1 << (len(Properties) - len(appended) + at)
		}
	}
	return bits
}

// Properties of the interaction between concerns.
const (
	CommittedByMajority contract.Props = 1 << (safety + iota)
	OneBootstrap
	AllOrNothing
	NoUncommittedReplay
	TransactionClosed
	SnapshotStable
	ZeroDeletedSafe
	SnapshotStays
	ActiveHasVersion
	PersistFirst
	SingleID
	CommittedOnly
	IDGate
	OneClusterID
	RightID
	LeaderHasID
	SnapshotCarriesID

	CommittedByLaterEpoch
	BootstrapCut
	OpenTransactionCut
	TransferOvertaken
	FollowedAnotherLeader
	CommittedInTransaction
	SnapshotBelowEnd
	IDSeenUncommitted
	ZeroSuperseded
	LearnedFromBootstrap
	LearnedFromSnapshot
	FiveMet

	RefusalChangesNothing
	NoCrossing
	VoterExists
	SnapshotLoaded
	ReadOtherCluster
	JoinedOtherCluster
	NewcomerLeads
	VoterKeptLog
	LearnedDrawnID
)

// Properties lists the properties in the order of their bits.
var Properties = withInherited(
	contract.Property{Name: "CommittedByMajority", Kind: contract.Always, Doc: "what a high watermark covers is on the disks of a majority of the voters of this cluster"},
	contract.Property{Name: "OneBootstrap", Doc: "A-I1: at most one set of bootstrap records ever takes effect"},
	contract.Property{Name: "AllOrNothing", Doc: "A-I2: what is committed and takes effect is all of one bootstrap, or nothing"},
	contract.Property{Name: "NoUncommittedReplay", Doc: "A-I7: a state machine has no metadata.version but a committed one, or one that its leader wrote itself"},
	contract.Property{Name: "TransactionClosed", Doc: "A-I8: in no log does a transaction begin within another, or end or abort without one"},
	contract.Property{Name: "SnapshotStable", Doc: "A-I9: a snapshot of a state machine is what the committed log before it amounts to, outside any transaction and with a metadata.version"},
	contract.Property{Name: "ZeroDeletedSafe", Doc: "A-I5: a zero checkpoint that was there and is not any more is not needed: a bootstrap is committed, with its cluster id"},
	contract.Property{Name: "SnapshotStays", Doc: "a controller that has had a zero checkpoint has that, or a later snapshot"},
	contract.Property{Name: "ActiveHasVersion", Doc: "the log of a controller that serves sets a metadata.version, outside any open transaction"},
	contract.Property{Name: "PersistFirst", Doc: "B-I1: an id in memory is on the disk of every directory in use"},
	contract.Property{Name: "SingleID", Doc: "B-I2: the disks of a node never hold two cluster ids"},
	contract.Property{Name: "CommittedOnly", Doc: "B-I11: an id that a node has learned has been committed, and not in an open transaction"},
	contract.Property{Name: "IDGate", Doc: "B-I10: what is committed has an id if, and only if, it has a metadata.version that knows ids; whole transactions count"},
	contract.Property{Name: "OneClusterID", Doc: "B-I9: a cluster commits one id, however often"},
	contract.Property{Name: "RightID", Doc: "B-I4, B-I6: who follows a leader, or has voted for it, and knows its own id, has the id of the leader"},
	contract.Property{Name: "LeaderHasID", Doc: "B-I5: a leader knows its cluster id"},
	contract.Property{Name: "SnapshotCarriesID", Doc: "B-M27, A-I5: a snapshot holds the id that is committed below its end"},

	contract.Property{Name: "CommittedByLaterEpoch", Kind: contract.Sometimes, Doc: "election and commit: a leader commits a record of an earlier epoch with its own"},
	contract.Property{Name: "BootstrapCut", Kind: contract.Sometimes, Doc: "election and bootstrap: a follower of a new leader cuts bootstrap records that were not committed"},
	contract.Property{Name: "OpenTransactionCut", Kind: contract.Sometimes, Doc: "election and bootstrap: the same of a transaction that was open"},
	contract.Property{Name: "TransferOvertaken", Kind: contract.Sometimes, Doc: "election and snapshot: a newer epoch ends the transfer of a snapshot"},
	contract.Property{Name: "FollowedAnotherLeader", Kind: contract.Sometimes, Doc: "election and cluster id: a node that has learned its id follows the leader of a later epoch with it"},
	contract.Property{Name: "CommittedInTransaction", Kind: contract.Sometimes, Doc: "commit and bootstrap: the high watermark of a leader is inside its bootstrap transaction"},
	contract.Property{Name: "SnapshotBelowEnd", Kind: contract.Sometimes, Doc: "commit and snapshot: a snapshot is taken while records behind it are not committed"},
	contract.Property{Name: "IDSeenUncommitted", Kind: contract.Sometimes, Doc: "commit and cluster id: a node without id receives one that it does not know to be committed"},
	contract.Property{Name: "ZeroSuperseded", Kind: contract.Sometimes, Doc: "bootstrap and snapshot: a zero checkpoint is deleted, since there is a snapshot"},
	contract.Property{Name: "LearnedFromBootstrap", Kind: contract.Sometimes, Doc: "bootstrap and cluster id: a node learns its id from the bootstrap in the log"},
	contract.Property{Name: "LearnedFromSnapshot", Kind: contract.Sometimes, Doc: "snapshot and cluster id: a node learns its id from a snapshot"},
	contract.Property{Name: "FiveMet", Kind: contract.Sometimes, Doc: "all five: a node learns its id from a snapshot of a bootstrap that one leader has written and a later one has committed more behind"},

	contract.Property{Name: "RefusalChangesNothing", Kind: contract.Always, Added: true, Doc: "a request with another cluster's id changes nothing in its receiver", Restates: "CountsRefused", Subject: "Refuse"},
	contract.Property{Name: "NoCrossing", Added: true, Subject: "ReadOtherCluster", Doc: "a node's records and its id are all of one cluster"},
	contract.Property{Name: "VoterExists", Added: true, Subject: "AddVoter", Doc: "no voter set lists a node that still looks for its cluster"},
	contract.Property{Name: "SnapshotLoaded", Added: true, Subject: "TakeSnapshot", Doc: "a standby's state is that of its latest snapshot and the records replayed since"},
	goal("ReadOtherCluster", "a node without an id reads the log of the second cluster"),
	goal("JoinedOtherCluster", "a node learns the id of the second cluster, and replicates its log"),
	goal("NewcomerLeads", "a controller that has learned its id and was added as a voter becomes leader"),
	goal("VoterKeptLog", "a voter that an earlier release left without an id is formatted, and keeps its log"),
	goal("LearnedDrawnID", "in R2, a node learns the id that a later leader than the first has drawn"),
)

func goal(name, doc string) contract.Property {
	return contract.Property{Name: name, Kind: contract.Sometimes, Added: true, Doc: doc}
}

// CheckOne implements contract.System.
func (s *System) CheckOne(p *Process, g *kraft.Ghost) (bad contract.Props) {
	if s.ofOtherCluster(&p.Replica) {
		return s.checkNode(p, &g.Exposed)
	}
	if !s.model.Foreign.Has(p.ID) {
		bad = inherit(kraft.ViolatedBy(&p.Replica, g))
	}
	exposed := Process{Replica: kraft.Replica{Log: g.Exposed}}
	end := uint8(g.Exposed.End())
	took := exposed.contents(end)
	if s.model.Bootstraps {
		bad |= s.checkController(p, &g.Exposed)
	}
	if s.model.ClusterID {
		bad |= s.checkNode(p, &g.Exposed)
	}
	for _, held := range p.Held {
		if held.End == 0 || held.End > end {
			continue
		}
		at := exposed.contents(held.End)
		bad |= SnapshotStable.If(s.model.Bootstraps && (held != at || at.Version == bootstrap.NoContent))
		bad |= SnapshotCarriesID.If(s.model.ClusterID && held.ID != at.ID)
	}
	if c := &p.Controller; c.HadZero == 1 && c.Zero == bootstrap.NoZero {
		bad |= ZeroDeletedSafe.If(took.Version == bootstrap.NoContent || s.model.ClusterID && took.ID == clusterid.NoID)
		bad |= SnapshotStays.If(p.latest().End == 0)
	}
	return bad
}

func (s *System) checkController(p *Process, exposed *kraft.Log) (bad contract.Props) {
	committed, own := metadata(exposed), metadata(&p.Log)
	all := bootstrap.EffectOf(&committed, uint8(exposed.End()))
	took := all.Stable()
	bad |= OneBootstrap.If(all.Bootstraps > 1)
	bad |= AllOrNothing.If(took.Version != took.Rest)
	mine := bootstrap.EffectOf(&own, uint8(p.Log.End()))
	bad |= TransactionClosed.If(mine.Broken)
	c := &p.Controller
	if c.Up == 1 && c.Image.Version != bootstrap.NoContent && c.Phase == bootstrap.Standby && !committed.Sets(uint8(exposed.End()), c.Image.Version) {
		bad |= NoUncommittedReplay
	}
	if c.Phase == bootstrap.Active && p.Role == kraft.Leader && p.Claimed == uint8(p.Election.Epoch) && (mine.Tx != 0 || mine.Version == bootstrap.NoContent) {
		bad |= ActiveHasVersion
	}
	if c.Up == 1 && c.Phase == bootstrap.Standby && p.latest().End > 0 {
		view := p.controller()
		bad |= SnapshotLoaded.If(c.Loaded < view.Snap || c.Image != view.ImageAt(c.Loaded))
	}
	return bad
}

func (s *System) checkNode(p *Process, exposed *kraft.Log) (bad contract.Props) {
	committed := ids(exposed)
	ever, image := uint8(0), clusterid.Image{}
	for _, r := range committed[:exposed.End()] {
		image = image.Apply(r)
		now := image.Stable()
		bad |= IDGate.If((now.Version == 2) != (now.ID != clusterid.NoID))
		if now.ID != clusterid.NoID {
			ever |= 1 << now.ID
		}
	}
	bad |= OneClusterID.If(ever&(ever-1) != 0)
	n := &p.Node
	if n.Mem != clusterid.NoID {
		for d := range clusterid.MaxDirs {
			bad |= PersistFirst.If(n.Disk[d].ID != n.Mem)
		}
		learned := n.Disk[0].Form == clusterid.V2 // format writes version 1
		bad |= CommittedOnly.If(learned && ever>>n.Mem&1 == 0 && !s.hasOtherID(p))
	}
	bad |= NoCrossing.If(s.model.OtherCluster && crosses(p))
	bad |= SingleID.If(n.Ever&(n.Ever-1) != 0)
	bad |= LeaderHasID.If(p.Role == kraft.Leader && n.Mem == clusterid.NoID && !s.model.R2)
	return bad
}

// hasOtherID reports whether a process has the id of the second cluster, all of whose records are committed.
func (s *System) hasOtherID(p *Process) bool {
	return s.model.OtherCluster && p.Node.Mem == clusterid.OfB
}

// CheckPair implements contract.System.
func (s *System) CheckPair(a, b *Process) (bad contract.Props) {
	if s.ofOtherCluster(&a.Replica) || s.ofOtherCluster(&b.Replica) || s.hasOtherID(a) || s.hasOtherID(b) {
		return 0
	}
	bad = VoterExists.If(s.scans(a) && a.In(b.Voters) || s.scans(b) && b.In(a.Voters))
	if !s.model.Foreign.Has(a.ID) && !s.model.Foreign.Has(b.ID) {
		bad |= inherit(kraft.ViolatedByPair(&a.Replica, &b.Replica))
	}
	if s.model.ClusterID && (follows(a, b) || follows(b, a)) && a.Node.Mem != clusterid.NoID && b.Node.Mem != clusterid.NoID && a.Node.Mem != b.Node.Mem {
		bad |= RightID
	}
	return bad
}

// follows reports whether f follows l, or has voted for it, in the epoch that l leads.
func follows(f, l *Process) bool {
	return l.Role == kraft.Leader && f.Election.Epoch == l.Election.Epoch && (f.Election.Leader == l.ID || f.Election.Voted == l.ID)
}

// checkStep returns the properties that a step violates and reaches.
func (s *System) checkStep(a Action, old, now *Process) (bad, reached contract.Props) {
	if now.Role == kraft.Leader && old.Role == kraft.Leader && now.HighWatermark > now.EpochStart && now.EpochStart > max(old.HighWatermark, 0) &&
		now.Log.At(now.EpochStart-1).Epoch < now.Election.Epoch {
		reached |= CommittedByLaterEpoch
	}
	if now.Log.End() < old.Log.End() && now.LogStart == old.LogStart && s.model.Bootstraps {
		l := metadata(&old.Log)
		cut := now.Role != kraft.Down && a == Action(kraft.ActionHandleFetchResponse)
		for _, r := range l[now.Log.End():old.Log.End()] {
			reached |= BootstrapCut.If(cut && r.Content() != bootstrap.NoContent)
		}
		reached |= OpenTransactionCut.If(cut && bootstrap.EffectOf(&l, uint8(old.Log.End())).Tx != 0)
	}
	if s.model.Bootstraps && now.Role == kraft.Leader && now.HighWatermark > old.HighWatermark {
		l := metadata(&now.Log)
		reached |= CommittedInTransaction.If(bootstrap.EffectOf(&l, uint8(now.HighWatermark)).Tx != 0)
	}
	n, was := &now.Node, &old.Node
	if s.model.ClusterID && n.Role == clusterid.Broker {
		reached |= FollowedAnotherLeader.If(n.Mem != clusterid.NoID && old.Role == kraft.Follower && now.Role == kraft.Follower && now.Election.Epoch > old.Election.Epoch)
		if n.Stage == clusterid.Unknown {
			at, id := now.contents(now.known()), now.contents(uint8(now.Log.End()))
			reached |= IDSeenUncommitted.If(at.ID == clusterid.NoID && id.ID != clusterid.NoID)
		}
	}
	switch a {
	case Action(kraft.ActionBecomeLeader):
		reached |= NewcomerLeads.If(n.Role == clusterid.Observer && n.Disk[0].Form == clusterid.V2)
	case Action(kraft.ActionHandleFetchResponse):
		reached |= JoinedOtherCluster.If(s.hasOtherID(now) && now.Log.End() > 0)
	case Format:
		reached |= VoterKeptLog.If(now.In(now.Voters))
	case Refuse:
		bad |= RefusalChangesNothing.If(*now != *old)
	case Action(kraft.ActionTakeSnapshot):
		reached |= SnapshotBelowEnd.If(now.Snapshots.Latest().End < now.Log.End() && now.HighWatermark < now.Log.End())
	case DeleteZero:
		reached |= ZeroSuperseded.If(now.Controller.Zero == bootstrap.NoZero && now.latest().End > 0)
	case Adopt:
		reached |= LearnedDrawnID.If(n.Target > clusterid.Drawn1)
		if s.scans(old) {
			return bad, reached | old.Scan.Goals
		}
		fromSnapshot := old.LogStart > 0 && old.latest().ID != clusterid.NoID
		reached |= LearnedFromSnapshot.If(fromSnapshot && was.Mem == clusterid.NoID)
		reached |= LearnedFromBootstrap.If(s.model.Bootstraps && old.LogStart == 0)
		reached |= FiveMet.If(fromSnapshot && ledAfterBootstrap(&old.Log))
	}
	return bad, reached
}

// ledAfterBootstrap reports whether a log has a bootstrap, and then the records of a later leader.
func ledAfterBootstrap(l *kraft.Log) bool {
	var begun, led kraft.Epoch
	for _, r := range l.Runs() {
		switch r.Kind & 0xf {
		case versionRecord, wholeRecord, drawnWholeRecord:
			begun = r.Epoch
		case kraft.LeaderChange:
			led = r.Epoch
		}
	}
	return begun > 0 && led > begun
}
