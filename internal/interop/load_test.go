//go:build interop

package interop

// This file has the brokers, the producer and the consumers that keep a test cluster busy, and that notice a lost
// message.

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// startBrokers creates and launches Kafka brokers for a quorum.
func startBrokers(t *testing.T, cluster string, brokers, controllers []*member) {
	voters := votersOf(controllers)
	for _, m := range brokers {
		m.voters = voters
		own := m.settings
		m.settings = map[string]string{
			"process.roles": "broker", "listeners": "PLAINTEXT://" + m.addr, "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
			"broker.heartbeat.interval.ms": "500", "num.network.threads": "1", "num.io.threads": "2", "log.cleaner.dedupe.buffer.size": "4194304",
			"offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": fmt.Sprint(len(brokers)), "group.initial.rebalance.delay.ms": "0",
		}
		maps.Copy(m.settings, own)
		m.formatKafka(t, cluster)
		m.startBusy(t)
	}
}

func votersOf(members []*member) string {
	var voters []string
	for _, m := range members {
		voters = append(voters, fmt.Sprintf("%d@%s", m.id, m.addr))
	}
	return strings.Join(voters, ",")
}

// load is an idempotent producer and a consumer group that must read every acknowledged message.
type load struct {
	*testing.T
	ctx     context.Context
	client  *kgo.Client
	admin   *kadm.Client
	written int
	read    sync.Map
}

// newLoad waits for the brokers, then creates the topic "orders" with a replica on each broker.
func newLoad(t *testing.T, brokers []*member, minISR string) *load {
	ctx, cancel := context.WithTimeout(context.Background(), 10*waitTimeout)
	t.Cleanup(cancel)
	var seeds []string
	for _, m := range brokers {
		seeds = append(seeds, m.addr)
	}
	connect := func(opts ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(seeds...), kgo.MetadataMaxAge(5*time.Second), kgo.MetadataMinAge(100*time.Millisecond))...)
		require.NoError(t, err)
		t.Cleanup(client.Close)
		return client
	}
	l := &load{T: t, ctx: ctx, client: connect(kgo.DefaultProduceTopic("orders"))}
	l.admin = kadm.NewClient(l.client)
	eventually(t, "the topic is made", func() bool {
		short, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		answer, err := l.admin.CreateTopics(short, 6, int16(len(brokers)), map[string]*string{"min.insync.replicas": &minISR}, "orders")
		return err == nil && (answer["orders"].Err == nil || strings.Contains(answer["orders"].Err.Error(), "EXISTS"))
	})
	group := connect(kgo.ConsumerGroup("readers"), kgo.ConsumeTopics("orders"))
	go func() {
		for ctx.Err() == nil {
			group.PollFetches(ctx).EachRecord(func(r *kgo.Record) { l.read.Store(string(r.Value), true) })
		}
	}()
	return l
}

// write produces at least 50 messages, and continues until the condition holds.
func (l *load) write(what string, until func() bool) {
	l.Helper()
	end := time.Now().Add(waitTimeout)
	for n := 0; n < 50 || !until(); n++ {
		require.NoError(l, l.client.ProduceSync(l.ctx, kgo.StringRecord(fmt.Sprint(l.written))).FirstErr(), what)
		l.written++
		require.True(l, time.Now().Before(end), "timed out waiting until %s", what)
	}
}

// keepWriting produces in the background, until the result is called.
func (l *load) keepWriting() (stop func()) {
	ctx, cancel := context.WithCancel(l.ctx)
	var writing sync.WaitGroup
	writing.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			if l.client.ProduceSync(l.ctx, kgo.StringRecord(fmt.Sprint(l.written))).FirstErr() == nil {
				l.written++
			}
		}
	})
	return func() {
		cancel()
		writing.Wait()
	}
}

// inSync reports whether each partition has a leader and n in-sync replicas.
func (l *load) inSync(n int) func() bool {
	return func() bool {
		topics, err := l.admin.ListTopics(l.ctx, "orders")
		ok := err == nil && topics["orders"].Err == nil
		topics.EachPartition(func(p kadm.PartitionDetail) { ok = ok && len(p.ISR) == n && p.Leader >= 0 })
		return ok
	}
}

func (l *load) allRead() {
	l.Helper()
	n := 0
	defer func() { l.Logf("%d messages were acknowledged, and %d read", l.written, n) }()
	eventually(l.T, "the group has read every acknowledged message", func() bool {
		n = 0
		l.read.Range(func(any, any) bool { n++; return true })
		return n >= l.written
	})
}

// validateMetadataLog validates a controller's metadata log against the leadership specification.
func validateMetadataLog(t *testing.T, m *member) {
	t.Helper()
	program, err := quorate()
	require.NoError(t, err)
	out, err := exec.Command(program, "metadata", "check", m.dir).CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err)
}
