package journal

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kafkaWriter appends to one topic, one batch at a time. The callers that arrive during a batch share the next.
//
// When franz-go gives up a record, it fails all others of the partition, even those that a deposed leader has stored.
// Sending them again could write them twice. So a batch is given up only when all its callers have left.
type kafkaWriter struct {
	topic   string
	options []kgo.Opt
	largest int32 // the largest batch that the topic accepts

	queue chan *write     // unbuffered, so that it never holds the record of a caller that has left
	ctx   context.Context // ends at close
	stop  context.CancelFunc
	wg    sync.WaitGroup

	client   *kgo.Client  // owned by run; nil after a failure
	requests atomic.Int32 // the produce requests for the current batch
}

// write is a record whose caller waits for done, as long as ctx lasts.
type write struct {
	ctx    context.Context
	value  []byte
	offset int64
	done   chan error
}

// recordOverhead exceeds what a record, or the header of a batch, adds to the values.
const recordOverhead = 128

func newKafkaWriter(topic string, largest int32, options []kgo.Opt) *kafkaWriter {
	w := &kafkaWriter{topic: topic, largest: largest, queue: make(chan *write)}
	// By default the client is idempotent and waits for all replicas, so its own retries never duplicate a record.
	w.options = append(options, kgo.ManualFlushing(), kgo.WithHooks(w), kgo.ProducerBatchMaxBytes(largest),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(2),
		kgo.ProducerBatchCompression(kgo.ZstdCompression(), kgo.NoCompression()))
	w.ctx, w.stop = context.WithCancel(context.Background())
	w.wg.Go(w.run)
	return w
}

// OnBrokerWrite implements [kgo.HookBrokerWrite].
func (w *kafkaWriter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == kmsg.Produce.Int16() {
		w.requests.Add(1)
	}
}

func (w *kafkaWriter) close() {
	w.stop()
	w.wg.Wait()
}

// append returns the same results as [Journal.Append].
func (w *kafkaWriter) append(ctx context.Context, value []byte) (int64, error) {
	x := &write{ctx: ctx, value: value, done: make(chan error, 1)}
	var err error
	for queue := w.queue; err == nil; {
		select {
		case queue <- x:
			queue = nil
		case err = <-x.done:
			if err == nil {
				return x.offset, nil
			}
		case <-ctx.Done():
			err = ctx.Err()
		case <-w.ctx.Done():
			err = ErrClosed
		}
	}
	if errors.Is(err, ErrTooLarge) {
		return 0, fmt.Errorf("append to topic %s: %w: the limit is %d bytes (max.message.bytes)",
			w.topic, err, w.largest)
	}
	return 0, fmt.Errorf("append to topic %s: %w: %w", w.topic, ErrUnknown, err)
}

func (w *kafkaWriter) run() {
	defer w.dropClient()
	var next *write
	for {
		if next == nil {
			select {
			case next = <-w.queue:
			case <-w.ctx.Done():
				return
			}
		}
		var batch []*write
		batch, next = w.gather(next)
		w.settle(batch)
	}
}

// maxBatchRecords is below the number of records that a client buffers.
const maxBatchRecords = 1000

// gather returns the waiting writes that fit into a batch with the first, and any that it took but could not add.
func (w *kafkaWriter) gather(first *write) (batch []*write, next *write) {
	batch = []*write{first}
	for size := len(first.value) + 2*recordOverhead; ; {
		select {
		case next = <-w.queue:
		default:
			return batch, nil
		}
		size += len(next.value) + recordOverhead
		if size > int(w.largest) || len(batch) == maxBatchRecords {
			return batch, next
		}
		batch = append(batch, next)
	}
}

// settle sends a batch, and answers its callers.
func (w *kafkaWriter) settle(batch []*write) {
	errs := w.send(batch)
	isOnlyAttempt := w.requests.Load() <= 1 // otherwise an earlier one may have stored the batch
	for i, x := range batch {
		isTooLarge := errors.Is(errs[i], kerr.MessageTooLarge) || errors.Is(errs[i], kerr.RecordListTooLarge)
		isUnwritten := isTooLarge && isOnlyAttempt
		switch {
		case isUnwritten && len(batch) > 1: // the topic's limit is lower than was known
			w.settle(batch[i : i+1])
		case isUnwritten:
			x.done <- ErrTooLarge
		default:
			x.done <- errs[i]
		}
	}
}

// send returns the outcome of each write.
func (w *kafkaWriter) send(batch []*write) []error {
	errs := make([]error, len(batch))
	w.requests.Store(0)
	if w.client == nil {
		var err error
		if w.client, err = kgo.NewClient(w.options...); err != nil {
			for i := range errs {
				errs[i] = err
			}
			return errs
		}
	}
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	var callers atomic.Int32
	callers.Store(int32(len(batch)))
	var outcomes sync.WaitGroup
	for i, x := range batch {
		defer context.AfterFunc(x.ctx, func() {
			if callers.Add(-1) == 0 {
				cancel()
			}
		})()
		if errs[i] = x.ctx.Err(); errs[i] != nil {
			continue
		}
		outcomes.Add(1)
		w.client.Produce(ctx, &kgo.Record{Topic: w.topic, Value: x.value}, func(r *kgo.Record, err error) {
			x.offset, errs[i] = r.Offset, err
			outcomes.Done()
		})
	}
	if w.client.Flush(w.ctx) != nil {
		w.dropClient() // which fails its records
	}
	outcomes.Wait()
	if errors.Join(errs...) != nil {
		w.dropClient() // it would keep a refused producer id for ever, or reuse the sequence numbers of a stored batch
	}
	return errs
}

func (w *kafkaWriter) dropClient() {
	if w.client != nil {
		w.client.Close()
		w.client = nil
	}
}
