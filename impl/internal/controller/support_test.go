package controller

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Node 3 registers as a controller of Kafka 4.3, and as a broker of 4.3 or 4.4.
func TestUpgradeWithFormerController(t *testing.T) {
	const blocks = "Controller 3 supports levels 7 to 30."
	const advice = " If it is now only a broker, start it and wait until it is unfenced." // the doctor matches this
	for steps, refusal := range map[string]string{
		"controller broker-4.4 unfence":                     "",
		"controller broker-4.4 unfence snapshot":            "",
		"controller snapshot broker-4.4 unfence":            "",
		"controller":                                        blocks,
		"controller broker-4.3 unfence":                     "Broker 3 supports levels 7 to 30.",
		"controller broker-4.3":                             "Broker 3 supports levels 7 to 30.",
		"controller broker-4.4 unfence vote":                blocks,
		"controller broker-4.4 unfence fence":               blocks + advice,
		"controller broker-4.4 unfence controller":          blocks,
		"controller broker-4.4 unfence snapshot controller": blocks,
		"controller broker-4.3 retire":                      blocks,
		"controller broker-4.3 retire broker-4.4 unfence":   "",
		"broker-4.4 unfence fence controller snapshot":      blocks,

		"broker-4.4 unfence controller snapshot":                                blocks,
		"broker-4.4 controller snapshot unfence snapshot":                       blocks,
		"controller broker-4.4 unfence controller snapshot snapshot":            blocks,
		"broker-4.4 controller snapshot unregister broker-4.4 unfence":          "",
		"broker-4.4 controller snapshot unregister broker-4.4 unfence snapshot": "",
	} {
		t.Run(steps, func(t *testing.T) {
			k := newCluster(t)
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "controller":
					q := asRegistered()
					q.Features = []kmsg.ControllerRegistrationRequestFeature{
						{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 30},
					}
					require.Zero(t, register(t, k.c, q))
				case "broker-4.3":
					k.registerUpTo(3, 30)
				case "broker-4.4":
					k.registerUpTo(3, 33)
				case "unfence":
					require.False(t, k.beat(3).IsFenced)
				case "fence":
					require.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 3, WantFence: true}).IsFenced)
				case "retire":
					r := k.c.Handle(t.Context(), &kmsg.UnregisterBrokerRequest{BrokerID: 3})
					require.Zero(t, r.(*kmsg.UnregisterBrokerResponse).ErrorCode)
				case "unregister":
					r := k.c.Handle(k.Context(), &kmsg.UnregisterBrokerRequest{BrokerID: 3})
					require.Zero(t, r.(*kmsg.UnregisterBrokerResponse).ErrorCode)
				case "vote":
					k.c.cfg.Nodes = []node.Voter{{ID: 3}}
				case "snapshot":
					require.NoError(t, k.c.state.Load(snapshotAt{snapshotOf(t, k.c), int64(len(k.q.records))}))
				}
			}
			code, message := update(k.c, metadata.VersionFeature, 33, upgrade)
			require.Equal(t, refusal == "", code == 0, message)
			require.Contains(t, message, refusal)
		})
	}
}

// snapshotAt is a snapshot with an end offset.
type snapshotAt struct {
	memory
	end int64
}

func (s snapshotAt) ID() snapshot.ID { return snapshot.ID{End: s.end} }

// registerUpTo registers a broker with its highest metadata.version.
func (k *cluster) registerUpTo(id int32, level int16) {
	q := asBroker(id)
	q.Features[0].MaxSupportedVersion = level
	r := k.c.Handle(k.Context(), q).(*kmsg.BrokerRegistrationResponse)
	require.Zero(k, r.ErrorCode)
	k.epochs[id] = r.BrokerEpoch
}

func TestLevelsOfNewerKafka(t *testing.T) {
	for _, x := range []struct {
		feature string
		to      metadata.Version
		stable  bool
	}{
		{metadata.VersionFeature, 34, true}, {metadata.VersionFeature, 35, true}, {metadata.VersionFeature, 35, false},
		{metadata.VersionFeature, 36, true}, {"group.version", 2, true}, {"mirror.version", 1, true},
	} {
		k := newCluster(t)
		k.c.cfg.StableFeatures = x.stable
		k.registerUpTo(4, 36)
		code, message := update(k.c, x.feature, x.to, upgrade)
		require.EqualValues(t, invalidUpdateVersion, code, x)
		require.Contains(t, message, "kraftd is too old")
		require.NotContains(t, message, "Broker 4")
		require.NotContains(t, message, "update version 10034")
		if !x.stable {
			require.NotContains(t, message, "unstable.feature.versions.enable", "it is set already")
		}
	}
}

func TestLevel35WithNewerController(t *testing.T) {
	k := newCluster(t)
	q := asRegistered()
	q.Features = []kmsg.ControllerRegistrationRequestFeature{
		{Name: metadata.VersionFeature, MinSupportedVersion: 7, MaxSupportedVersion: 35},
	}
	require.Zero(t, register(t, k.c, q))
	_, message := update(k.c, metadata.VersionFeature, 35, upgrade)
	require.Contains(t, message, "This kraftd is too old for Kafka's 4.5-IV1")
	require.NotContains(t, message, "Controller 3")
}
