package brokers

import (
	"fmt"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ElectLeaders handles ElectLeaders (ReplicationControlManager.electLeaders). It elects the preferred replica or,
// in an unclean election, any available replica, which may lose records.
func ElectLeaders(m *image.Image, q *kmsg.ElectLeadersRequest, e *Env) ([][]byte, *kmsg.ElectLeadersResponse) {
	resp := q.ResponseKind().(*kmsg.ElectLeadersResponse)
	how := preferred
	if q.ElectionType == 1 {
		how = unclean
	} else if q.ElectionType != 0 && (q.Topics == nil || len(q.Topics) > 0) {
		return nil, wire.Failed(q, kerr.InvalidRequest.Code, fmt.Sprintf("Unknown election type %d", q.ElectionType)).(*kmsg.ElectLeadersResponse)
	}
	d := &draft{Env: e, m: m}
	add := func(topic string, partitions ...kmsg.ElectLeadersResponseTopicPartition) {
		resp.Topics = append(resp.Topics, kmsg.ElectLeadersResponseTopic{Topic: topic, Partitions: partitions})
	}
	for _, t := range q.Topics {
		var all []kmsg.ElectLeadersResponseTopicPartition
		for _, p := range t.Partitions {
			all = append(all, d.elected(t.Topic, p, how))
		}
		add(t.Topic, all...)
	}
	if q.Topics == nil {
		for t := range m.Topics() {
			var all []kmsg.ElectLeadersResponseTopicPartition
			for p := range m.PartitionsOf(t.TopicID) {
				if !needless(p, how) {
					all = append(all, d.elected(t.Name, p.PartitionID, how))
				}
			}
			add(t.Name, all...)
		}
	}
	return d.records, resp
}

// needless reports whether an election would change nothing.
func needless(p *records.PartitionRecord, how election) bool {
	return how == preferred && p.Leader == p.Replicas[0] || how == unclean && p.Leader != nobody
}

// elected runs the election for one partition, and returns its result.
func (d *draft) elected(topic string, partition int32, how election) kmsg.ElectLeadersResponseTopicPartition {
	out := kmsg.NewElectLeadersResponseTopicPartition()
	out.Partition = partition
	var p *records.PartitionRecord
	if t := d.m.Topic(topic); t != nil {
		p = d.partition(t.TopicID, partition)
	}
	var wrong *refusal
	switch {
	case p == nil:
		wrong = refused(kerr.UnknownTopicOrPartition, "there is no partition %s-%d", topic, partition)
	case needless(p, how):
		wrong = refused(kerr.ElectionNotNeeded, "broker %d already leads partition %s-%d", p.Leader, topic, partition)
	case d.change(p, *p, cause{gone: nobody, election: how}) != nil:
	case how == preferred:
		wrong = refused(kerr.PreferredLeaderNotAvailable, "broker %d, the preferred replica of partition %s-%d, is out of sync or unavailable", p.Replicas[0], topic, partition)
	default:
		wrong = refused(kerr.EligibleLeadersNotAvailable, "none of the replicas %v of partition %s-%d is available", p.Replicas, topic, partition)
	}
	out.ErrorCode, out.ErrorMessage = wrong.fields()
	return out
}

// maxElections is the maximum number of leader changes in one call of Balance (MAX_ELECTIONS_PER_IMBALANCE).
const maxElections = 1000

// Balance combines [ElectPreferred] and [ElectOffline].
func Balance(m *image.Image, e *Env) (all [][]byte, more bool) {
	d := &draft{Env: e, m: m}
	more = d.electPreferred() || d.electOffline()
	return d.records, more
}

// ElectPreferred moves leadership to preferred replicas (maybeBalancePartitionLeaders). Call it periodically, and again
// at once if more is true.
func ElectPreferred(m *image.Image, e *Env) (all [][]byte, more bool) {
	d := &draft{Env: e, m: m}
	more = d.electPreferred()
	return d.records, more
}

// ElectOffline is like [ElectPreferred], but elects leaders for partitions without one, uncleanly where that is
// configured (maybeElectUncleanLeaders).
func ElectOffline(m *image.Image, e *Env) (all [][]byte, more bool) {
	d := &draft{Env: e, m: m}
	more = d.electOffline()
	return d.records, more
}

func (d *draft) electPreferred() (more bool) {
	if d.Defaults.KeepLeaders {
		return false
	}
	for p := range d.m.PartitionsIn(image.Rebalanceable) {
		d.change(p, *p, cause{gone: nobody, election: preferred})
		if len(d.records) == maxElections {
			return true
		}
	}
	return false
}

func (d *draft) electOffline() (more bool) {
	for p := range d.m.PartitionsIn(image.Offline) {
		d.change(p, *p, cause{gone: nobody, election: d.allowed(p)})
		if len(d.records) == maxElections {
			return true
		}
	}
	return false
}
