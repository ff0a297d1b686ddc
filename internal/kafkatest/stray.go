package kafkatest

// This file sends requests from outside the cluster, which must change nothing.

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// strayRequests holds one request of each kind from a node outside the cluster. Each is valid, and most would change
// the receiver's state.
type strayRequests struct {
	vote     *kmsg.VoteRequest
	begin    *kmsg.BeginQuorumEpochRequest
	end      *kmsg.EndQuorumEpochRequest
	fetch    *kmsg.FetchRequest
	snapshot *kmsg.FetchSnapshotRequest
	add      *kmsg.AddRaftVoterRequest
	remove   *kmsg.RemoveRaftVoterRequest
	update   *kmsg.UpdateRaftVoterRequest
	describe *kmsg.DescribeQuorumRequest
}

func newStrayRequests(n *node) *strayRequests {
	const topic, stranger = "__cluster_metadata", 9
	id, epoch, directory := new(peer.ClusterID), n.state.Epoch, peer.Key{Node: stranger, Disk: 1}.Directory()
	fetch := kmsg.NewPtrFetchRequest()
	fetch.ClusterID, fetch.MaxBytes = id, 1
	fetch.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}}
	fetch.Topics[0].Partitions[0].CurrentLeaderEpoch, fetch.Topics[0].Partitions[0].LastFetchedEpoch = epoch, 0
	snapshot := kmsg.FetchSnapshotRequestTopicPartition{CurrentLeaderEpoch: epoch}
	snapshot.SnapshotID.EndOffset, snapshot.SnapshotID.Epoch = n.state.Snapshot.End, n.state.Snapshot.Epoch
	return &strayRequests{
		vote: &kmsg.VoteRequest{ClusterID: id, VoterID: n.Node, Topics: []kmsg.VoteRequestTopic{
			{Topic: topic, Partitions: []kmsg.VoteRequestTopicPartition{{CandidateID: stranger, CandidateEpoch: epoch + 1, LastOffsetEpoch: epoch}}}}},
		begin: &kmsg.BeginQuorumEpochRequest{ClusterID: id, VoterID: n.Node, Topics: []kmsg.BeginQuorumEpochRequestTopic{
			{Topic: topic, Partitions: []kmsg.BeginQuorumEpochRequestTopicPartition{{LeaderID: stranger, LeaderEpoch: epoch + 1}}}}},
		end: &kmsg.EndQuorumEpochRequest{ClusterID: id, Topics: []kmsg.EndQuorumEpochRequestTopic{
			{Topic: topic, Partitions: []kmsg.EndQuorumEpochRequestTopicPartition{{LeaderID: stranger, LeaderEpoch: epoch + 1}}}}},
		fetch: fetch,
		snapshot: &kmsg.FetchSnapshotRequest{ClusterID: id, ReplicaID: -1, MaxBytes: 1, Topics: []kmsg.FetchSnapshotRequestTopic{
			{Topic: topic, Partitions: []kmsg.FetchSnapshotRequestTopicPartition{snapshot}}}},
		add: &kmsg.AddRaftVoterRequest{ClusterID: id, VoterID: stranger, VoterDirectoryID: directory, AckWhenCommitted: true,
			Listeners: []kmsg.AddRaftVoterRequestListener{{Name: peer.Listener, Host: peer.Host, Port: 1}}},
		remove: &kmsg.RemoveRaftVoterRequest{ClusterID: id, VoterID: n.Node, VoterDirectoryID: n.Directory()},
		update: &kmsg.UpdateRaftVoterRequest{ClusterID: id, CurrentLeaderEpoch: epoch, VoterID: stranger, VoterDirectoryID: directory,
			Listeners: []kmsg.UpdateRaftVoterRequestListener{{Name: peer.Listener, Host: peer.Host, Port: 1}}},
		describe: &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: topic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}},
	}
}

func (r *strayRequests) ballot() *kmsg.VoteRequestTopicPartition {
	return &r.vote.Topics[0].Partitions[0]
}
func (r *strayRequests) position() *kmsg.FetchRequestTopicPartition {
	return &r.fetch.Topics[0].Partitions[0]
}
func (r *strayRequests) chunk() *kmsg.FetchSnapshotRequestTopicPartition {
	return &r.snapshot.Topics[0].Partitions[0]
}

var otherCluster = new("another")

// mistakes each spoil one request, as a misconfigured node or tool would, and return it.
var mistakes = []func(r *strayRequests) kmsg.Request{
	func(r *strayRequests) kmsg.Request { r.vote.ClusterID = otherCluster; return r.vote },
	func(r *strayRequests) kmsg.Request { r.ballot().Partition = 1; return r.vote },
	func(r *strayRequests) kmsg.Request { r.ballot().CandidateID = -1; return r.vote },
	func(r *strayRequests) kmsg.Request { r.ballot().LastOffset = -1; return r.vote },
	func(r *strayRequests) kmsg.Request { r.ballot().LastOffsetEpoch = -1; return r.vote },
	func(r *strayRequests) kmsg.Request { r.ballot().LastOffsetEpoch++; return r.vote },
	func(r *strayRequests) kmsg.Request {
		r.ballot().LastOffsetEpoch += 2
		r.ballot().PreVote = true
		return r.vote
	},
	func(r *strayRequests) kmsg.Request {
		r.vote.VoterID, r.ballot().CandidateEpoch, r.ballot().LastOffsetEpoch = 0, r.ballot().LastOffsetEpoch, 0
		return r.vote
	},
	func(r *strayRequests) kmsg.Request { r.begin.ClusterID = otherCluster; return r.begin },
	func(r *strayRequests) kmsg.Request { r.begin.Topics[0].Topic = "other"; return r.begin },
	func(r *strayRequests) kmsg.Request { r.end.ClusterID = otherCluster; return r.end },
	func(r *strayRequests) kmsg.Request { r.end.Topics[0].Topic = "other"; return r.end },
	func(r *strayRequests) kmsg.Request { r.fetch.ClusterID = otherCluster; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.position().Partition = 1; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.fetch.MaxWaitMillis = -1; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.position().FetchOffset = -1; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.position().LastFetchedEpoch = -1; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.position().LastFetchedEpoch = 1 << 30; return r.fetch },
	func(r *strayRequests) kmsg.Request { r.snapshot.ClusterID = otherCluster; return r.snapshot },
	func(r *strayRequests) kmsg.Request { r.chunk().Partition = 1; return r.snapshot },
	func(r *strayRequests) kmsg.Request { r.chunk().Position = -1; return r.snapshot },
	func(r *strayRequests) kmsg.Request { r.chunk().Position = 1 << 20; return r.snapshot },
	func(r *strayRequests) kmsg.Request { r.chunk().SnapshotID.EndOffset++; return r.snapshot },
	func(r *strayRequests) kmsg.Request {
		r.snapshot.Topics = []kmsg.FetchSnapshotRequestTopic{{Partitions: make([]kmsg.FetchSnapshotRequestTopicPartition, 2)}, {}}
		return r.snapshot
	},
	func(r *strayRequests) kmsg.Request { r.add.ClusterID = otherCluster; return r.add },
	func(r *strayRequests) kmsg.Request { r.add.VoterID = -1; return r.add },
	func(r *strayRequests) kmsg.Request { r.add.VoterDirectoryID = [16]byte{}; return r.add },
	func(r *strayRequests) kmsg.Request { r.add.Listeners[0].Name = "OTHER"; return r.add },
	func(r *strayRequests) kmsg.Request { r.remove.ClusterID = otherCluster; return r.remove },
	func(r *strayRequests) kmsg.Request { r.remove.VoterID = -1; return r.remove },
	func(r *strayRequests) kmsg.Request { r.remove.VoterDirectoryID = [16]byte{}; return r.remove },
	func(r *strayRequests) kmsg.Request { r.update.ClusterID = otherCluster; return r.update },
	func(r *strayRequests) kmsg.Request { r.update.VoterID = -1; return r.update },
	func(r *strayRequests) kmsg.Request { r.update.VoterDirectoryID = [16]byte{}; return r.update },
	func(r *strayRequests) kmsg.Request { r.update.Listeners[0].Name = "OTHER"; return r.update },
	func(r *strayRequests) kmsg.Request {
		r.update.KRaftVersionFeature.MinSupportedVersion = -1
		return r.update
	},
	func(r *strayRequests) kmsg.Request {
		r.update.KRaftVersionFeature.MaxSupportedVersion = -1
		return r.update
	},
	func(r *strayRequests) kmsg.Request {
		r.update.KRaftVersionFeature.MinSupportedVersion = 1
		return r.update
	},
	func(r *strayRequests) kmsg.Request { r.describe.Topics[0].Topic = "other"; return r.describe },
}

// stray sends a Kafka node every mistaken request, and two that only read. The judge checks that they change nothing.
// Our replica is skipped, because it has some of these checks in impl/node.
func (c *cluster) stray(n *node) {
	if !n.isKafka() {
		return
	}
	send := func(request kmsg.Request) []byte {
		request.SetVersion(min(n.build.MaxVersion(request.Key()), request.MaxVersion()))
		c.deliveries, c.lastReply = c.deliveries+1, nil
		c.command(n, peer.Call{Op: peer.Request, ID: c.deliveries, API: request.Key(), Version: request.GetVersion(), Body: request.AppendTo(nil), Stray: true})
		return c.lastReply
	}
	valid := newStrayRequests(n)
	valid.fetch.ClusterID = nil
	send(valid.describe)
	send(valid.fetch)
	for i, spoil := range mistakes {
		request := spoil(newStrayRequests(n))
		body, response := send(request), request.ResponseKind()
		if body != nil && (response.ReadFrom(body) != nil || wire.FirstError(response) == 0) {
			name := kmsg.NameForKey(request.Key())
			c.found(Finding{Kind: "invalid " + name + " is accepted", Node: n.Node, Text: fmt.Sprintf("node %v returns no error for mistake %d of stray.go: %+v", n.Key, i, request)})
		}
	}
}
