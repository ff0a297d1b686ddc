package controller

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// These brokers have none of the partitions that fill a cluster.
const (
	ownLeader = largeBrokers + iota
	ownFollower
	ownTarget
	ownSpare
)

// filledCluster returns a cluster with n topics of ten partitions, and n of each other kind of object.
func filledCluster(t testing.TB, n int) *largeCluster {
	k := newLargeCluster(t)
	for i := range n {
		name := fmt.Sprint("team.events.", i)
		k.create(name, 10)
		k.configure(name, "retention.ms", 1)
		k.grant(fmt.Sprint("User:", i), name)
		k.limit(name, 1)
		k.setPassword(name)
		asUser(k, new(kmsg.CreateDelegationTokenRequest), brokers.CreateToken)
	}
	for id := range int32(largeBrokers / 2) { // some partitions are offline
		k.beat(id, true)
	}
	for id := int32(ownLeader); id < ownSpare; id++ {
		k.register(id)
		k.beat(id, false)
	}
	k.grant("User:app", "app.")
	k.took = map[string][]time.Duration{}
	return k
}

func (k *largeCluster) limit(user string, rate int) {
	k.must(&kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &user}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: float64(rate)}},
	}}})
}

func (k *largeCluster) setPassword(user string) {
	k.must(&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
		{Name: user, Mechanism: 1, Iterations: 4096, Salt: []byte("salt"), SaltedPassword: make([]byte, 32)},
	}})
}

// asUser runs a decision for a client that may use delegation tokens.
func asUser[Q kmsg.Request, R kmsg.Response](k *largeCluster, q Q, by decision[Q, R]) R {
	var resp kmsg.Response
	k.timed(kmsg.NameForKey(q.Key()), func() {
		resp = decided(context.Background(), k.c, q, func(m *image.Image, q Q, e *brokers.Env) ([][]byte, R) {
			e.Client = brokers.Client{Principal: "User:app", MayUseTokens: true}
			return by(m, q, e)
		})
	})
	require.Zero(k, wire.FirstError(resp))
	return resp.(R)
}

// smallRequests sends requests of every API, which touch none of the objects that fill the cluster.
func (k *largeCluster) smallRequests(round int) {
	k.topicRequests(round)
	k.nodeRequests()
	k.accessRequests(round)
}

func (k *largeCluster) topicRequests(round int) {
	k.create("placed.topic", 1)
	k.must(&kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "placed.topic", Count: 2}}})
	k.must(&kmsg.DeleteTopicsRequest{TopicNames: []string{"placed.topic"}})

	var own records.UUID
	k.as("assigned", func() { own = k.create("own", 1, ownLeader, ownFollower) })
	k.configure("own", "min.insync.replicas", 1)
	k.must(&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "own"}}})
	k.must(&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "own", Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("5")}},
	}}})
	k.as("cluster", func() {
		k.must(&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{operation(fmt.Sprint("broker _ log.retention.ms = ", round+1))}})
	})
	k.as("fence", func() { k.beat(ownLeader, true) })
	k.as("unfence", func() { k.beat(ownLeader, false) })
	p := k.c.whole().Partition(own, 0)
	k.must(&kmsg.AlterPartitionRequest{Version: 2, BrokerID: ownFollower, BrokerEpoch: k.epochs[ownFollower], Topics: []kmsg.AlterPartitionRequestTopic{{
		TopicID: own, Partitions: []kmsg.AlterPartitionRequestTopicPartition{{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, NewISR: p.Replicas}},
	}}})
	k.must(&kmsg.ElectLeadersRequest{Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "own", Partitions: []int32{0}}}})
	k.must(&kmsg.AssignReplicasToDirsRequest{BrokerID: ownLeader, BrokerEpoch: k.epochs[ownLeader], Directories: []kmsg.AssignReplicasToDirsRequestDirectory{{
		ID: asBroker(ownLeader).LogDirs[0], Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{{TopicID: own, Partitions: make([]kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition, 1)}},
	}}})
	k.must(&kmsg.AlterPartitionAssignmentsRequest{Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: "own", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{ownLeader, ownTarget}}},
	}}})
	k.must(new(kmsg.ListPartitionReassignmentsRequest))
	k.must(&kmsg.DeleteTopicsRequest{TopicNames: []string{"own"}})
}

func (k *largeCluster) nodeRequests() {
	k.beat(ownLeader, false)
	k.register(ownSpare)
	k.must(&kmsg.UnregisterBrokerRequest{BrokerID: ownSpare})
	k.must(&kmsg.AllocateProducerIDsRequest{BrokerID: ownLeader, BrokerEpoch: k.epochs[ownLeader]})
	k.must(&kmsg.ControllerRegistrationRequest{ControllerID: 9000})
	k.must(&kmsg.UnregisterControllerRequest{ControllerID: 9000})
	for level, how := range []int8{unsafeDowngrade, upgrade} {
		k.must(&kmsg.UpdateFeaturesRequest{Version: 1, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "group.version", MaxVersionLevel: int16(level), UpgradeType: how}}})
	}
	k.must(&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	k.timed("ApiVersions", func() { k.c.Finalized() })
	k.timed("metrics", func() { k.c.Figures() })
}

func (k *largeCluster) accessRequests(round int) {
	k.grant("User:new", "new")
	k.must(&kmsg.DescribeACLsRequest{ResourceType: 1, ResourcePatternType: 2, Operation: 1, PermissionType: 1, ResourceName: new("app.a")})
	k.must(&kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1, Principal: new("User:new")}}})
	k.timed("Envelope", func() { // the controller's part is the authorization
		rights := k.c.rights(node.Caller{Forwarded: true, Principal: "User:app", Addr: new(net.TCPAddr)})
		require.True(k, k.c.Guarded() && rights.May(kmsg.ACLOperationCreate, kmsg.ACLResourceTypeTopic, "app.a"))
	})
	k.limit("app", round+1)
	k.setPassword("app")
	mac := asUser(k, new(kmsg.CreateDelegationTokenRequest), brokers.CreateToken).HMAC
	asUser(k, &kmsg.RenewDelegationTokenRequest{HMAC: mac, RenewTimeMillis: 1 << 30}, brokers.RenewToken)
	asUser(k, &kmsg.ExpireDelegationTokenRequest{HMAC: mac, ExpiryPeriodMillis: -1}, brokers.ExpireToken)
}

// BenchmarkStateSize measures every API that the controller serves.
func TestSmallRequestsCoverAllAPIs(t *testing.T) {
	k := filledCluster(t, 1)
	k.smallRequests(0)
	for api := range k.c.APIs() {
		require.Contains(t, k.took, kmsg.NameForKey(int16(api)))
	}
}

// BenchmarkStateSize prints the median time of small requests beside 2,000 objects of each kind and 20,000 partitions,
// and beside ten times as many. It reports the highest ratio. It excludes the network and the log.
func BenchmarkStateSize(b *testing.B) {
	small, large := filledCluster(b, 2000), filledCluster(b, 20_000)
	for round := 0; b.Loop(); round++ {
		small.smallRequests(round)
		large.smallRequests(round)
	}
	median := func(all []time.Duration) float64 {
		return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() * 1e6
	}
	var table strings.Builder
	worst := 0.0
	for _, name := range slices.Sorted(maps.Keys(small.took)) {
		before, after := median(small.took[name]), median(large.took[name])
		fmt.Fprintf(&table, "%-34s %7.1f µs %7.1f µs %5.2f\n", name, before, after, after/before)
		worst = max(worst, after/before)
	}
	fmt.Print(&table)
	b.ReportMetric(worst, "times")
}
