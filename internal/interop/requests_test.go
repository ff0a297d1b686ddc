//go:build interop

package interop

// This file draws the client requests for the comparisons of kraftd and Kafka.

import (
	"math"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// requests generates client requests for brokers. It uses few names, so that requests often conflict.
type requests struct{ *rand.Rand }

func oneOf[T any](r requests, of ...T) T { return of[r.IntN(len(of))] }

func (r requests) name() string { return oneOf(r, "a", "ab", "abc", "b") }

// maybe returns either text or nil, at random.
func (r requests) maybe(text string) *string { return oneOf(r, nil, &text) }

func (r requests) acl() kmsg.CreateACLsRequestCreation {
	c := kmsg.CreateACLsRequestCreation{
		ResourceType:        oneOf(r, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeCluster),
		ResourceName:        oneOf(r, r.name(), r.name(), r.name(), "*"),
		ResourcePatternType: oneOf(r, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed),
		Principal:           oneOf(r, "User:alice", "User:alice", "User:bob", "User:*", "User:*", "alice"),
		Host:                oneOf(r, "*", "*", "*", "*", "10.0.0.1", "10.0.0.0/30", "10.0.0.0/33", "0:0:0:0:0:0:0:1", "::/64"), // 4.4.0 knows only this spelling
		Operation:           oneOf(r, kmsg.ACLOperationAll, kmsg.ACLOperation(3+r.IntN(9)), kmsg.ACLOperation(5+r.IntN(4)), kmsg.ACLOperationAlterConfigs),
		PermissionType:      oneOf(r, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny),
	}
	if c.ResourceType == kmsg.ACLResourceTypeCluster && r.IntN(8) > 0 {
		c.ResourceName = "kafka-cluster"
	}
	return c
}

func (r requests) filter() kmsg.DeleteACLsRequestFilter {
	const all = 1
	c := r.acl()
	return kmsg.DeleteACLsRequestFilter{
		ResourceType: oneOf(r, all, c.ResourceType), ResourceName: r.maybe(c.ResourceName),
		ResourcePatternType: oneOf(r, all, kmsg.ACLResourcePatternTypeMatch, c.ResourcePatternType),
		Principal:           r.maybe(c.Principal), Host: oneOf(r, nil, r.maybe(c.Host)),
		Operation: oneOf(r, all, all, c.Operation), PermissionType: oneOf(r, all, c.PermissionType),
	}
}

// onACLs returns a request that changes the ACLs.
func (r requests) onACLs() kmsg.Request {
	if r.IntN(2) == 0 {
		return &kmsg.DeleteACLsRequest{Version: 3, Filters: []kmsg.DeleteACLsRequestFilter{r.filter(), r.filter()}}
	}
	return &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{r.acl(), r.acl(), r.acl(), r.acl()}}
}

func (r requests) onQuotas() kmsg.Request {
	var entry kmsg.AlterClientQuotasRequestEntry
	name := r.maybe(oneOf(r, "10.0.0.8", "10.0.0.9", ""))
	for _, kind := range oneOf(r, []string{"user"}, []string{"user", "client-id"}, []string{"ip"}, oneOf(r, nil, []string{"ip", "user"}, []string{"rack"})) {
		entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: kind, Name: name})
	}
	entry.Ops = []kmsg.AlterClientQuotasRequestEntryOp{{
		Key:   oneOf(r, "producer_byte_rate", "consumer_byte_rate", "request_percentage", "connection_creation_rate", "other"),
		Value: oneOf(r, 10, 20, 1e10, 0.5, 0, math.Inf(1)), Remove: r.IntN(4) == 0,
	}}
	return &kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{entry}, ValidateOnly: name == nil} // a default quota would also apply to the test's own requests
}

func (r requests) onCredentials() kmsg.Request {
	q := new(kmsg.AlterUserSCRAMCredentialsRequest)
	for range 2 {
		user, mechanism := oneOf(r, "alice", "bob", "carol", ""), oneOf[int8](r, 1, 1, 2, 2, 3)
		if r.IntN(3) == 0 {
			q.Deletions = append(q.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: user, Mechanism: mechanism})
			continue
		}
		q.Upsertions = append(q.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: user, Mechanism: mechanism, Iterations: oneOf[int32](r, 4095, 4096, 8192, 16384, 16385), Salt: []byte(r.name()),
			SaltedPassword: make([]byte, 32*int(mechanism)), // SHA-256 is 1, and SHA-512 is 2
		})
	}
	return q
}

// next returns a random request of any kind.
func (r requests) next() kmsg.Request {
	const timeout = 60_000
	set := func(kind kmsg.ConfigResourceType, name, key string) kmsg.Request {
		return &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: key, Value: new("50000")}},
		}}}
	}
	return oneOf[kmsg.Request](r,
		&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: r.name(), NumPartitions: 1, ReplicationFactor: 1}}},
		&kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: timeout, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new(r.name())}}},
		&kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: timeout, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: r.name(), Count: r.Int32N(4)}}},
		set(kmsg.ConfigResourceTypeTopic, keptTopic, "retention.ms"),
		oneOf(r, set(kmsg.ConfigResourceTypeBroker, "", "log.cleaner.backoff.ms"), set(kmsg.ConfigResourceTypeGroupConfig, r.name(), "consumer.session.timeout.ms")),
		oneOf[kmsg.Request](r,
			&kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: timeout}, &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: timeout},
			&kmsg.UnregisterBrokerRequest{BrokerID: 99}),
		r.onACLs(), r.onQuotas(), r.onCredentials(),
	)
}

// keptTopic is never deleted.
const keptTopic = "abcd"
