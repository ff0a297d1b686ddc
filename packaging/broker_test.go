//go:build deploy && linux

package packaging

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/quorate/quorate/internal/shared/kraftdconfig"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// withBroker runs an operation while a Kafka broker from KAFKA_HOME uses the pods. Every message that is produced
// meanwhile must be acknowledged and consumed.
func (r *release) withBroker(operation func()) {
	if os.Getenv("KAFKA_HOME") == "" {
		r.Log("no broker runs, since KAFKA_HOME is not set")
		operation()
		return
	}
	const domain = ".q-kraftd.kafka.svc.cluster.local:9093"
	data := r.TempDir()
	write(r.T, data, "meta.properties", "version=1\nnode.id=100\ncluster.id="+clusterID+"\n")
	config := kraftdconfig.Controller(100, "", data).Broker("127.0.0.1:9092").
		BootstrapServers(podName(0)+domain, podName(1)+domain, podName(2)+domain).
		With("listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT")
	broker := start(r.T, "java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", os.Getenv("KAFKA_HOME")+"/libs/*", "kafka.Kafka",
		write(r.T, r.dir, "broker.properties", config.String()))
	defer broker.Kill()
	client, err := kgo.NewClient(kgo.SeedBrokers("127.0.0.1:9092"), kgo.DefaultProduceTopic("t"), kgo.ConsumeTopics("t"))
	require.NoError(r, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(r.Context(), 15*time.Minute)
	defer cancel()
	create := func(topic string) {
		eventually(r.T, "the broker creates a topic", func() bool {
			_, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, topic)
			return err == nil
		})
	}
	create("t")
	require.NoError(r, client.ProduceSync(ctx, kgo.StringRecord("0")).FirstErr())

	sent, longest, stop, failed := 1, time.Duration(0), make(chan struct{}), make(chan error, 1)
	go func() {
		defer close(failed)
		for {
			select {
			case <-stop:
				return
			case <-time.After(100 * time.Millisecond):
			}
			began := time.Now()
			if err := client.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(sent))).FirstErr(); err != nil {
				failed <- err
				return
			}
			sent, longest = sent+1, max(longest, time.Since(began))
		}
	}()
	operation()
	close(stop)
	require.NoError(r, <-failed)
	create("after")
	for next := 0; next < sent; {
		fetches := client.PollFetches(ctx)
		require.NoError(r, ctx.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			require.Equal(r, fmt.Sprint(next), string(record.Value))
			next++
		})
	}
	r.Logf("the broker served %d messages; the slowest took %.1f s", sent, longest.Seconds())
}
