//go:build linux

package main

// This file fetches the metadata log as a broker does.

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/internal/node/host"
	"github.com/quorate/quorate/kafka/records"
)

const (
	metadataTopic = "__cluster_metadata"
	fetchBytes    = 1 << 20
)

// observer fetches the log as a broker does.
type observer struct {
	client
	id               int32
	epoch, lastEpoch int32
	discards         bool         // it keeps no records, so it only reads the headers of batches
	next             atomic.Int64 // the offset to fetch
	leader           atomic.Int32 // the index of the controller that last served a fetch
}

// fetch fetches once. It passes each batch to take, after calling reset if they come from a snapshot. It returns only
// errors in the data.
func (o *observer) fetch(ctx context.Context, reset func(), take func(*records.Batch) error) error {
	p := kmsg.NewFetchRequestTopicPartition()
	p.CurrentLeaderEpoch, p.FetchOffset, p.LastFetchedEpoch, p.PartitionMaxBytes = o.epoch, o.next.Load(), o.lastEpoch, fetchBytes
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.ClusterID, q.ReplicaState.ID, q.MaxWaitMillis, q.MaxBytes = 15, new(clusterID), o.id, 500, fetchBytes
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{15: 1}, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	resp, err := o.send(q, requestTimeout)
	if err != nil || len(resp.(*kmsg.FetchResponse).Topics) == 0 {
		host.Sleep(ctx, backoff)
		return nil
	}
	r := resp.(*kmsg.FetchResponse).Topics[0].Partitions[0]
	o.epoch = max(o.epoch, r.CurrentLeader.LeaderEpoch)
	if r.ErrorCode != 0 {
		o.tryNext()
		if r.CurrentLeader.LeaderID > 0 {
			o.c.active.Store(r.CurrentLeader.LeaderID - 1)
		}
		host.Sleep(ctx, backoff)
		return nil
	}
	o.leader.Store(o.node)
	if o.discards {
		o.skip(&r)
		return nil
	}
	if id := r.SnapshotID; id.EndOffset > 0 {
		data, ok := o.fetchSnapshot(id.EndOffset, id.Epoch)
		if !ok {
			return nil
		}
		reset()
		err := eachBatch(data, take)
		o.lastEpoch = id.Epoch
		o.next.Store(id.EndOffset)
		return err
	}
	start := o.next.Load()
	err = eachBatch(r.RecordBatches, func(b *records.Batch) error {
		if b.End() > r.HighWatermark { // it is fetched again, so that nothing ever needs to be truncated
			return io.EOF
		}
		err := take(b)
		o.lastEpoch = b.Epoch
		o.next.Store(b.End())
		return err
	})
	if len(r.RecordBatches) > 0 && o.next.Load() == start {
		host.Sleep(ctx, backoff/5)
	}
	return err
}

// skip advances past the contents of a response.
func (o *observer) skip(r *kmsg.FetchResponseTopicPartition) {
	if id := r.SnapshotID; id.EndOffset > 0 {
		if _, ok := o.fetchSnapshot(id.EndOffset, id.Epoch); ok {
			o.lastEpoch = id.Epoch
			o.next.Store(id.EndOffset)
		}
	} else if d := r.DivergingEpoch; d.Epoch >= 0 {
		o.lastEpoch = d.Epoch
		o.next.Store(d.EndOffset)
	}
	const unmeasured = 12 // the bytes of a batch that its length excludes
	var b kmsg.RecordBatch
	for data := r.RecordBatches; len(data) > 0 && b.ReadFrom(data) == nil; data = data[unmeasured+b.Length:] {
		o.lastEpoch = b.PartitionLeaderEpoch
		o.next.Store(b.FirstOffset + int64(b.LastOffsetDelta) + 1)
	}
}

func (o *observer) fetchSnapshot(end int64, epoch int32) (data []byte, ok bool) {
	for {
		p := kmsg.NewFetchSnapshotRequestTopicPartition()
		p.CurrentLeaderEpoch, p.Position, p.SnapshotID.EndOffset, p.SnapshotID.Epoch = o.epoch, int64(len(data)), end, epoch
		resp, err := o.send(&kmsg.FetchSnapshotRequest{
			ClusterID: new(clusterID), ReplicaID: o.id, MaxBytes: fetchBytes,
			Topics: []kmsg.FetchSnapshotRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.FetchSnapshotRequestTopicPartition{p}}},
		}, requestTimeout)
		if err != nil || len(resp.(*kmsg.FetchSnapshotResponse).Topics) == 0 {
			return nil, false
		}
		r := resp.(*kmsg.FetchSnapshotResponse).Topics[0].Partitions[0]
		data = append(data, r.Bytes...)
		if r.ErrorCode != 0 || int64(len(data)) == r.Size {
			return data, r.ErrorCode == 0
		}
	}
}

// eachBatch calls take for each complete batch, until it returns an error. io.EOF only ends the loop.
func eachBatch(data []byte, take func(*records.Batch) error) error {
	for reader := records.NewReader(bytes.NewReader(data)); ; {
		b, err := reader.Next()
		if err == nil {
			err = take(b)
		}
		if errors.Is(err, io.EOF) || errors.Is(err, records.ErrTorn) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// mirror holds the committed metadata, which all scripted brokers share.
type mirror struct {
	observer
	records atomic.Int64 // counts the replayed records of the log, except those about controllers

	mu      sync.Mutex
	image   *image.Image // guarded by mu, as is failure
	failure error
	// The position after the last fetch, at which a starting broker begins. Guarded by mu.
	end      int64
	endEpoch int32
}

func newMirror(c *cluster) *mirror {
	return &mirror{c: c, id: firstBroker - 1, image: image.New()}
}

// view returns a copy of the metadata.
func (m *mirror) view() *image.Image {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.image.Copy()
}

func (m *mirror) isUnfenced(b *broker) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.image.Brokers[b.id].Fenced
}

func (m *mirror) err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failure
}

// follow replays the log until ctx ends or a record is invalid.
func (m *mirror) follow(ctx context.Context) {
	var decoder records.Decoder
	var values [][]byte
	for ctx.Err() == nil && m.err() == nil {
		var snapshot *image.Image
		err := m.fetch(ctx, func() { snapshot = image.New() }, func(b *records.Batch) (err error) {
			if b.Control {
				return nil
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			values = values[:0]
			err = b.Records(func(e *records.Entry) bool { values = append(values, e.Value); return true })
			for i := 0; i < len(values) && err == nil; i++ {
				image.Prefetch(m.image, values, i, image.ChangedPartition)
				var r records.Record
				if r, _, err = decoder.Decode(values[i]); err == nil && snapshot != nil {
					err = snapshot.Replay(r, b.Base+int64(i))
				} else if err == nil {
					err = m.replay(r, b.Base+int64(i))
				}
			}
			return err
		})
		m.mu.Lock()
		m.end, m.endEpoch = m.next.Load(), m.lastEpoch
		m.failure = err
		if snapshot != nil {
			m.image = snapshot
		}
		m.mu.Unlock()
	}
}

// replay applies a record of the log, and counts it if it fences a healthy broker. The caller holds m.mu.
func (m *mirror) replay(r records.Record, offset int64) error {
	switch r := r.(type) {
	case *records.NoOpRecord, *records.RegisterControllerRecord:
		return nil
	case *records.BrokerRegistrationChangeRecord:
		if b := m.c.members[r.BrokerID-firstBroker]; r.Fenced > 0 && r.BrokerEpoch == b.epoch.Load() && b.healthy.Swap(false) {
			m.c.wronglyFenced.Add(1)
		}
	}
	m.records.Add(1)
	return m.image.Replay(r, offset)
}

// catchUp waits until the mirror has all records that were committed before the call.
func (m *mirror) catchUp(ctx context.Context) error {
	l := client{c: m.c}
	defer l.close()
	for {
		resp, err := l.call(ctx, &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
		}}, requestTimeout)
		if err != nil {
			return err
		}
		if end := resp.(*kmsg.DescribeQuorumResponse).Topics[0].Partitions[0].HighWatermark; end >= 0 {
			return until(ctx, func() bool { return m.next.Load() >= end || m.err() != nil })
		}
		if host.Sleep(ctx, backoff) != nil { // a new leader has not committed yet
			return context.Cause(ctx)
		}
	}
}

// imitate fetches the log for one broker, from the mirror's offset on, and discards it.
func (m *mirror) imitate(ctx context.Context, id int32) {
	o := &observer{c: m.c, reuse: true, id: id, discards: true}
	defer o.close()
	m.mu.Lock()
	o.lastEpoch = m.endEpoch
	o.next.Store(m.end)
	m.mu.Unlock()
	for ctx.Err() == nil {
		o.fetch(ctx, nil, nil) // it reads no records, so it returns no error
	}
}
