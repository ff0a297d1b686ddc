package decisions

import (
	"slices"
	"sort"

	"github.com/quorate/quorate/internal/simulation/exchange"
	"github.com/quorate/quorate/kafka/records"
)

// This file replays a committed log, and keeps every state of its brokers, topics and partitions.
// A state is named by the number of records that lead to it.

// version is a value from some state on. It is nil once the thing is deleted.
type version[V any] struct {
	from  int64
	value *V
}

// timeline holds every value that each key has had.
type timeline[K comparable, V any] map[K][]version[V]

func (t timeline[K, V]) at(key K, state int64) *V {
	all := t[key]
	if i := sort.Search(len(all), func(i int) bool { return all[i].from > state }); i > 0 {
		return all[i-1].value
	}
	return nil
}

// set notes the value after the record at an offset.
func (t timeline[K, V]) set(key K, offset int64, value *V) {
	t[key] = append(t[key], version[V]{offset + 1, value})
}

// change is set for a modified copy.
func (t timeline[K, V]) change(key K, offset int64, modify func(*V)) {
	if was := t.at(key, offset); was != nil { // quorate metadata check reports a record for something unknown
		is := new(*was)
		modify(is)
		t.set(key, offset, is)
	}
}

// gets reports whether a key gets a matching value in a state after from, up to to.
func (t timeline[K, V]) gets(key K, from, to int64, matches func(*V) bool) bool {
	return slices.ContainsFunc(t[key], func(v version[V]) bool { return from < v.from && v.from <= to && matches(v.value) })
}

type (
	broker    = records.RegisterBrokerRecord
	partition = records.PartitionRecord
	topic     = records.TopicRecord
)

// partitionID identifies a partition by the id of its topic.
type partitionID struct {
	topic  records.UUID
	number int32
}

// states has the brokers, topics and partitions of every state of a log.
type states struct {
	brokers    timeline[int32, broker]
	topics     timeline[records.UUID, topic]
	names      timeline[string, topic]
	partitions timeline[partitionID, partition]
}

func replay(log []exchange.Record) *states {
	s := &states{timeline[int32, broker]{}, timeline[records.UUID, topic]{}, timeline[string, topic]{}, timeline[partitionID, partition]{}}
	for offset, r := range log {
		// Control records and the cluster id have no effect here. quorate metadata check reports an invalid record.
		if record, _, err := records.Decode(r.Value); err == nil {
			s.apply(int64(offset), record)
		}
	}
	return s
}

func (s *states) apply(offset int64, record records.Record) {
	switch r := record.(type) {
	case *broker:
		s.brokers.set(r.BrokerID, offset, r)
	case *records.UnregisterBrokerRecord:
		s.brokers.set(r.BrokerID, offset, nil)
	case *records.BrokerRegistrationChangeRecord:
		s.brokers.change(r.BrokerID, offset, func(b *broker) {
			b.Fenced = r.Fenced > 0 || b.Fenced && r.Fenced == 0
			b.InControlledShutdown = b.InControlledShutdown || r.InControlledShutdown > 0
			if len(r.LogDirs) > 0 {
				b.LogDirs = r.LogDirs
			}
		})
	case *topic:
		s.topics.set(r.TopicID, offset, r)
		s.names.set(r.Name, offset, r)
	case *records.RemoveTopicRecord:
		if t := s.topics.at(r.TopicID, offset); t != nil {
			s.topics.set(r.TopicID, offset, nil)
			s.names.set(t.Name, offset, nil)
		}
	case *partition:
		s.partitions.set(partitionID{r.TopicID, r.PartitionID}, offset, r)
	case *records.PartitionChangeRecord:
		s.partitions.change(partitionID{r.TopicID, r.PartitionID}, offset, func(p *partition) { merge(p, r) })
	case *records.ClearElrRecord:
		for id := range s.partitions {
			p := s.partition(id, offset)
			named := p != nil && (r.TopicName == "" || r.TopicName == s.topics.at(id.topic, offset).Name)
			if named && len(p.EligibleLeaderReplicas)+len(p.LastKnownElr) > 0 {
				s.partitions.change(id, offset, func(p *partition) {
					p.EligibleLeaderReplicas, p.LastKnownElr, p.PartitionEpoch = nil, nil, p.PartitionEpoch+1
				})
			}
		}
	}
}

// partition returns nil also if the topic is deleted.
func (s *states) partition(id partitionID, state int64) *partition {
	if s.topics.at(id.topic, state) == nil {
		return nil
	}
	return s.partitions.at(id, state)
}

// sameLeader is the leader in a record that keeps it.
const sameLeader = -2

// merge applies a change, as PartitionRegistration.merge does.
func merge(p *partition, r *records.PartitionChangeRecord) {
	for _, list := range []struct{ to, from *[]int32 }{
		{&p.Replicas, &r.Replicas}, {&p.Isr, &r.Isr}, {&p.AddingReplicas, &r.AddingReplicas}, {&p.RemovingReplicas, &r.RemovingReplicas},
		{&p.EligibleLeaderReplicas, &r.EligibleLeaderReplicas}, {&p.LastKnownElr, &r.LastKnownElr},
	} {
		if *list.from != nil {
			*list.to = *list.from
		}
	}
	if r.Directories != nil {
		p.Directories = r.Directories
	}
	if r.LeaderRecoveryState >= 0 {
		p.LeaderRecoveryState = r.LeaderRecoveryState
	}
	if r.Leader != sameLeader {
		p.Leader, p.LeaderEpoch = r.Leader, p.LeaderEpoch+1
	}
	p.PartitionEpoch++
}
