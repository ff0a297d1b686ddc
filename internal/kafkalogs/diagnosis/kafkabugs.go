package diagnosis

// This file lists the known bugs of Kafka.

// Bugs of Kafka that code refers to. Their values are the names in [Bugs].
const (
	SplitBrain          Cause = "split-brain"
	LostCommit          Cause = "lost-commit"
	StaleVoterSet       Cause = "stale-voter-set"
	EmptyVoterSet       Cause = "empty-voter-set"
	LateSnapshot        Cause = "late-snapshot"
	ChangesOverlap      Cause = "voter-changes-overlap"
	RemovedLeaderStays  Cause = "removed-leader-stays"
	LostCandidate       Cause = "lost-candidate-restarts"
	RemovedVoterAnswers Cause = "removed-voter-answers"
	RemovedLoser        Cause = "removed-loser"
	UnknownLeaderResign Cause = "unknown-leader-resigns"
	LeaderNoAddress     Cause = "leader-without-address"
	LeaderWithNewDisk   Cause = "leader-with-new-disk"
	SnapshotNotAhead    Cause = "snapshot-not-ahead"
	LeaderOutsideVoters Cause = "leader-outside-voters-answers"
	NoLastEpoch         Cause = "no-last-epoch"
	RemovalDeadlock     Cause = "leader-removal-deadlock"
	AddedVoterRefuses   Cause = "added-voter-refuses"
	ObserverAhead       Cause = "observer-ahead"
	UpdateVoterExit     Cause = "KAFKA-18001"
	DamagedFetch        Cause = "KAFKA-18723"
	SnapshotErrorLost   Cause = "snapshot-error-lost"
	StaleELR            Cause = "elr-outlives-replica"
	MovedBack           Cause = "moved-back"
)

const (
	keepCopies = "Stop all controllers, and keep a copy of each metadata directory. Do not simply restart them: a restarted node truncates its acknowledged writes without an error. " +
		"`kraftd recover` prints a plan and the data that each choice loses (docs/recovery.md)."
	repairCopy = "`kraftd recover` prints a plan to repair its copy from another voter's (docs/recovery.md)."
	// A node writes the voter set that it uses into its snapshots, and reads its latest snapshot when it starts.
	reloadVoters = "If that node has led since, restart nothing: the quorum may have split, so run the doctor on the logs of all controllers. " +
		"Otherwise restart that node before it takes a snapshot or leads, and compare its \"Starting voters are\" line with the leader's voters. " +
		"If they still differ, the wrong set is in its snapshot: stop it, and " + repairCopy
)

// Bugs is the catalogue of Kafka's known bugs, the most harmful first. The doctor, quorate kafka and the table in
// docs/findings.md all use it. Unless it is InController, a bug also has a script in internal/kafkatest/scripts.
var Bugs = []Bug{
	{
		Name: SplitBrain, Title: "two leaders commit different records at the same offsets",
		Needs: "voter changes", Seen: "yes", Section: "a-replica-misses-voter-changes-after-a-truncation",
		problem: "was elected with an outdated voter set, and the quorum has split",
		advice:  keepCopies,
		command: compare,
	},
	{
		Name: LostCommit, Title: "a leader lacks a committed record",
		Needs: "voter changes", Seen: "yes", Section: "a-replica-misses-voter-changes-after-a-truncation",
		problem: "was elected with an outdated voter set, and lacks committed records",
		advice:  keepCopies,
		command: compare,
	},
	{
		Name: StaleVoterSet, Title: "after a truncation, a replica misses voter changes",
		Needs: "a voter change, or a truncation to offset 0", Seen: "yes", Section: "a-replica-misses-voter-changes-after-a-truncation",
		Throws:  "doesn't have an overlapping majority",
		Exposes: DynamicQuorum, Avoid: "Change one voter at a time, and then restart each controller that has logged \"Truncated to offset\"",
		problem: "missed a voter change after it truncated its log",
		advice:  reloadVoters,
	},
	{
		Name: "misjudged-fetch", Title: "after late-snapshot, a leader lets a follower keep and apply uncommitted records",
		Needs: "`late-snapshot`", Seen: "yes", Section: "a-late-snapshot-lets-replicas-diverge",
	},
	{
		Name: LateSnapshot, Title: "a snapshot that is finished after a later one was installed stops the cleaning of the log",
		Needs: "a node that falls far behind", Seen: "yes", Section: "a-late-snapshot-lets-replicas-diverge",
		Exposes: AnyQuorum, Avoid: "Run the doctor on the log of a node that has fallen far behind, before that node leads",
		problem: "finished a snapshot after it had installed a later one, so it no longer cleans its log, and as leader it can misjudge other nodes' logs",
		advice: "Restart that node, which deletes the outdated snapshot. If it has led since, a node that returned meanwhile may have kept uncommitted records: " +
			"copy the metadata directories of all controllers and brokers before their logs are cleaned, and run the doctor on them.",
		command: compare,
	},
	{
		Name: EmptyVoterSet, Title: "after a snapshot and a truncation, a replica has no voter set",
		Needs: "a voter change", Section: "a-snapshot-can-discard-the-voter-set",
		problem: "lost its voter set when it truncated its log after a snapshot, and acts as an observer",
		advice:  reloadVoters,
	},
	{
		Name: "commit-before-flush", Title: "a sole voter commits records before it flushes them",
		Needs: "one voter", Section: "a-sole-voter-commits-before-it-flushes",
		Exposes: SoleVoter, Avoid: "Use three voters",
	},
	{
		Name: "gap-between-segments", Title: "after a crash, a replica starts with a log that lacks the records between two segments",
		Needs: "a crash during a truncation, or a power failure", Section: "a-crash-can-leave-a-gap-in-the-log",
	},
	{
		Name: ChangesOverlap, Title: "while the controller prepares a write, a voter change can undo the one before it",
		Needs: "two changes, a slow write", Section: "a-voter-change-can-undo-the-one-before-it",
		Exposes: DynamicQuorum, Avoid: "After a change has timed out, wait until the leader shows it",
		problem: "has a voter change in its log that undoes the one before it",
		advice:  "Compare the voters with those that you want, and repeat the change that was undone. `kraftd` does not follow such a log: replace its disk once the leader has taken a snapshot (docs/voters.md).",
	},
	{
		Name: LostCandidate, Title: "a candidate that lost restarts as a candidate of that epoch",
		From: "4.0.0", Seen: "yes", Section: "a-candidate-that-has-already-lost-comes-back",
		problem: "exited because it restarted as the candidate of an election that it had lost",
		advice:  "Start the node again, if possible once the others have a leader. Its files are intact.",
	},
	{
		Name: RemovedVoterAnswers, Title: "the leader exits when a voter that it has just removed answers BeginQuorumEpoch",
		Needs: "a removal", Section: "exceptions-that-stop-a-process",
		Throws:  "Unexpected acknowledgement from non-voter",
		problem: "exited as leader because a voter that it had just removed answered an earlier BeginQuorumEpoch",
		advice:  "Restart the node. Its files are intact. To avoid this, stop a controller that hangs before you remove it.",
	},
	{
		Name: RemovedLoser, Title: "a removed voter that lost the last election never starts again",
		From: "4.0.0", Needs: "a removal", Section: "exceptions-that-stop-a-process",
		Throws:  "must be in the set of voters",
		problem: "cannot start because it was removed from the voters after it lost the last election",
		advice: "A restart does not help. Check that the leader no longer lists the node as a voter. To use it again, give it an empty metadata directory, " +
			"formatted with --no-initial-controllers, and add it (docs/voters.md).",
	},
	{
		Name: UnknownLeaderResign, Title: "a voter exits on EndQuorumEpoch from a leader outside its voter set",
		Needs: "an addition", Section: "exceptions-that-stop-a-process",
		Throws:  "Unknown leader endpoints",
		problem: "exited because a leader that is not in its voter set resigned",
		advice:  "Restart the node. Its files are intact, and it fetches the voter change that it missed.",
	},
	{
		Name: LeaderNoAddress, Title: "a replica exits on a response that names a leader without its address",
		Needs: "a voter change", Section: "exceptions-that-stop-a-process",
		Throws:  "Unknown leader endpoints",
		problem: "exited because another node named a leader without its address, and that leader is not in its voter set",
		advice:  "Restart the node. Its files are intact. If it exits again, look for a controller that lacks the latest voter change and cannot reach the leader.",
	},
	{
		Name: LeaderWithNewDisk, Title: "a leader that returns with a new disk exits while others still name it",
		Needs: "a new disk", Section: "exceptions-that-stop-a-process",
		Throws:  "which is inconsistent with current leader",
		problem: "exited because it returned without its data while other nodes still name it as their leader",
		advice: "Check that the right volume is mounted. If the disk is meant to be new, start the node again once the others have elected a leader, and in a dynamic quorum " +
			"remove and re-add it (docs/voters.md). If they cannot elect one, format nothing: `kraftd recover` prints a plan.",
	},
	{
		Name: SnapshotNotAhead, Title: "a follower exits, and then stays stuck, if a snapshot is not ahead of its log",
		Section: "a-snapshot-need-not-be-ahead-of-the-log-that-it-replaces",
		Throws:  "Full log truncation expected but didn't happen",
		problem: "cannot install the leader's snapshot, because its own log ends in a later epoch",
		advice:  "A restart does not help: the node stays behind until the leader has a snapshot of a later epoch. Wait for that, or stop the node, and " + repairCopy,
	},
	{
		Name: LeaderOutsideVoters, Title: "a replica that restarts with a leader outside its voter set exits when that leader answers",
		Needs: "a voter change", Section: "exceptions-that-stop-a-process",
		Throws:  "Expected to be Follower",
		problem: "exited because it restarted with a leader that is not in its voter set, and that leader answered",
		advice:  "Start the node again once the quorum has another leader or epoch. A leader normally resigns as soon as its own removal is committed. The node's files are intact.",
	},
	{
		Name: NoLastEpoch, Title: "a replica exits when it has restarted and truncates its log to the end of its snapshot",
		Section: "exceptions-that-stop-a-process",
		Throws:  "Log doesn't have a last fetch epoch",
		problem: "exited because it truncated its log to the end of its snapshot, and found no last epoch",
		advice:  "Restart the node. If it exits again, " + repairCopy,
	},
	{
		Name: "torn-segment-stops-start", Title: "after a power failure, a replica cannot start if a segment without an index follows a torn one",
		Needs: "a power failure while a segment rolls", Section: "a-torn-segment-can-stop-every-start",
	},
	{
		Name: RemovalDeadlock, Title: "a leader that stops before others have its removal leaves the quorum without a leader",
		Needs: "a removal", Seen: "yes", Section: "removing-the-leader-can-deadlock-a-quorum",
		Exposes: DynamicQuorum, Avoid: "Remove only followers",
		problem: "has its own removal in its log, so it neither stands for election nor votes for the voters that lack the removal",
		advice:  "Start any voter that is down. If all are running, a restart does not help: stop all controllers, and `kraftd recover` prints a plan to rebuild the quorum (docs/recovery.md).",
		command: compare,
	},
	{
		Name: AddedVoterRefuses, Title: "a voter that has not yet fetched its addition refuses pre-votes for ever",
		From: "4.0.0", Needs: "an addition", Seen: "yes", Section: "an-added-voter-refuses-pre-votes-for-ever",
		Exposes: DynamicQuorum, Avoid: "Restart an added voter if there is no leader",
		problem: "refuses all pre-votes, because it has not fetched its own addition and still follows the former leader",
		advice:  "Restart that node, or start the former leader.",
	},
	{
		Name: "outdated-voter-raises-epoch", Title: "a voter that has missed a voter change keeps raising the epoch",
		Fixed: "4.0.0", Needs: "voter changes", Section: "a-voter-that-has-missed-a-change-raises-the-epoch",
	},
	{
		Name: ObserverAhead, Title: "an observer that has heard of a later epoch than the leader's is stuck until the next election",
		Needs: "a lost voter", Section: "an-observer-can-be-ahead-of-the-leader",
		problem: "cannot follow the leader, because it has heard of a later epoch",
		advice:  "Restarting that node does not help. Start any voter that is down, or restart the leader until its epoch has caught up.",
	},
	{
		Name: RemovedLeaderStays, Title: "a leader does not resign if its removal commits after the request has timed out",
		Needs: "a slow removal", Seen: "yes", Section: "a-removed-leader-may-never-resign",
		problem: "still leads, although it is no longer a voter",
		advice:  "The removal has taken effect, even if its request timed out. Stop or restart that node, and the voters elect a leader. Do so before the next voter change.",
	},
	{
		Name: "observer-spins", Title: "an observer whose fetch timer has expired polls without waiting",
		From: "4.2.0", Seen: "yes", Section: "observers-poll-without-waiting",
	},
	{
		Name: "unattached-observer-spins", Title: "an observer that finds no leader after its start polls without waiting",
		Seen: "yes", Section: "observers-poll-without-waiting",
	},
	{
		Name: "KAFKA-19605", Title: "a follower that waits to send UpdateRaftVoter polls without waiting",
		From: "4.1.0", Fixed: "4.2.0",
	},
	{
		Name: "KAFKA-19354", Title: "an observer whose fetch timer has expired never returns to its leader",
		Fixed: "4.2.0",
	},
	{
		Name: UpdateVoterExit, Title: "a voter exits when it has to send UpdateRaftVoter",
		Fixed:   "3.9.1",
		Throws:  "Unexpected type for requestData: UpdateRaftVoterRequestData",
		problem: "exited when it had to send UpdateRaftVoter",
		advice:  "Upgrade the node to Kafka 3.9.1 or later. Until then, give it the listeners that the voter set has for it, and restart it. Its files are intact.",
	},
	{
		Name: DamagedFetch, Title: "a follower exits on a damaged batch in a Fetch response",
		Fixed: "3.9.1", Also: "4.0.0",
		Throws:  "Record is corrupt",
		problem: "exited on a damaged batch in a Fetch response",
		advice:  "Restart the node, and upgrade to Kafka 3.9.1, 4.0.1 or later. If it exits again, check the leader's metadata files.",
		command: compare,
	},
	{
		Name: "KAFKA-14619", Title: "a snapshot may end inside a batch",
		Fixed: "4.0.0",
	},
	{
		Name: SnapshotErrorLost, Title: "every FetchSnapshot error becomes UNKNOWN_SERVER_ERROR",
		Seen: "the error code", Section: "every-fetchsnapshot-error-becomes-unknown_server_error",
		problem: "cannot finish a snapshot transfer, because the leader turns every FetchSnapshot error into UNKNOWN_SERVER_ERROR",
		advice:  "A voter starts over after its fetch timeout. If the error keeps repeating, restart the node that fetches the snapshot.",
	},
	{
		Name: "stale-leader-address", Title: "a replica that restarts with its leader's former address keeps it for the whole epoch",
		From: "4.0.0", Needs: "a new address", Section: "a-follower-keeps-its-leaders-former-address",
	},
	{
		Name: "interrupted-bootstrap", Title: "after a failover during the bootstrap, the cluster has no metadata.version",
		From: "4.3.0", Needs: "a bootstrap of several batches", Section: "an-interrupted-bootstrap-is-not-rewritten",
	},
	{
		Name: "aborted-records-loaded", Title: "the loader publishes the records of an aborted transaction",
		From: "4.3.0", Needs: "a bootstrap of several batches", Section: "the-loader-publishes-aborted-records",
	},
	{
		Name: "transaction-forgotten", Title: "a controller that steps down inside a transaction exits at its end",
		From: "4.3.0", Needs: "a bootstrap of several batches", Section: "a-deposed-controller-forgets-its-open-transaction",
	},
	{
		Name: "empty-last-batch", Title: "a controller resigns if a write fills its last batch exactly",
		From: "4.3.0", Needs: "a multiple of 10,000 records", Section: "a-write-that-fills-its-last-batch-fails",
	},
	{
		Name: StaleELR, Title: "after a reassignment, a partition waits for a broker that is no longer its replica",
		From: "4.0.0", InController: true, Needs: "a reassignment, unclean stops", Seen: "yes", Section: "a-partition-that-never-has-a-leader-again",
		problem: "is still an eligible leader replica of a partition that was moved away from it",
		advice: "Kill that broker with SIGKILL, since a clean stop does not work, and start it again. It then leaves the eligible leader replicas, " +
			"and the last leader returns with all its messages. Do not request an unclean election, which can lose them.",
		command: "kafka-topics.sh --bootstrap-server HOST:PORT --describe --unavailable-partitions",
	},
	{
		Name: MovedBack, Title: "a reassignment that is taken back never ends",
		From: "4.0.0", InController: true, Needs: "two reassignments", Seen: "yes", Section: "a-reassignment-that-is-taken-back-never-ends",
		problem: "is both added and removed by a reassignment, which therefore never ends",
		advice:  "Cancel the reassignment with kafka-reassign-partitions.sh --cancel, and submit it again if you still want it.",
		command: "kafka-reassign-partitions.sh --bootstrap-server HOST:PORT --list",
	},
}
