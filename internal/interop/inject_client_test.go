//go:build interop

package interop

// This file has the client that decides for TestInject whether a cluster works.

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// workload is a client that keeps producing, and that decides whether a cluster works.
type workload struct {
	*target
	partitions int32
	rounds     int
	acked      sync.Map // the values of the acknowledged messages
	close      func()
}

const workloadTopic = "orders"

// newWorkload creates a topic with a random replication factor, and returns once the cluster works.
func newWorkload(c *target) *workload {
	w := &workload{target: c, partitions: int32(2 * len(c.brokers))}
	replicas := 1 + c.IntN(len(c.brokers))
	minISR := fmt.Sprint(1 + c.IntN(min(2, replicas)))
	c.description += fmt.Sprintf(", %d replicas, min.insync.replicas %s", replicas, minISR)
	producer := w.connect()
	admin := kadm.NewClient(producer)
	eventually(c.T, "the topic is created", func() bool {
		m, err := admin.BrokerMetadata(c.Context())
		if err == nil && len(m.Brokers) == len(c.brokers) {
			admin.CreateTopic(c.Context(), w.partitions, int16(replicas), map[string]*string{"min.insync.replicas": &minISR}, workloadTopic)
		}
		topics, err := admin.ListTopics(c.Context())
		return err == nil && topics.Has(workloadTopic)
	})
	eventually(c.T, "the cluster works", func() bool { return w.check() == nil })
	ctx, cancel := context.WithCancel(c.Context())
	var producing sync.WaitGroup
	producing.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			for _, r := range w.messages(fmt.Sprint("background ", i)) {
				producer.TryProduce(ctx, r, func(r *kgo.Record, err error) {
					if err == nil {
						w.acked.Store(string(r.Value), true)
					}
				})
			}
			time.Sleep(time.Second)
		}
	})
	w.close = sync.OnceFunc(func() {
		cancel()
		producing.Wait()
		producer.Close()
	})
	c.Cleanup(w.close)
	return w
}

func (w *workload) connect(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(w.brokers...), kgo.MetadataMinAge(500*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite(), kgo.DisableClientMetrics(), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.FetchMaxWait(500*time.Millisecond))...)
	require.NoError(w, err)
	return client
}

// messages returns one message for each partition.
func (w *workload) messages(text string) (all []*kgo.Record) {
	for p := range w.partitions {
		all = append(all, &kgo.Record{Topic: workloadTopic, Partition: p, Value: fmt.Appendf(nil, "%s for partition %d", text, p)})
	}
	return all
}

// check returns an error unless, within a time limit, all brokers are listed, respond and are in sync, a topic can be created, every
// partition accepts a message, and a new consumer group reads every acknowledged message.
func (w *workload) check() error {
	ctx, cancel := context.WithTimeout(w.Context(), 18*time.Second)
	defer cancel()
	w.rounds++
	name := fmt.Sprint("check", w.rounds)
	client := w.connect(kgo.ConsumeTopics(workloadTopic), kgo.ConsumerGroup(name))
	defer func() { go client.Close() }() // leaving a group can block
	for _, step := range []func(context.Context, *kgo.Client, string) error{w.write, w.inSync, w.create, w.read} {
		for err := step(ctx, client, name); err != nil; err = step(ctx, client, name) {
			if time.Sleep(500 * time.Millisecond); ctx.Err() != nil {
				return err
			}
		}
	}
	return nil
}

func (w *workload) write(ctx context.Context, client *kgo.Client, name string) error {
	messages := w.messages(name)
	done := make(chan error, 1)
	go func() { done <- client.ProduceSync(ctx, messages...).FirstErr() }() // a request in flight ignores ctx
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("producing fails: %w", err)
	}
	for _, r := range messages {
		w.acked.Store(string(r.Value), true)
	}
	return nil
}

func (w *workload) inSync(ctx context.Context, client *kgo.Client, _ string) error {
	m, err := kadm.NewClient(client).Metadata(ctx, workloadTopic)
	if err != nil || len(m.Brokers) != len(w.brokers) {
		return fmt.Errorf("%d of %d brokers are listed (%v)", len(m.Brokers), len(w.brokers), err)
	}
	for _, b := range m.Brokers {
		if _, err := client.Broker(int(b.NodeID)).Request(ctx, kmsg.NewPtrApiVersionsRequest()); err != nil {
			return fmt.Errorf("broker %d does not respond: %w", b.NodeID, err)
		}
	}
	for _, p := range m.Topics[workloadTopic].Partitions {
		if len(p.ISR) < len(p.Replicas) {
			return fmt.Errorf("partition %d has the in-sync replicas %v of %v", p.Partition, p.ISR, p.Replicas)
		}
	}
	return nil
}

func (w *workload) create(ctx context.Context, client *kgo.Client, name string) error {
	if _, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, fmt.Sprint(name, "-", time.Now().UnixMilli())); err != nil {
		return fmt.Errorf("creating a topic fails: %w", err)
	}
	return nil
}

func (w *workload) read(ctx context.Context, client *kgo.Client, _ string) error {
	missing := map[any]bool{}
	for value := range w.acked.Range {
		missing[value] = true
	}
	for len(missing) > 0 && ctx.Err() == nil {
		for _, r := range client.PollFetches(ctx).Records() {
			delete(missing, string(r.Value))
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d acknowledged messages are not read", len(missing))
	}
	return nil
}
