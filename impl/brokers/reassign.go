package brokers

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartitionReassignments handles AlterPartitionReassignments, which starts or cancels the move of a partition
// to other brokers (ReplicationControlManager.alterPartitionReassignments).
func AlterPartitionReassignments(m *image.Image, q *kmsg.AlterPartitionAssignmentsRequest, e *Env) ([][]byte, *kmsg.AlterPartitionAssignmentsResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	resp.AllowReplicationFactorChange = q.AllowReplicationFactorChange || len(q.Topics) == 0
	for _, t := range q.Topics {
		topic := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topic.Topic = t.Topic
		for _, x := range t.Partitions {
			out := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			out.Partition = x.Partition
			out.ErrorCode, out.ErrorMessage = d.reassign(t.Topic, x, q.AllowReplicationFactorChange).fields()
			topic.Partitions = append(topic.Partitions, out)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return d.records, resp
}

func (d *draft) reassign(topic string, x kmsg.AlterPartitionAssignmentsRequestTopicPartition, resizes bool) *refusal {
	var p *records.PartitionRecord
	if t := d.image().Topic(topic); t != nil {
		p = d.m.Partition(t.TopicID, x.Partition)
	}
	if p == nil {
		return refused(kerr.UnknownTopicOrPartition, "there is no partition %s-%d", topic, x.Partition)
	}
	if x.Replicas == nil {
		return d.cancel(topic, p)
	}
	if wrong := d.refuseReplicas(x.Replicas, len(x.Replicas)); wrong != nil {
		return wrong
	}
	if has := len(p.Replicas) - len(p.RemovingReplicas); !resizes && len(x.Replicas) != has {
		return refused(kerr.InvalidReplicationFactor, "the reassignment would change the replica count of partition %s-%d from %d to %d", topic, x.Partition, has, len(x.Replicas))
	}
	// A replica that was being added and is no longer wanted is removed like any other.
	n := *p
	n.Replicas, n.AddingReplicas, n.RemovingReplicas = slices.Clone(x.Replicas), nil, nil
	for _, id := range slices.Sorted(slices.Values(x.Replicas)) {
		if !slices.Contains(p.Replicas, id) || slices.Contains(p.AddingReplicas, id) {
			n.AddingReplicas = append(n.AddingReplicas, id)
		}
	}
	for _, id := range slices.Sorted(slices.Values(p.Replicas)) {
		if !slices.Contains(x.Replicas, id) {
			n.Replicas, n.RemovingReplicas = append(n.Replicas, id), append(n.RemovingReplicas, id)
		}
	}
	if d.m.Version() >= hasDirs {
		n.Directories = nil
		for _, id := range n.Replicas {
			n.Directories = append(n.Directories, d.directoryIn(p, id))
		}
	}
	d.change(p, n, cause{gone: nobody})
	return nil
}

// directoryIn returns the directory of an existing or a new replica.
func (d *draft) directoryIn(p *records.PartitionRecord, id int32) records.UUID {
	switch i := slices.Index(p.Replicas, id); {
	case i < 0:
		return directoryOf(d.m.Brokers[id])
	case i < len(p.Directories):
		return p.Directories[i]
	}
	return migrating
}

// cancel reverts a reassignment (PartitionReassignmentRevert).
func (d *draft) cancel(topic string, p *records.PartitionRecord) *refusal {
	if len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 {
		return refused(kerr.NoReassignmentInProgress, "partition %s-%d is not being reassigned", topic, p.PartitionID)
	}
	n, c := *p, cause{gone: nobody, election: d.allowed(p)}
	for _, id := range p.AddingReplicas {
		leave(&n, id)
	}
	n.AddingReplicas, n.RemovingReplicas = nil, nil
	if len(n.Isr) == 0 && c.election != unclean || len(n.Replicas) == 0 {
		return refused(kerr.InvalidReplicaAssignment, "partition %s-%d cannot revert to brokers %v: none of them is in sync, and unclean election is disabled", topic, p.PartitionID, n.Replicas)
	}
	d.change(p, n, c)
	return nil
}

// ListPartitionReassignments handles ListPartitionReassignments. It writes no records.
func ListPartitionReassignments(m *image.Image, q *kmsg.ListPartitionReassignmentsRequest, _ *Env) ([][]byte, *kmsg.ListPartitionReassignmentsResponse) {
	resp := q.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	list := func(t *records.TopicRecord, partitions iter.Seq[*records.PartitionRecord]) {
		topic := kmsg.ListPartitionReassignmentsResponseTopic{Topic: t.Name}
		for p := range partitions {
			if p != nil && len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
				topic.Partitions = append(topic.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{
					Partition: p.PartitionID, Replicas: p.Replicas, AddingReplicas: p.AddingReplicas, RemovingReplicas: p.RemovingReplicas,
				})
			}
		}
		if topic.Partitions != nil {
			resp.Topics = append(resp.Topics, topic)
		}
	}
	for _, x := range q.Topics {
		if t := m.Topic(x.Topic); t != nil {
			var named []*records.PartitionRecord
			for _, n := range x.Partitions {
				named = append(named, m.Partition(t.TopicID, n))
			}
			list(t, slices.Values(named))
		}
	}
	if q.Topics == nil {
		moving := map[records.UUID][]*records.PartitionRecord{}
		for p := range m.PartitionsIn(image.Reassigning) {
			moving[p.TopicID] = append(moving[p.TopicID], new(*p))
		}
		for _, id := range slices.SortedFunc(maps.Keys(moving), compareIDs) {
			slices.SortFunc(moving[id], func(a, b *records.PartitionRecord) int { return cmp.Compare(a.PartitionID, b.PartitionID) })
			list(m.TopicOf(id), slices.Values(moving[id]))
		}
	}
	return nil, resp
}

func compareIDs(a, b records.UUID) int { return bytes.Compare(a[:], b[:]) }
