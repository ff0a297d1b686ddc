package system

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/models"
)

// Mutation is a named bug that overrides one rule.
type Mutation = module.Mutated[composed.Rules]

var mutation = module.Bug[composed.Rules]

// fromKRaft returns the rule override of the KRaft mutation with the given id.
func fromKRaft(id string) func(*composed.Rules) {
	return func(r *composed.Rules) {
		mu, ok := models.MutationNamed(id)
		if !ok {
			panic("no mutation " + id)
		}
		mu.Override(r.Spec)
	}
}

// replicaWithoutID makes a node without an id a replica, which drops its log at each start and for each new leader.
func replicaWithoutID(r *composed.Rules) {
	r.ClusterID.ReplicateWithoutID()
	r.Source = func(leader kraft.ID, _ uint8) uint8 { return uint8(leader) }
}

// Mutations lists bugs that only a combination of concerns reveals: one for each pair, and then those of discovery.
var Mutations = []Mutation{
	mutation("pair-early-high-watermark", "the high watermark may move when a majority has only reached the epoch's start offset", "KAFKA-12619",
		"See KAFKA-12619. The bug needs one leader that commits a record and another leader that lacks it.",
		"pair-election-commit", "CommittedStable", 19, fromKRaft("KAFKA-12619")),
	mutation("stale-claim", "activation keeps writing in any epoch that its replica leads", "RaftClient.prepareAppend takes the epoch for this",
		"A is notified that it leads epoch 1 and decides to write its bootstrap. C leads epoch 2 and commits its own bootstrap. A is elected again before its state machine learns of this, and writes its original bootstrap.",
		"pair-election-bootstrap", "OneBootstrap", 25, func(r *composed.Rules) {
			r.MayAppend = func(*composed.Process) bool { return true }
		}),
	mutation("pair-transfer-outlives-epoch", "a transfer continues with another leader's snapshot of the same name", "transfer-outlives-epoch of package kraft",
		"B has a part of A's snapshot when C is elected. C holds a snapshot of the same name, and B asks it for the rest.",
		"pair-election-snapshot", "SnapshotWhole", 22, fromKRaft("transfer-outlives-epoch")),
	mutation("vote-unchecked", "a vote request is not checked for its cluster id", "KIP-1262: every request carries the id",
		"C was formatted for another cluster and is configured as a voter of this one. It stands, and B votes for it: the cluster is led from another one.",
		"pair-election-cluster-id", "RightID", 3, func(r *composed.Rules) {
			clean := r.Refuses
			r.Refuses = func(x *composed.Ctx, own clusterid.ID, m *composed.Msg) bool {
				return m.Kind != kraft.Vote && clean(x, own, m)
			}
		}),
	mutation("local-log-is-committed", "a starting controller treats its whole log as committed", "the high watermark is not stored; KIP-595",
		"B has all or part of the bootstrap in its log, restarts before it learns how much is committed, and serves it.",
		"pair-commit-bootstrap", "NoUncommittedReplay", 14, func(r *composed.Rules) {
			r.LoadedAtStart = func(p *composed.Process) uint8 { return uint8(p.Log.End()) }
		}),
	mutation("pair-snapshot-above-high-watermark", "a snapshot includes uncommitted records", "snapshot-above-high-watermark of package kraft",
		"A takes a snapshot of a record that nobody else has.",
		"pair-commit-snapshot", "SnapshotCommitted", 6, fromKRaft("snapshot-above-high-watermark")),
	mutation("refused-fetch-counts", "a fetch counts as progress before its cluster id is checked", "like KAFKA-13141, for cluster ids",
		"C has a record from another cluster with the same epoch and offset as A's record, and fetches from the next offset. A counts the fetch, refuses it, and commits its record as if C had it.",
		"pair-commit-cluster-id", "CommittedByMajority", 6, func(r *composed.Rules) { r.CountsRefused = true }),
	mutation("snapshot-named-high-watermark", "a snapshot is named after the high watermark but holds the state machine's current state", "KAFKA-14618, between two threads",
		"The state machine has not yet replayed the end of the bootstrap when its snapshot is named. A replica that installs the snapshot skips records that it never saw.",
		"pair-bootstrap-snapshot", "SnapshotStable", 12, func(r *composed.Rules) {
			r.SnapshotEnd = func(p *composed.Process) uint8 { return p.Known() }
		}),
	mutation("default-without-id", "a default bootstrap is written without an id, although its metadata.version supports ids", "the default bootstrap of KIP-1170, with KIP-1262",
		"B has neither a zero checkpoint nor bootstrap.checkpoint. It becomes leader and writes a metadata.version that requires an id, but has no id to write. An unformatted node then never learns one.",
		"pair-bootstrap-cluster-id", "IDGate", 15, func(r *composed.Rules) { r.NeedsID = false }),
	mutation("discard-keeps-snapshot", "a node that drops the log of an unknown cluster keeps its snapshots", "KIP-1262",
		"An observer installs a snapshot from before the cluster had an id, and restarts. It drops its log, which then no longer continues from the snapshot.",
		"pair-snapshot-cluster-id", "LogContiguity", 9, func(r *composed.Rules) {
			r.ClusterID.ReplicateWithoutID()
			r.DiscardsSnapshots = false
		}),
	mutation("installed-not-loaded", "an installed snapshot is stored, but the state machine does not load it", "",
		"A standby's log starts after records that its state machine has never seen.",
		"controller-installs", "SnapshotLoaded", 18, func(r *composed.Rules) { r.Bootstrap.IgnoresInstalled = true }),
	mutation("serves-when-claimed", "a controller serves clients as soon as it is told that it leads", "activation-queued-last of package bootstrap",
		"A client's record is committed before the metadata.version that says how to read it.",
		"upgrade-downgrade", "FirstData", 5, func(r *composed.Rules) {
			r.Bootstrap.MayWrite = func(c *bootstrap.Controller) bool { return c.Phase != bootstrap.Standby }
		}),
	mutation("refusal-is-fatal", "a node exits when a request has another cluster's id", "mismatch-ends of package clusterid, at the receiver",
		"C was formatted for another cluster, and is configured as a voter of this one. Its first request stops a healthy voter.",
		"foreign-voter", "ReceiverKeepsRunning", 1, func(r *composed.Rules) { r.ExitsOnRefusal = true }),

	mutation("replica-without-id", "a node replicates before it has an id, and drops its log at each start", "kraftd up to 0.7",
		"C is added as a voter, and completes the majority for a record. It restarts without that record, and elects B.",
		"discovery-voter", "CommittedStable", 12, replicaWithoutID),
	mutation("replica-without-id-mixes", "a replica without an id takes a leader's node id for the cluster", "kraftd up to 0.7",
		"Both leaders have the same node id and epoch, so C appends the records of one to those of the other.",
		"discovery-transaction", "NoCrossing", 7, replicaWithoutID),
	mutation("replica-keeps-log", "a node replicates before it has an id, and never drops its log", "KIP-1262",
		"A fetch compares only an offset and an epoch, which the logs of two clusters may share.",
		"discovery-transaction", "NoCrossing", 7, func(r *composed.Rules) { r.ClusterID.ScansFirst, r.ClusterID.Discards = false, false }),
	mutation("replica-draws-directory", "a replica without an id draws a new directory id whenever it drops its log", "",
		"It no longer votes without its log, but still cannot tell when to drop that.",
		"discovery-transaction", "NoCrossing", 7, func(r *composed.Rules) {
			replicaWithoutID(r)
			r.DiscardsDirectory = true
		}),
	mutation("replica-anonymous", "a replica without an id fetches as replica -1", "",
		"No leader adds it as a voter, but it still stores the records of both clusters.",
		"discovery-transaction", "NoCrossing", 7, func(r *composed.Rules) {
			replicaWithoutID(r)
			r.ReplicatesAnonymously = true
		}),
	mutation("replica-per-connection", "a replica without an id fetches as replica -1, and drops its log for each new connection", "",
		"B copies a cluster that has no id to learn. The operator formats it for the right one, and it keeps those records.",
		"discovery-two-clusters", "NoCrossing", 3, func(r *composed.Rules) {
			r.ClusterID.ReplicateWithoutID()
			r.ReplicatesAnonymously = true
			r.Source = func(_ kraft.ID, connection uint8) uint8 { return connection }
		}),
	mutation("scan-as-replica", "a scan fetches under the id of its node", "",
		"The leader takes it for an observer, and adds a voter that stores nothing.",
		"discovery-two-clusters", "VoterExists", 2, func(r *composed.Rules) { r.ScansAnonymously = false }),
	mutation("scan-above-high-watermark", "a scan reads all records of a response", "",
		"The id may be lost with its leader.",
		"discovery-transaction", "CommittedOnly", 18, func(r *composed.Rules) {
			r.ClusterID.MayRead = func(clusterid.Batch) bool { return true }
		}),
	mutation("scan-ignores-transaction", "a scan takes a committed id before its transaction has ended", "",
		"The next leader may abort that transaction.",
		"discovery-transaction", "CommittedOnly", 19, func(r *composed.Rules) {
			r.ClusterID.Found = func(s *clusterid.Scan, _ clusterid.ID) clusterid.ID { return s.Image.ID }
		}),
	mutation("scan-resumes", "a scan continues at its offset over a new connection", "",
		"That connection leads to another cluster, where the scan has skipped the start of a transaction.",
		"discovery-transaction", "CommittedOnly", 21, func(r *composed.Rules) { r.ClusterID.ResumesScan = true }),
	mutation("joins-as-static-voter", "a node adopts the id of a cluster in which a static voter has its node id", "KIP-1262",
		"The leader takes its fetches for B's, and commits a record that no other voter has. B then elects C.",
		"discovery-shared-id", "CommittedStable", 20, func(r *composed.Rules) { r.ClusterID.IgnoresStaticVoters = true }),
	mutation("old-log-dropped", "a controller drops the log that an earlier release left without an id", "",
		"It has acknowledged that log as a voter, and then votes without it.",
		"discovery-old-log", "CommittedStable", 13, func(r *composed.Rules) { r.ClusterID.ControllerDiscards = true }),
	mutation("old-log-kept", "a controller keeps the log that an earlier release left without an id, and looks for its id", "",
		"The log is another cluster's.",
		"discovery-old-log", "NoCrossing", 4, func(r *composed.Rules) { r.ClusterID.Discards = false }),
	mutation("old-log-formatted", "an operator formats a controller with a log but no id, although it is not a listed voter", "",
		"The log is another cluster's.",
		"discovery-old-log", "NoCrossing", 4, func(r *composed.Rules) { r.FormatsAnyLog = true }),
}
