package controllers

// This file checks that a voter refuses the requests of another cluster.

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// ForeignRequests returns one of each request that a controller of another cluster could send to a voter. That cluster has the
// same node ids, and a later epoch.
func ForeignRequests(from, to int32) []kmsg.Request {
	const topic, epoch = "__cluster_metadata", 1000
	cluster := new(otherClusterID(0))
	fetch := kmsg.NewPtrFetchRequest()
	fetch.ClusterID, fetch.ReplicaState.ID = cluster, from
	fetch.Topics = []kmsg.FetchRequestTopic{{
		TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: epoch, PartitionMaxBytes: 1}},
	}}
	return []kmsg.Request{
		fetch,
		&kmsg.VoteRequest{ClusterID: cluster, VoterID: to, Topics: []kmsg.VoteRequestTopic{{
			Topic: topic, Partitions: []kmsg.VoteRequestTopicPartition{{CandidateEpoch: epoch, CandidateID: from}},
		}}},
		&kmsg.BeginQuorumEpochRequest{ClusterID: cluster, VoterID: to, Topics: []kmsg.BeginQuorumEpochRequestTopic{{
			Topic: topic, Partitions: []kmsg.BeginQuorumEpochRequestTopicPartition{{LeaderID: from, LeaderEpoch: epoch}},
		}}},
		&kmsg.EndQuorumEpochRequest{ClusterID: cluster, Topics: []kmsg.EndQuorumEpochRequestTopic{{
			Topic: topic, Partitions: []kmsg.EndQuorumEpochRequestTopicPartition{{LeaderID: from, LeaderEpoch: epoch}},
		}}},
		&kmsg.FetchSnapshotRequest{ClusterID: cluster, ReplicaID: from, MaxBytes: 1, Topics: []kmsg.FetchSnapshotRequestTopic{{
			Topic: topic, Partitions: []kmsg.FetchSnapshotRequestTopicPartition{{CurrentLeaderEpoch: epoch}},
		}}},
		&kmsg.AddRaftVoterRequest{ClusterID: cluster, VoterID: from, VoterDirectoryID: [16]byte{1}},
		&kmsg.RemoveRaftVoterRequest{ClusterID: cluster, VoterID: from, VoterDirectoryID: [16]byte{1}},
		&kmsg.UpdateRaftVoterRequest{ClusterID: cluster, CurrentLeaderEpoch: epoch, VoterID: from, VoterDirectoryID: [16]byte{1}},
	}
}

// sendForeign sends those requests to a voter that knows its cluster. It must refuse each.
func (k *Program) sendForeign(r simcluster.Random, n *simcluster.Node) {
	k.c.Await(n)
	process, from := n.Process, simcluster.Pick(r, k.c.VoterNodes()...)
	for _, q := range ForeignRequests(int32(from.ID), int32(n.ID)) {
		response, err := k.Send(n.Addr(), q)
		switch {
		case response == nil || n.Process != process: // a node that is starting may refuse for another reason
			return
		case !errors.Is(err, kerr.InconsistentClusterID):
			k.c.Failf("rejected", "node %d has answered %s of another cluster with: %v", n.ID, kmsg.NameForKey(q.Key()), err)
		default:
			k.c.Counts["checked: request of another cluster"]++
		}
	}
}
