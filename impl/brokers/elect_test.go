package brokers

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

type isrRequest = kmsg.AlterPartitionRequestTopicPartition

// asks sends an AlterPartition request from a leader for the given ISR, using the partition's current epochs.
func (r *fixture) asks(from int32, isr []int32, change ...func(*isrRequest)) kmsg.AlterPartitionResponseTopicPartition {
	p := r.partition(0)
	a := isrRequest{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
	for _, id := range isr {
		epoch := int64(0)
		if b := r.m.Brokers[id]; b != nil {
			epoch = b.BrokerEpoch
		}
		a.NewEpochISR = append(a.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: epoch})
	}
	for _, c := range change {
		c(&a)
	}
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 3, from, r.m.Brokers[from].BrokerEpoch
	q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: orders, Partitions: []isrRequest{a}}}
	all, resp := AlterPartition(r.m, q, r.at())
	require.Zero(r, resp.ErrorCode)
	r.write(all)
	return resp.Topics[0].Partitions[0]
}

func TestAlterPartition(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3, 4)
	r.topic([]int32{1, 2, 3})
	out := r.asks(1, []int32{1, 2})
	assert.Zero(t, out.ErrorCode)
	assert.Equal(t, []int32{1, 2}, out.ISR)
	assert.EqualValues(t, 1, out.PartitionEpoch)
	assert.Zero(t, out.LeaderEpoch, "producers need not wait for a smaller ISR")
	for _, x := range []struct {
		name   string
		from   int32
		isr    []int32
		change func(*isrRequest)
		want   *kerr.Error
	}{
		{"no such partition", 1, []int32{1}, func(a *isrRequest) { a.Partition = 7 }, kerr.UnknownTopicOrPartition},
		{"a later leader epoch", 1, []int32{1}, func(a *isrRequest) { a.LeaderEpoch++ }, kerr.NotController},
		{"a later partition epoch", 1, []int32{1}, func(a *isrRequest) { a.PartitionEpoch++ }, kerr.NotController},
		{"an earlier leader epoch", 1, []int32{1}, func(a *isrRequest) { a.LeaderEpoch-- }, kerr.FencedLeaderEpoch},
		{"not the leader", 2, []int32{2}, nil, kerr.InvalidRequest},
		{"an earlier partition epoch", 1, []int32{1}, func(a *isrRequest) { a.PartitionEpoch-- }, kerr.InvalidUpdateVersion},
		{"no replica", 1, []int32{1, 4}, nil, kerr.InvalidRequest},
		{"twice", 1, []int32{1, 2, 2}, nil, kerr.InvalidRequest},
		{"without the leader", 1, []int32{2}, nil, kerr.InvalidRequest},
		{"recovering again", 1, []int32{1}, func(a *isrRequest) { a.LeaderRecoveryState = recovering }, kerr.InvalidRequest},
		{"an earlier life", 1, []int32{1, 3}, func(a *isrRequest) { a.NewEpochISR[1].BrokerEpoch-- }, kerr.IneligibleReplica},
	} {
		if x.change == nil {
			x.change = func(*isrRequest) {}
		}
		before := r.next
		assert.Equal(t, x.want.Code, r.asks(x.from, x.isr, x.change).ErrorCode, x.name)
		assert.Equal(t, before, r.next, x.name)
	}
	r.write(Fence(r.m, 3, r.at()))
	assert.Equal(t, kerr.IneligibleReplica.Code, r.asks(1, []int32{1, 2, 3}).ErrorCode, "KAFKA-13916")
	r.heartbeat(3)
	assert.Zero(t, r.asks(1, []int32{1, 2, 3}).ErrorCode)

	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID, q.Topics = 2, 1, []kmsg.AlterPartitionRequestTopic{{TopicID: orders}}
	_, resp := AlterPartition(r.m, q, r.at())
	assert.Equal(t, kerr.StaleBrokerEpoch.Code, resp.ErrorCode)
	q.BrokerEpoch = r.m.Brokers[1].BrokerEpoch
	p := r.partition(0)
	same := isrRequest{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, NewISR: []int32{1}}
	q.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: orders, Partitions: []isrRequest{same, same}}, {Partitions: []isrRequest{same}}}
	all, resp := AlterPartition(r.m, q, r.at())
	r.write(all)
	assert.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
	assert.Equal(t, kerr.InvalidUpdateVersion.Code, resp.Topics[0].Partitions[1].ErrorCode, "the second sees the first")
	assert.Equal(t, kerr.UnknownTopicID.Code, resp.Topics[1].Partitions[0].ErrorCode)
}

func (r *fixture) elect(how int8, topics ...kmsg.ElectLeadersRequestTopic) *kmsg.ElectLeadersResponse {
	q := kmsg.NewPtrElectLeadersRequest()
	q.Version, q.ElectionType, q.Topics = 2, how, topics
	all, resp := ElectLeaders(r.m, q, r.at())
	r.write(all)
	return resp
}

func TestElectLeaders(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2}, []int32{2, 1}, []int32{3})
	r.advanceTime(2) // the sessions of brokers 1 and 3 expire
	r.is(0, 2, []int32{2}, nil)
	r.heartbeat(1)
	all := kmsg.ElectLeadersRequestTopic{Topic: "orders", Partitions: []int32{0, 1, 7}}
	resp := r.elect(0, all, kmsg.ElectLeadersRequestTopic{Topic: "none", Partitions: []int32{0}})
	codes := []int16{kerr.PreferredLeaderNotAvailable.Code, kerr.ElectionNotNeeded.Code, kerr.UnknownTopicOrPartition.Code}
	for i, want := range codes {
		assert.Equal(t, want, resp.Topics[0].Partitions[i].ErrorCode, i)
	}
	assert.Equal(t, kerr.UnknownTopicOrPartition.Code, resp.Topics[1].Partitions[0].ErrorCode)
	assert.Zero(t, r.asks(2, []int32{2, 1}).ErrorCode)
	resp = r.elect(0)
	require.Len(t, resp.Topics, 1)
	require.Len(t, resp.Topics[0].Partitions, 2, "only where an election is needed")
	assert.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
	assert.Equal(t, kerr.PreferredLeaderNotAvailable.Code, resp.Topics[0].Partitions[1].ErrorCode)
	r.is(0, 1, []int32{2, 1}, nil)
	assert.Equal(t, kerr.InvalidRequest.Code, r.elect(2).ErrorCode)
}

// An unclean election happens on request or by configuration. The new leader must then report its recovery.
func TestUncleanElection(t *testing.T) {
	for _, configured := range []bool{false, true} {
		r := newFixture(t)
		r.start(1, 2)
		r.topic([]int32{1, 2})
		r.advanceTime(1)
		r.advanceTime()
		r.is(0, nobody, []int32{1}, nil)
		r.heartbeat(2)
		r.is(0, nobody, []int32{1}, nil)
		if configured {
			yes := "true"
			r.commit(&records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "unclean.leader.election.enable", Value: &yes})
			all, more := Balance(r.m, r.at())
			assert.False(t, more)
			r.write(all)
		} else {
			resp := r.elect(1, kmsg.ElectLeadersRequestTopic{Topic: "orders", Partitions: []int32{0}})
			assert.Zero(t, resp.Topics[0].Partitions[0].ErrorCode)
		}
		r.is(0, 2, []int32{2}, nil)
		assert.Equal(t, recovering, r.partition(0).LeaderRecoveryState)
		still := func(a *isrRequest) { a.LeaderRecoveryState = recovering }
		r.heartbeat(1)
		assert.Equal(t, kerr.InvalidRequest.Code, r.asks(2, []int32{1, 2}, still).ErrorCode)
		assert.Zero(t, r.asks(2, []int32{2}).ErrorCode)
		assert.Equal(t, recovered, r.partition(0).LeaderRecoveryState)
		assert.Zero(t, r.asks(2, []int32{1, 2}).ErrorCode)
	}
}

func TestBalance(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1, 2)
	r.topic([]int32{1, 2})
	r.advanceTime(2)
	r.heartbeat(1)
	r.asks(2, []int32{1, 2})
	r.env.Defaults.KeepLeaders = true
	all, _ := Balance(r.m, r.at())
	assert.Empty(t, all)
	r.env.Defaults.KeepLeaders = false
	all, _ = Balance(r.m, r.at())
	r.write(all)
	r.is(0, 1, []int32{1, 2}, nil)
}

func TestAssignReplicasToDirs(t *testing.T) {
	r := newFixture(t)
	q := request(1, 1)
	q.LogDirs = [][16]byte{{1, 100}, {1, 101}}
	r.register(q)
	r.heartbeat(1)
	r.start(2, 3)
	r.topic([]int32{1, 2})
	assign := func(partition int32, dir records.UUID, from int32) int16 {
		q := kmsg.NewPtrAssignReplicasToDirsRequest()
		q.BrokerID, q.BrokerEpoch = from, r.m.Brokers[from].BrokerEpoch
		q.Directories = []kmsg.AssignReplicasToDirsRequestDirectory{{ID: dir, Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{
			{TopicID: orders, Partitions: []kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{{Partition: partition}}},
		}}}
		all, resp := AssignReplicasToDirs(r.m, q, r.at())
		r.write(all)
		require.Zero(t, resp.ErrorCode)
		return resp.Directories[0].Topics[0].Partitions[0].ErrorCode
	}
	assert.Zero(t, assign(0, records.UUID{1, 101}, 1))
	assert.Equal(t, []records.UUID{{1, 101}, {2, 100}}, r.partition(0).Directories)
	r.is(0, 1, []int32{1, 2}, nil)
	assert.Equal(t, kerr.UnknownTopicOrPartition.Code, assign(1, records.UUID{1, 101}, 1))
	assert.Equal(t, kerr.NotLeaderForPartition.Code, assign(0, records.UUID{3, 100}, 3))
	// A second process with broker 1's id names its own directory.
	assert.Equal(t, kerr.LogDirNotFound.Code, assign(0, records.UUID{9, 100}, 1))
	r.is(0, 1, []int32{1, 2}, nil)
	// An assignment may arrive after its directory has failed.
	r.heartbeat(1, func(q *kmsg.BrokerHeartbeatRequest) { q.OfflineLogDirs = [][16]byte{{1, 100}} })
	assert.Zero(t, assign(0, records.UUID{1, 100}, 1))
	r.is(0, 2, []int32{2}, nil)
	assert.Zero(t, assign(0, lostDir, 2))
	r.is(0, nobody, []int32{2}, nil)
}

// BenchmarkFence measures fencing a broker that is in 100,000 ISRs.
func BenchmarkFence(b *testing.B) {
	r := newFixture(&testing.T{})
	r.start(1, 2, 3)
	for i := range 10 {
		r.create(topicOf(string(rune('a'+i)), 9_900, 3))
	}
	for b.Loop() {
		require.NotEmpty(b, Fence(r.m, 1, r.at()))
	}
}
