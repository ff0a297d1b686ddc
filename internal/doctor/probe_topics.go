package doctor

// This file reads all partitions from one broker, with their reassignments and settings.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
	"github.com/quorate/quorate/kafka/records"
)

// listing is what one broker reports about all partitions.
type listing struct {
	topics map[string][]*records.PartitionRecord
	// settings holds the settings of each topic that decide whether it takes writes, and how fast it is moved.
	settings map[string]map[string]string
	// hidden says why topics may be missing, or is empty.
	hidden     string
	quotas     []quota
	seesQuotas bool
}

const (
	minISRKey = "min.insync.replicas"
	// pageSize is the number of partitions or topics in one request. Kafka returns no more partitions by default.
	pageSize = 2000
)

// readListing reads all partitions, their reassignments and their settings.
func (v *brokerView) readListing(s *session, _ *Response) error {
	l := &listing{topics: map[string][]*records.PartitionRecord{}, settings: map[string]map[string]string{}}
	err := eachPartition(s, func(topic string, p *records.PartitionRecord) { l.topics[topic] = append(l.topics[topic], p) })
	if err != nil {
		return err
	}
	l.readReassignments(s)
	l.readSettings(s)
	l.quotas, l.seesQuotas = readQuotas(s)
	l.hidden, v.listing = whyHidden(s), l
	return nil
}

// eachPartition lists the partitions page by page or, before Kafka 3.8, in one request.
func eachPartition(s *session, see func(topic string, p *records.PartitionRecord)) error {
	if s.lacks(kmsg.DescribeTopicPartitions) {
		return eachInMetadata(s, see)
	}
	for q := (&kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: pageSize}); ; {
		page, err := request[*kmsg.DescribeTopicPartitionsResponse](s, q)
		if err != nil {
			return err
		}
		for _, t := range page.Topics {
			for _, p := range t.Partitions {
				if t.Topic != nil {
					see(*t.Topic, &records.PartitionRecord{
						TopicID: t.TopicID, PartitionID: p.Partition, Leader: p.LeaderID, Replicas: p.Replicas, Isr: p.ISR,
						EligibleLeaderReplicas: p.EligibleLeaderReplicas,
					})
				}
			}
		}
		next := page.NextCursor
		if next == nil {
			return nil
		}
		if q.Cursor != nil && cmp.Or(cmp.Compare(next.Topic, q.Cursor.Topic), cmp.Compare(next.Partition, q.Cursor.Partition)) <= 0 {
			return errors.New("the broker repeats a page of partitions")
		}
		q.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
	}
}

func eachInMetadata(s *session, see func(topic string, p *records.PartitionRecord)) error {
	m, err := request[*kmsg.MetadataResponse](s, &kmsg.MetadataRequest{})
	if err != nil {
		return err
	}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			if t.Topic != nil {
				see(*t.Topic, &records.PartitionRecord{TopicID: t.TopicID, PartitionID: p.Partition, Leader: p.Leader, Replicas: p.Replicas, Isr: p.ISR})
			}
		}
	}
	return nil
}

// readReassignments marks the replicas that are being added or removed. If it fails, they count as out of sync.
func (l *listing) readReassignments(s *session) {
	if s.lacks(kmsg.ListPartitionReassignments) {
		return
	}
	moves, err := request[*kmsg.ListPartitionReassignmentsResponse](s, &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: int32(s.timeout.Milliseconds())})
	if err != nil {
		return
	}
	for _, t := range moves.Topics {
		byNumber := map[int32]*records.PartitionRecord{}
		for _, p := range l.topics[t.Topic] {
			byNumber[p.PartitionID] = p
		}
		for _, move := range t.Partitions {
			if p := byNumber[move.Partition]; p != nil {
				p.Replicas, p.AddingReplicas, p.RemovingReplicas = move.Replicas, move.AddingReplicas, move.RemovingReplicas
			}
		}
	}
}

// readSettings reads the settings of the topics that the login may see them of.
func (l *listing) readSettings(s *session) {
	for topics := range slices.Chunk(slices.Sorted(maps.Keys(l.topics)), pageSize) {
		q := &kmsg.DescribeConfigsRequest{}
		for _, topic := range topics {
			q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
				ConfigNames: []string{minISRKey, timeline.TopicMessageLimit, leaderThrottled, followerThrottled},
			})
		}
		configs, err := request[*kmsg.DescribeConfigsResponse](s, q)
		if err != nil {
			return
		}
		for _, r := range configs.Resources {
			values := map[string]string{}
			for _, c := range r.Configs {
				if c.Value != nil {
					values[c.Name] = *c.Value
				}
			}
			if len(values) > 0 {
				l.settings[r.ResourceName] = values
			}
		}
	}
}

// whyHidden returns why a listing may lack topics, or "". Kafka silently omits those that the login may not describe, but
// refuses them by name. So it asks for a name that each ACL covers, and for one that none does.
func whyHidden(s *session) string {
	const unused = "quorate-doctor-asks-for-no-such-topic"
	if s.lacks(kmsg.DescribeACLs) {
		return ""
	}
	acls, err := request[*kmsg.DescribeACLsResponse](s, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	switch {
	case err == nil && acls.ErrorCode == kerr.SecurityDisabled.Code:
		return ""
	case err != nil || acls.ErrorCode != 0:
		return "ACLs may hide others"
	}
	names := []kmsg.MetadataRequestTopic{{Topic: new(unused)}}
	for _, r := range acls.Resources {
		switch {
		case r.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed:
			names = append(names, kmsg.MetadataRequestTopic{Topic: new(r.ResourceName + unused)})
		case r.ResourceName != "*":
			names = append(names, kmsg.MetadataRequestTopic{Topic: new(r.ResourceName)})
		}
	}
	refused := func(t kmsg.MetadataResponseTopic) bool { return t.ErrorCode == kerr.TopicAuthorizationFailed.Code }
	for page := range slices.Chunk(names, pageSize) {
		if m, err := request[*kmsg.MetadataResponse](s, &kmsg.MetadataRequest{Topics: page}); err != nil || slices.ContainsFunc(m.Topics, refused) {
			return "ACLs hide any other topics from it"
		}
	}
	return ""
}

// topicDigests holds a hash of each topic's id, replicas and leaders.
type topicDigests map[string]uint64

func readDigests(s *session) (topicDigests, error) {
	all := topicDigests{}
	err := eachPartition(s, func(topic string, p *records.PartitionRecord) {
		hash := fnv.New64a()
		fmt.Fprint(hash, p.TopicID, p.PartitionID, p.Replicas, p.Leader)
		all[topic] += hash.Sum64() // brokers list partitions in any order
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// disputedTopics returns the topics for which the brokers have different digests, or that some lack.
func disputedTopics[B any](brokers []B, digests func(B) topicDigests) []string {
	disputed := map[string]bool{}
	for i := 1; i < len(brokers); i++ {
		first, other := digests(brokers[0]), digests(brokers[i])
		for _, list := range []topicDigests{first, other} {
			for topic := range list {
				if first[topic] != other[topic] {
					disputed[topic] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(disputed))
}

// settleTime is how long brokers get to apply the same change.
const settleTime = 3 * time.Second

// compareTopics reads the topics of every broker that responds. If they differ it asks again, and keeps only the topics
// that have not changed on any broker.
func (p *Probe) compareTopics(ctx context.Context, all []Response) {
	var addresses []string
	for _, r := range all {
		if r.answered {
			addresses = append(addresses, r.Address)
		}
	}
	if len(addresses) < 2 {
		return
	}
	ask := func() []Response {
		return p.each(ctx, nil, addresses, func(s *session, r *Response) (err error) {
			r.broker = &brokerView{}
			r.broker.topics, err = readDigests(s)
			return err
		})
	}
	digests := func(r Response) topicDigests { return r.broker.topics }
	failed := func(r Response) bool { return r.broker == nil || r.broker.topics == nil }
	first := slices.DeleteFunc(ask(), failed)
	if disputed := disputedTopics(first, digests); len(disputed) > 0 {
		time.Sleep(min(settleTime, p.Timeout))
		again := map[string]topicDigests{}
		for _, r := range slices.DeleteFunc(ask(), failed) {
			again[r.Address] = digests(r)
		}
		for _, topic := range disputed {
			if slices.ContainsFunc(first, func(r Response) bool { return again[r.Address][topic] != digests(r)[topic] }) {
				for _, r := range first {
					delete(digests(r), topic)
				}
			}
		}
	}
	for _, r := range first {
		all[slices.IndexFunc(all, func(o Response) bool { return o.Address == r.Address })].broker.topics = digests(r)
	}
}
