package system

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/kraft"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

// Model extends a model of package kraft with the settings of controllers and nodes.
type Model struct {
	kraftsystem.Model
	// Of lists the model's concerns. Meets names the property that shows them interacting.
	Of    []string
	Meets string
	// These flags omit concerns, to show which mutations then go undetected. Without election, A leads epoch 1 from
	// the start. Without commit, A is also the only voter, so its records are committed when written. The other
	// flags remove snapshots, bootstrap and cluster ids.
	NoElection, NoCommit, NoBootstrap, NoSnapshot, NoClusterID bool

	// Controllers is the number of replicas, counted from the first, that are controllers. With Bootstraps, each
	// has an entry of Files; the last entry applies to the remaining controllers.
	Controllers  int
	Bootstraps   bool
	Files        []bootstrapsystem.Files
	Transactions bool
	// LazyStandbys makes standbys replay nothing until they lead.
	LazyStandbys bool

	// ClusterID formats the controllers with id A, and all other nodes without an id.
	ClusterID bool
	// Foreign holds the replicas that were formatted with id B but are configured as members of this cluster.
	// ForeignLog gives them a record from cluster B.
	Foreign    kraft.Set
	ForeignLog bool

	// Crashing, Snapshotting and TimingOut hold the replicas that may crash, take a snapshot, and ask for pre-votes.
	// Empty means all. A replica that cannot crash flushes in the step that writes.
	Crashing, Snapshotting, TimingOut kraft.Set
	// WholeFetches makes a leader answer with all its records. LateObservers makes a replica answer observers only once
	// it has a snapshot, as if they had started then.
	WholeFetches, LateObservers bool

	// Joiners holds the unformatted observers that are controllers, and so may become voters. The others are brokers.
	Joiners kraft.Set
	// OtherCluster lets the fetches of unformatted nodes reach a second cluster (othercluster.go).
	OtherCluster bool
	// Operator formats nodes without an id, or sets their logs aside (operator.go).
	Operator bool
	// Earlier makes the last observer begin as a node of an [Earlier] release.
	Earlier bool
	// R2 leaves the static voters unformatted, as revision 2 of KIP-1262 allows.
	R2 bool
	// Downgrades lets a client's record be a downgrade to a metadata.version without cluster ids.
	Downgrades bool
	// SharesID gives the last observer the node id of a static voter (sharedid.go).
	SharesID bool
}

// mergesFlushes reports whether each write is flushed in its own step. That would hide what a crash loses, so a model with
// crashes ignores MergeFlush.
func (m *Model) mergesFlushes() bool { return m.MergeFlush && m.Crashes == 0 }

// isController reports whether a process is configured as a controller, and not only as a broker.
func (m *Model) isController(id kraft.ID) bool {
	return id.Index() < m.Controllers || m.Joiners.Has(id)
}

// staysObserver reports whether a replica is in no voter set, so that the history does not depend on its disk.
func (m *Model) staysObserver(id kraft.ID) bool { return id.Index() >= m.Voters && m.Adds == 0 }

func (m *Model) beginsUnformatted(id kraft.ID) bool { return id.Index() >= m.Controllers || m.R2 }

// check rejects constants that contradict each other.
func (m *Model) check() error {
	hasNewcomer := m.ClusterID && m.Size() > m.Controllers
	switch {
	case (m.Earlier || m.Operator) && !hasNewcomer:
		return errors.New("earlier and operator need a model with cluster ids and an observer")
	case (m.R2 || m.OtherCluster) && (!m.ClusterID || m.Foreign != 0):
		return errors.New("r2 and other-cluster need a model with cluster ids, and without a voter of another cluster")
	case m.R2 && (m.Dynamic() || m.Operator || m.Epochs > MaxDrawingEpochs):
		return fmt.Errorf("r2 needs static voters, no operator, and at most %d epochs", MaxDrawingEpochs)
	}
	return nil
}

// permits reports whether the model lets a replica take an action.
func (m *Model) permits(id kraft.ID, a kraft.ActionID) bool {
	var only kraft.Set
	switch a {
	case kraft.ActionCrash:
		only = m.Crashing
	case kraft.ActionTakeSnapshot:
		only = m.Snapshotting
	case kraft.ActionBecomeProspective:
		only = m.TimingOut
	}
	return only == 0 || only.Has(id)
}

// without returns the model with the omitted concerns removed.
func (m *Model) without() *Model {
	w := *m
	w.MergeFlush = m.mergesFlushes()
	if m.NoElection {
		w.Epochs, w.Stand = 1, []kraft.Set{0}
	}
	if m.NoCommit {
		w.Observers, w.Voters = m.Observers+m.Voters-1, 1
		w.MergeFlush, w.Crashes, w.Epochs, w.Stand = true, 0, 1, []kraft.Set{0}
	}
	if m.NoSnapshot {
		w.Snapshots, w.Parts = 0, 0
	}
	if m.NoBootstrap {
		w.Bootstraps = false
	}
	if m.NoClusterID {
		w.ClusterID, w.Foreign = false, 0
		w.OtherCluster, w.Operator, w.Earlier, w.R2 = false, false, false, false
	}
	return &w
}

// ours returns the voters that belong to this cluster.
func (m *Model) ours() kraft.Set { return kraft.All(m.Voters) &^ m.Foreign }

func (m *Model) constants() string {
	replicas := m.Model
	replicas.MergeFlush = m.mergesFlushes()
	t := replicas.Constants()
	add := func(ok bool, text string) {
		if ok {
			t += ", " + text
		}
	}
	add(m.Bootstraps && m.Transactions, "bootstrap in a transaction")
	add(m.Bootstraps && !m.Transactions, "bootstrap in one batch")
	add(m.Bootstraps && m.LazyStandbys, "standbys replay when they lead")
	add(m.ClusterID, "cluster ids")
	add(m.Foreign != 0, fmt.Sprintf("%s of another cluster", m.Foreign))
	add(m.Crashing != 0, fmt.Sprintf("only %s crash", m.Crashing))
	add(m.Snapshotting != 0, fmt.Sprintf("only %s take snapshots", m.Snapshotting))
	add(m.TimingOut != 0, fmt.Sprintf("only %s ask for pre-votes", m.TimingOut))
	add(m.WholeFetches, "fetches return all records")
	add(m.LateObservers, "observers start after a snapshot")
	add(m.Joiners != 0, fmt.Sprintf("unformatted controllers %s", m.Joiners))
	add(m.OtherCluster, "a second cluster")
	add(m.Operator, "an operator formats")
	add(m.Earlier, "an observer of an earlier release")
	add(m.Downgrades, "downgrades")
	add(m.R2, "R2")
	add(m.SharesID, "an observer with the node id of B")
	return t
}

var (
	requests = kraftsystem.Kinds(kraft.Vote, kraft.BeginQuorumEpoch, kraft.Fetch)
	all      = kraftsystem.Kinds(kraft.Vote, kraft.BeginQuorumEpoch, kraft.Fetch, kraft.FetchSnapshot)
	silent   = kraftsystem.Kinds(kraft.BeginQuorumEpoch)
	resigned = kraftsystem.Kinds(kraft.EndQuorumEpoch)

	fresh = []bootstrapsystem.Files{{Zero: bootstrap.ZeroWith(bootstrap.OfZero)}}
	none  = []bootstrapsystem.Files{{}}
)

// Models lists the models of this module, starting with those for pairs of concerns.
var Models = slices.Concat(aimedModels, plainModels)

// aimedModels take shortcuts, so that each is small enough to list its states.
var aimedModels = []Model{
	{
		Name: "pair-election-commit", Why: "A and C lead by turns, and commit what the other has left",
		Voters: 3, Epochs: 4, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC, kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
		Of: []string{Election, Commit}, Meets: "CommittedByLaterEpoch", Controllers: 3,
	},
	{
		Name: "pair-election-bootstrap", Why: "a bootstrap transaction while A, C and A lead",
		Voters: 3, Epochs: 3, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC, kraftsystem.JustA), MergeFlush: true,
		Of: []string{Election, Bootstrap}, Meets: "BootstrapCut", Controllers: 3, Bootstraps: true, Files: fresh, LazyStandbys: true,
	},
	{
		Name: "pair-election-snapshot", Why: "a new leader while a snapshot is on its way in two parts",
		Voters: 3, Epochs: 2, Snapshots: 2, Parts: 2, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
		Of: []string{Election, Snapshot}, Meets: "TransferOvertaken", Controllers: 3,
	},
	{
		Name: "pair-election-cluster-id", Why: "a voter of another cluster stands, and an observer learns its id over a change of leader",
		Voters: 3, Observers: 1, Epochs: 2, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.AOrC, kraft.SetOf(kraftsystem.ReplicaB, kraftsystem.ReplicaC)), MergeFlush: true,
		Of: []string{Election, ClusterID}, Meets: "FollowedAnotherLeader", Controllers: 3, ClusterID: true, Foreign: kraftsystem.JustC,
	},
	{
		Name: "pair-commit-bootstrap", Why: "a bootstrap transaction that is flushed, committed and lost record by record",
		Voters: 2, Epochs: 1, Crashes: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA),
		Of: []string{Commit, Bootstrap}, Meets: "CommittedInTransaction", Controllers: 2, Bootstraps: true, Files: fresh, Transactions: true,
	},
	{
		Name: "pair-commit-snapshot", Why: "snapshots while records are on their way to a majority",
		Voters: 3, Epochs: 1, Records: 1, Snapshots: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA),
		Of: []string{Commit, Snapshot}, Meets: "SnapshotBelowEnd", Controllers: 3,
	},
	{
		Name: "pair-commit-cluster-id", Why: "a voter of another cluster fetches, and an observer learns its id as it is committed",
		Voters: 3, Observers: 1, Epochs: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA), Bootstrap: true,
		Of: []string{Commit, ClusterID}, Meets: "IDSeenUncommitted", Controllers: 3, ClusterID: true, Foreign: kraftsystem.JustC, ForeignLog: true,
	},
	{
		Name: "pair-bootstrap-snapshot", Why: "snapshots of a state machine that is behind, and the zero checkpoint that they replace",
		Voters: 1, Observers: 1, Epochs: 2, Records: 1, Snapshots: 1, Crashes: 1, InFlight: 1, Immediate: all, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustA),
		Of: []string{Bootstrap, Snapshot}, Meets: "ZeroSuperseded", Controllers: 1, Bootstraps: true, Files: fresh,
	},
	{
		Name: "pair-bootstrap-cluster-id", Why: "an observer learns its id from a bootstrap; a controller has nothing to bootstrap from",
		Voters: 2, Observers: 1, Epochs: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.AOrB), MergeFlush: true,
		Of: []string{Bootstrap, ClusterID}, Meets: "LearnedFromBootstrap", Controllers: 2, Bootstraps: true, Transactions: true, ClusterID: true, LazyStandbys: true,
		Files: []bootstrapsystem.Files{fresh[0], none[0]},
	},
	{
		Name: "pair-snapshot-cluster-id", Why: "an observer learns its id from a snapshot, or from the records after one",
		Voters: 1, Observers: 1, Epochs: 2, Snapshots: 1, Crashes: 1, InFlight: 1, Immediate: all, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustA),
		Of: []string{Snapshot, ClusterID}, Meets: "LearnedFromSnapshot", Controllers: 1, ClusterID: true,
	},
	{
		Name: "five-concerns", Why: "all five: A and B lead, one of them bootstraps, one takes a snapshot, and an observer learns its id",
		Voters: 2, Observers: 1, Epochs: 2, Snapshots: 1, InFlight: 1, Immediate: all, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustB), MergeFlush: true,
		Of: Five, Meets: "FiveMet", Controllers: 2, Bootstraps: true, Files: fresh, Transactions: true, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "five-concerns-deep", Why: "all five with three voters and two snapshots",
		Voters: 3, Observers: 1, Epochs: 2, Snapshots: 2, InFlight: 1, Immediate: all, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
		Deep: true,
		Of:   Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "five-concerns-three", Why: "all five with three voters",
		Voters: 3, Observers: 1, Epochs: 2, Snapshots: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true, Deep: true,
		Of: Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "five-concerns-crash-record", Why: "all five with a crash and a client's record",
		Voters: 2, Observers: 1, Epochs: 2, Snapshots: 1, Records: 1, Crashes: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustB), Deep: true,
		Of: Five, Meets: "FiveMet", Controllers: 2, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "five-concerns-three-crash", Why: "all five with three voters and a crash",
		Voters: 3, Observers: 1, Epochs: 2, Snapshots: 1, Crashes: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), Deep: true,
		Of: Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "five-concerns-three-crash-record", Why: "all five with three voters, a crash and a client's record",
		Voters: 3, Observers: 1, Epochs: 2, Snapshots: 1, Records: 1, Crashes: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), Deep: true,
		Of: Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
		Crashing: kraftsystem.JustA, // as the leader of epoch 1 or a follower in epoch 2; each other node adds about as many states
	},
	{
		Name: "five-concerns-three-record", Why: "all five with three voters and a client's record",
		Voters: 3, Observers: 1, Epochs: 2, Snapshots: 1, Records: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true, Deep: true,
		Of: Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
	},
	{
		Name: "election-bootstrap-transaction", Why: "a bootstrap transaction that is cut, or aborted, by the next leader",
		Voters: 3, Epochs: 2, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
		Of: []string{Election, Bootstrap}, Meets: "OpenTransactionCut", Controllers: 3, Bootstraps: true, Files: fresh, Transactions: true, LazyStandbys: true,
	},
	{
		Name: "kafka4-bootstrap", Why: "with Pre-Vote and dynamic voters: A may leave the voters while it bootstraps, and C takes over",
		Voters: 3, PreVote: kraft.All(3), Epochs: 2, Removes: 1, Changing: kraftsystem.JustA, Formed: true, MergeFlush: true,
		InFlight: 1, Immediate: all | resigned, Silent: silent | resigned, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC),
		Of: []string{Election, Bootstrap}, Meets: "BootstrapCut", Controllers: 3, Bootstraps: true, Files: fresh, LazyStandbys: true,
		TimingOut: kraft.SetOf(kraftsystem.ReplicaB, kraftsystem.ReplicaC),
	},
	{
		Name: "kafka4-five-concerns", Why: "all five with Kafka 4's settings: Pre-Vote, dynamic voters, a client's record, a crash and a failover",
		Voters: 3, Observers: 1, PreVote: kraft.All(4), Epochs: 2, Records: 1, Crashes: 1, Snapshots: 1, Removes: 1, Changing: kraftsystem.JustB,
		Formed: true, InFlight: 1, Immediate: all | resigned, Silent: silent | resigned, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC),
		Deep: true,
		Of:   Five, Meets: "FiveMet", Controllers: 3, Bootstraps: true, Files: fresh, ClusterID: true, LazyStandbys: true,
		Crashing: kraftsystem.JustA, Snapshotting: kraftsystem.JustC, TimingOut: kraftsystem.JustC, WholeFetches: true, LateObservers: true,
	},
	{
		Name: "discovery-voter", Why: "an unformatted controller learns its id, is added as a voter and restarts, before a failover",
		Voters: 2, Observers: 1, Epochs: 2, Records: 1, Adds: 1, Crashes: 1, Formed: true,
		InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraft.SetOf(kraftsystem.ReplicaB, kraftsystem.ReplicaC)),
		Meets: "NewcomerLeads", Controllers: 2, Joiners: kraftsystem.JustC, ClusterID: true, Crashing: kraftsystem.JustC, WholeFetches: true,
	},
	{
		Name: "discovery-two-clusters", Why: "an unformatted controller reaches either of two clusters, restarts, and may be formatted late",
		Voters: 1, Observers: 1, Epochs: 1, Adds: 1, Crashes: 1, Formed: true,
		InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA),
		Meets: "JoinedOtherCluster", Controllers: 1, Joiners: kraftsystem.JustB, ClusterID: true, Crashing: kraftsystem.JustB,
		OtherCluster: true, Operator: true,
	},
	{
		Name: "discovery-transaction", Why: "a broker reads from two clusters, while one commits its bootstrap record by record",
		Voters: 2, Observers: 1, Epochs: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA), MergeFlush: true,
		Meets: "IDSeenUncommitted", Controllers: 2, Bootstraps: true, Files: fresh, Transactions: true, LazyStandbys: true,
		ClusterID: true, OtherCluster: true,
	},
	{
		Name: "discovery-old-log", Why: "an earlier release has left a controller with either cluster's log and no id, perhaps as a voter",
		Voters: 2, Observers: 1, Epochs: 2, Adds: 1, Crashes: 1, Formed: true,
		InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustB),
		Meets: "VoterKeptLog", Controllers: 2, Joiners: kraftsystem.JustC, ClusterID: true, Crashing: kraftsystem.JustC, WholeFetches: true,
		OtherCluster: true, Operator: true, Earlier: true,
	},
	{
		Name: "discovery-r2", Why: "revision 2: unformatted static voters, whose leaders each draw an id, with a crash",
		Voters: 2, Epochs: 2, Crashes: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustB),
		Meets: "LearnedDrawnID", Controllers: 2, Bootstraps: true, Files: none, LazyStandbys: true, ClusterID: true, R2: true,
		Crashing: kraftsystem.JustA,
	},
	{
		Name: "discovery-r2-two-clusters", Why: "revision 2: a static voter must replicate without an id, so a wrong address mixes two logs",
		Voters: 2, Epochs: 1, InFlight: 1, Immediate: requests, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA), MergeFlush: true,
		Unsafe:      "NoCrossing",
		Controllers: 2, ClusterID: true, R2: true, OtherCluster: true,
	},
	{
		Name: "discovery-shared-id", Why: "an unformatted broker has the node id of a static voter, and must not join",
		Voters: 3, Observers: 1, Epochs: 2, Records: 1, InFlight: 1, Immediate: requests, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustC), MergeFlush: true,
		Controllers: 3, ClusterID: true, WholeFetches: true, SharesID: true,
	},
	{
		Name: "foreign-voter", Why: "a voter of another cluster stands and fetches, while a leader bootstraps and an observer learns its id",
		Voters: 3, Observers: 1, Epochs: 1, InFlight: 1, Immediate: requests, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.AOrC), Bootstrap: true, MergeFlush: true,
		Controllers: 3, Bootstraps: true, Files: fresh, LazyStandbys: true, ClusterID: true, Foreign: kraftsystem.JustC,
	},
	{
		Name: "controller-installs", Why: "a standby installs the leader's snapshot, and its state machine loads it",
		Voters: 3, Epochs: 1, Snapshots: 1, InFlight: 1, Immediate: all, Silent: silent, Stand: kraftsystem.Stand(kraftsystem.JustA), MergeFlush: true,
		Controllers: 3, Bootstraps: true, Files: fresh, Snapshotting: kraftsystem.JustA,
	},
	{
		Name: "upgrade-downgrade", Why: "a cluster from bootstrap.checkpoint gets an id, drops it and gets it again, while a broker looks for it",
		Voters: 1, Observers: 1, Epochs: 1, Records: 1, Snapshots: 1, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA), MergeFlush: true,
		Controllers: 1, Bootstraps: true, Files: []bootstrapsystem.Files{{Legacy: bootstrap.OfLegacy}}, ClusterID: true, Downgrades: true,
	},
	{
		Name: "bootstrap-floor", Why: "a controller deletes its zero checkpoint, loses its records and its snapshot, and then stands",
		Voters: 2, Epochs: 2, Snapshots: 1, Losses: 1, Damaged: kraftsystem.JustB, InFlight: 1, Immediate: all, Silent: silent,
		Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustB), MergeFlush: true,
		Controllers: 2, Bootstraps: true, Files: fresh, ClusterID: true, Snapshotting: kraftsystem.JustB, WholeFetches: true,
	},
	{
		Name: "controller-reelected", Why: "a replica resigns and leads again, at any point of its controller's bootstrap",
		Voters: 1, Epochs: 2, Resigns: 1, InFlight: 1, Stand: kraftsystem.Stand(kraftsystem.JustA, kraftsystem.JustA), MergeFlush: true,
		Controllers: 1, Bootstraps: true, Files: fresh, Transactions: true, ClusterID: true,
	},
}
