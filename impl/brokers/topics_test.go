package brokers

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/kafka/records"
)

type newTopic = kmsg.CreateTopicsRequestTopic

func topicOf(name string, partitions int32, replicas int16) newTopic {
	return newTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: replicas}
}

func assigned(name string, replicas ...[]int32) newTopic {
	t := topicOf(name, -1, -1)
	for i, ids := range replicas {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: ids})
	}
	return t
}

func configured(t newTopic, name string, value *string) newTopic {
	t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: value})
	return t
}

func (r *fixture) create(topics ...newTopic) []kmsg.CreateTopicsResponseTopic {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.Topics = 7, topics
	all, resp := CreateTopics(r.m, q, r.at())
	r.write(all)
	return resp.Topics
}

func TestCreateTopics(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.register(request(4, 1)) // fenced
	two := "2"
	resp := r.create(configured(topicOf("a.b", 5, 4), "min.insync.replicas", &two), topicOf("c", -1, -1))
	for _, x := range resp {
		require.Zero(t, x.ErrorCode, x.ErrorMessage)
		assert.NotNil(t, x.Configs)
	}
	assert.EqualValues(t, 5, resp[0].NumPartitions)
	assert.EqualValues(t, 3, resp[1].ReplicationFactor)
	n := 0
	for p := range r.m.PartitionsOf(resp[0].TopicID) {
		n++
		assert.Len(t, p.Isr, 3)
		assert.NotContains(t, p.Isr, int32(4))
		assert.Len(t, p.Directories, 4)
	}
	assert.Equal(t, 5, n)
	v, _ := r.m.Config(2, "a.b", "min.insync.replicas")
	assert.Equal(t, "2", v)

	bad := "0"
	for _, x := range []struct {
		topic newTopic
		want  *kerr.Error
		says  string
	}{
		{topicOf("c", 1, 1), kerr.TopicAlreadyExists, "Topic 'c' already exists"},
		{topicOf("a_b", 1, 1), kerr.InvalidTopicException, "collides with topic a.b"},
		{topicOf("", 1, 1), kerr.InvalidTopicException, "not a valid topic name"},
		{topicOf("..", 1, 1), kerr.InvalidTopicException, "not a valid topic name"},
		{topicOf(strings.Repeat("x", 250), 1, 1), kerr.InvalidTopicException, "249"},
		{topicOf("__cluster_metadata", 1, 1), kerr.InvalidRequest, "quorum's log"},
		{topicOf("x", 0, 1), kerr.InvalidPartitions, "0 partitions"},
		{topicOf("x", 1, 0), kerr.InvalidReplicationFactor, "replication factor 0"},
		{topicOf("x", 1, 5), kerr.InvalidReplicationFactor, "exceeds the 4 broker(s)"},
		{topicOf("x", 10_000, 1), kerr.PolicyViolation, "more than 10000"},
		{configured(topicOf("x", 1, 1), "retention.ms", nil), kerr.InvalidConfig, "Null value"},
		{configured(topicOf("x", 1, 1), "min.insync.replicas", &bad), kerr.InvalidConfig, `Invalid value "0"`},
		{configured(topicOf("x", 1, 1), "retention", &two), kerr.InvalidConfig, "Unknown topic config name: retention"},
		{assigned("x", []int32{1, 2}, []int32{1}), kerr.InvalidReplicaAssignment, "want 2"},
		{assigned("x", []int32{1, 9}), kerr.InvalidReplicaAssignment, "broker 9, which is not registered"},
		{assigned("x", []int32{1, 1}), kerr.InvalidReplicaAssignment, "twice"},
		{assigned("x", []int32{4}), kerr.InvalidReplicaAssignment, "all fenced"},
		{assigned("x", []int32{}), kerr.InvalidReplicaAssignment, "want 1"},
		{newTopic{Topic: "x", NumPartitions: 1, ReplicationFactor: -1, ReplicaAssignment: assigned("", []int32{1}).ReplicaAssignment}, kerr.InvalidRequest, "must be -1"},
	} {
		before := r.next
		out := r.create(x.topic)[0]
		assert.Equal(t, x.want.Code, out.ErrorCode, x.says)
		assert.Contains(t, *out.ErrorMessage, x.says)
		assert.Equal(t, before, r.next, "%s: records were written", x.says)
	}

	resp = r.create(topicOf("twice", 1, 1), topicOf("d", 1, 1), topicOf("twice", 1, 1), topicOf("e.f", 1, 1), topicOf("e_f", 1, 1))
	require.Len(t, resp, 4)
	assert.Equal(t, kerr.InvalidRequest.Code, resp[0].ErrorCode)
	assert.Zero(t, resp[1].ErrorCode)
	assert.Zero(t, resp[2].ErrorCode)
	assert.Equal(t, kerr.InvalidTopicException.Code, resp[3].ErrorCode)

	r.create(assigned("g", []int32{3, 4}, []int32{2, 1}))
	g := r.m.Topic("g").TopicID
	assert.Equal(t, []int32{3}, r.m.Partition(g, 0).Isr)
	assert.EqualValues(t, 2, r.m.Partition(g, 1).Leader)
}

func TestDeleteTopics(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	r.create(topicOf("a", 1, 1), topicOf("b", 1, 1), topicOf("c", 1, 1))
	a, b, c, none := "a", "b", "c", "none"
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.Version = 6
	id := r.m.Topic(b).TopicID
	q.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &a}, {TopicID: id}, {Topic: &none}, {TopicID: [16]byte{1}}, {}, {Topic: &a, TopicID: id}, {Topic: &c}, {Topic: &c}}
	all, resp := DeleteTopics(r.m, q, r.at())
	r.write(all)
	for i, want := range []int16{0, 0, kerr.UnknownTopicOrPartition.Code, kerr.UnknownTopicID.Code, kerr.InvalidRequest.Code, kerr.InvalidRequest.Code, kerr.InvalidRequest.Code} {
		assert.Equal(t, want, resp.Topics[i].ErrorCode, i)
	}
	assert.Equal(t, b, *resp.Topics[1].Topic)
	assert.Nil(t, r.m.Topic(a))
	assert.Nil(t, r.m.Topic(b))
	assert.NotNil(t, r.m.Topic(c))

	q = kmsg.NewPtrDeleteTopicsRequest()
	q.Version, q.TopicNames = 5, []string{c}
	r.env.Defaults.KeepTopics = true
	_, resp = DeleteTopics(r.m, q, r.at())
	assert.Equal(t, kerr.TopicDeletionDisabled.Code, resp.Topics[0].ErrorCode)
}

func TestCreatePartitions(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.create(topicOf("a", 2, 2))
	type q = kmsg.CreatePartitionsRequestTopic
	type on = []kmsg.CreatePartitionsRequestTopicAssignment
	for _, x := range []struct {
		topic q
		want  int16
	}{
		{q{Topic: "b", Count: 3}, kerr.UnknownTopicOrPartition.Code},
		{q{Topic: "a", Count: 2}, kerr.InvalidPartitions.Code},
		{q{Topic: "a", Count: 20_000}, kerr.PolicyViolation.Code},
		{q{Topic: "a", Count: 4, Assignment: on{{Replicas: []int32{1, 2}}}}, kerr.InvalidReplicaAssignment.Code},
		{q{Topic: "a", Count: 3, Assignment: on{{Replicas: []int32{1}}}}, kerr.InvalidReplicaAssignment.Code},
		{q{Topic: "a", Count: 3, Assignment: on{{Replicas: []int32{3, 1}}}}, 0},
		{q{Topic: "a", Count: 9}, 0},
	} {
		req := kmsg.NewPtrCreatePartitionsRequest()
		req.Version, req.Topics = 3, []q{x.topic}
		all, resp := CreatePartitions(r.m, req, r.at())
		r.write(all)
		assert.Equal(t, x.want, resp.Topics[0].ErrorCode, "%v: %v", x.topic, resp.Topics[0].ErrorMessage)
	}
	id := r.m.Topic("a").TopicID
	assert.Equal(t, []int32{3, 1}, r.m.Partition(id, 2).Replicas)
	assert.Len(t, r.m.Partition(id, 8).Replicas, 2)
	assert.Nil(t, r.m.Partition(id, 9))
}

// Leaders are spread evenly over the brokers, and a partition's replicas use as many racks as possible.
func TestPlacement(t *testing.T) {
	r := newFixture(t)
	for id := range int32(6) {
		q := request(id, 1)
		rack := string("abc"[id/2])
		q.Rack = &rack
		r.register(q)
		r.heartbeat(id)
	}
	for seed := range uint64(20) {
		p := placementOf(r.m).start(rand.New(rand.NewPCG(seed, 0)))
		leads, has, follows := map[int32]int{}, map[int32]int{}, map[[2]int32]bool{}
		for range 600 {
			ids := p.next(3)
			leads[ids[0]]++
			racks := map[int32]bool{}
			for _, id := range ids {
				has[id]++
				racks[id/2] = true
			}
			follows[[2]int32{ids[0], ids[1]}] = true
			require.Len(t, racks, 3)
		}
		for id := range int32(6) {
			assert.Equal(t, 100, leads[id], "seed %d, broker %d", seed, id)
			assert.InDelta(t, 300, has[id], 60, "seed %d, broker %d", seed, id)
		}
		assert.Len(t, follows, 24, "who follows a leader is one broker of any other rack")
	}
	r.write(Fence(r.m, 5, r.at()))
	p := placementOf(r.m).start(rand.New(rand.NewPCG(1, 0)))
	for range 100 {
		ids := p.next(6)
		assert.NotEqualValues(t, 5, ids[0])
		assert.ElementsMatch(t, []int32{0, 1, 2, 3, 4, 5}, ids)
	}
}

func TestProducerIDs(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	q := kmsg.NewPtrAllocateProducerIDsRequest()
	q.BrokerID, q.BrokerEpoch = 1, r.m.Brokers[1].BrokerEpoch
	for i := range int64(3) {
		all, resp := AllocateProducerIDs(r.m, q, r.at())
		r.write(all)
		assert.Equal(t, i*1000, resp.ProducerIDStart)
		assert.EqualValues(t, 1000, resp.ProducerIDLen)
	}
	r.commit(&records.ProducerIdsRecord{NextProducerID: 1<<63 - 500})
	_, resp := AllocateProducerIDs(r.m, q, r.at())
	assert.Equal(t, kerr.UnknownServerError.Code, resp.ErrorCode)
	q.BrokerEpoch--
	_, resp = AllocateProducerIDs(r.m, q, r.at())
	assert.Equal(t, kerr.StaleBrokerEpoch.Code, resp.ErrorCode)
}

// A new topic does not inherit settings that were stored under its name before it existed.
func TestCreateDiscardsEarlierSettings(t *testing.T) {
	r := newFixture(t)
	for _, name := range []string{"retention.ms", "segment.ms"} {
		r.commit(&records.ConfigRecord{ResourceType: configdef.Topic, ResourceName: "t", Name: name, Value: new("1000")})
	}
	r.start(1)
	require.Zero(t, r.create(configured(topicOf("t", 1, 1), "segment.ms", new("1000")))[0].ErrorCode)
	assert.Equal(t, map[string]string{"segment.ms": "1000"}, maps.Collect(r.m.Configs(configdef.Topic, "t")))
}

// In a rolling restart, a broker that has stopped cleanly still gets replicas.
func TestStoppedBrokerGetsReplicas(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2, 3)
	r.topic([]int32{3, 1})
	require.False(t, r.heartbeat(3, wantsShutdown).ShouldShutdown)
	assert.Equal(t, kerr.InvalidReplicationFactor.Code, r.create(topicOf("t", 1, 3))[0].ErrorCode)
	r.heartbeat(1)
	r.heartbeat(2)
	require.True(t, r.heartbeat(3, wantsShutdown).ShouldShutdown)
	out := r.create(topicOf("t", 1, 3))[0]
	require.Zero(t, out.ErrorCode)
	assert.ElementsMatch(t, []int32{1, 2}, r.m.Partition(out.TopicID, 0).Isr)
}
