package doctor

// This file reads the quotas and the progress of reassignments, which can make a healthy cluster seem stuck.

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/kafka/records"
)

const (
	leaderRateKey     = "leader.replication.throttled.rate"
	followerRateKey   = "follower.replication.throttled.rate"
	leaderThrottled   = "leader.replication.throttled.replicas"
	followerThrottled = "follower.replication.throttled.replicas"
)

// quota is a limit on the bytes that clients may produce or consume in a second.
type quota struct {
	key  string
	rate float64
	// isDefault is set if it names no user or client.
	isDefault bool
}

// readQuotas returns the quotas on bytes, and whether the login may see them. It drops their names.
func readQuotas(s *session) (all []quota, seen bool) {
	r, err := request[*kmsg.DescribeClientQuotasResponse](s, &kmsg.DescribeClientQuotasRequest{})
	if err != nil || r.ErrorCode != 0 {
		return nil, false
	}
	for _, entry := range r.Entries {
		named := slices.ContainsFunc(entry.Entity, func(e kmsg.DescribeClientQuotasResponseEntryEntity) bool { return e.Name != nil })
		for _, v := range entry.Values {
			if v.Key == "producer_byte_rate" || v.Key == "consumer_byte_rate" {
				all = append(all, quota{v.Key, v.Value, !named})
			}
		}
	}
	return all, true
}

// partitionName identifies a partition by the name of its topic.
type partitionName struct {
	topic  string
	number int32
}

// moving returns the partitions to which a reassignment adds replicas.
func (l *listing) moving() map[partitionName]*records.PartitionRecord {
	all := map[partitionName]*records.PartitionRecord{}
	for topic, partitions := range l.topics {
		for _, p := range partitions {
			if len(p.AddingReplicas) > 0 {
				all[partitionName{topic, p.PartitionID}] = p
			}
		}
	}
	return all
}

// measureMoves asks each broker that responds for the sizes of the partitions that are being moved.
func (p *Probe) measureMoves(ctx context.Context, all []Response, l *listing) {
	numbers := map[string][]int32{}
	for name := range l.moving() {
		numbers[name.topic] = append(numbers[name.topic], name.number)
	}
	var topics []kmsg.DescribeLogDirsRequestTopic
	for _, topic := range slices.Sorted(maps.Keys(numbers)) {
		topics = append(topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: numbers[topic]})
	}
	inParallel(len(all), func(i int) {
		if topics == nil || !all[i].answered {
			return
		}
		p.query(ctx, all[i].Address, func(s *session, _ *Response) error {
			r, err := request[*kmsg.DescribeLogDirsResponse](s, &kmsg.DescribeLogDirsRequest{Topics: topics})
			if err == nil && r.ErrorCode == 0 && len(r.Dirs) > 0 {
				all[i].broker.sizes = sizesIn(r)
			}
			return err
		})
	})
}

func sizesIn(r *kmsg.DescribeLogDirsResponse) map[partitionName]int64 {
	sizes := map[partitionName]int64{}
	for _, dir := range r.Dirs {
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if !p.IsFuture {
					sizes[partitionName{t.Topic, p.Partition}] = p.Size
				}
			}
		}
	}
	return sizes
}
