package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// load is an idempotent producer that writes messages sequentially, and a consumer group that reads them.
type load struct {
	producer, group *kgo.Client
	admin           *kadm.Client
	written         atomic.Int64
	longest         atomic.Int64 // highest message latency, in ns
	read            sync.Map
	stop            chan struct{}
	stopped         chan error
}

func connect(addrs []string, opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(opts, kgo.SeedBrokers(addrs...), kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(2*time.Second))...)
}

// newLoad creates the topic as soon as enough brokers are available.
func newLoad(ctx context.Context, addrs []string) (*load, error) {
	l := &load{stop: make(chan struct{}), stopped: make(chan error, 1)}
	var err error
	if l.producer, err = connect(addrs, kgo.DefaultProduceTopic(topic)); err != nil {
		return nil, err
	}
	if l.group, err = connect(addrs, kgo.ConsumerGroup("readers"), kgo.ConsumeTopics(topic)); err != nil {
		return nil, err
	}
	l.admin = kadm.NewClient(l.producer)
	two := "2"
	return l, until(ctx, "three brokers are registered", func() bool {
		short, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, err := l.admin.CreateTopic(short, 6, nodes, map[string]*string{"min.insync.replicas": &two}, topic)
		return err == nil
	})
}

func (l *load) start(ctx context.Context) {
	go func() {
		for ctx.Err() == nil {
			l.group.PollFetches(ctx).EachRecord(func(r *kgo.Record) { l.read.Store(string(r.Value), true) })
		}
	}()
	go func() {
		for {
			select {
			case <-l.stop:
				l.stopped <- nil
				return
			default:
			}
			began := time.Now()
			if err := l.producer.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(l.written.Load()))).FirstErr(); err != nil {
				l.stopped <- err
				return
			}
			l.written.Add(1)
			l.longest.Store(max(l.longest.Load(), int64(time.Since(began))))
		}
	}()
}

// since returns the number of messages written, and the highest latency since the previous call.
func (l *load) since() (written int64, longest time.Duration) {
	return l.written.Load(), time.Duration(l.longest.Swap(0))
}

// inSync waits until each partition has a leader and n in-sync replicas.
func (l *load) inSync(ctx context.Context, n int) error {
	return until(ctx, fmt.Sprintf("%d replicas are in sync", n), func() bool {
		topics, err := l.admin.ListTopics(ctx, topic)
		ok := err == nil && topics[topic].Err == nil
		topics.EachPartition(func(p kadm.PartitionDetail) { ok = ok && len(p.ISR) == n && p.Leader >= 0 })
		return ok
	})
}

// finish stops the producer and waits until the consumers have read all messages.
func (l *load) finish(ctx context.Context) (written, read int64, err error) {
	close(l.stop)
	if err := <-l.stopped; err != nil {
		return l.written.Load(), 0, err
	}
	err = until(ctx, "all messages are read", func() bool {
		read = 0
		l.read.Range(func(any, any) bool { read++; return true })
		return read >= l.written.Load()
	})
	return l.written.Load(), read, err
}

func (l *load) close() {
	l.producer.Close()
	l.group.Close()
}
