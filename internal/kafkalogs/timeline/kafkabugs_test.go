package timeline_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// raftLog writes the lines of Kafka's Raft layer, without the fields that no rule reads.
type raftLog int

func (n raftLog) says(second int, format string, args ...any) string {
	return fmt.Sprintf("[2026-01-02 03:%02d:%02d,000] INFO [RaftManager id=%d] ", second/60, second%60, n) + fmt.Sprintf(format, args...)
}

func (n raftLog) becomes(second int, format string, args ...any) string {
	return n.says(second, "Completed transition to "+format+" from Unattached(epoch=0)", args...)
}

func (n raftLog) follows(second, epoch, leader int) string {
	return n.becomes(second, "FollowerState(fetchTimeoutMs=2000, epoch=%d, leader=%d, highWatermark=Optional.empty)", epoch, leader)
}

func (n raftLog) leads(second, epoch, start int) string {
	return n.becomes(second, "Leader(epoch=%d, epochStartOffset=%d, highWatermark=Optional.empty)", epoch, start)
}

func (n raftLog) commits(second, offset int) string {
	return n.says(second, "High watermark set to LogOffsetMetadata(offset=%d, metadata=Optional.empty) for the first time", offset)
}

func (n raftLog) timesOut(second, epoch, highWatermark int) string {
	return n.says(second, "Completed transition to ProspectiveState(epoch=%d, leaderId=OptionalInt.empty) from FollowerState(fetchTimeoutMs=2000, epoch=%[1]d, leader=2, "+
		"highWatermark=Optional[LogOffsetMetadata(offset=%d, metadata=Optional.empty)])", epoch, highWatermark)
}

func (n raftLog) voters(second, offset int, ids ...int) string {
	var list []string
	for _, id := range ids {
		list = append(list, fmt.Sprintf("%d=VoterNode(voterKey=ReplicaKey(id=%[1]d, directoryId=dir%[1]d), listeners=Endpoints(endpoints={}))", id))
	}
	return n.says(second, "Latest set of voters is VoterSet(voters={%s}) at offset %d", strings.Join(list, ", "), offset)
}

func (n raftLog) truncates(second, offset int) string {
	return n.says(second, "Truncated to offset %d from Fetch response from leader 2", offset)
}

func (n raftLog) snapshots(second, end int) string {
	return strings.Replace(n.says(second, "Successfully wrote snapshot %020d-0000000002", end), "RaftManager", "SnapshotEmitter", 1)
}

// restarts loads a snapshot that ends at end, with these voters.
func (n raftLog) restarts(second, end int, ids ...int) string {
	return strings.Join([]string{
		n.says(second, "Reading KRaft snapshot and log as part of the initialization"),
		n.says(second, "Loading snapshot (OffsetAndEpoch[offset=%d, epoch=2]) since log start offset (0) is greater than the internal listener's next offset (-1)", end),
		n.voters(second, end-1, ids...),
		n.says(second, "Completed transition to FollowerState(fetchTimeoutMs=2000, epoch=2, leader=2) from null"),
	}, "\n")
}

func (n raftLog) rejects(from, to, logEnd int) (lines string) {
	for second := from; second <= to; second++ {
		lines += n.says(second, "Vote request VoteRequestData(topics=[TopicData(partitions=[PartitionData(replicaEpoch=1, replicaId=2, lastOffsetEpoch=1, "+
			"lastOffset=%d, preVote=true)])]) with epoch 1 is rejected\n", logEnd)
	}
	return lines
}

func (n raftLog) exits(second int, exception, handler string) string {
	return fmt.Sprintf("[2026-01-02 03:00:%02d,500] ERROR Encountered fatal fault: Unexpected error in raft IO thread (org.apache.kafka.server.fault.ProcessTerminatingFaultHandler)\n"+
		"java.lang.IllegalStateException: %s\n\tat org.apache.kafka.raft.KafkaRaftClient.handle%s(KafkaRaftClient.java:1)\n"+
		"\tat org.apache.kafka.raft.KafkaRaftClient.handleInboundMessage(KafkaRaftClient.java:2)", second, exception, handler)
}

// requireCauses checks the causes that the logs show, and a part of the first summary.
func requireCauses(t *testing.T, want, summary string, logs ...[]string) {
	t.Helper()
	var files []string
	for i, lines := range logs {
		files = append(files, write(t, fmt.Sprintf("%d.log", i), lines))
	}
	a, err := timeline.ReadTimeline(files...)
	require.NoError(t, err)
	var got []string
	for _, f := range a.Findings {
		if got = append(got, string(f.Cause)); f.Cause.IsKafkaBug() {
			assert.Contains(t, f.Summary, string(f.Cause))
			assert.Contains(t, f.Advice, "docs/findings.md")
		}
	}
	if assert.Equal(t, want, strings.Join(got, " "), a.Text()) && want != "" {
		assert.Contains(t, a.Findings[0].Summary, summary)
	}
}

func TestKafkaExits(t *testing.T) {
	const (
		n            = raftLog(1)
		inconsistent = "Received request or response with leader OptionalInt[%d] and epoch 4 which is inconsistent with current leader OptionalInt.empty and epoch %d"
		snapshot     = "Full log truncation expected but didn't happen. Snapshot of OffsetAndEpoch(offset=6, epoch=%d), log end offset LogOffsetMetadata(offset=4), last fetched 2"
		lastEpoch    = "Log doesn't have a last fetch epoch and there is a snapshot (OffsetAndEpoch[offset=3, epoch=1]). Expected the snapshot's end offset to match the log's end offset (%d) and the log start offset (0)"
		candidate    = "CandidateState(localId=1, epoch=4)"
	)
	for _, c := range []struct{ want, stored, exception, handler string }{
		{"removed-voter-answers", "", "Unexpected acknowledgement from non-voter 3", "BeginQuorumEpochResponse"},
		{"removed-loser", "", "Local replica (1, AAAAAAAAA-kAAAAAAAAAAQ) must be in the set of voters VoterSet(voters={})", ""},
		{"unknown-leader-resigns", "", "Unknown leader endpoints (Endpoints(endpoints={})) after request or response with leader (4)", "EndQuorumEpochRequest"},
		{"fatal-fault", "", "Unknown leader endpoints (Endpoints(endpoints={})) after request or response with leader (4)", "VoteResponse"},
		{"fatal-fault", "", "Unknown leader endpoints (Endpoints(endpoints={})) after request or response with leader (4)", "BeginQuorumEpochRequest"},
		{"leader-with-new-disk", "", fmt.Sprintf(inconsistent, 1, 0), "FetchResponse"},
		{"leader-with-new-disk", "", fmt.Sprintf(inconsistent, 1, 4), "FetchResponse"},
		{"lost-records", "ResignedState(localId=1, epoch=4)", fmt.Sprintf(inconsistent, 1, 4), "FetchResponse"},
		{"lost-records", "", fmt.Sprintf(inconsistent, 2, 4), "FetchResponse"},
		{"snapshot-not-ahead", "", fmt.Sprintf(snapshot, 1), "FetchSnapshotResponse"},
		{"fatal-fault", "", fmt.Sprintf(snapshot, 2), "FetchSnapshotResponse"},
		{"leader-outside-voters-answers", "", "Expected to be Follower, but the current state is UnattachedState(epoch=1)", "FetchResponse"},
		{"no-last-epoch", "", fmt.Sprintf(lastEpoch, 3), "FetchResponse"},
		{"fatal-fault", "", fmt.Sprintf(lastEpoch, 2), "FetchResponse"},
		{"lost-candidate-restarts", candidate, "Received unexpected invalid request error", "VoteResponse"},
		{"fatal-fault", "", "Received unexpected invalid request error", "VoteResponse"},
		{"fatal-fault", "", "Last voter set VoterSet(voters={}) doesn't have an overlapping majority with the new voter set VoterSet(voters={})", "FetchResponse"},
		{"KAFKA-18001", "", "Unexpected type for requestData: UpdateRaftVoterRequestData(clusterId='a')", ""},
		{"KAFKA-18723", "", "Record is corrupt (stored crc = 1) in topic partition __cluster_metadata-0.", "FetchResponse"},
	} {
		if c.stored == "" {
			c.stored = "Unattached(epoch=0)"
		}
		lines := []string{n.says(0, "Completed transition to %s from null", c.stored), n.exits(1, c.exception, c.handler)}
		requireCauses(t, c.want, "node 1 ", lines)
		requireCauses(t, "", "", append(lines, n.restarts(20, 0, 1, 2, 3), n.says(21, "Kafka Server started")))
	}
}

// The exception does not say who has answered, and a kraftd can cause it too.
func TestLeaderWithoutAddressNeedsThePeersLogs(t *testing.T) {
	const one, two, three raftLog = 1, 2, 3
	exits := []string{one.voters(0, 2, 1, 2, 3), one.follows(0, 1, 2),
		one.exits(1, "Unknown leader endpoints (Endpoints(endpoints={})) after request or response with leader (4)", "VoteResponse")}
	leader := []string{two.leads(0, 1, 0)}
	kraftd := []string{`time=2026-01-02T03:00:00.000Z level=INFO msg="is Follower" node=3 epoch=1 leader=2 logEnd=0 highWatermark=-1`}
	requireCauses(t, "leader-without-address", "node 1 ", exits, leader, []string{three.follows(0, 1, 2)})
	requireCauses(t, "fatal-fault", "Unknown leader endpoints", exits, leader, kraftd)
	requireCauses(t, "fatal-fault", "Unknown leader endpoints", exits, leader)
}

func TestStaleVoterSet(t *testing.T) {
	const one, two raftLog = 1, 2
	with := func(lines []string, more ...string) []string { return slices.Concat(lines, more) }
	stale := []string{one.leads(0, 1, 0), one.voters(0, 2, 1, 2, 3), one.follows(10, 2, 2), one.truncates(10, 3)}
	leader := []string{two.follows(0, 1, 1), two.voters(0, 2, 1, 2, 3), two.leads(5, 2, 3), two.voters(6, 4, 1, 2, 3, 4), two.voters(7, 5, 1, 2, 3, 4, 5)}
	const summary = "node 1 missed a voter change after it truncated its log: its voter set is stale, with nodes 1, 2 and 3 instead of nodes 1, 2, 3, 4 and 5"
	requireCauses(t, "stale-voter-set", summary, stale, leader)
	requireCauses(t, "stale-voter-set", summary, with(stale, one.timesOut(20, 2, 6)), leader)
	requireCauses(t, "stale-voter-set", summary, stale, []string{
		`time=2026-01-02T03:00:05Z level=INFO msg="is Leader" node=2 epoch=2 leader=2`,
		`time=2026-01-02T03:00:07Z level=INFO msg="using voter set" node=2 voters=1@a:1,2@b:1,3@c:1,4@d:1,5@e:1 offset=5`,
	})

	// The node has read the change, has not fetched it, or has no need of it.
	requireCauses(t, "", "", with(stale, one.voters(10, 5, 1, 2, 3, 4, 5)), leader)
	requireCauses(t, "", "", with(stale, one.timesOut(12, 2, 4)), leader)
	requireCauses(t, "", "", stale, with(leader[:4], two.voters(7, 5, 1, 2, 3)))
	requireCauses(t, "", "", stale, with(leader[:3], two.voters(50, 90, 1, 2)))

	// A restart helps, unless the node's snapshot has the stale set.
	requireCauses(t, "", "", with(stale, one.restarts(30, 3, 1, 2, 3), one.voters(30, 5, 1, 2, 3, 4, 5)), leader)
	requireCauses(t, "stale-voter-set", "a restart would read that set", with(stale, one.snapshots(20, 50)), leader)
	requireCauses(t, "stale-voter-set", "a restart would read that set", with(stale, one.restarts(30, 50, 1, 2, 3)), leader)

	elected := func(start int) []string { return with(stale, one.timesOut(20, 2, 6), one.leads(21, 3, start)) }
	requireCauses(t, "stale-voter-set", summary, with(stale, one.timesOut(20, 2, 3), one.leads(21, 3, 6)), leader)
	split := with(elected(6), one.commits(21, 7))
	requireCauses(t, "stale-voter-set", summary, split, leader)
	requireCauses(t, "split-brain stale-voter-set", "node 2 also leads epoch 3", split, with(leader, two.leads(22, 3, 6)))
	requireCauses(t, "split-brain stale-voter-set", "node 2 still leads epoch 2", split, with(leader, two.snapshots(50, 6)))
	requireCauses(t, "split-brain stale-voter-set", "different records from offset 6", split, with(leader, two.timesOut(25, 2, 9)))
	requireCauses(t, "lost-commit stale-voter-set", "lacks committed records from offset 6", elected(6), with(leader, two.timesOut(25, 2, 9)))
	requireCauses(t, "split-brain", "node 2 also leads", with(split, one.restarts(30, 0, 1, 2, 3)), with(leader, two.leads(22, 3, 6)))
}

func TestEmptyVoterSet(t *testing.T) {
	const n = raftLog(1)
	start := []string{n.leads(0, 1, 0), n.voters(0, 2, 1, 2, 3), n.voters(1, 3, 1, 2)}
	truncated := []string{n.follows(5, 2, 2), n.truncates(5, 3)}
	empty := []string{n.becomes(9, "FollowerState(fetchTimeoutMs=2000, epoch=3, leader=3, voters=[])")}
	requireCauses(t, "empty-voter-set", "node 1 lost its voter set", slices.Concat(start, []string{n.snapshots(2, 3)}, truncated))
	requireCauses(t, "empty-voter-set", "node 1 lost its voter set", slices.Concat(start, truncated, empty))
	requireCauses(t, "", "", slices.Concat(start, []string{n.snapshots(2, 2)}, truncated))
	requireCauses(t, "", "", slices.Concat(start, truncated, empty, []string{n.restarts(20, 3, 1, 2, 3)}))
	// A node that joins has no voters until it fetches them, and may truncate them again.
	requireCauses(t, "", "", slices.Concat([]string{n.follows(0, 1, 3), n.voters(0, 3, 2, 3)}, truncated, empty))
}

func TestVoterDeadlocks(t *testing.T) {
	const one, two, three raftLog = 1, 2, 3
	candidate := []string{two.follows(0, 1, 1), two.voters(0, 2, 1, 2), two.timesOut(3, 1, 3)}
	removed := []string{one.leads(0, 1, 0), one.voters(0, 2, 1, 2), one.voters(1, 3, 2), one.becomes(2, "Unattached(epoch=2)")}
	requireCauses(t, "leader-removal-deadlock", "node 1 has its own removal", append(removed, one.rejects(3, 20, 3)), candidate)
	requireCauses(t, "", "", append(removed, one.rejects(3, 5, 3)), candidate)
	requireCauses(t, "", "", []string{ // the other two of three can elect a leader
		one.leads(0, 1, 0), one.voters(0, 2, 1, 2, 3), one.voters(1, 3, 2, 3), one.becomes(2, "Unattached(epoch=2)"), one.rejects(3, 20, 3),
	})
	requireCauses(t, "", "", append(removed, one.rejects(3, 20, 3)), append(candidate, two.voters(21, 3, 2)))

	candidate = append(candidate, two.voters(3, 3, 1, 2, 3))
	added := []string{three.follows(0, 1, 1), three.voters(0, 2, 1, 2), three.rejects(3, 20, 4)}
	requireCauses(t, "added-voter-refuses", "node 3 refuses all pre-votes", added, candidate)
	requireCauses(t, "added-voter-refuses", "node 3 refuses all pre-votes", added)
	requireCauses(t, "", "", added, append(candidate, two.leads(21, 2, 4)))
}

func TestLateSnapshot(t *testing.T) {
	const n = raftLog(1)
	installs := func(second, end int) string {
		return n.says(second, "Fully truncated the log at (LogOffsetMetadata(offset=%d, metadata=Optional[(segmentBaseOffset=%[1]d,relativePositionInSegment=0)]), 2) "+
			"after downloading snapshot OffsetAndEpoch[offset=%[1]d, epoch=2] from leader OptionalInt[2]", end)
	}
	late := []string{n.follows(0, 2, 2), installs(1, 90), n.snapshots(2, 40), n.snapshots(3, 95)}
	requireCauses(t, "late-snapshot", "node 1 finished a snapshot after", late)
	requireCauses(t, "late-snapshot", "it has led since, in epoch 3", append(late, n.leads(4, 3, 95)))
	requireCauses(t, "", "", append(late, n.restarts(4, 95, 1, 2, 3)))
	requireCauses(t, "", "", append(late, installs(4, 200)))
	requireCauses(t, "", "", []string{n.follows(0, 2, 2), n.snapshots(1, 40), installs(2, 90), n.snapshots(3, 95)})
}

func TestRemovedLeaderStays(t *testing.T) {
	const n = raftLog(1)
	removed := []string{n.leads(0, 1, 0), n.voters(0, 2, 1, 2, 3), n.voters(1, 3, 2, 3)}
	requireCauses(t, "removed-leader-stays", "node 1 still leads", append(removed, n.snapshots(30, 4)))
	requireCauses(t, "", "", append(removed, n.snapshots(3, 4)))
	requireCauses(t, "", "", append(removed, n.follows(3, 2, 2), n.snapshots(30, 4)))
	requireCauses(t, "", "", append(removed, n.voters(2, 5, 1, 2, 3), n.snapshots(30, 6)))
}

func TestObserverAhead(t *testing.T) {
	const one, four raftLog = 1, 4
	leader := []string{one.leads(0, 1, 0), one.voters(0, 2, 1, 2, 3), one.snapshots(30, 4)}
	ahead := []string{four.follows(0, 1, 1), four.voters(0, 2, 1, 2, 3), four.becomes(5, "Unattached(epoch=2)"), four.snapshots(30, 3)}
	requireCauses(t, "observer-ahead", "node 4 cannot follow the leader", leader, ahead)
	requireCauses(t, "", "", append(leader, one.leads(31, 3, 4)), append(ahead, four.follows(31, 3, 1)))
}

func TestVoterChangesOverlap(t *testing.T) {
	const n = raftLog(1)
	first := []string{n.leads(0, 1, 0), n.voters(0, 2, 1, 2, 3), n.voters(1, 4, 1, 3)}
	requireCauses(t, "voter-changes-overlap", "undoes the one before", append(first, n.voters(1, 5, 1, 2)))
	requireCauses(t, "", "", append(first, n.voters(1, 5, 1, 2, 3)))
	requireCauses(t, "", "", append(first, n.voters(1, 5, 1, 2), n.voters(2, 6, 1, 2, 4)))
}

func TestStuckSnapshotTransfer(t *testing.T) {
	const n = raftLog(3)
	for want, text := range map[string]string{
		"snapshot-not-ahead":  n.says(1, "Leader 1 returned a snapshot OffsetAndEpoch[offset=6, epoch=1] in the FETCH response which is already stored"),
		"snapshot-error-lost": strings.Replace(n.says(1, "Unexpected error UNKNOWN_SERVER_ERROR in FETCH_SNAPSHOT response: InboundResponse()"), "INFO", "ERROR", 1),
	} {
		requireCauses(t, want, "node 3 ", []string{n.follows(0, 3, 1), text, text, text, text})
		requireCauses(t, "", "", []string{n.follows(0, 3, 1), text})
	}
}

// A broker has no voter set below the first one in the log.
func TestMissedFirstVoters(t *testing.T) {
	const leader, broker = raftLog(2), raftLog(4)
	leads := []string{leader.leads(5, 2, 0), leader.voters(5, 2, 1, 2, 3)}
	truncates := []string{broker.follows(1, 1, 1), broker.voters(1, 2, 1, 2, 3), broker.follows(6, 2, 2), broker.truncates(6, 0)}
	passes := broker.says(8, "High watermark set to Optional[LogOffsetMetadata(offset=3)] for the first time for epoch 2")
	requireCauses(t, "stale-voter-set", "node 4", leads, append(truncates, passes))
	requireCauses(t, "", "", leads, truncates)
	requireCauses(t, "", "", leads, append(truncates, broker.voters(7, 2, 1, 2, 3), passes))
}
