package differential

// This file generates the requests about topics and their partitions.

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
)

// assignedTopic returns a topic with explicit replicas.
func (g *generator) assignedTopic() kmsg.CreateTopicsRequestTopic {
	t := kmsg.CreateTopicsRequestTopic{Topic: g.newName(), NumPartitions: -1, ReplicationFactor: -1}
	factor := oneOf(g, 1, 2, 3, 3)
	for i := range 1 + g.Int32N(2) {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: g.replicas(factor)})
	}
	return t
}

// createTopic creates a topic for later steps to use.
func (g *generator) createTopic() {
	t := g.assignedTopic()
	if g.rarely(2) {
		t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new(oneOf(g, "2", "3"))}}
	}
	g.direct(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{t}})
}

func deleteTopics(names []string) kmsg.Request {
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: timeout, TopicNames: names}
}

// sendPlaced sends a request that may place replicas at random. Afterwards it deletes the topics whose replicas
// differ between the sides for that reason.
func (g *generator) sendPlaced(q kmsg.Request, topics []string) {
	before, c := g.episode.metadata, g.client(q)
	c.placed = len(topics) > 0
	g.send(c)
	var gone []string
	for _, name := range topics {
		for p := range g.m.PartitionsOf(g.topicID(name)) {
			if before[partitionKey(g.episode.labels[p.TopicID], p.PartitionID)] == "" && !slices.Contains(gone, name) {
				gone = append(gone, name)
			}
		}
	}
	if gone != nil {
		g.direct(deleteTopics(gone))
	}
}

func (g *generator) createTopics() {
	q := &kmsg.CreateTopicsRequest{Version: g.version(2, 7), TimeoutMillis: timeout, ValidateOnly: g.rarely(5)}
	placed, spellings := false, map[string]string{}
	q.Topics = some(g, func() kmsg.CreateTopicsRequestTopic {
		t := g.assignedTopic()
		switch g.IntN(12) {
		case 0, 1, 2, 3:
			t.ReplicaAssignment, placed = nil, true
			t.NumPartitions, t.ReplicationFactor = mostly(g, oneOf[int32](g, -1, 1, 3), 0, -2, 10_001, 1<<31-1), mostly(g, oneOf[int16](g, -1, 1, 2, 3, 4), 0, -2, 6, 1<<15-1)
		case 4:
			t.NumPartitions, t.ReplicationFactor = oneOf[int32](g, -1, 0, 1), oneOf[int16](g, -1, 0, 1)
		case 5:
			t.ReplicaAssignment[0].Partition = oneOf[int32](g, -1, 1, 2)
		case 6:
			slices.Reverse(t.ReplicaAssignment)
		}
		if g.rarely(2) {
			for _, s := range g.settings(configdef.Topic) {
				t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: s.name, Value: s.value})
			}
		}
		unified := strings.ReplaceAll(t.Topic, ".", "_")
		g.diverges(inOrder, spellings[unified] != "" && spellings[unified] != t.Topic)
		spellings[unified] = t.Topic
		return t
	})
	var random []string
	for i := 0; placed && i < len(q.Topics); i++ {
		random = append(random, q.Topics[i].Topic)
	}
	g.sendPlaced(q, random)
}

func (g *generator) deleteTopics() {
	q := &kmsg.DeleteTopicsRequest{Version: g.version(1, 6), TimeoutMillis: timeout}
	if q.Version < 6 {
		q.TopicNames = some(g, g.topic)
	} else {
		q.Topics = some(g, func() kmsg.DeleteTopicsRequestTopic {
			name := g.topic()
			byName, byID := kmsg.DeleteTopicsRequestTopic{Topic: &name}, kmsg.DeleteTopicsRequestTopic{TopicID: g.topicID(name)}
			return mostly(g, oneOf(g, byName, byID), kmsg.DeleteTopicsRequestTopic{Topic: &name, TopicID: byID.TopicID})
		})
	}
	g.diverges(quotaInOrder, g.episode.limited && q.Version >= 5 && len(q.TopicNames)+len(q.Topics) > 1)
	g.ask(q)
}

func (g *generator) createPartitions() {
	q := &kmsg.CreatePartitionsRequest{Version: g.version(0, 3), TimeoutMillis: timeout, ValidateOnly: g.rarely(5)}
	placed := false
	q.Topics = some(g, func() kmsg.CreatePartitionsRequestTopic {
		t := kmsg.CreatePartitionsRequestTopic{Topic: g.topic()}
		factor, more := 1, oneOf[int32](g, 1, 1, 2)
		for p := range g.m.PartitionsOf(g.topicID(t.Topic)) {
			t.Count++
			if t.Count == 1 {
				factor = len(p.Replicas)
			}
			g.diverges(firstPartition, len(p.Replicas) != factor)
			if p.PartitionID == 0 && len(p.RemovingReplicas) > 0 {
				g.tolerated = firstPartition
			}
		}
		t.Count += mostly(g, more, 0, -1, -5, 3, 10_001)
		if g.rarely(3) {
			placed = true
			return t
		}
		t.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{}
		for range mostly(g, more, 0) {
			t.Assignment = append(t.Assignment, kmsg.CreatePartitionsRequestTopicAssignment{Replicas: g.replicas(factor)})
		}
		return t
	})
	g.diverges(quotaInOrder, g.episode.limited && q.Version >= 3 && len(q.Topics) > 1)
	var random []string
	for i := 0; placed && i < len(q.Topics); i++ {
		random = append(random, q.Topics[i].Topic)
	}
	g.sendPlaced(q, random)
}

func (g *generator) elect() {
	q := &kmsg.ElectLeadersRequest{Version: g.version(0, 2), TimeoutMillis: timeout, ElectionType: mostly(g, oneOf[int8](g, 0, 1), 2, -1)}
	if seen := map[string]bool{}; !g.rarely(3) {
		q.Topics = append([]kmsg.ElectLeadersRequestTopic{}, some(g, func() kmsg.ElectLeadersRequestTopic {
			name := g.topic()
			return kmsg.ElectLeadersRequestTopic{Topic: name, Partitions: some(g, func() int32 {
				n, p := g.partition(name)
				g.diverges(inOrder, p != nil && repeats(seen, name, n))
				return n
			})}
		})...)
	}
	g.ask(q)
}

func (g *generator) reassign() {
	seen := map[string]bool{}
	g.ask(&kmsg.AlterPartitionAssignmentsRequest{
		Version: g.version(0, 1), TimeoutMillis: timeout, AllowReplicationFactorChange: !g.rarely(3),
		Topics: some(g, func() kmsg.AlterPartitionAssignmentsRequestTopic {
			name := g.topic()
			return kmsg.AlterPartitionAssignmentsRequestTopic{Topic: name, Partitions: some(g, func() kmsg.AlterPartitionAssignmentsRequestTopicPartition {
				n, p := g.partition(name)
				a := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: n, Replicas: g.replicas(oneOf(g, 1, 2, 3, 3))}
				if p == nil {
					return a
				}
				moving := len(p.AddingReplicas)+len(p.RemovingReplicas) > 0
				if moving && !g.rarely(4) || g.rarely(10) {
					a.Replicas = nil
				}
				g.diverges(onlyReplicas, moving && a.Replicas != nil)
				g.diverges(cancelUnclean, moving && a.Replicas == nil && !slices.ContainsFunc(p.Isr, func(id int32) bool { return !slices.Contains(p.AddingReplicas, id) }))
				if repeats(seen, name, n) { // Kafka's controller may exit (docs/findings.md)
					a.Partition = -1
				}
				return a
			})}
		}),
	})
}

func (g *generator) listReassignments() {
	q := &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: timeout}
	if g.rarely(2) {
		q.Topics = append([]kmsg.ListPartitionReassignmentsRequestTopic{}, some(g, func() kmsg.ListPartitionReassignmentsRequestTopic {
			name := g.topic()
			return kmsg.ListPartitionReassignmentsRequestTopic{Topic: name, Partitions: some(g, func() int32 { n, _ := g.partition(name); return n })}
		})...)
	}
	g.ask(q)
}
