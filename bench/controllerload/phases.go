//go:build linux

package main

// This file has the loads that are measured.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/kafka/records"
)

// phases are the workloads. Each leaves all brokers unfenced and in sync, so they can run in any order.
var phases = map[string]func(*cluster) error{
	"create": func(c *cluster) error { return c.measure("create partitions", c.createPartitions) },
	"topics": func(c *cluster) error {
		return c.measure("create small topics", c.createSmallTopics("small.", "ANONYMOUS"))
	},
	"serial":  func(c *cluster) error { return c.measure("write one record at a time", c.serialWrites) },
	"isr":     (*cluster).isrBurst,
	"acls":    (*cluster).aclLoad,
	"rolling": func(c *cluster) error { return c.measure("restart 3 brokers in turn", c.rollingRestart) },
	"rack":    func(c *cluster) error { return c.outage("a rack", racks) },
	"outage":  func(c *cluster) error { return c.outage("all brokers", 1) },
	"restart": (*cluster).restart,
	"delete":  func(c *cluster) error { return c.measure("delete all topics", c.deleteTopics) },
}

const (
	restartStep = "kill and restart the active controller"
	// maxRecords is the most that one request may write.
	maxRecords = 10_000
)

// admin sends requests one after the other, on one connection.
func admin[T any](ctx context.Context, c *cluster, items []T, most int, request func([]T) kmsg.Request, ifRepeated ...*kerr.Error) error {
	l := client{c: c}
	defer l.close()
	for some := range slices.Chunk(items, most) {
		if _, err := l.call(ctx, request(some), c.limit, ifRepeated...); err != nil {
			return err
		}
	}
	return nil
}

func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint(prefix, i))
	}
	return names
}

func (c *cluster) newTopics(partitions int, names ...string) kmsg.Request {
	q := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: int32(c.limit.Milliseconds())}
	for _, name := range names {
		q.Topics = append(q.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: int32(partitions), ReplicationFactor: racks})
	}
	return q
}

func (c *cluster) createPartitions(ctx context.Context) (string, error) {
	return "", admin(ctx, c, numbered("team.events.", c.topics), maxRecords/(c.partitions+1),
		func(names []string) kmsg.Request { return c.newTopics(c.partitions, names...) }, kerr.TopicAlreadyExists)
}

func (c *cluster) deleteTopics(ctx context.Context) (string, error) {
	return "", admin(ctx, c, slices.Collect(c.mirror.view().Topics()), maxRecords/2, func(topics []*records.TopicRecord) kmsg.Request {
		q := &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: int32(c.limit.Milliseconds())}
		for _, t := range topics {
			q.TopicNames = append(q.TopicNames, t.Name)
		}
		return q
	}, kerr.UnknownTopicOrPartition)
}

func rate(n int, since time.Time) string {
	return fmt.Sprintf("%d at %.0f a second", n, float64(n)/time.Since(since).Seconds())
}

// createSmallTopics has every broker forward requests of a user, each for a topic with one partition.
func (c *cluster) createSmallTopics(prefix, user string) step {
	return func(ctx context.Context) (string, error) {
		began := time.Now()
		err := c.eachBroker(func(b *broker) error {
			for _, name := range numbered(fmt.Sprint(prefix, b.id, "."), c.requests) {
				if _, err := b.forwarding.call(ctx, forward(c.newTopics(1, name), user), requestTimeout, kerr.TopicAlreadyExists); err != nil {
					return err
				}
			}
			return nil
		})
		return rate(c.brokers*c.requests, began), err
	}
}

// serialWrites measures the latency of a commit. The first half of its requests warms up.
func (c *cluster) serialWrites(ctx context.Context) (string, error) {
	const measured = 100
	var took []time.Duration
	for range 2 * measured {
		began := time.Now()
		if err := c.writeRecord(ctx); err != nil {
			return "", err
		}
		took = append(took, time.Since(began).Round(10*time.Microsecond))
	}
	took = took[measured:]
	slices.Sort(took)
	return fmt.Sprintf("median %v, p90 %v", took[measured/2], took[measured*9/10]), nil
}

// aclLoad creates the ACLs of many users, uses those of one, and deletes some users.
func (c *cluster) aclLoad() error {
	const perUser = 5
	user := func(i int) string { return fmt.Sprint("User:service-", i) }
	allow := func(principal string, how kmsg.ACLResourcePatternType, topic string) kmsg.CreateACLsRequestCreation {
		return kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourcePatternType: how, ResourceName: topic,
			Principal: principal, Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow,
		}
	}
	// The ACL that is used comes first, because Kafka's authorizer learns of an ACL after the response.
	creations := []kmsg.CreateACLsRequestCreation{allow("User:app", kmsg.ACLResourcePatternTypePrefixed, "app.")}
	var filters []kmsg.DeleteACLsRequestFilter
	for i, topic := range numbered("team.events.", c.acls) {
		creations = append(creations, allow(user(i/perUser), kmsg.ACLResourcePatternTypeLiteral, topic))
		if i%(100*perUser) == 0 {
			filters = append(filters, kmsg.DeleteACLsRequestFilter{
				Principal: new(user(i / perUser)), ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
				Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
			})
		}
	}
	if err := c.measure("create ACLs", func(ctx context.Context) (string, error) {
		return "", admin(ctx, c, creations, maxRecords/2, func(some []kmsg.CreateACLsRequestCreation) kmsg.Request {
			return &kmsg.CreateACLsRequest{Version: 3, Creations: some}
		})
	}); err != nil {
		return err
	}
	if err := c.measure("create small topics by an ACL", c.createSmallTopics("app.", "app")); err != nil {
		return err
	}
	return c.measure("delete the ACLs of 1 % of the users", func(ctx context.Context) (string, error) {
		return "", admin(ctx, c, filters, maxRecords/perUser, func(some []kmsg.DeleteACLsRequestFilter) kmsg.Request {
			return &kmsg.DeleteACLsRequest{Version: 3, Filters: some}
		})
	})
}

// alterISRs has all leaders change ISRs at once, each with one request in flight. newISR returns nil to skip a
// partition. It returns the number of changes.
func (c *cluster) alterISRs(ctx context.Context, perRequest int, newISR func(*records.PartitionRecord) []int32) (n int, err error) {
	type change struct {
		topic                         records.UUID
		partition, leaderEpoch, epoch int32
		isr                           []int32
	}
	changes := map[int32][]change{}
	for p := range c.mirror.view().Partitions() {
		if isr := newISR(p); isr != nil && p.Leader != image.NoLeader {
			n++
			changes[p.Leader] = append(changes[p.Leader], change{p.TopicID, p.PartitionID, p.LeaderEpoch, p.PartitionEpoch, isr})
		}
	}
	return n, c.eachBroker(func(b *broker) error {
		for some := range slices.Chunk(changes[b.id], perRequest) {
			q := &kmsg.AlterPartitionRequest{Version: 2, BrokerID: b.id, BrokerEpoch: b.epoch.Load()}
			for i, x := range some {
				if i == 0 || x.topic != some[i-1].topic {
					q.Topics = append(q.Topics, kmsg.AlterPartitionRequestTopic{TopicID: x.topic})
				}
				t := &q.Topics[len(q.Topics)-1]
				t.Partitions = append(t.Partitions, kmsg.AlterPartitionRequestTopicPartition{Partition: x.partition, LeaderEpoch: x.leaderEpoch, PartitionEpoch: x.epoch, NewISR: x.isr})
			}
			if _, err := b.isr.call(ctx, q, requestTimeout, kerr.InvalidUpdateVersion); err != nil {
				return err
			}
		}
		return nil
	})
}

// restoreISRs puts all replicas back in sync, in large requests.
func (c *cluster) restoreISRs(ctx context.Context) (string, error) {
	for {
		if err := c.mirror.catchUp(ctx); err != nil {
			return "", err
		}
		n, err := c.alterISRs(ctx, 2000, func(p *records.PartitionRecord) []int32 {
			if len(p.Isr) == len(p.Replicas) {
				return nil
			}
			return p.Replicas
		})
		if err == nil && n > 0 {
			continue
		}
		if offline := c.mirror.view().Counts().Offline; err == nil && offline > 0 {
			return "", fmt.Errorf("%d partitions have no leader", offline)
		}
		return "", err
	}
}

// isrBurst has every leader drop followers, one partition in each request, as it does when they fall behind.
func (c *cluster) isrBurst() error {
	if err := c.measure("shrink ISRs one by one", func(ctx context.Context) (string, error) {
		began, chosen := time.Now(), map[int32]int{}
		n, err := c.alterISRs(ctx, 1, func(p *records.PartitionRecord) []int32 {
			chosen[p.Leader]++
			if chosen[p.Leader] > c.requests {
				return nil
			}
			return []int32{p.Leader}
		})
		return rate(n, began), err
	}); err != nil {
		return err
	}
	return c.measure("restore those ISRs", c.restoreISRs)
}

// rollingRestart restarts one broker of each rack. Most of its time is the wait for the old session to end.
func (c *cluster) rollingRestart(ctx context.Context) (string, error) {
	for i := range racks {
		if err := c.members[i].shutDown(ctx); err != nil {
			return "", err
		}
		if err := c.boot(ctx, c.members[i:i+1], true); err != nil {
			return "", err
		}
		if _, err := c.restoreISRs(ctx); err != nil {
			return "", err
		}
	}
	return "", nil
}

// outage crashes every nth broker, and starts them again when all are fenced.
func (c *cluster) outage(of string, nth int) error {
	var lost []*broker
	for i := 0; i < len(c.members); i += nth {
		lost = append(lost, c.members[i])
	}
	if err := c.measure("lose "+of, func(ctx context.Context) (string, error) {
		for _, b := range lost {
			b.crash()
		}
		return "includes the session timeout", until(ctx, func() bool {
			return !slices.ContainsFunc(lost, c.mirror.isUnfenced)
		})
	}); err != nil {
		return err
	}
	if err := c.measure("unfence "+of, func(ctx context.Context) (string, error) { return "", c.boot(ctx, lost, false) }); err != nil {
		return err
	}
	return c.measure("restore the ISRs of "+of, c.restoreISRs)
}

// restart measures a restart of the controller. It then waits, so that the heartbeats which found no controller do not
// count towards the next step.
func (c *cluster) restart() error {
	if err := c.measure(restartStep, c.restartController); err != nil {
		return err
	}
	host.Sleep(c.ctx, c.heartbeatInterval())
	return context.Cause(c.ctx)
}

// restartController ends with the first write after the kill.
func (c *cluster) restartController(ctx context.Context) (string, error) {
	if err := c.restartActive(); err != nil {
		return "", err
	}
	return "", c.writeRecord(ctx)
}

// writeRecord returns when the controller has committed one small record.
func (c *cluster) writeRecord(ctx context.Context) error {
	b := c.members[0]
	_, err := b.forwarding.call(ctx, &kmsg.AllocateProducerIDsRequest{BrokerID: b.id, BrokerEpoch: b.epoch.Load()}, requestTimeout)
	return err
}
