package brokers

import (
	"fmt"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ElectLeaders answers ElectLeaders (ReplicationControlManager.electLeaders): the preferred replica is to
// lead, or with an unclean election any that is there, at the price of what it does not have.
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

// needless says whether an election would change nothing.
func needless(p *records.PartitionRecord, how election) bool {
	return how == preferred && p.Leader == p.Replicas[0] || how == unclean && p.Leader != nobody
}

// elected is the answer for one partition.
func (d *draft) elected(topic string, partition int32, how election) kmsg.ElectLeadersResponseTopicPartition {
	out := kmsg.NewElectLeadersResponseTopicPartition()
	out.Partition = partition
	var p *records.PartitionRecord
	if t := d.image().Topic(topic); t != nil {
		p = d.m.Partition(t.TopicID, partition)
	}
	var wrong *refusal
	switch {
	case p == nil:
		wrong = refused(kerr.UnknownTopicOrPartition, "there is no partition %s-%d", topic, partition)
	case needless(p, how):
		wrong = refused(kerr.ElectionNotNeeded, "broker %d leads partition %s-%d", p.Leader, topic, partition)
	case d.change(p, *p, cause{gone: nobody, election: how}) != nil:
	case how == preferred:
		wrong = refused(kerr.PreferredLeaderNotAvailable, "broker %d, the first replica of partition %s-%d, is not in sync, or not there", p.Replicas[0], topic, partition)
	default:
		wrong = refused(kerr.EligibleLeadersNotAvailable, "none of the brokers %v, which have partition %s-%d, is there", p.Replicas, topic, partition)
	}
	out.ErrorCode, out.ErrorMessage = wrong.fields()
	return out
}

// maxElections is how many partitions get another leader at a time (ReplicationControlManager.
// MAX_ELECTIONS_PER_IMBALANCE).
const maxElections = 1000

// Balance has preferred replicas lead, and gives partitions a leader that have none and could: where the
// configuration allows it, by an unclean election. Ask now and then, and at once when there is more to do
// (maybeBalancePartitionLeaders, maybeElectUncleanLeaders).
func Balance(m *image.Image, e *Env) (all [][]byte, more bool) {
	d := &draft{Env: e, m: m}
	for p := range m.Partitions() {
		if p.Leader == nobody {
			d.change(p, *p, cause{gone: nobody, election: d.allowed(p)})
		} else if p.Leader != p.Replicas[0] && !e.Defaults.KeepLeaders {
			d.change(p, *p, cause{gone: nobody, election: preferred})
		}
		if len(d.records) == maxElections {
			return d.records, true
		}
	}
	return d.records, false
}
