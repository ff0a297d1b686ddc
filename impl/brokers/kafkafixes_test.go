package brokers

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/kafka/records"
)

// These tests repeat bugs of the controller of Kafka 4.4.0.

// restart registers another process of a fenced broker, which stays fenced.
func (r *fixture) restart(id int32, life byte, isClean bool) {
	r.advanceTime()
	q := request(id, life)
	if isClean {
		q.PreviousBrokerEpoch = r.m.Brokers[id].BrokerEpoch
	}
	_, code := r.register(q)
	require.Zero(r, code)
}

// KAFKA-21982
func TestELREnabledWhileOffline(t *testing.T) {
	for name, stopsCleanlyFirst := range map[string]bool{"from the ISR": false, "from the ELR": true} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t)
			r.start(1, 2)
			r.topic([]int32{1, 2})
			r.heartbeat(1, wantsFence)
			r.heartbeat(2, wantsFence)
			r.commit(&records.FeatureLevelRecord{Name: metadata.ELRFeature, FeatureLevel: 1})
			if stopsCleanlyFirst {
				r.restart(2, 2, true)
				r.is(0, nobody, nil, []int32{2})
			}
			r.restart(2, 3, false)
			r.heartbeat(1)
			r.is(0, nobody, nil, nil)
			r.heartbeat(2)
			r.is(0, 2, []int32{2}, nil)
		})
	}
}

// KAFKA-21266
func TestSmallFirstPartition(t *testing.T) {
	r := newFixture(t, metadata.ELRFeature)
	r.start(1, 2)
	r.topic([]int32{1}, []int32{1, 2})
	r.minISR(" 2 ") // KAFKA-21421: Kafka stores the spaces, and then cannot parse the value
	r.heartbeat(2, wantsFence)
	r.is(1, 1, []int32{1}, []int32{2})
}

// KAFKA-21252
func TestNewPartitionsFollowTheFirst(t *testing.T) {
	r := newFixture(t)
	r.start(1, 2)
	r.topic(append([][]int32{{1, 2}}, slices.Repeat([][]int32{{1}}, 20)...)...)
	all, _ := CreatePartitions(r.m, &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 22}}}, r.at())
	r.write(all)
	require.Len(t, r.partition(21).Replicas, 2)
}

// KAFKA-21617, KAFKA-21748
func TestDeletedTopicLeavesNothing(t *testing.T) {
	r := withTwoDirectories(t, metadata.ELRFeature)
	r.heartbeat(2, wantsFence)
	r.is(1, nobody, nil, []int32{2})
	r.commit(&records.ClearElrRecord{TopicName: "orders"},
		&records.ConfigRecord{ResourceType: configdef.Topic, ResourceName: "orders", Name: "retention.ms", Value: new("1")},
		&records.RemoveTopicRecord{TopicID: orders})
	require.Empty(t, maps.Collect(r.m.Configs(configdef.Topic, "orders")))
	require.Zero(t, r.heartbeat(2, reportsFailingDir, wantsFence).ErrorCode)
	r.restart(2, 2, false)
}

// KAFKA-20774
func TestLastSCRAMUserIsReplaced(t *testing.T) {
	r := newFixture(t)
	require.Zero(t, r.upsert("alice", 16, 32))
	bob := &records.UserScramCredentialRecord{Name: "bob", Mechanism: 1, Iterations: 4096}
	r.commit(&records.RemoveUserScramCredentialRecord{Name: "alice", Mechanism: 1}, bob)
	require.NotNil(t, r.m.Replaced(bob))
}

// upsert sets a credential of SCRAM-SHA-256 whose parts have the given lengths, and returns the error code.
func (r *fixture) upsert(user string, salt, password int) int16 {
	all, resp := AlterCredentials(r.m, &kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
		{Name: user, Mechanism: 1, Iterations: 4096, Salt: make([]byte, salt), SaltedPassword: make([]byte, password)},
	}}, r.at())
	r.write(all)
	return resp.Results[0].ErrorCode
}

func TestSCRAMLengths(t *testing.T) {
	r := newFixture(t)
	require.Zero(t, r.upsert("alice", maxSalt, 32))
	for _, lengths := range [][2]int{{maxSalt + 1, 32}, {16, 0}, {16, 31}, {16, 64}} {
		require.Equal(t, kerr.UnacceptableCredential.Code, r.upsert("alice", lengths[0], lengths[1]), lengths)
	}
}

// KAFKA-21787
func TestTokenOwnerWithoutType(t *testing.T) {
	r := newFixture(t)
	all, resp := CreateToken(r.m, &kmsg.CreateDelegationTokenRequest{Version: 3, OwnerPrincipalName: new("bob")}, r.at())
	require.Empty(t, all)
	require.Equal(t, kerr.InvalidPrincipalType.Code, resp.ErrorCode)
}

func TestNameOfPartitionDirectory(t *testing.T) {
	r := newFixture(t)
	r.start(1)
	name := strings.Repeat("x", 249)
	require.NoError(t, r.m.Replay(&records.TopicRecord{Name: name, TopicID: orders}, 0))
	for id := range int32(99_999) {
		require.NoError(t, r.m.Replay(&records.PartitionRecord{TopicID: orders, PartitionID: id, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1}, 0))
	}
	for count, want := range map[int32]int16{100_000: 0, 100_001: kerr.InvalidPartitions.Code} {
		_, resp := CreatePartitions(r.m, &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: count}}}, r.at())
		require.Equal(t, want, resp.Topics[0].ErrorCode, count)
	}
}
