package brokers

import (
	"slices"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterPartition handles AlterPartition, with which leaders change an ISR or report that they have recovered
// (ReplicationControlManager.alterPartition).
func AlterPartition(m *image.Image, q *kmsg.AlterPartitionRequest, e *Env) ([][]byte, *kmsg.AlterPartitionResponse) {
	resp := q.ResponseKind().(*kmsg.AlterPartitionResponse)
	if len(q.Topics) > 0 && stale(m, q.BrokerID, q.BrokerEpoch) {
		resp.ErrorCode = kerr.StaleBrokerEpoch.Code
		return nil, resp
	}
	d := &draft{Env: e, m: m}
	for _, t := range q.Topics {
		topic := kmsg.NewAlterPartitionResponseTopic()
		topic.TopidID = t.TopicID
		for i := range t.Partitions {
			topic.Partitions = append(topic.Partitions, d.alter(q, t.TopicID, &t.Partitions[i]))
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return d.records, resp
}

func (d *draft) alter(q *kmsg.AlterPartitionRequest, topic records.UUID, a *kmsg.AlterPartitionRequestTopicPartition) kmsg.AlterPartitionResponseTopicPartition {
	out := kmsg.NewAlterPartitionResponseTopicPartition()
	out.Partition = a.Partition
	p := d.partition(topic, a.Partition)
	isr := a.NewEpochISR
	if q.Version < 3 {
		for _, id := range a.NewISR {
			isr = append(isr, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: -1})
		}
	}
	if err := d.refuseISR(q.BrokerID, topic, p, a, isr); err != nil {
		out.ErrorCode = err.Code
		return out
	}
	n := *p
	n.LeaderRecoveryState, n.Isr = a.LeaderRecoveryState, nil
	for _, r := range isr {
		n.Isr = append(n.Isr, r.BrokerID)
	}
	if r := d.change(p, n, cause{gone: nobody, election: d.allowed(p)}); r != nil {
		p = image.Changed(p, r)
	}
	if p.Leader != q.BrokerID { // a reassignment has ended
		out.ErrorCode = kerr.NewLeaderElected.Code
		return out
	}
	out.LeaderID, out.LeaderEpoch, out.PartitionEpoch = p.Leader, p.LeaderEpoch, p.PartitionEpoch
	out.ISR, out.LeaderRecoveryState = p.Isr, p.LeaderRecoveryState
	return out
}

// refuseISR validates an ISR change with Kafka's checks, in Kafka's order (validateAlterPartitionData). If the
// leader has a newer epoch than this controller knows, another controller is active.
func (d *draft) refuseISR(from int32, topic records.UUID, p *records.PartitionRecord, a *kmsg.AlterPartitionRequestTopicPartition, isr []kmsg.AlterPartitionRequestTopicPartitionNewEpochISR) *kerr.Error {
	has := func(id int32) bool {
		return slices.ContainsFunc(isr, func(r kmsg.AlterPartitionRequestTopicPartitionNewEpochISR) bool { return r.BrokerID == id })
	}
	switch {
	case d.m.TopicOf(topic) == nil:
		return kerr.UnknownTopicID
	case p == nil:
		return kerr.UnknownTopicOrPartition
	case a.LeaderEpoch > p.LeaderEpoch, a.PartitionEpoch > p.PartitionEpoch:
		return kerr.NotController
	case a.LeaderEpoch < p.LeaderEpoch:
		return kerr.FencedLeaderEpoch
	case from != p.Leader:
		return kerr.InvalidRequest
	case a.PartitionEpoch < p.PartitionEpoch:
		return kerr.InvalidUpdateVersion
	case !has(p.Leader), a.LeaderRecoveryState != recovered && a.LeaderRecoveryState != recovering,
		a.LeaderRecoveryState == recovering && (len(isr) > 1 || p.LeaderRecoveryState == recovered):
		return kerr.InvalidRequest
	}
	for i, r := range isr {
		if !slices.Contains(p.Replicas, r.BrokerID) ||
			slices.ContainsFunc(isr[:i], func(o kmsg.AlterPartitionRequestTopicPartitionNewEpochISR) bool { return o.BrokerID == r.BrokerID }) {
			return kerr.InvalidRequest
		}
	}
	for _, r := range isr {
		if !d.mayJoin(r) {
			return kerr.IneligibleReplica
		}
	}
	return nil
}

// mayJoin reports whether a replica may be in an ISR: its broker must be active (KIP-841), with the broker epoch in
// which the leader saw it catch up (KIP-903).
func (d *draft) mayJoin(r kmsg.AlterPartitionRequestTopicPartitionNewEpochISR) bool {
	b := d.m.Brokers[r.BrokerID]
	return active(b) && (r.BrokerEpoch == -1 || r.BrokerEpoch == b.BrokerEpoch)
}
