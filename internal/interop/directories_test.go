//go:build interop

package interop

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

const diskCluster, diskMessages = "interop-directories", 100

// twoBrokers is a partition with acknowledged messages, on a broker with one disk and a broker with two.
type twoBrokers struct {
	*testing.T
	ctx                        context.Context
	controller, single, double *member
	// used is the disk of double that has the replica.
	used, unused string
}

func startTwoBrokers(t *testing.T) *twoBrokers {
	testlevel.Require(t, testlevel.Release)
	ctx, cancel := context.WithTimeout(t.Context(), 10*waitTimeout)
	t.Cleanup(cancel)
	all := cluster(t, 3)
	b := &twoBrokers{t, ctx, all[0], all[1], all[2], t.TempDir(), t.TempDir()}
	b.controller.voters = votersOf(all[:1])
	b.controller.formatKraftd(t, diskCluster)
	b.controller.startKraftd(t)
	b.double.settings = map[string]string{"metadata.log.dir": b.double.dir, "log.dirs": b.used + "," + b.unused}
	startBrokers(t, diskCluster, all[1:], all[:1])

	producer := b.connect(kgo.DefaultProduceTopic("orders"))
	eventually(t, "the topic is made", func() bool {
		_, err := kadm.NewClient(producer).CreateTopic(ctx, 1, 2, map[string]*string{"min.insync.replicas": new("2")}, "orders")
		return err == nil
	})
	for i := range diskMessages {
		require.NoError(t, producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(i))).FirstErr())
	}
	if !hasReplica(b.used) {
		b.used, b.unused = b.unused, b.used
	}
	return b
}

func hasReplica(disk string) bool {
	_, err := os.Stat(filepath.Join(disk, "orders-0"))
	return err == nil
}

func (b *twoBrokers) connect(opts ...kgo.Opt) *kgo.Client {
	opts = append(opts, kgo.SeedBrokers(b.single.addr, b.double.addr), kgo.MetadataMinAge(100*time.Millisecond))
	client, err := kgo.NewClient(opts...)
	require.NoError(b, err)
	b.Cleanup(client.Close)
	return client
}

func (b *twoBrokers) stop(m *member) {
	require.NoError(b, m.process.Process.Signal(syscall.SIGTERM))
	eventually(b.T, "the broker has stopped", func() bool { return !m.process.Running() })
}

// await waits for a state of the partition, as double knows it once that serves clients.
func (b *twoBrokers) await(what string, is func(p kmsg.MetadataResponseTopicPartition) bool) {
	eventually(b.T, what, func() bool {
		q := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
		r, err := askWithin(5*time.Second, b.double.addr, q)
		return err == nil && slices.ContainsFunc(r.(*kmsg.MetadataResponse).Topics[0].Partitions, is)
	})
}

// requireAllMessages waits until both replicas are in sync, and ends the test.
func (b *twoBrokers) requireAllMessages() {
	b.await("both replicas are in sync", func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) == 2 })
	consumer := b.connect(kgo.ConsumeTopics("orders"))
	ends, err := kadm.NewClient(consumer).ListEndOffsets(b.ctx, "orders")
	require.NoError(b, err)
	require.NoError(b, ends.Error())
	require.EqualValues(b, diskMessages, ends["orders"][0].Offset, "acknowledged messages are lost")
	for read := 0; read < diskMessages; {
		fetches := consumer.PollFetches(b.ctx)
		require.NoError(b, fetches.Err())
		for r := range fetches.RecordsAll() {
			require.Equal(b, fmt.Sprint(read), string(r.Value))
			read++
		}
	}
	b.Logf("all %d messages were read", diskMessages)
	for _, m := range []*member{b.controller, b.single, b.double} {
		m.process.Kill()
	}
	validateMetadataLog(b.T, b.controller)
}

// TestBrokerWithoutItsDisk stops both brokers of a partition cleanly. One starts again without the directory of its
// replica, which it creates again, empty. The partition must wait for the other broker (KAFKA-21954).
func TestBrokerWithoutItsDisk(t *testing.T) {
	b := startTwoBrokers(t)
	b.stop(b.double)
	b.stop(b.single)
	b.double.settings["log.dirs"] = b.unused
	b.double.startBusy(t)
	b.await("the empty replica is online", func(p kmsg.MetadataResponseTopicPartition) bool {
		return hasReplica(b.unused) && !slices.Contains(p.OfflineReplicas, int32(b.double.id))
	})
	b.single.startBusy(t)
	b.requireAllMessages()
}

// TestRetiredDisk moves a replica and retires its former directory (KIP-1066). Meanwhile the leader's disk fails.
func TestRetiredDisk(t *testing.T) {
	b := startTwoBrokers(t)
	var move kadm.AlterReplicaLogDirsReq
	move.Add(b.unused, kadm.TopicsSet{"orders": {0: {}}})
	moved, err := kadm.NewClient(b.connect()).AlterBrokerReplicaLogDirs(b.ctx, int32(b.double.id), move)
	require.NoError(t, err)
	require.NoError(t, moved["orders"][0].Err)
	eventually(t, "the replica has moved", func() bool { return hasReplica(b.unused) && !hasReplica(b.used) })

	b.stop(b.double)
	b.single.process.Kill()
	require.NoError(t, os.RemoveAll(b.single.dir))
	b.double.settings["log.dirs"] = b.unused
	b.double.startBusy(t)
	b.await("the intact replica is back", func(kmsg.MetadataResponseTopicPartition) bool { return true })
	b.single.formatKafka(t, diskCluster)
	b.single.startBusy(t)
	b.requireAllMessages()
}
