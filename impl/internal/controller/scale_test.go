package controller

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// instantQuorum applies batches of any size at once, and keeps no log.
type instantQuorum struct {
	c   *Controller
	end int64
}

func (q *instantQuorum) ProposeIn(_ context.Context, _ int32, records [][]byte) (int64, error) {
	base := q.end
	q.end += int64(len(records))
	return base, q.c.Apply(batchOf(base, records))
}

func (q *instantQuorum) Read(context.Context) (int64, error) { return q.end, nil }
func (q *instantQuorum) Leader() core.ReplicaID              { return 1 }
func (q *instantQuorum) Fail(err error)                      { panic(err) }

// largeCluster is an active controller with 200 brokers.
type largeCluster struct {
	testing.TB
	c      *Controller
	epochs map[int32]int64
	// took, if not nil, collects the time of each request. Its keys are API names, followed by variant.
	took    map[string][]time.Duration
	variant string
}

const largeBrokers = 200

func newLargeCluster(t testing.TB) *largeCluster {
	logger := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(io.Discard, nil)))
	k := &largeCluster{TB: t, epochs: map[int32]int64{}, c: New(Config{
		ClusterID: "A", Authorizer: true, SessionTimeout: time.Hour,
		Settings: &brokers.Settings{Tokens: brokers.TokenSettings{Secret: "s", MaxLifetime: 1 << 40, Expiry: 1 << 40}},
	})}
	k.c.Use(&instantQuorum{c: k.c})
	k.c.LeaderChange(node.Leadership{Epoch: 1, Self: true})
	t.Cleanup(func() {
		k.c.LeaderChange(node.Leadership{Epoch: 2})
		slog.SetDefault(logger)
	})
	for id := range int32(largeBrokers) {
		k.register(id)
		k.beat(id, false)
	}
	return k
}

func (k *largeCluster) must(q kmsg.Request) kmsg.Response {
	var resp kmsg.Response
	k.timed(kmsg.NameForKey(q.Key()), func() { resp = k.c.Handle(context.Background(), q) })
	if code := wire.FirstError(resp); code != 0 {
		k.Fatalf("%T: error %d", q, code)
	}
	return resp
}

func (k *largeCluster) timed(name string, f func()) {
	began := time.Now()
	f()
	if took := time.Since(began); k.took != nil {
		k.took[name+k.variant] = append(k.took[name+k.variant], took)
	}
}

// as runs requests whose times are kept apart from others of their API.
func (k *largeCluster) as(variant string, f func()) {
	k.variant = ", " + variant
	f()
	k.variant = ""
}

func (k *largeCluster) register(id int32) {
	q := asBroker(id)
	q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: metadata.KRaftVersionFeature})
	for _, name := range metadata.FeatureNames() {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: 2})
	}
	k.epochs[id] = k.must(q).(*kmsg.BrokerRegistrationResponse).BrokerEpoch
}

func (k *largeCluster) beat(id int32, fence bool) {
	k.must(&kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: k.epochs[id], CurrentMetadataOffset: 1 << 40, WantFence: fence})
}

func (k *largeCluster) create(name string, partitions int32, replicas ...int32) records.UUID {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: 3}
	if replicas != nil {
		t = kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}
	}
	return k.must(&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{t}}).(*kmsg.CreateTopicsResponse).Topics[0].TopicID
}

func (k *largeCluster) grant(user, topic string) {
	k.must(&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
		Principal: user, Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}})
}

func (k *largeCluster) configure(topic, key string, value int) {
	k.must(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{operation(fmt.Sprint("topic ", topic, " ", key, " = ", value))}})
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkOutage fences and unfences 200 brokers with 50,000 partitions, and restores the ISRs.
func BenchmarkOutage(b *testing.B) {
	k := newLargeCluster(b)
	for i := range 50 {
		k.create(fmt.Sprint("t", i), 1000)
	}
	runtime.GC()
	began := cpuTime()
	for b.Loop() {
		for i := range int32(2 * largeBrokers) {
			k.beat(i%largeBrokers, i < largeBrokers)
		}
		changes := map[int32][]kmsg.AlterPartitionRequestTopic{}
		for p := range k.c.whole().Partitions() {
			changes[p.Leader] = append(changes[p.Leader], kmsg.AlterPartitionRequestTopic{TopicID: p.TopicID, Partitions: []kmsg.AlterPartitionRequestTopicPartition{
				{Partition: p.PartitionID, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, NewISR: p.Replicas},
			}})
		}
		for id, topics := range changes {
			k.must(&kmsg.AlterPartitionRequest{Version: 2, BrokerID: id, BrokerEpoch: k.epochs[id], Topics: topics})
		}
	}
	b.ReportMetric((cpuTime()-began).Seconds()/float64(b.N), "CPU-s/op")
}
