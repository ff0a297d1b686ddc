package differential

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node/loopback"
)

// Random episodes rarely reach these differences, so each is set up here. Its rule must excuse that request, and none before it.
func TestCorrectedChanges(t *testing.T) {
	p, addr := Profiles[0], loopback.Addr(t)
	dir, _ := start(t, 1, []string{addr}, p, p.Settings())
	side, err := Open(p, addr, dir, false)
	require.NoError(t, err)
	defer side.Close()

	enableELR := func(g *generator) { g.direct(setFeature(metadata.ELRFeature, 1, 1)) }
	fence := func(g *generator, id int32) {
		q := g.beat(id)
		q.WantFence = true
		g.direct(q)
	}
	assign := func(g *generator, dir byte) {
		topics := []kmsg.AssignReplicasToDirsRequestDirectoryTopic{
			{TopicID: g.m.Topic("a").TopicID, Partitions: []kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition{{}}},
		}
		g.direct(&kmsg.AssignReplicasToDirsRequest{BrokerID: 12, BrokerEpoch: g.m.Brokers[12].BrokerEpoch,
			Directories: []kmsg.AssignReplicasToDirsRequestDirectory{{ID: g.directory(12, dir), Topics: topics}}})
	}
	for reason, steps := range map[string]func(*generator){
		lostDirectory: func(g *generator) {
			enableELR(g)
			assign(g, 1)
			q := g.beat(12)
			q.OfflineLogDirs = [][16]byte{g.directory(12, 1)}
			g.direct(q)
			assign(g, 2)
		},
		lateELR: func(g *generator) {
			fence(g, 11)
			fence(g, 12)
			enableELR(g)
			g.direct(&kmsg.UnregisterBrokerRequest{BrokerID: 12})
		},
	} {
		_, err := side.Run(nil) // empties the cluster
		require.NoError(t, err)
		g := &generator{Rand: rand.New(rand.NewPCG(0, 0)), Side: side}
		for _, id := range []int32{11, 12} {
			q := g.registration(id)
			q.LogDirs = [][16]byte{g.directory(id, 1), g.directory(id, 2)}
			g.direct(q)
			g.direct(g.beat(id))
		}
		g.direct(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "a", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{11, 12}}},
			Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: minISR, Value: new("2")}},
		}}})
		steps(g)
		last := len(g.outcomes) - 1
		for _, o := range g.outcomes[:last] {
			require.Empty(t, o.Intended, o.Request)
		}
		require.Equal(t, reason, g.outcomes[last].Intended)
	}
}
