//go:build interop

package interop

// This file lists the operational faults that TestDoctorOnOperations applies.

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/node/client"
)

// operationalFault is a change to a running cluster, with the summary that the doctor should give.
type operationalFault struct {
	name string
	// headline matches a right summary.
	headline string
	// mayBeHarmless is set if Kafka may go on taking writes, which is all that the fault is about.
	mayBeHarmless bool
	apply         func(o *operated) (undo func())
}

// operationalFaults leave the quorum with a leader. Each comment names its source: a KIP, or a section of Kafka's manual.
// The first two need a cluster without internal topics.
var operationalFaults = []operationalFault{
	{"too many replicas of offsets", `__consumer_offsets|offsets\.topic`, false, func(o *operated) func() { // KIP-115
		undo := o.setInFiles("offsets.topic.replication.factor", "4", o.servers...)
		o.try(8*time.Second, func(ctx context.Context, c *kgo.Client) error { return c.PollFetches(ctx).Err() },
			kgo.ConsumeTopics(workloadTopic), kgo.ConsumerGroup("group"))
		return undo
	}},
	{"too many replicas of transactions", `__transaction_state|transaction\.state`, false, func(o *operated) func() { // KIP-98
		undo := o.setInFiles("transaction.state.log.replication.factor", "4", o.servers...)
		o.try(8*time.Second, func(_ context.Context, c *kgo.Client) error { return c.BeginTransaction() }, kgo.TransactionalID("id"))
		return undo
	}},
	{"too many replicas by default", `default\.replication\.factor`, false, func(o *operated) func() { // KIP-464
		return o.setInFiles("default.replication.factor", "4", o.voters...)
	}},
	{"a killed broker", `(node|broker) 4\b.*(killed|not running|fenced)`, false, func(o *operated) func() { // Monitoring
		return o.kill(o.servers[0])
	}},
	{"a frozen broker", `(node|broker) 5\b.*(frozen|fenced|respond)`, false, func(o *operated) func() { // KIP-631
		require.NoError(o, o.servers[1].process.Process.Signal(syscall.SIGSTOP))
		return func() { require.NoError(o, o.servers[1].process.Process.Signal(syscall.SIGCONT)) }
	}},
	{"the only replica is stopped", `(node|broker) 6\b|without a leader`, false, func(o *operated) func() { // Graceful shutdown
		o.createOn("single", 6)
		stop(o.T, o.servers[2].process)
		return func() { o.run(o.servers[2]) }
	}},
	{"min.insync.replicas of a topic", `min\.insync`, true, func(o *operated) func() { // Modifying topics
		o.setTopic(workloadTopic, "min.insync.replicas", "4")
		return func() { o.setTopic(workloadTopic, "min.insync.replicas", "2") }
	}},
	{"min.insync.replicas of the cluster", `min\.insync`, true, func(o *operated) func() { // KIP-226, KIP-966
		o.setTopic(workloadTopic, "min.insync.replicas", "")
		o.setBrokers(alterations("min.insync.replicas", "4"))
		return func() {
			o.setBrokers(alterations("min.insync.replicas", "1"))
			o.setTopic(workloadTopic, "min.insync.replicas", "2")
		}
	}},
	{"all brokers are cordoned", `cordon`, false, func(o *operated) func() { // KIP-1066
		o.setBrokers(alterations("cordoned.log.dirs", "*"), 4, 5, 6)
		return func() { o.setBrokers(deletions("cordoned.log.dirs"), 4, 5, 6) }
	}},
	{"a failed directory", `(node|broker) 4\b.*directory`, false, func(o *operated) func() { // KIP-112, KIP-858
		dir, away := o.servers[0].dir+"-b", o.dir+"/away"
		require.NoError(o, os.Rename(dir, away))
		require.NoError(o, os.WriteFile(dir, nil, 0o644))
		return func() {
			stop(o.T, o.servers[0].process)
			require.NoError(o, os.Remove(dir))
			require.NoError(o, os.Rename(away, dir))
			o.run(o.servers[0])
		}
	}},
	{"a throttle stalls a reassignment", `throttl|reassignment`, false, func(o *operated) func() { // Safe usage of throttled replication
		const leader, follower = "leader.replication.throttled.", "follower.replication.throttled."
		o.createOn(movedTopic, 4)
		for range 12 {
			require.NoError(o, o.client.ProduceSync(o.Context(), &kgo.Record{Topic: movedTopic, Value: make([]byte, 600_000)}).FirstErr())
		}
		o.setTopic(movedTopic, leader+"replicas", "*")
		o.setTopic(movedTopic, follower+"replicas", "*")
		o.setBrokers(alterations(leader+"rate", "1", follower+"rate", "1"), 4, 5)
		time.Sleep(time.Second)
		o.move(movedTopic, 5)
		return func() { o.setBrokers(deletions(leader+"rate", follower+"rate"), 4, 5) }
	}},
	{"a reassignment to a stopped broker", `(node|broker) 6\b|reassignment`, false, func(o *operated) func() { // KIP-455
		o.createOn("waiting", 4)
		stop(o.T, o.servers[2].process)
		o.move("waiting", 6)
		return func() { o.run(o.servers[2]) }
	}},
	{"a wrong advertised port", `(node|broker) 5\b.*advertise`, false, func(o *operated) func() { // KIP-103
		return o.setInFiles("advertised.listeners", "INTERNAL://"+o.internal[1]+",CLIENT://"+loopback.Addr(o.T), o.servers[1])
	}},
	{"an expired certificate", `(node|broker) 4\b.*certificate`, false, func(o *operated) func() { // Encryption using SSL
		host, _, _ := net.SplitHostPort(o.servers[0].addr)
		key, chain := o.authority.IssueUntil("node", host, time.Now().Add(-time.Minute))
		return o.setInFiles(clientKeystore, o.save("expired.pem", key+chain), o.servers[0])
	}},
	{"a certificate for another host", `(node|broker) 5\b.*certificate`, false, func(o *operated) func() { // KIP-294
		key, chain := o.authority.Issue("node", "other.invalid")
		return o.setInFiles(clientKeystore, o.save("other.pem", key+chain), o.servers[1])
	}},
	{"no connections are allowed", `(node|broker) 6\b.*(refuses|max\.connections|cannot be reached)`, false, func(o *operated) func() { // KIP-308
		o.setBrokers(alterations("max.connections.per.ip", "0", "max.connections.per.ip.overrides", "127.0.0.254:10"), 6)
		return func() { o.deleteAtLeader("6", "max.connections.per.ip", "max.connections.per.ip.overrides") }
	}},
	{"a quota stalls producers", `quota`, false, func(o *operated) func() { // KIP-13
		o.setQuota(kadm.AlterClientQuotaOp{Key: "producer_byte_rate", Value: 1})
		return func() { o.setQuota(kadm.AlterClientQuotaOp{Key: "producer_byte_rate", Remove: true}) }
	}},
	{"no message fits", `max\.message\.bytes`, false, func(o *operated) func() { // Configuring Topics
		o.setTopic(workloadTopic, "max.message.bytes", "10")
		return func() { o.setTopic(workloadTopic, "max.message.bytes", "") }
	}},
	{"a killed voter", `(node|voter) [123]\b.*(killed|not running)`, false, func(o *operated) func() { // Controllers
		return o.kill(o.voters[slices.IndexFunc(o.voters, func(m *member) bool { return !o.leads(m) })])
	}},
	{"a broker of another cluster", `(node|broker) 7\b.*cluster id`, false, func(o *operated) func() { // Provisioning Nodes
		m := o.addBroker(7, "AAAAAAAAAAAAAAAAAAAABA")
		o.launch(m)
		time.Sleep(10 * time.Second)
		return func() {
			m.process.Kill()
			o.members = o.members[:len(o.members)-1]
			require.NoError(o, os.Rename(o.dir+"/console/node7.out", o.dir+"/node7.out"))
		}
	}},
}

const clientKeystore = "listener.name.client.ssl.keystore.location"

func (o *operated) setInFiles(key, value string, members ...*member) (undo func()) {
	o.restart(key, value, members...)
	return func() { o.restart(key, "", members...) }
}

func (o *operated) kill(m *member) (undo func()) {
	m.process.Kill()
	return func() { o.run(m) }
}

func deletions(keys ...string) (all []kadm.AlterConfig) {
	for _, key := range keys {
		all = append(all, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
	}
	return all
}

// setTopic changes a setting of a topic. An empty value deletes it.
func (o *operated) setTopic(topic, key, value string) {
	change := alterations(key, value)
	if value == "" {
		change = deletions(key)
	}
	o.requireAltered(o.admin.AlterTopicConfigs(o.Context(), change, topic))
}

func (o *operated) setBrokers(changes []kadm.AlterConfig, ids ...int32) {
	o.requireAltered(o.admin.AlterBrokerConfigs(o.Context(), changes, ids...))
}

func (o *operated) requireAltered(all kadm.AlterConfigsResponses, err error) {
	require.NoError(o, err)
	for _, r := range all {
		require.NoError(o, r.Err, r.ErrMessage)
	}
	time.Sleep(time.Second) // the brokers apply it
}

func (o *operated) setQuota(op kadm.AlterClientQuotaOp) {
	all, err := o.admin.AlterClientQuotas(o.Context(), []kadm.AlterClientQuotaEntry{
		{Entity: kadm.ClientQuotaEntity{{Type: "client-id"}}, Ops: []kadm.AlterClientQuotaOp{op}},
	})
	require.NoError(o, err)
	require.NoError(o, all[0].Err)
	time.Sleep(time.Second)
}

func (o *operated) createOn(topic string, broker int32) {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{broker}}},
	}}
	r, err := q.RequestWith(o.Context(), o.client)
	require.NoError(o, err)
	require.Zero(o, r.Topics[0].ErrorCode)
	time.Sleep(time.Second)
}

func (o *operated) move(topic string, to int32) {
	eventually(o.T, "the reassignment begins", func() bool {
		all, err := o.admin.AlterPartitionAssignments(o.Context(), kadm.AlterPartitionAssignmentsReq{topic: {0: {to}}})
		return err == nil && all.Error() == nil
	})
}

// askVoter sends a request to a controller.
func (o *operated) askVoter(m *member, q kmsg.Request) kmsg.Response {
	settings, err := config.LoadClient(o.clientProperties)
	require.NoError(o, err)
	dialer, err := client.NewDialer(settings)
	require.NoError(o, err)
	conn, err := dialer.Dial(m.addr, time.Now().Add(waitTimeout))
	require.NoError(o, err)
	defer conn.Close()
	r, err := conn.Ask(q)
	require.NoError(o, err)
	return r
}

func (o *operated) leads(m *member) bool {
	r := o.askVoter(m, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
		{Topic: strings.TrimSuffix(metadataLogDir, "-0"), Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)},
	}})
	return r.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].ErrorCode == 0
}

// deleteAtLeader deletes settings of a broker that cannot be reached.
func (o *operated) deleteAtLeader(broker string, keys ...string) {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: broker}
	for _, key := range keys {
		resource.Configs = append(resource.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	leader := o.voters[slices.IndexFunc(o.voters, o.leads)]
	r := o.askVoter(leader, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}})
	require.Zero(o, r.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}
