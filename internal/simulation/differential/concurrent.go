package differential

// This file lets concurrent clients compete, with requests whose result does not depend on their order.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/configdef"
	"github.com/quorate/quorate/kafka/records"
)

// Race has concurrent clients compete for the same topics, configurations, ACLs and producer ids. Their requests are
// chosen so that every serial order has the same result, and so that repeating one is harmless. The result can
// therefore be compared with Kafka's, even if the active controller changes.
type Race struct {
	// Addrs are the addresses of the voters of an empty cluster with [RaceProfile].
	Addrs []string
	// Round, if not nil, is called once for each round, by the first client to begin it. The others keep sending, but
	// do not begin the next round before it has returned.
	Round func(n int)

	begun  [raceRounds]atomic.Bool
	called [raceRounds]sync.WaitGroup // done when Round has returned

	mu       sync.Mutex
	codes    map[string][]int16 // the final responses, by request
	repeated map[string]bool    // requests of which an attempt had an unknown outcome
	blocks   []int64            // of producer ids
}

// RaceProfile is the profile of a [Race].
var RaceProfile = Profiles[1]

const (
	raceClients = 12
	raceRounds  = 8
	appendOp    = 2
)

// Run runs the clients to their end.
func (r *Race) Run() error {
	r.codes, r.repeated = map[string][]int16{}, map[string]bool{}
	for i := range r.called {
		r.called[i].Add(1)
	}
	errs := make([]error, raceClients)
	var wg sync.WaitGroup
	for i := range raceClients {
		wg.Go(func() {
			defer recoverError(&errs[i])
			c := &racer{Race: r, id: int32(10 + i), addr: r.Addrs[0]}
			defer c.hangUp()
			c.run()
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// racer is a client of a [Race], and a broker.
type racer struct {
	*Race
	Side
	id int32
}

func (c *racer) run() {
	q := &kmsg.BrokerRegistrationRequest{
		Version: 4, BrokerID: c.id, ClusterID: ClusterID, IncarnationID: [16]byte{byte(c.id)}, PreviousBrokerEpoch: -1, LogDirs: [][16]byte{{byte(c.id), 1}},
		Listeners: []kmsg.BrokerRegistrationRequestListener{{Name: "PLAINTEXT", Host: "localhost", Port: 1}},
	}
	for _, name := range features {
		q.Features = append(q.Features, kmsg.BrokerRegistrationRequestFeature{Name: name, MaxSupportedVersion: newestLevel})
	}
	epoch := c.send("register", q).(*kmsg.BrokerRegistrationResponse).BrokerEpoch
	beat := func(fence bool) {
		c.send("heartbeat", &kmsg.BrokerHeartbeatRequest{Version: 1, BrokerID: c.id, BrokerEpoch: epoch, CurrentMetadataOffset: 1 << 40, WantFence: fence})
	}
	create := func(name string, on int32) {
		c.send("create "+name, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: name, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{on}}},
		}}})
	}
	beat(false)
	const host = 10 // the first client's broker has the shared topics, and is never fenced
	for c.send("", &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeout, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: "ready", NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{host}}},
	}}}).(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode == kerr.InvalidReplicaAssignment.Code {
		time.Sleep(time.Millisecond)
	}
	for round := range raceRounds {
		if round > 0 {
			c.called[round-1].Wait()
		}
		if !c.begun[round].Swap(true) {
			if c.Round != nil {
				c.Round(round)
			}
			c.called[round].Done()
		}
		shared := fmt.Sprint("shared-", round)
		create(shared, host)
		c.send("extend "+shared, &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: timeout, Topics: []kmsg.CreatePartitionsRequestTopic{
			{Topic: shared, Count: 2, Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{host}}}},
		}})
		appended := setConfig(configdef.Topic, shared, "leader.replication.throttled.replicas", new(fmt.Sprint("0:", c.id))).(*kmsg.IncrementalAlterConfigsRequest)
		appended.Resources[0].Configs[0].Op = appendOp
		c.send("append to "+shared, appended)
		c.send("grant "+shared, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: shared, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:alice", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
		}}})
		block := c.send("allocate", &kmsg.AllocateProducerIDsRequest{BrokerID: c.id, BrokerEpoch: epoch}).(*kmsg.AllocateProducerIDsResponse)
		c.mu.Lock()
		c.blocks = append(c.blocks, block.ProducerIDStart)
		c.mu.Unlock()
		create(fmt.Sprint("own-", c.id, "-", round), c.id)
		if c.id != host {
			beat(true)
			beat(false)
		}
	}
}

// send repeats a request until the active controller responds. Unless key is empty, it records the response's code.
func (c *racer) send(key string, q kmsg.Request) (resp kmsg.Response) {
	c.await("an active controller", func() bool {
		var err error
		code := kerr.RequestTimedOut.Code // a lost connection leaves the outcome unknown too
		if resp, err = c.exchange(call{q: q}); err == nil {
			code = slices.Max(errorCodes(resp))
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		switch code {
		case kerr.RequestTimedOut.Code:
			c.repeated[key] = true
		case kerr.NotController.Code:
		default:
			if key != "" {
				c.codes[key] = append(c.codes[key], code)
			}
			return true
		}
		c.hangUp()
		c.addr = c.Addrs[(slices.Index(c.Addrs, c.addr)+1)%len(c.Addrs)]
		return false
	})
	return resp
}

// Unknown returns the number of distinct requests of which an attempt had an unknown outcome.
func (r *Race) Unknown() int { return len(r.repeated) }

// Result describes the responses and the final metadata, without anything that depends on the order. s must be open
// on the active controller.
func (r *Race) Result(s *Side) (lines []string) {
	for key, codes := range r.codes {
		slices.Sort(codes)
		if contested := strings.HasPrefix(key, "create ") || strings.HasPrefix(key, "extend "); contested && r.repeated[key] && codes[0] != 0 {
			codes[0] = 0 // the attempt that won got no definite response
		}
		lines = append(lines, fmt.Sprint(key, ": ", codes))
	}
	slices.Sort(r.blocks)
	lines = append(lines, fmt.Sprint("distinct blocks of producer ids: ", len(slices.Compact(slices.Clone(r.blocks)))),
		fmt.Sprint("all blocks are in the log: ", s.m.ProducerIDs() != nil && s.m.ProducerIDs().NextProducerID > slices.Max(r.blocks)))
	for record := range s.m.All() {
		switch x := record.(type) {
		case *records.ConfigRecord:
			lines = append(lines, fmt.Sprint(x.ResourceName, " ", x.Name, "=", slices.Sorted(strings.SplitSeq(*x.Value, ","))))
		case *records.RegisterBrokerRecord:
			lines = append(lines, fmt.Sprint("broker ", x.BrokerID, " fenced: ", x.Fenced))
		case *records.AccessControlEntryRecord:
			lines = append(lines, "ACL of "+x.ResourceName)
		case *records.PartitionRecord:
			lines = append(lines, fmt.Sprint(partitionKey(s.m.TopicOf(x.TopicID).Name, x.PartitionID), x.Replicas, x.Isr, x.EligibleLeaderReplicas, x.Leader, x.LeaderEpoch, x.PartitionEpoch))
		}
	}
	slices.Sort(lines)
	return lines
}
