package differential

import "github.com/twmb/franz-go/pkg/kmsg"

// This file generates Raft requests from node 5, which is not a voter. None of them changes the receiver's epoch,
// vote or leader. The interop tests of mixed quorums cover the requests that do.

const (
	stranger      = 5
	metadataTopic = "__cluster_metadata"
)

func (g *generator) clusterID() *string { return mostly(g, new(ClusterID), nil, new("other")) }

func (g *generator) metadataTopic() string { return mostly(g, metadataTopic, "a") }

func (g *generator) metadataPartition() int32 { return mostly[int32](g, 0, 1) }

// leaderEpoch usually returns the current epoch, and otherwise an earlier or a later one.
func (g *generator) leaderEpoch() int32 {
	return oneOf(g, g.epochOfLog, g.epochOfLog, g.epochOfLog, 0, g.epochOfLog+1)
}

// strangerDirectory usually returns the directory id of node 5.
func (g *generator) strangerDirectory() [16]byte { return mostly(g, [16]byte{stranger}, [16]byte{}) }

// receiver usually returns the id of the controller under test, without a directory id.
func (g *generator) receiver() (int32, [16]byte) {
	return mostly[int32](g, 1, 3, -1), mostly(g, [16]byte{}, [16]byte{9})
}

func (g *generator) vote() {
	q := &kmsg.VoteRequest{Version: g.version(0, 2), ClusterID: g.clusterID()}
	p := kmsg.VoteRequestTopicPartition{
		CandidateEpoch: min(g.leaderEpoch(), g.epochOfLog), CandidateID: mostly[int32](g, stranger, -1), CandidateDirectoryID: g.strangerDirectory(),
		LastOffsetEpoch: mostly(g, 0, -1, g.epochOfLog, g.epochOfLog+1), LastOffset: mostly[int64](g, 0, -1, 1<<40), PreVote: g.rarely(2),
	}
	q.VoterID, p.VoterDirectoryID = g.receiver()
	q.Topics = some(g, func() kmsg.VoteRequestTopic {
		return kmsg.VoteRequestTopic{Topic: g.metadataTopic(), Partitions: some(g, func() kmsg.VoteRequestTopicPartition {
			p.Partition = g.metadataPartition()
			return p
		})}
	})
	g.direct(q)
}

// announcement returns a leader and an epoch that a controller knows already, or refuses.
func (g *generator) announcement() (leader, epoch int32) {
	switch {
	case g.rarely(2):
		return stranger, 0
	case g.profile.Follower && g.rarely(2):
		return 2, g.epochOfLog
	}
	return -1, g.epochOfLog
}

func (g *generator) beginEpoch() {
	q, p := &kmsg.BeginQuorumEpochRequest{Version: g.version(0, 1), ClusterID: g.clusterID()}, kmsg.BeginQuorumEpochRequestTopicPartition{}
	q.VoterID, p.VoterDirectoryID = g.receiver()
	p.LeaderID, p.LeaderEpoch = g.announcement()
	q.Topics = some(g, func() kmsg.BeginQuorumEpochRequestTopic {
		return kmsg.BeginQuorumEpochRequestTopic{Topic: g.metadataTopic(), Partitions: some(g, func() kmsg.BeginQuorumEpochRequestTopicPartition {
			p.Partition = g.metadataPartition()
			return p
		})}
	})
	g.diverges(oldVersions, q.Version == 0)
	g.direct(q)
}

func (g *generator) endEpoch() {
	p, version := kmsg.EndQuorumEpochRequestTopicPartition{}, g.version(0, 1)
	g.diverges(oldVersions, version == 0)
	p.LeaderID, p.LeaderEpoch = g.announcement()
	if p.LeaderID == 2 { // this request would start an election
		p.LeaderEpoch = 0
	}
	g.direct(&kmsg.EndQuorumEpochRequest{Version: version, ClusterID: g.clusterID(), Topics: some(g, func() kmsg.EndQuorumEpochRequestTopic {
		return kmsg.EndQuorumEpochRequestTopic{Topic: g.metadataTopic(), Partitions: some(g, func() kmsg.EndQuorumEpochRequestTopicPartition {
			p.Partition = g.metadataPartition()
			return p
		})}
	})})
}

func (g *generator) fetch() {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ClusterID, q.MaxWaitMillis = g.version(4, 18), g.clusterID(), mostly[int32](g, 0, -1, 1)
	g.diverges(oldVersions, q.Version < 13)
	q.ReplicaID, q.MaxBytes = mostly[int32](g, stranger, -1), mostly[int32](g, 1<<20, 1)
	if g.profile.Dynamic { // DescribeQuorum would list the fetcher in later episodes
		q.ReplicaID = -1
	}
	if q.Version >= 15 { // kmsg writes tagged fields in any version, and Kafka then closes the connection
		q.ReplicaState.ID = q.ReplicaID
	}
	q.Topics = some(g, func() kmsg.FetchRequestTopic {
		return kmsg.FetchRequestTopic{Topic: g.metadataTopic(), TopicID: mostly(g, [16]byte{15: 1}, [16]byte{}, [16]byte{7}), Partitions: some(g, func() kmsg.FetchRequestTopicPartition {
			p := kmsg.NewFetchRequestTopicPartition()
			p.Partition, p.CurrentLeaderEpoch = g.metadataPartition(), g.leaderEpoch()
			if q.Version >= 17 {
				p.ReplicaDirectoryID = g.strangerDirectory()
			}
			p.FetchOffset, p.LastFetchedEpoch = oneOf(g, g.next, g.next, 0, g.next+5, -1), mostly(g, g.epochOfLog, -1, g.epochOfLog+2)
			if p.FetchOffset == 0 {
				p.LastFetchedEpoch = 0
			}
			return p
		})}
	})
	g.direct(q)
}

func (g *generator) fetchSnapshot() {
	g.direct(&kmsg.FetchSnapshotRequest{Version: g.version(0, 1), ClusterID: g.clusterID(), ReplicaID: stranger, MaxBytes: 1 << 20, Topics: some(g, func() kmsg.FetchSnapshotRequestTopic {
		return kmsg.FetchSnapshotRequestTopic{Topic: g.metadataTopic(), Partitions: some(g, func() kmsg.FetchSnapshotRequestTopicPartition {
			return kmsg.FetchSnapshotRequestTopicPartition{
				Partition: g.metadataPartition(), CurrentLeaderEpoch: g.leaderEpoch(), Position: mostly[int64](g, 0, -1, 1<<40),
				SnapshotID: kmsg.FetchSnapshotRequestTopicPartitionSnapshotID{EndOffset: oneOf[int64](g, 0, 1000, -1), Epoch: oneOf[int32](g, 0, 7)},
			}
		})}
	})})
}

func (g *generator) updateVoter() {
	cluster := g.clusterID()
	g.diverges(hidesLeader, cluster != nil && *cluster != ClusterID)
	g.direct(&kmsg.UpdateRaftVoterRequest{
		ClusterID: cluster, CurrentLeaderEpoch: g.leaderEpoch(), VoterID: mostly[int32](g, stranger, -1), VoterDirectoryID: g.strangerDirectory(),
		Listeners: some(g, func() kmsg.UpdateRaftVoterRequestListener {
			return kmsg.UpdateRaftVoterRequestListener{Name: mostly(g, "CONTROLLER", "controller", "OTHER"), Host: "localhost", Port: 1}
		}),
		KRaftVersionFeature: kmsg.UpdateRaftVoterRequestKRaftVersionFeature{MinSupportedVersion: mostly[int16](g, 0, -1, 1, 2), MaxSupportedVersion: mostly[int16](g, 1, -1, 0)},
	})
}
