package brokers

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/kafka/records"
)

type reassignTarget = kmsg.AlterPartitionAssignmentsRequestTopicPartition

func (r *fixture) reassigns(topic string, to reassignTarget) ([][]byte, int16) {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Version, q.Topics = 1, []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic, Partitions: []reassignTarget{to}}}
	q.AllowReplicationFactorChange = false
	all, resp := AlterPartitionReassignments(r.m, q, r.at())
	return all, resp.Topics[0].Partitions[0].ErrorCode
}

// goes reassigns orders-0 to the given replicas. With no ids, it cancels the reassignment.
func (r *fixture) goes(ids ...int32) int16 {
	all, code := r.reassigns("orders", reassignTarget{Replicas: ids})
	r.write(all)
	return code
}

func TestReassign(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2})
	assert.Equal(t, kerr.NoReassignmentInProgress.Code, r.goes())
	assert.Equal(t, kerr.InvalidReplicationFactor.Code, r.goes(1))
	assert.Equal(t, kerr.InvalidReplicaAssignment.Code, r.goes(1, 9))
	_, code := r.reassigns("orders", reassignTarget{Partition: 5, Replicas: []int32{1, 2}})
	assert.Equal(t, kerr.UnknownTopicOrPartition.Code, code)

	assert.Zero(t, r.goes(3, 2))
	p := r.partition(0)
	assert.Equal(t, [][]int32{{3, 2, 1}, {3}, {1}}, [][]int32{p.Replicas, p.AddingReplicas, p.RemovingReplicas})
	assert.Equal(t, []records.UUID{{3, 100}, {2, 100}, {1, 100}}, p.Directories)
	q := kmsg.NewPtrListPartitionReassignmentsRequest()
	_, list := ListPartitionReassignments(r.m, q, r.at())
	require.Len(t, list.Topics, 1)
	assert.Equal(t, []int32{3}, list.Topics[0].Partitions[0].AddingReplicas)

	assert.Equal(t, kerr.NewLeaderElected.Code, r.asks(1, []int32{1, 2, 3}).ErrorCode, "1 goes as soon as 3 has everything")
	p = r.partition(0)
	assert.Equal(t, []int32{3, 2}, p.Replicas)
	assert.Equal(t, []records.UUID{{3, 100}, {2, 100}}, p.Directories)
	r.is(0, 3, []int32{2, 3}, nil)
	_, list = ListPartitionReassignments(r.m, q, r.at())
	assert.Empty(t, list.Topics)
}

// Reassigning to the old replicas and cancelling both restore the old replicas.
func TestReassignBack(t *testing.T) {
	for _, back := range [][]int32{nil, {1, 2}} {
		r := newFixture(t)
		r.start(1, 2, 3)
		r.topic([]int32{1, 2})
		assert.Zero(t, r.goes(1, 3))
		assert.Zero(t, r.goes(back...))
		p := r.partition(0)
		assert.Equal(t, []int32{1, 2}, p.Replicas)
		assert.Empty(t, p.AddingReplicas)
		assert.Empty(t, p.RemovingReplicas)
		r.is(0, 1, []int32{1, 2}, nil)
	}
}

// Cancelling while only a new replica is in sync, and no old one can lead, leaves an ISR of replicas.
func TestCancelWithoutLeader(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3, 4)
	r.topic([]int32{1, 2})
	r.commit(&records.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "unclean.leader.election.enable", Value: new("true")})
	assert.Zero(t, r.goes(3, 4))
	r.advanceTime(3)
	r.is(0, 3, []int32{3}, nil)
	assert.Zero(t, r.goes())
	r.is(0, nobody, []int32{1}, nil)
}

// A request that ends one partition's reassignment, and then names another twice, changes that one only once.
func TestPartitionTwiceAfterReassignment(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.topic([]int32{1, 2}, []int32{1, 2})
	assert.Zero(t, r.goes(1, 3))
	ends := isrRequest{PartitionEpoch: r.partition(0).PartitionEpoch, NewISR: []int32{1, 2, 3}}
	shrinks := isrRequest{Partition: 1, NewISR: []int32{1}}
	all, resp := AlterPartition(r.m, &kmsg.AlterPartitionRequest{
		Version: 2, BrokerID: 1, BrokerEpoch: r.m.Brokers[1].BrokerEpoch,
		Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: orders, Partitions: []isrRequest{ends, shrinks, shrinks}}},
	}, r.at())
	assert.Len(t, all, 2)
	assert.Equal(t, kerr.InvalidUpdateVersion.Code, resp.Topics[0].Partitions[2].ErrorCode)
}

func TestPartitionsAddedDuringReassignment(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3, 4)
	r.topic([]int32{1, 2})
	require.Zero(t, r.goes(3, 4))
	q := &kmsg.CreatePartitionsRequest{Version: 3, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}}
	all, _ := CreatePartitions(r.m, q, r.at())
	r.write(all)
	id := r.m.Topic("orders").TopicID
	require.Len(t, r.m.Partition(id, 0).Replicas, 4)
	assert.Len(t, r.m.Partition(id, 1).Replicas, 2)
}
