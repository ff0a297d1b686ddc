package brokers

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreatePartitions handles CreatePartitions (ReplicationControlManager.createPartitions).
func CreatePartitions(m *image.Image, q *kmsg.CreatePartitionsRequest, e *Env) ([][]byte, *kmsg.CreatePartitionsResponse) {
	d := &draft{Env: e, m: m}
	resp := q.ResponseKind().(*kmsg.CreatePartitionsResponse)
	times := map[string]int{}
	for i := range q.Topics {
		times[q.Topics[i].Topic]++
	}
	added := 0
	for i := range q.Topics {
		if t := &q.Topics[i]; times[t.Topic] == 1 && d.Rights.refuseTopic(kmsg.ACLOperationAlter, t.Topic) == nil && m.Topic(t.Topic) != nil {
			has, _ := d.shape(m.Topic(t.Topic))
			added += max(0, int(t.Count)-has)
		}
	}
	quota := d.mutationQuota(q.Version >= 3)
	for i := range q.Topics {
		t := &q.Topics[i]
		wrong, reported := repeated(times, "topic", t.Topic)
		switch {
		case added > MaxRecords:
			wrong = refusedBatch
		case reported:
			continue
		case wrong == nil:
			wrong = d.extend(t, quota)
		}
		out := kmsg.NewCreatePartitionsResponseTopic()
		out.Topic = t.Topic
		out.ErrorCode, out.ErrorMessage = wrong.fields()
		resp.Topics = append(resp.Topics, out)
	}
	resp.ThrottleMillis = quota.throttle()
	if q.ValidateOnly {
		return nil, resp
	}
	return d.records, resp
}

// shape returns a topic's partition count, and the replica count that its first partition has after any reassignment.
func (d *draft) shape(t *records.TopicRecord) (partitions, replicas int) {
	if p := d.m.Partition(t.TopicID, 0); p != nil {
		replicas = len(p.Replicas) - len(p.RemovingReplicas)
	}
	return d.m.PartitionCount(t.TopicID), replicas
}

// maxFileName is the limit of most file systems. A new topic stays below it, because it has at most [MaxRecords] partitions.
const maxFileName = 255

// extend writes new partitions of a topic, or returns why they cannot be added.
func (d *draft) extend(q *kmsg.CreatePartitionsRequestTopic, quota *mutationQuota) *refusal {
	if wrong := d.Rights.refuseTopic(kmsg.ACLOperationAlter, q.Topic); wrong != nil {
		return wrong
	}
	t := d.m.Topic(q.Topic)
	if t == nil {
		return refused(kerr.UnknownTopicOrPartition, "there is no topic %s", q.Topic)
	}
	has, replicas := d.shape(t)
	more := int(q.Count) - has
	switch {
	case more <= 0:
		return refused(kerr.InvalidPartitions, "topic %s already has %d partition(s): the new count, %d, must be higher", q.Topic, has, q.Count)
	case len(fmt.Sprintf("%s-%d", q.Topic, q.Count-1)) > maxFileName:
		return refused(kerr.InvalidPartitions, "no broker could create partition %d of topic %s: the name of its directory would exceed %d bytes",
			q.Count-1, q.Topic, maxFileName)
	case q.Assignment != nil && len(q.Assignment) != more:
		return refused(kerr.InvalidReplicaAssignment, "the request adds %d partition(s), but assigns replicas for %d", more, len(q.Assignment))
	}
	if wrong := quota.take(more); wrong != nil {
		return wrong
	}
	var assigned [][]int32
	for _, a := range q.Assignment {
		want := replicas
		if p := d.m.Partition(t.TopicID, 0); p != nil && len(a.Replicas) == len(p.Replicas) {
			want = len(p.Replicas) // during a reassignment, Kafka requires this count
		}
		if wrong := d.refuseReplicas(a.Replicas, want); wrong != nil {
			return wrong
		}
		assigned = append(assigned, a.Replicas)
	}
	if assigned == nil {
		var wrong *refusal
		assigned, wrong = d.place(more, replicas)
		if wrong != nil {
			return wrong
		}
	}
	var all []records.Record
	for i, ids := range assigned {
		p := d.newPartition(t.TopicID, int32(has+i), ids)
		if p == nil {
			return refused(kerr.InvalidReplicaAssignment, "partition %d would be on brokers %v, which are all fenced or shut down", has+i, ids)
		}
		all = append(all, p)
	}
	d.write(all...)
	return nil
}

// assign returns the replicas of a new topic's partitions.
func (d *draft) assign(t *kmsg.CreateTopicsRequestTopic) ([][]int32, *refusal) {
	if len(t.ReplicaAssignment) > 0 {
		return d.assigned(t)
	}
	if t.ReplicationFactor < -1 || t.ReplicationFactor == 0 {
		return nil, refused(kerr.InvalidReplicationFactor, "replication factor %d: want at least 1, or -1 for the default", t.ReplicationFactor)
	}
	if t.NumPartitions < -1 || t.NumPartitions == 0 {
		return nil, refused(kerr.InvalidPartitions, "%d partitions: want at least 1, or -1 for the default", t.NumPartitions)
	}
	replicas := int(t.ReplicationFactor)
	if replicas == -1 {
		replicas = int(max(1, d.Defaults.ReplicationFactor))
	}
	return d.place(d.count(t), replicas)
}

// assigned returns the replicas that the request lists.
func (d *draft) assigned(t *kmsg.CreateTopicsRequestTopic) ([][]int32, *refusal) {
	if t.ReplicationFactor != -1 || t.NumPartitions != -1 {
		return nil, refused(kerr.InvalidRequest, "with a manual replica assignment, the replication factor and partition count must be -1, not %d and %d", t.ReplicationFactor, t.NumPartitions)
	}
	all := make([][]int32, len(t.ReplicaAssignment))
	for _, a := range t.ReplicaAssignment {
		if a.Partition < 0 || int(a.Partition) >= len(all) || all[a.Partition] != nil {
			return nil, refused(kerr.InvalidReplicaAssignment, "invalid replica assignment for partition %d: each partition from 0 to %d must appear exactly once", a.Partition, len(all)-1)
		}
		if wrong := d.refuseReplicas(a.Replicas, len(t.ReplicaAssignment[0].Replicas)); wrong != nil {
			return nil, wrong
		}
		all[a.Partition] = a.Replicas
	}
	return all, nil
}

// refuseReplicas returns why a partition cannot be placed on these brokers, or nil
// (validateManualPartitionAssignment).
func (d *draft) refuseReplicas(ids []int32, want int) *refusal {
	if len(ids) == 0 || len(ids) != want {
		return refused(kerr.InvalidReplicaAssignment, "a partition is assigned to brokers %v: want %d replicas", ids, max(1, want))
	}
	for i, id := range ids {
		switch b := d.m.Brokers[id]; {
		case b == nil:
			return refused(kerr.InvalidReplicaAssignment, "a partition is assigned to broker %d, which is not registered", id)
		case cordoned(b):
			return refused(kerr.InvalidReplicaAssignment, "a partition is assigned to broker %d, whose log directories are all cordoned", id)
		case slices.Contains(ids[:i], id):
			return refused(kerr.InvalidReplicaAssignment, "a partition is assigned to broker %d twice", id)
		}
	}
	return nil
}

// place spreads partitions over the brokers.
func (d *draft) place(partitions, replicas int) ([][]int32, *refusal) {
	to := d.newPlacement()
	if wrong := to.refuse(replicas); wrong != nil {
		return nil, wrong
	}
	all := make([][]int32, partitions)
	for i := range all {
		all[i] = to.next(replicas)
	}
	return all, nil
}

// newPartition returns a partition on the given brokers, or nil if none of them may lead.
func (d *draft) newPartition(topic records.UUID, number int32, replicas []int32) *records.PartitionRecord {
	p := &records.PartitionRecord{TopicID: topic, PartitionID: number, Replicas: replicas}
	for _, id := range replicas {
		if active(d.m.Brokers[id]) {
			p.Isr = append(p.Isr, id)
		}
		if d.m.Version() >= hasDirs {
			p.Directories = append(p.Directories, directoryOf(d.m.Brokers[id]))
		}
	}
	if len(p.Isr) == 0 {
		return nil
	}
	p.Leader = p.Isr[0]
	return p
}

// directoryOf returns the directory for a new replica on a broker, if the controller can know it
// (ClusterControlManager.defaultDir).
func directoryOf(b *image.Broker) records.UUID {
	switch {
	case b == nil || len(b.LogDirs) > 1:
		return unassigned
	case len(b.LogDirs) == 0:
		return migrating
	}
	return b.LogDirs[0]
}

// newID returns a random id for a topic or an ACL. It is not reserved, and does not begin with a dash, which
// commands would read as a flag (Uuid.randomUuid).
func (d *draft) newID() (id records.UUID) {
	for {
		binary.BigEndian.PutUint64(id[:8], d.Random.Uint64())
		binary.BigEndian.PutUint64(id[8:], d.Random.Uint64())
		id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // version 4
		if id.String()[0] != '-' && d.m.TopicOf(id) == nil {
			return id
		}
	}
}
