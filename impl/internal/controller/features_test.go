package controller

import (
	"context"
	"testing"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func update(c *Controller, feature string, to metadata.Version, kind int8) (code int16, message string) {
	q := kmsg.NewPtrUpdateFeaturesRequest()
	q.Version = 1
	u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	u.Feature, u.MaxVersionLevel, u.UpgradeType = feature, int16(to), kind
	q.FeatureUpdates = append(q.FeatureUpdates, u)
	r := c.Handle(context.Background(), q).(*kmsg.UpdateFeaturesResponse)
	if r.ErrorMessage != nil {
		message = *r.ErrorMessage
	}
	return r.ErrorCode, message
}

// An upgrade writes the existing cluster id in the same batch as the first version that supports it. A downgrade
// that loses the id must be requested as unsafe (UpgradeKeeps, IDGate).
func TestUpdateFeatures(t *testing.T) {
	c := New(Config{ClusterID: "my cluster"})
	require.NoError(t, c.LoadBootstrap(memory{mv(v13)}))
	code, _ := update(c, "metadata.version", 33, upgrade)
	require.EqualValues(t, 41, code, "nobody leads")
	q := lead(t, c)
	require.EqualValues(t, 1, q.batches)
	id := metadata.AppendClusterID(nil, "my cluster")
	for _, step := range []struct {
		feature string
		to      metadata.Version
		kind    int8
		code    int16
		says    string
		want    memory
	}{
		{"x.version", 1, upgrade, 95, "Invalid update version 1 for feature x.version. This controller does not know this feature.", nil},
		{"metadata.version", 6, upgrade, 95, "This controller supports levels 7 to 34.", nil},
		{"metadata.version", -1, upgrade, 95, "cannot be less than 0", nil},
		{"metadata.version", 33, 0, 95, "Upgrade type 0 is not supported", nil},
		{"metadata.version", 33, 2, 95, "Can't downgrade to a newer version.", nil},
		{"kraft.version", 2, upgrade, 95, "This controller supports levels 0 to 1.", nil},
		{"kraft.version", 1, 2, 95, "Can't downgrade to a newer version.", nil},
		{"kraft.version", 0, upgrade, 0, "", nil},
		{"metadata.version", 33, upgrade, 0, "", memory{mv(33)}},
		{"metadata.version", 33, upgrade, 0, "", nil},
		{"metadata.version", 32, upgrade, 95, "Can't downgrade the version of this feature", nil},
		{"metadata.version", 32, 2, 95, "It might delete metadata", nil},
		{"metadata.version", 32, unsafeDowngrade, 95, "refused even as an unsafe downgrade", nil},
		{"group.version", 1, upgrade, 0, "", memory{level("group.version", 1)}},
		{"group.version", 0, 2, 0, "", memory{level("group.version", 0)}},
		{"group.version", 2, upgrade, 95, "This controller supports levels 0 to 1.", nil},
		{"metadata.version", vID, upgrade, 0, "", memory{mv(vID), id}},
		{"metadata.version", 33, 2, 95, "would lose the id", nil},
		{"metadata.version", 32, unsafeDowngrade, 95, "It might delete metadata", nil},
		{"metadata.version", 33, unsafeDowngrade, 0, "", memory{mv(33)}},
		{"metadata.version", vID, upgrade, 0, "", memory{mv(vID), id}}, // repeat the same update
	} {
		before, batches := len(q.records), q.batches
		code, message := update(c, step.feature, step.to, step.kind)
		require.Equal(t, step.code, code, message)
		require.Contains(t, message, step.says)
		require.Equal(t, texts(step.want), texts(q.records[before:]))
		if step.want != nil {
			require.Equal(t, batches+1, q.batches, "one batch")
		}
		if c.version() >= vID {
			require.Equal(t, "my cluster", c.ClusterID())
		} else {
			require.Empty(t, c.ClusterID())
		}
	}
	write, err := c.Snapshot()
	require.NoError(t, err)
	var m memory
	require.NoError(t, write(&m))
	require.Equal(t, texts(memory{mv(vID), id}), texts(m), "the image has one")

	q.err = &node.OpError{Code: 6, Unknown: true}
	code, _ = update(c, "metadata.version", 33, unsafeDowngrade)
	require.EqualValues(t, 7, code)
}

// A version is refused if a registered node does not support it.
func TestUpdateFeaturesSupport(t *testing.T) {
	c := New(Config{ClusterID: "X"})
	require.NoError(t, c.LoadBootstrap(memory{mv(v13)}))
	q := lead(t, c)
	require.EqualValues(t, unsupportedVersion, register(t, c, asRegistered()), "3.6 has no such record")
	code, _ := update(c, "metadata.version", metadata.RegistersControllers, upgrade)
	require.Zero(t, code)
	require.Zero(t, register(t, c, asRegistered()))
	code, message := update(c, "metadata.version", vID, upgrade)
	require.EqualValues(t, 95, code)
	require.Contains(t, message, "Invalid update version 10034 for feature metadata.version. Controller 3 supports levels 7 to 33.")
	code, _ = update(c, "metadata.version", 33, upgrade)
	require.Zero(t, code)
	newer := asRegistered()
	newer.Features = append(newer.Features, kmsg.ControllerRegistrationRequestFeature{Name: metadata.ClusterIDSupport, MaxSupportedVersion: 1})
	require.Zero(t, register(t, c, newer))
	b := &records.RegisterBrokerRecord{BrokerID: 4, Features: []records.BrokerFeature{{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 33}}}
	require.NoError(t, c.Apply(node.Batch{End: 99, Records: []node.Record{{Value: records.Append(nil, b, 3)}}}))
	code, message = update(c, "metadata.version", vID, upgrade)
	require.EqualValues(t, 95, code)
	require.Contains(t, message, "Broker 4 supports levels 7 to 33.")
	require.Len(t, q.records, 7)

	unknown := New(Config{})
	require.NoError(t, unknown.LoadBootstrap(memory{mv(v13)}))
	lead(t, unknown)
	code, message = update(unknown, "metadata.version", vID, upgrade)
	require.EqualValues(t, 96, code)
	require.Contains(t, message, "does not know its cluster id")

	// If one update is refused, all are refused. A validate-only request changes nothing.
	r := kmsg.NewPtrUpdateFeaturesRequest()
	r.Version, r.ValidateOnly = 1, true
	one := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "metadata.version", MaxVersionLevel: 20, UpgradeType: upgrade}
	r.FeatureUpdates = append(r.FeatureUpdates, one)
	require.Zero(t, unknown.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	require.Equal(t, v13, unknown.version())
	r.ValidateOnly, r.FeatureUpdates = false, append(r.FeatureUpdates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "other.version", MaxVersionLevel: 1, UpgradeType: upgrade})
	require.EqualValues(t, invalidUpdateVersion, unknown.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	require.Equal(t, v13, unknown.version())
	// Version 0 requests a downgrade with a different field.
	r.Version, r.FeatureUpdates = 0, r.FeatureUpdates[:1]
	require.Zero(t, unknown.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	r.FeatureUpdates[0].MaxVersionLevel, r.FeatureUpdates[0].UpgradeType = 18, 0
	require.EqualValues(t, 95, unknown.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	r.FeatureUpdates[0].AllowDowngrade = true
	require.Zero(t, unknown.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	require.EqualValues(t, 18, unknown.version())
}

// Eligible leader replicas need a cluster-wide min.insync.replicas. An existing value is kept; otherwise the
// controller's own value is used.
func TestUpdateEligibleReplicas(t *testing.T) {
	const elr = "eligible.leader.replicas.version"
	c := New(Config{Defaults: brokers.Defaults{MinInsyncReplicas: 2}})
	require.NoError(t, c.LoadBootstrap(memory{mv(22)}))
	q := lead(t, c)
	code, message := update(c, elr, 1, upgrade)
	require.EqualValues(t, 95, code)
	require.Contains(t, message, "depends on metadata.version level 23")
	codes, _ := alter(c, false, "broker 1 min.insync.replicas = 3")
	require.Equal(t, []int16{0}, codes)

	// Update both features in one request, as Kafka's tools do.
	r := kmsg.NewPtrUpdateFeaturesRequest()
	r.Version = 1
	for feature, to := range map[string]int16{elr: 1, "metadata.version": 23} {
		r.FeatureUpdates = append(r.FeatureUpdates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: feature, MaxVersionLevel: to, UpgradeType: upgrade})
	}
	before := len(q.records)
	require.Zero(t, c.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	require.Len(t, q.records[before:], 4)
	value := c.all(resource{brokerResource, ""})["min.insync.replicas"]
	require.Equal(t, "2", value)
	_, own := c.all(resource{brokerResource, "1"})["min.insync.replicas"]
	require.False(t, own)

	// Later changes cannot set the value on a broker, or remove it from the cluster.
	codes, messages := alter(c, false, "broker 1 min.insync.replicas = 3", "broker _ min.insync.replicas x")
	require.Equal(t, []int16{40, 40}, codes)
	require.Equal(t, []string{"Broker-level min.insync.replicas cannot be altered while ELR is enabled.", "Cluster-level min.insync.replicas cannot be removed while ELR is enabled."}, messages)
	codes, _ = alter(c, false, "broker _ min.insync.replicas = 3", "topic foo min.insync.replicas = 1")
	require.Equal(t, []int16{0, 0}, codes)
	// A change of the value clears the ELR (KAFKA-16540).
	cleared, _, err := records.Decode(q.records[len(q.records)-1])
	require.NoError(t, err)
	require.Equal(t, &records.ClearElrRecord{}, cleared)
}

// newClusterWithELR returns a cluster with eligible leader replicas, and the active brokers 1 to 3.
func newClusterWithELR(t *testing.T) *cluster {
	k := newCluster(t)
	code, _ := update(k.c, metadata.ELRFeature, 1, upgrade)
	require.Zero(t, code)
	for id := int32(1); id <= 3; id++ {
		q := asBroker(id)
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: metadata.ELRFeature, MaxSupportedVersion: 1})
		k.epochs[id] = k.c.Handle(t.Context(), q).(*kmsg.BrokerRegistrationResponse).BrokerEpoch
		k.beat(id)
	}
	return k
}

func TestDisableELRWhileOffline(t *testing.T) {
	k := newClusterWithELR(t)
	require.Zero(t, k.create("t", 1, 1))
	require.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, WantFence: true}).IsFenced)
	code, message := update(k.c, metadata.ELRFeature, 0, unsafeDowngrade)
	require.EqualValues(t, invalidUpdateVersion, code)
	require.Contains(t, message, "Partition t-0 is offline")
	k.beat(1)
	code, _ = update(k.c, metadata.ELRFeature, 0, unsafeDowngrade)
	require.Zero(t, code)
}

// A change of min.insync.replicas clears the ELR of partitions with a leader, and leaves the others electable.
func TestMinISRWhileOffline(t *testing.T) {
	for _, of := range []string{"topic t", "broker _"} {
		k := newClusterWithELR(t)
		require.Zero(t, k.create("t", 1, 1, 2))
		k.c.Handle(t.Context(), &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{
			{Topic: "t", Count: 2, Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{3, 1}}}},
		}})
		set := func(value string) {
			codes, _ := alter(k.c, false, of+" min.insync.replicas = "+value)
			require.Equal(t, []int16{0}, codes)
		}
		partition := func(n int32) *records.PartitionRecord {
			m := k.c.whole()
			return m.Partition(m.Topic("t").TopicID, n)
		}
		set("2")
		for id := int32(1); id <= 2; id++ {
			require.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: id, WantFence: true}).IsFenced)
		}
		require.Equal(t, []int32{1}, partition(1).EligibleLeaderReplicas)
		set("1")
		require.Empty(t, partition(1).EligibleLeaderReplicas, "its leader may now commit alone")
		k.beat(1)
		require.EqualValues(t, 1, partition(0).Leader)
		require.Zero(t, partition(0).LeaderRecoveryState)
		require.Empty(t, partition(0).EligibleLeaderReplicas)
	}
}

// A level that is not ready for production needs unstable.feature.versions.enable, unless the cluster already has it.
func TestUnstableVersions(t *testing.T) {
	for _, x := range []struct {
		from, to metadata.Version
		how      int8
		want     int16
	}{{30, 33, upgrade, 0}, {33, 34, upgrade, 95}, {33, 35, upgrade, 95}, {34, 35, upgrade, 95}, {34, 34, upgrade, 0}, {34, 33, unsafeDowngrade, 0}} {
		c := New(Config{ClusterID: "A", StableFeatures: true})
		require.NoError(t, c.LoadBootstrap(memory{mv(x.from)}))
		lead(t, c)
		code, message := update(c, metadata.VersionFeature, x.to, x.how)
		require.Equal(t, x.want, code, "%+v: %s", x, message)
		require.EqualValues(t, metadata.LatestProduction, c.Supported()[0].Max)
		if code != 0 {
			require.Contains(t, message, "unstable.feature.versions.enable=true")
		}
	}
}

// Only a broker knows its directories, so only forwarded requests may cordon one.
func TestCordonedDirectories(t *testing.T) {
	c, _ := newController()
	set := func(forwarded bool, op string) int16 {
		q := kmsg.NewPtrIncrementalAlterConfigsRequest()
		q.Resources = append(q.Resources, operation("broker 1 cordoned.log.dirs "+op))
		return c.alter(t.Context(), q, node.Caller{Forwarded: forwarded, Authorised: true}, false).Resources[0].ErrorCode
	}
	require.EqualValues(t, invalidConfig, set(false, "= /a"))
	require.Zero(t, set(true, "= /a,/b"))
	require.Zero(t, set(false, "= /b"))
	require.EqualValues(t, invalidConfig, set(false, "= /a,/b"))
	require.Zero(t, set(false, "x"))
	require.NoError(t, c.Apply(node.Batch{Base: 100, End: 101, Records: []node.Record{{Offset: 100, Value: mv(metadata.CordonsDirectories - 1)}}}))
	require.EqualValues(t, invalidConfig, set(true, "= /a"))
}

// `kafka-features upgrade --release-version 4.4` names all of Kafka's features in one request.
func TestUpdateAllFeatures(t *testing.T) {
	c := New(Config{})
	require.NoError(t, c.LoadBootstrap(memory{mv(v13)}))
	lead(t, c)
	want := map[string]int16{
		"metadata.version": 33, "eligible.leader.replicas.version": 1, "group.version": 1, "share.version": 2, "streams.version": 1, "transaction.version": 2,
	}
	r := kmsg.NewPtrUpdateFeaturesRequest()
	r.Version = 2
	for feature, to := range want {
		r.FeatureUpdates = append(r.FeatureUpdates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: feature, MaxVersionLevel: to, UpgradeType: upgrade})
	}
	require.Zero(t, c.Handle(context.Background(), r).(*kmsg.UpdateFeaturesResponse).ErrorCode)
	require.Equal(t, want, c.levels())
}

func TestUpgradeNeedsRegisteredVoters(t *testing.T) {
	c := New(Config{ClusterID: "A", Node: 1, Nodes: []node.Voter{{ID: 1}, {ID: 3}}})
	require.NoError(t, c.LoadBootstrap(memory{mv(21)}))
	lead(t, c)
	code, message := update(c, metadata.VersionFeature, 25, upgrade)
	require.EqualValues(t, invalidUpdateVersion, code)
	require.Contains(t, message, "Controller 3 has not registered")

	c.Handle(t.Context(), &kmsg.ControllerRegistrationRequest{ControllerID: 3, Features: []kmsg.ControllerRegistrationRequestFeature{
		{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 25},
	}})
	code, message = update(c, metadata.VersionFeature, 25, upgrade)
	require.Zero(t, code, message)
}
