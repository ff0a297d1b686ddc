//go:build interop

package interop

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestMinISRWhileOffline confirms a finding on a controller of each kind ("Another min.insync.replicas
// keeps an offline partition offline", docs/findings.md).
func TestMinISRWhileOffline(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it only demonstrates Kafka's behaviour
	for i, begin := range []func(*member, *testing.T){(*member).startKraftd, (*member).startBusy} {
		m := cluster(t, 1, map[string]string{"broker.session.timeout.ms": "3600000"})[0]
		m.formatKraftd(t, stubCluster)
		begin(m, t)
		brokers := []*stub{{id: 4, addr: m.addr}, {id: 5, addr: m.addr}}
		for _, b := range brokers {
			eventually(t, "a broker takes part", func() bool { return b.register() == nil && b.beat(false) == nil })
		}
		admin := func(q kmsg.Request) kmsg.Response { return m.forward(t, "ANONYMOUS", "::1", q) }
		for _, topic := range []string{"kept", "changed"} {
			admin(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{
				Topic: topic, NumPartitions: 1, ReplicationFactor: 2, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new("2")}},
			}}})
		}
		fence := func(all bool) {
			for _, b := range brokers {
				require.NoError(t, b.beat(all))
			}
		}
		fence(true)
		admin(&kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "changed",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "min.insync.replicas", Value: new("1")}},
		}}})
		fence(false)

		program, err := quorate()
		require.NoError(t, err)
		told, err := exec.Command(program, "metadata", "check", m.dir).CombinedOutput()
		require.NoError(t, err, "%s", told)
		t.Logf("%s", told)
		const preferred, unclean = 0, 1
		elect := func(how int8, topic string) error {
			r := admin(&kmsg.ElectLeadersRequest{Version: 2, ElectionType: how, TimeoutMillis: 60_000, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}})
			return kerr.ErrorForCode(r.(*kmsg.ElectLeadersResponse).Topics[0].Partitions[0].ErrorCode)
		}
		require.ErrorIs(t, elect(unclean, "kept"), kerr.ElectionNotNeeded, m.kind())
		if i == 0 { // kraftd keeps the ELR
			require.ErrorIs(t, elect(unclean, "changed"), kerr.ElectionNotNeeded)
			continue
		}
		require.ErrorIs(t, elect(preferred, "changed"), kerr.PreferredLeaderNotAvailable, m.kind())
		require.NoError(t, elect(unclean, "changed"), m.kind())
	}
}
