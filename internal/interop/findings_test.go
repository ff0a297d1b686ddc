//go:build interop

package interop

// This file reproduces findings of docs/findings.md on a running controller of each kind.

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// finding is a controller with brokers 4 and 5, and a topic whose only partition is on both.
type finding struct {
	*member
	brokers []*stub
	topicID [16]byte
}

// forBothControllers runs a subtest with a function that starts kraftd, and one that starts Kafka's controller.
func forBothControllers(t *testing.T, run func(t *testing.T, begin func(*member, *testing.T))) {
	testlevel.Require(t, testlevel.Release) // it demonstrates Kafka's behaviour; unit tests cover kraftd
	for name, begin := range map[string]func(*member, *testing.T){"kraftd": (*member).startKraftd, "kafka": (*member).startBusy} {
		t.Run(name, func(t *testing.T) { run(t, begin) })
	}
}

// onBothControllers reproduces a finding from docs/findings.md on kraftd and on Kafka's controller.
func onBothControllers(t *testing.T, run func(*testing.T, finding)) {
	forBothControllers(t, func(t *testing.T, begin func(*member, *testing.T)) {
		m := cluster(t, 1, map[string]string{"broker.session.timeout.ms": "3600000"})[0]
		m.formatKraftd(t, stubCluster)
		begin(m, t)
		f := finding{member: m, brokers: []*stub{{id: 4, addr: m.addr}, {id: 5, addr: m.addr}}}
		for _, b := range f.brokers {
			eventually(t, "a broker is unfenced", func() bool { return b.register() == nil && b.beat(false) == nil })
		}
		f.topicID = f.admin(t, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "t", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{4, 5}}},
			Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new("2")}},
		}}}).(*kmsg.CreateTopicsResponse).Topics[0].TopicID
		run(t, f)
	})
}

func (f finding) admin(t *testing.T, q kmsg.Request) kmsg.Response {
	r, err := askWithin(waitTimeout, f.addr, q)
	require.NoError(t, err)
	return r
}

func (f finding) deleteTopic(t *testing.T) {
	f.admin(t, &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 60_000, TopicNames: []string{"t"}})
}

// requireCode requires code to equal kafka on a Kafka controller, and kraftd on a kraftd controller.
func (f finding) requireCode(t *testing.T, code int16, kafka, kraftd error) {
	t.Helper()
	if !f.java {
		kafka = kraftd
	}
	require.Equal(t, kafka, kerr.ErrorForCode(code))
}

// TestSecondBrokerWithTheSameID sends the request of a second process with a healthy broker's id: that broker's
// epoch, and the second process's directory.
func TestSecondBrokerWithTheSameID(t *testing.T) {
	onBothControllers(t, func(t *testing.T, f finding) {
		require.NoError(t, f.brokers[1].beat(true))
		f.admin(t, &kmsg.AssignReplicasToDirsRequest{BrokerID: 4, BrokerEpoch: f.brokers[0].epoch, Directories: []kmsg.AssignReplicasToDirsRequestDirectory{{
			ID: [16]byte{9, 9}, Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{{TopicID: f.topicID, Partitions: make([]kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition, 1)}},
		}}})
		require.NoError(t, f.brokers[0].beat(false))
		r := f.admin(t, &kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: 60_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "t", Partitions: []int32{0}}}})
		f.requireCode(t, r.(*kmsg.ElectLeadersResponse).Topics[0].Partitions[0].ErrorCode, kerr.PreferredLeaderNotAvailable, kerr.ElectionNotNeeded)
	})
}

func TestDirectoryFailsAfterOfflineTopicWasDeleted(t *testing.T) {
	onBothControllers(t, func(t *testing.T, f finding) {
		for _, b := range f.brokers {
			require.NoError(t, b.beat(true))
		}
		f.deleteTopic(t)
		r := f.admin(t, &kmsg.BrokerHeartbeatRequest{Version: 1, BrokerID: 4, BrokerEpoch: f.brokers[0].epoch, WantFence: true, OfflineLogDirs: [][16]byte{{4, 1}}})
		f.requireCode(t, r.(*kmsg.BrokerHeartbeatResponse).ErrorCode, kerr.UnknownServerError, nil)
	})
}

func TestBrokerRegistersAfterClearedELR(t *testing.T) {
	onBothControllers(t, func(t *testing.T, f finding) {
		require.NoError(t, f.brokers[1].beat(true))
		f.admin(t, &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "min.insync.replicas", Value: new("1")}},
		}}})
		f.deleteTopic(t)
		f.process.Kill() // this ends broker 5's session
		if f.java {
			f.startBusy(t)
		} else {
			f.startKraftd(t)
		}
		q, code := f.brokers[1].registration(), kerr.NotController.Code
		q.IncarnationID[1]++
		eventually(t, "the controller is active", func() bool {
			if r, err := ask(f.addr, q); err == nil {
				code = r.(*kmsg.BrokerRegistrationResponse).ErrorCode
			}
			return code != kerr.NotController.Code
		})
		f.requireCode(t, code, kerr.UnknownServerError, nil)
	})
}
