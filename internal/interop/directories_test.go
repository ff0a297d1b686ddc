//go:build interop

package interop

import (
	"context"
	"fmt"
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

// TestBrokerWithoutItsDisk stops both brokers of a partition cleanly. One starts again without the directory of its replica, which
// it creates again, empty. The partition must wait for the other broker (KAFKA-21954).
func TestBrokerWithoutItsDisk(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	const name, messages = "interop-directories", 100
	all := cluster(t, 3)
	controller, intact, emptied := all[0], all[1], all[2]
	controller.voters = votersOf(all[:1])
	controller.formatKraftd(t, name)
	controller.startKraftd(t)
	disks := []string{t.TempDir(), t.TempDir()}
	emptied.settings = map[string]string{"metadata.log.dir": emptied.dir, "log.dirs": disks[0] + "," + disks[1]}
	startBrokers(t, name, all[1:], all[:1])

	ctx, cancel := context.WithTimeout(t.Context(), 10*waitTimeout)
	defer cancel()
	connect := func(opts ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(intact.addr, emptied.addr), kgo.MetadataMinAge(100*time.Millisecond))...)
		require.NoError(t, err)
		t.Cleanup(client.Close)
		return client
	}
	producer := connect(kgo.DefaultProduceTopic("orders"))
	eventually(t, "the topic is made", func() bool {
		_, err := kadm.NewClient(producer).CreateTopic(ctx, 1, 2, map[string]*string{"min.insync.replicas": new("2")}, "orders")
		return err == nil
	})
	for i := range messages {
		require.NoError(t, producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(i))).FirstErr())
	}
	hasReplica := func(disk string) bool {
		found, _ := filepath.Glob(filepath.Join(disk, "orders-0"))
		return found != nil
	}
	other := disks[1-slices.IndexFunc(disks, hasReplica)]
	for _, m := range []*member{emptied, intact} {
		require.NoError(t, m.process.Process.Signal(syscall.SIGTERM))
		eventually(t, "the broker has stopped", func() bool { return !m.process.Running() })
	}

	// partition returns the partition as the emptied broker knows it, once that serves clients.
	partition := func() (p kmsg.MetadataResponseTopicPartition, ok bool) {
		r, err := askWithin(5*time.Second, emptied.addr, &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}})
		if err != nil || len(r.(*kmsg.MetadataResponse).Topics[0].Partitions) == 0 {
			return p, false
		}
		return r.(*kmsg.MetadataResponse).Topics[0].Partitions[0], true
	}
	emptied.settings["log.dirs"] = other
	emptied.startBusy(t)
	eventually(t, "the empty replica is online", func() bool {
		p, ok := partition()
		return ok && hasReplica(other) && !slices.Contains(p.OfflineReplicas, int32(emptied.id))
	})
	intact.startBusy(t)
	eventually(t, "both replicas are in sync", func() bool {
		p, _ := partition()
		return len(p.ISR) == 2
	})

	consumer := connect(kgo.ConsumeTopics("orders"))
	ends, err := kadm.NewClient(consumer).ListEndOffsets(ctx, "orders")
	require.NoError(t, err)
	require.NoError(t, ends.Error())
	require.EqualValues(t, messages, ends["orders"][0].Offset, "acknowledged messages are lost")
	for read := 0; read < messages; {
		fetches := consumer.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		for r := range fetches.RecordsAll() {
			require.Equal(t, fmt.Sprint(read), string(r.Value))
			read++
		}
	}
	for _, m := range all {
		m.process.Kill()
	}
	validateMetadataLog(t, controller)
}
