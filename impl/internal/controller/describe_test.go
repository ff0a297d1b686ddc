package controller

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
)

func TestDescribesItsOwnDefaults(t *testing.T) {
	k := newCluster(t, 1)
	defer k.resign()
	k.c.cfg.Static = configdef.ValuesOf(map[string]string{"num.partitions": "3", "ssl.key.password": "secret"})
	alter(k.c, false, "broker _ log.retention.ms = 5")
	q := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "0"},
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"},
	}}
	resources := k.c.Handle(t.Context(), q).(*kmsg.DescribeConfigsResponse).Resources
	var own []configdef.Setting
	for _, c := range resources[0].Configs {
		own = append(own, configdef.Setting{Name: c.Name, Value: c.Value, Source: configdef.Source(c.Source)})
	}
	require.Subset(t, own, []configdef.Setting{
		{Name: "log.retention.ms", Value: new("5"), Source: configdef.FromCluster},
		{Name: "num.partitions", Value: new("3"), Source: configdef.FromFile},
		{Name: "ssl.key.password", Source: configdef.FromFile},
		{Name: "broker.session.timeout.ms", Value: new("9000"), Source: configdef.FromDefault},
	})
	require.Len(t, resources[1].Configs, 1, "another node's file is unknown")
}

// A tool that mistakes a controller for a broker must not conclude that there are no topics.
func TestMetadataNamesTopics(t *testing.T) {
	k := newCluster(t, 1)
	defer k.resign()
	require.Zero(t, k.create("t", 1, 1))
	for _, asked := range [][]kmsg.MetadataRequestTopic{nil, {{Topic: new("t")}}} {
		topics := k.c.Handle(t.Context(), &kmsg.MetadataRequest{Topics: asked}).(*kmsg.MetadataResponse).Topics
		require.Len(t, topics, 1)
		require.Equal(t, "t", *topics[0].Topic)
		require.Equal(t, kerr.MismatchedEndpointType.Code, topics[0].ErrorCode)
	}
}
