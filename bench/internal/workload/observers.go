package workload

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	firstObserver = 1000
	fetchVersion  = 17
)

// Observed calls run while the workload's observers fetch from a Quorate leader, as Kafka's brokers do. They begin at the
// high watermark, and keep nothing. It fails unless each one then gets all records that any other has got.
func (w Workload) Observed(leader string, run func() error) error {
	var fetchers sync.WaitGroup
	defer fetchers.Wait()
	ctx, stop := context.WithCancelCause(context.Background())
	defer stop(nil)
	observers := make([]*observer, w.Observers)
	for i := range observers {
		conn, err := net.Dial("tcp", leader)
		if err != nil {
			return err
		}
		defer conn.Close()
		o := &observer{conn: conn, reader: bufio.NewReader(conn)}
		observers[i] = o
		fetchers.Go(func() { stop(o.follow(int32(firstObserver + i))) })
	}
	if err := catchUp(ctx, observers); err != nil {
		return err
	}
	if err := run(); err != nil {
		return err
	}
	return catchUp(ctx, observers)
}

// catchUp waits until all observers have started, and have reached the furthest one.
func catchUp(ctx context.Context, observers []*observer) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	end := int64(1)
	for _, o := range observers {
		end = max(end, o.next.Load())
	}
	for _, o := range observers {
		for o.next.Load() < end && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("an observer is at offset %d of %d: %w", o.next.Load(), end, context.Cause(ctx))
		}
	}
	return nil
}

type observer struct {
	conn   net.Conn
	reader *bufio.Reader
	frame  []byte
	next   atomic.Int64 // the offset to fetch, or 0 until the high watermark is known
}

// follow fetches until an error, which a change of leader also is.
func (o *observer) follow(id int32) error {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxBytes, q.ReplicaState.ID = fetchVersion, 1, id
	q.Topics = []kmsg.FetchRequestTopic{{
		TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()},
	}}
	p := &q.Topics[0].Partitions[0]
	p.CurrentLeaderEpoch, p.LastFetchedEpoch = 0, 0
	for {
		got, err := o.fetch(q)
		starting := p.FetchOffset == 0
		switch {
		case err != nil:
			return err
		case starting && got.ErrorCode == kerr.FencedLeaderEpoch.Code:
			p.CurrentLeaderEpoch = got.CurrentLeader.LeaderEpoch
		case got.ErrorCode != 0:
			return kerr.ErrorForCode(got.ErrorCode)
		case !starting:
			p.FetchOffset = max(p.FetchOffset, endOffset(got.RecordBatches))
		case got.HighWatermark > 0:
			p.FetchOffset, p.LastFetchedEpoch = got.HighWatermark, p.CurrentLeaderEpoch
			q.MaxBytes, q.MaxWaitMillis = 8<<20, 500
		}
		o.next.Store(p.FetchOffset)
	}
}

var formatter = kmsg.NewRequestFormatter(kmsg.FormatterClientID("observer"))

// fetch returns a response that is valid until the next call.
func (o *observer) fetch(q *kmsg.FetchRequest) (*kmsg.FetchResponseTopicPartition, error) {
	o.frame = formatter.AppendRequest(o.frame[:0], q, 1)
	if _, err := o.conn.Write(o.frame); err != nil {
		return nil, err
	}
	const length, header = 4, 5 // the header has the correlation id, and no tagged fields
	if _, err := io.ReadFull(o.reader, o.frame[:length+header]); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(o.frame)) - header
	o.frame = slices.Grow(o.frame[:0], size)[:size]
	if _, err := io.ReadFull(o.reader, o.frame); err != nil {
		return nil, err
	}
	r := kmsg.FetchResponse{Version: fetchVersion}
	if err := r.UnsafeReadFrom(o.frame); err != nil || len(r.Topics) == 0 {
		return nil, errors.Join(errors.New("the fetch response has no topic"), err, kerr.ErrorForCode(r.ErrorCode))
	}
	return &r.Topics[0].Partitions[0], nil
}

// endOffset returns the offset after the last whole batch, or 0.
func endOffset(batches []byte) (end int64) {
	const prefix = 12 // the first offset and the length
	var b kmsg.RecordBatch
	for len(batches) > 0 && b.UnsafeReadFrom(batches) == nil {
		end = b.FirstOffset + int64(b.LastOffsetDelta) + 1
		batches = batches[prefix+b.Length:]
	}
	return end
}
