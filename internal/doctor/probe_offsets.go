package doctor

// This file asks the leader of each partition for its latest offset, which shows whether it really serves the
// partition.

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/kafka/records"
)

// offsetReplies is what the address of a leader returns for the latest offsets of its partitions.
type offsetReplies struct {
	// served counts the partitions with an offset, and denied those that the login may not describe.
	served, denied int
	failed         map[partitionName]error
}

// askLeaders asks each leader that responds for the offsets of the partitions in view, which is from the address source.
// Leaders move and topics come and go, so after a failure it asks again for the partitions that still have the same leader.
func (p *Probe) askLeaders(ctx context.Context, all []Response, source string, view *brokerView) {
	led := map[string][]partitionName{}
	for topic, partitions := range view.listing.topics {
		for _, partition := range partitions {
			address := view.unfenced[partition.Leader]
			led[address] = append(led[address], partitionName{topic, partition.PartitionID})
		}
	}
	ask := func() {
		inParallel(len(all), func(i int) {
			if r := &all[i]; r.answered {
				p.askOffsets(ctx, r.Address, led[r.Address], &r.broker.offsets)
			}
		})
	}
	ask()
	if !slices.ContainsFunc(all, func(r Response) bool { return len(r.broker.offsets.failed) > 0 }) {
		return
	}
	time.Sleep(min(settleTime, p.Timeout))
	failed := map[string]map[partitionName]error{}
	for _, r := range all {
		failed[r.Address] = r.broker.offsets.failed
	}
	clear(led)
	relisted := p.query(ctx, source, func(s *session, _ *Response) error {
		return eachPartition(s, func(topic string, partition *records.PartitionRecord) {
			address, name := view.unfenced[partition.Leader], partitionName{topic, partition.PartitionID}
			if failed[address][name] != nil {
				led[address] = append(led[address], name)
			}
		})
	})
	if relisted.Text == "" {
		ask()
	}
}

// askOffsets replaces the failures in replies by those for some partitions, and counts the others.
func (p *Probe) askOffsets(ctx context.Context, address string, names []partitionName, replies *offsetReplies) {
	replies.failed = map[partitionName]error{}
	if len(names) == 0 {
		return
	}
	open := map[partitionName]bool{}
	for _, name := range names {
		open[name] = true
	}
	result := p.query(ctx, address, func(s *session, _ *Response) error {
		for page := range slices.Chunk(names, pageSize) {
			r, err := request[*kmsg.ListOffsetsResponse](s, latestOffsets(page, p.Timeout))
			if err != nil {
				return err
			}
			replies.add(r, open)
		}
		return errors.New("the response omits the partition")
	})
	unanswered := errors.New(result.Text)
	for name := range open {
		replies.failed[name] = unanswered
	}
}

// add counts the partitions in a response, and removes them from open.
func (o *offsetReplies) add(r *kmsg.ListOffsetsResponse, open map[partitionName]bool) {
	for _, t := range r.Topics {
		for _, partition := range t.Partitions {
			name := partitionName{t.Topic, partition.Partition}
			if !open[name] {
				continue
			}
			delete(open, name)
			switch partition.ErrorCode {
			case 0:
				o.served++
			case kerr.TopicAuthorizationFailed.Code:
				o.denied++
			default:
				o.failed[name] = errors.New(kerr.TypedErrorForCode(partition.ErrorCode).Message)
			}
		}
	}
}

// latestOffsets returns a consumer's request, which only a leader serves.
func latestOffsets(names []partitionName, timeout time.Duration) *kmsg.ListOffsetsRequest {
	const consumer, anyEpoch, latest = -1, -1, -1
	byTopic := map[string][]kmsg.ListOffsetsRequestTopicPartition{}
	for _, name := range names {
		byTopic[name.topic] = append(byTopic[name.topic], kmsg.ListOffsetsRequestTopicPartition{
			Partition: name.number, CurrentLeaderEpoch: anyEpoch, Timestamp: latest,
		})
	}
	q := &kmsg.ListOffsetsRequest{ReplicaID: consumer, TimeoutMillis: int32(timeout.Milliseconds())}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		q.Topics = append(q.Topics, kmsg.ListOffsetsRequestTopic{Topic: topic, Partitions: byTopic[topic]})
	}
	return q
}
