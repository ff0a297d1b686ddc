package controller

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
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
	resp := k.c.Handle(context.Background(), q)
	if code := wire.FirstError(resp); code != 0 {
		k.Fatalf("%T: error %d", q, code)
	}
	return resp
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

// asUser runs a decision for a client that may use delegation tokens.
func asUser[Q kmsg.Request, R kmsg.Response](k *largeCluster, q Q, by decision[Q, R]) R {
	resp := decided(context.Background(), k.c, q, func(m *image.Image, q Q, e *brokers.Env) ([][]byte, R) {
		e.Client = brokers.Client{Principal: "User:app", MayUseTokens: true}
		return by(m, q, e)
	})
	require.Zero(k, wire.FirstError(resp))
	return resp.(R)
}

// smallRequests fills a cluster with n of each kind of object, and returns requests that touch none of them.
func smallRequests(b *testing.B, n int) map[string]func(i int) {
	k := newLargeCluster(b)
	for i := range n {
		name := fmt.Sprint("team.events.", i)
		k.create(name, 10)
		k.configure(name, "retention.ms", 1)
		k.grant(fmt.Sprint("User:", i), name)
		asUser(k, new(kmsg.CreateDelegationTokenRequest), brokers.CreateToken)
	}
	for id := range int32(largeBrokers / 2) { // some partitions are offline
		k.beat(id, true)
	}
	const leader, follower, spare = largeBrokers, largeBrokers + 1, largeBrokers + 2
	for id := int32(leader); id < spare; id++ {
		k.register(id)
		k.beat(id, false)
	}
	k.grant("User:app", "app.")
	own, token := k.create("own", 1, leader, follower), asUser(k, new(kmsg.CreateDelegationTokenRequest), brokers.CreateToken).HMAC
	anyACL := kmsg.DeleteACLsRequestFilter{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1, Principal: new("User:new")}
	return map[string]func(int){
		"heartbeat":            func(int) { k.beat(leader, false) },
		"fence, unfence":       func(int) { k.beat(follower, true); k.beat(follower, false) },
		"register, unregister": func(int) { k.register(spare); k.must(&kmsg.UnregisterBrokerRequest{BrokerID: spare}) },
		"create, extend, delete a topic": func(int) {
			k.create("new.topic", 1)
			k.must(&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "new.topic", Count: 2}}})
			k.must(&kmsg.DeleteTopicsRequest{TopicNames: []string{"new.topic"}})
		},
		"alter an ISR": func(i int) {
			p := k.c.term.Load().committed.Load().Partition(own, 0)
			k.must(&kmsg.AlterPartitionRequest{Version: 2, BrokerID: leader, BrokerEpoch: k.epochs[leader], Topics: []kmsg.AlterPartitionRequestTopic{{
				TopicID: own, Partitions: []kmsg.AlterPartitionRequestTopicPartition{{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, NewISR: []int32{leader, follower}[:1+i%2]}},
			}}})
		},
		"list reassignments": func(int) { k.must(new(kmsg.ListPartitionReassignmentsRequest)) },
		"alter, describe a configuration": func(i int) {
			k.configure("own", "min.insync.replicas", 1+i%2)
			described(k.c, 2, "own", []string{"min.insync.replicas"})
		},
		"create, delete an ACL": func(int) {
			k.grant("User:new", "new")
			k.must(&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{anyACL}})
		},
		"describe ACLs": func(int) {
			k.must(&kmsg.DescribeACLsRequest{ResourceType: 1, ResourcePatternType: 2, Operation: 1, PermissionType: 1, ResourceName: new("app.a")})
		},
		"authorize": func(int) {
			rights := k.c.rights(node.Caller{Forwarded: true, Principal: "User:app", Addr: new(net.TCPAddr)})
			require.True(k, rights.May(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, "app.a"))
		},
		"renew a token":   func(int) { asUser(k, &kmsg.RenewDelegationTokenRequest{HMAC: token}, brokers.RenewToken) },
		"producer ids":    func(int) { k.must(&kmsg.AllocateProducerIDsRequest{BrokerID: leader, BrokerEpoch: k.epochs[leader]}) },
		"update features": func(int) { update(k.c, metadata.ELRFeature, 1, upgrade) },
		"metrics":         func(int) { k.c.Figures() },
	}
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkStateSize reports the CPU time of small requests beside 2,000 topics, configurations, ACLs and tokens and
// 20,000 partitions, and how much more they cost beside ten times as many. It excludes the network and the log.
func BenchmarkStateSize(b *testing.B) {
	clusters := [2]map[string]func(int){smallRequests(b, 2000), smallRequests(b, 20_000)}
	for _, name := range slices.Sorted(maps.Keys(clusters[0])) {
		b.Run(name, func(b *testing.B) {
			const requests = 200
			least := [2]time.Duration{time.Hour, time.Hour} // a collection or another process spoils some rounds
			for b.Loop() {
				for size := range clusters {
					began := cpuTime()
					for i := range requests {
						clusters[size][name](i)
					}
					least[size] = min(least[size], cpuTime()-began)
				}
			}
			b.ReportMetric(float64(least[0]/requests), "ns/op")
			b.ReportMetric(float64(least[1])/float64(least[0]), "times")
		})
	}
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
		for p := range k.c.term.Load().committed.Load().Partitions() {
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
