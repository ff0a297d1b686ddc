package controller

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
)

func asBroker(id int32) *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID, q.IncarnationID = 4, id, "A", [16]byte{byte(id)}
	q.Listeners = []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "h", Port: 9092}}
	q.Features = []kmsg.BrokerRegistrationRequestFeature{{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 33}}
	q.LogDirs = [][16]byte{{byte(id), 1}}
	return q
}

// cluster is an active controller with simulated brokers.
type cluster struct {
	testing.TB
	c      *Controller
	q      *quorum
	epochs map[int32]int64
}

func newCluster(t testing.TB, ids ...int32) *cluster {
	k := &cluster{TB: t, c: New(Config{ClusterID: "A"}), epochs: map[int32]int64{}}
	require.NoError(t, k.c.LoadBootstrap(memory{mv(30)}))
	k.q = lead(t, k.c)
	for _, id := range ids {
		r := k.c.Handle(context.Background(), asBroker(id)).(*kmsg.BrokerRegistrationResponse)
		require.Zero(t, r.ErrorCode)
		k.epochs[id] = r.BrokerEpoch
		require.False(t, k.beat(id).IsFenced)
	}
	return k
}

func (k *cluster) beat(id int32) *kmsg.BrokerHeartbeatResponse {
	q := kmsg.NewPtrBrokerHeartbeatRequest()
	q.BrokerID, q.BrokerEpoch = id, k.epochs[id]
	q.CurrentMetadataOffset, _ = k.q.Read(context.Background())
	return k.c.Handle(context.Background(), q).(*kmsg.BrokerHeartbeatResponse)
}

func (k *cluster) create(name string, partitions int, replicas ...int32) int16 {
	q := kmsg.NewPtrCreateTopicsRequest()
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, -1, -1
	for i := range partitions {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: replicas})
	}
	q.Topics = append(q.Topics, t)
	return k.c.Handle(context.Background(), q).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
}

func (k *cluster) partitions() []*records.PartitionRecord {
	k.c.mu.RLock()
	defer k.c.mu.RUnlock()
	return slices.Collect(k.c.image.Partitions())
}

// Brokers whose sessions expire together are fenced one at a time, so that a live broker leads (KAFKA-13173). With
// many partitions that takes several batches, and the fencing record comes last.
func TestSessionsEndTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2, 3)
		require.Zero(t, k.create("t", 10, 1, 2, 3))
		k.c.chunk = 4
		for range 20 {
			time.Sleep(time.Second)
			require.False(t, k.beat(3).IsFenced)
		}
		for _, p := range k.partitions() {
			require.EqualValues(t, 3, p.Leader)
			require.Equal(t, []int32{3}, p.Isr)
		}
		require.Equal(t, Figures{
			FencedBrokers: 2, ActiveBrokers: 1, Topics: 1, Partitions: 10, Imbalanced: 10, Levels: map[string]int16{metadata.VersionFeature: 30},
			States: map[int32]BrokerState{1: Fenced, 2: Fenced, 3: Active}, Silences: map[int32]time.Duration{1: 9 * time.Second, 2: 9 * time.Second, 3: 0}, Decisions: 10,
		}, k.c.Figures())
		synctest.Wait()
		last, _, err := records.Decode(k.q.records[len(k.q.records)-1])
		require.NoError(t, err)
		require.IsType(t, &records.BrokerRegistrationChangeRecord{}, last)

		// A new term starts fresh sessions, so heartbeats that an earlier controller missed do not count.
		k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
		time.Sleep(time.Minute)
		k.q.epoch += 2
		k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch, Self: true})
		time.Sleep(8 * time.Second)
		require.EqualValues(t, 1, k.c.Figures().ActiveBrokers)
		time.Sleep(2 * time.Second)
		require.Zero(t, k.c.Figures().ActiveBrokers)
		k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
		time.Sleep(time.Second) // let the controller's goroutines notice the change
	})
}

// A controlled shutdown shows in the metrics, and its times are reported without the commit.
func TestShutdownIsMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2)
		require.Zero(t, k.create("t", 1, 1, 2))
		var times []time.Duration
		k.c.cfg.Decided = func(waited, took time.Duration) { times = append(times, waited, took) }
		wait := make(chan struct{})
		k.q.wait, k.q.begun = wait, make(chan struct{}, 9)
		time.AfterFunc(time.Second, func() { close(wait) })
		k.c.Handle(t.Context(), &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: k.epochs[1], WantShutdown: true})
		end, err := k.c.takeTurn(t.Context(), ordinary, time.Now().Add(-time.Minute))
		require.NoError(t, err)
		end()
		require.Equal(t, []time.Duration{0, 0, time.Minute, 0}, times)
		f := k.c.Figures()
		require.Equal(t, 1, f.StoppingBrokers)
		require.Equal(t, map[int32]BrokerState{1: Stopping, 2: Active}, f.States)
		require.Equal(t, map[int32]time.Duration{1: 0, 2: time.Second}, f.Silences, "a session restarts with the response")
		k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
		require.Empty(t, k.c.Figures().Silences)
		time.Sleep(time.Second) // let the controller's goroutines notice the change
	})
}

// A node that is not the active controller returns NOT_CONTROLLER for every request.
func TestNotTheController(t *testing.T) {
	k := newCluster(t, 1)
	k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
	require.EqualValues(t, notController, k.beat(1).ErrorCode)
	require.EqualValues(t, notController, k.create("t", 1, 1))
}

// electedQuorum is a node that leads, whatever its state machine knows.
type electedQuorum struct{ *quorum }

func (electedQuorum) State() node.State { return node.State{Role: core.Leader} }

// Requests wait while a new leader applies the log, but not for long.
func TestRequestsWaitForReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1)
		defer k.resign()
		k.resign()
		k.c.Use(electedQuorum{k.q})
		began := time.Now()
		require.EqualValues(t, notController, k.beat(1).ErrorCode)
		require.Equal(t, maxReplayWait, time.Since(began))

		beat, created := k.start(func() int16 { return k.beat(1).ErrorCode }), k.startCreate("t", 1)
		k.q.epoch += 2
		k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch, Self: true})
		require.Equal(t, []int16{0, 0}, []int16{<-beat, <-created})
		require.Equal(t, maxReplayWait, time.Since(began))
	})
}

// Settings of missing resources are accepted until a Kafka broker registers. Then they can be read and deleted.
func TestMissingResources(t *testing.T) {
	k := newCluster(t)
	codes := func(ops ...string) []int16 { codes, _ := alter(k.c, false, ops...); return codes }
	register := func(id int32, level metadata.Version) {
		q := asBroker(id)
		q.Features[0].MaxSupportedVersion = int16(level)
		require.Zero(t, k.c.Handle(context.Background(), q).(*kmsg.BrokerRegistrationResponse).ErrorCode)
	}
	register(5, metadata.MaxVersion) // a kraftd observer
	require.Equal(t, []int16{0, 0}, codes("topic t retention.ms = 1", "broker 7 log.retention.ms = 1"))
	register(1, 33)
	require.Equal(t, []int16{3, 102, 0}, codes("topic t retention.ms = 2", "broker 7 log.retention.ms = 2", "broker 1 log.retention.ms = 2"))
	all, _ := described(k.c, 2, "t", nil)
	require.Equal(t, []string{"retention.ms=1/1/5 1/1"}, all)
	require.Equal(t, []int16{0, 0}, codes("topic t retention.ms x", "broker 7 log.retention.ms x"))
	require.Equal(t, []int16{3, 102}, codes("topic t retention.ms x", "broker 7 log.retention.ms x"))
	_, code := described(k.c, 2, "t", nil)
	require.EqualValues(t, unknownTopicOrPartition, code)
}

// A key must exist in the release of some broker, and a value must be valid in each release that has the key.
func TestRulesFollowTheBrokers(t *testing.T) {
	k := &cluster{TB: t, c: New(Config{ClusterID: "A"}), epochs: map[int32]int64{}}
	require.NoError(t, k.c.LoadBootstrap(memory{mv(21)}))
	k.q = lead(t, k.c)
	join := func(id int32, level int16) (codes []int16) {
		q := asBroker(id)
		q.Features[0].MaxSupportedVersion = level
		k.epochs[id] = k.c.Handle(context.Background(), q).(*kmsg.BrokerRegistrationResponse).BrokerEpoch
		k.beat(id)
		k.create("t", 1, id)
		for _, op := range []string{"message.downconversion.enable = false", "segment.bytes = 100000", "remote.copy.lag.ms = 5"} {
			code, _ := alter(k.c, false, "topic t "+op)
			codes = append(codes, code...)
		}
		return codes
	}
	require.Equal(t, []int16{0, 0, 40}, join(1, 21), "3.9")
	require.Equal(t, []int16{0, 40, 0}, join(2, 33), "3.9 and 4.4")
	k.c.Handle(context.Background(), &kmsg.UnregisterBrokerRequest{BrokerID: 1})
	require.Equal(t, []int16{40, 40, 0}, join(3, 33), "4.4")
}
