//go:build interop

package interop

// This file has the administrative changes of TestInject.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// administer makes one administrative change, harmful or routine. It leaves routine work in progress.
func (w *workload) administer() injection {
	client := w.connect()
	w.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	m, err := admin.BrokerMetadata(w.Context())
	require.NoError(w, err)
	brokers := m.Brokers.NodeIDs()
	w.Shuffle(len(brokers), func(i, j int) { brokers[i], brokers[j] = brokers[j], brokers[i] })

	changes := []string{"limit the size of messages", "unregister a broker", "restart a node", "create and delete topics"}
	if len(brokers) > 1 {
		changes = append(changes, "reassign a partition", "take a reassignment back")
	}
	truth := injection{Cluster: w.description, Kind: "request", Change: pick(w.target, changes...)}
	switch truth.Change {
	case "limit the size of messages":
		truth.Causes = []string{"configuration"}
		if w.IntN(2) == 0 {
			_, err = admin.AlterTopicConfigs(w.Context(), alterations("max.message.bytes", "10"), workloadTopic)
		} else {
			_, err = admin.AlterBrokerConfigs(w.Context(), alterations("message.max.bytes", "10"))
		}
		require.NoError(w, err)
	case "unregister a broker":
		truth.Node, truth.Causes = int(brokers[0]), []string{"broker-unregistered"}
		_, err = client.Request(w.Context(), &kmsg.UnregisterBrokerRequest{BrokerID: brokers[0]})
		require.NoError(w, err)
	case "restart a node":
		m := pick(w.target, w.members...)
		truth.Node, truth.InProgress = m.id, true
		stop(w.T, m.process)
		m.settings["log.retention.hours"] = "200"
		w.launch(m)
		time.Sleep(time.Duration(w.IntN(10)) * time.Second)
	case "create and delete topics":
		truth.InProgress = true
		go func() {
			for i := 0; w.Context().Err() == nil; i++ {
				admin.CreateTopic(w.Context(), 2, 1, nil, fmt.Sprint("passing-", i))
				admin.DeleteTopic(w.Context(), fmt.Sprint("passing-", i-2))
				time.Sleep(500 * time.Millisecond)
			}
		}()
		time.Sleep(3 * time.Second)
	case "reassign a partition":
		truth.InProgress = true
		w.moveSlowly(client, brokers[0], brokers[1])
	case "take a reassignment back":
		w.moveSlowly(client, brokers[0], brokers[1])
		w.reassign(admin, brokers[0])
		moves, err := admin.ListPartitionReassignments(w.Context(), kadm.TopicsSet{movedTopic: {0: {}}})
		require.NoError(w, err)
		if p := moves[movedTopic][0]; slices.Contains(p.AddingReplicas, brokers[1]) && slices.Contains(p.RemovingReplicas, brokers[1]) {
			truth.Node, truth.Causes, truth.Broken = int(brokers[1]), []string{"moved-back"}, "a reassignment cannot end"
		}
	}
	return truth
}

const movedTopic = "moved"

// alterations returns the changes that set keys to values.
func alterations(pairs ...string) (all []kadm.AlterConfig) {
	for pair := range slices.Chunk(pairs, 2) {
		all = append(all, kadm.AlterConfig{Name: pair[0], Value: &pair[1]})
	}
	return all
}

// moveSlowly fills a new partition on one broker, and begins to move it to another at a rate that takes hours.
func (w *workload) moveSlowly(client *kgo.Client, from, to int32) {
	admin := kadm.NewClient(client)
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: movedTopic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{from}}},
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: "leader.replication.throttled.replicas", Value: new("*")}, {Name: "follower.replication.throttled.replicas", Value: new("*")},
		},
	}}
	_, err := create.RequestWith(w.Context(), client)
	require.NoError(w, err)
	for i := range 12 {
		message := &kgo.Record{Topic: movedTopic, Key: []byte(strconv.Itoa(i)), Value: make([]byte, 600_000)}
		require.NoError(w, client.ProduceSync(w.Context(), message).FirstErr())
	}
	_, err = admin.AlterBrokerConfigs(w.Context(), alterations("leader.replication.throttled.rate", "1000", "follower.replication.throttled.rate", "1000"), from, to)
	require.NoError(w, err)
	time.Sleep(time.Second)
	w.reassign(admin, to)
	time.Sleep(2 * time.Second)
}

func (w *workload) reassign(admin *kadm.Client, to int32) {
	responses, err := admin.AlterPartitionAssignments(w.Context(), kadm.AlterPartitionAssignmentsReq{movedTopic: {0: {to}}})
	require.NoError(w, err)
	require.NoError(w, responses.Error())
}
