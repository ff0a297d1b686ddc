package controller

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The controller applies records with fields from a newer Kafka, but takes no snapshot, which would drop those
// fields.
func TestNewerFields(t *testing.T) {
	s := newState()
	record := []byte("\x01\x0c\x00\x02m\x00\x01\x01\x09\x01x") // a FeatureLevelRecord with a tagged field 9
	require.NoError(t, s.Apply(node.Batch{End: 2, Records: []node.Record{{Value: mv(v13)}, {Offset: 1, Value: record}}}))
	require.EqualValues(t, 1, s.image.Features["m"])
	_, err := s.Snapshot()
	require.ErrorIs(t, err, node.ErrNoSnapshot)
	require.NoError(t, s.Load(memory{mv(v13)}))
	_, err = s.Snapshot()
	require.NoError(t, err)
}

// BenchmarkSnapshot measures, with a million configurations, how long starting a snapshot blocks writes, and the
// memory of the state.
func BenchmarkSnapshot(b *testing.B) {
	const million = 1_000_000
	s := newState()
	value := "86400000"
	config := func(i int) node.Batch {
		r := metadata.ConfigRecord{ResourceType: topicResource, ResourceName: "topic-" + strconv.Itoa(i/10), Name: "retention.ms." + strconv.Itoa(i%10), Value: &value}
		return node.Batch{Records: []node.Record{{Value: r.Append(nil)}}}
	}
	apply := func(batch node.Batch) {
		if err := s.Apply(batch); err != nil {
			b.Fatal(err)
		}
	}
	apply(node.Batch{Records: []node.Record{{Value: mv(v13)}}})
	bytes := 0
	for i := range million {
		batch := config(i)
		bytes += len(batch.Records[0].Value)
		apply(batch)
	}
	var mem runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&mem)
	var longest time.Duration
	for i := 0; b.Loop(); i++ {
		began := time.Now()
		write, err := s.Snapshot()
		if err != nil {
			b.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- write(new(counted)) }()
		for writing := true; writing; began = time.Now() {
			apply(config(i))
			longest = max(longest, time.Since(began))
			select {
			case err := <-done:
				if writing = false; err != nil {
					b.Fatal(err)
				}
			default:
			}
		}
	}
	b.ReportMetric(float64(longest.Microseconds())/1000, "longest-ms")
	b.ReportMetric(float64(mem.HeapAlloc)/1e6, "heap-MB")
	b.ReportMetric(float64(bytes)/1e6, "log-MB")
}

type counted int

func (c *counted) Append(records [][]byte) error { *c += counted(len(records)); return nil }

// BenchmarkFence measures fencing a broker that is in 100,000 partitions, without disks or other nodes.
func BenchmarkFence(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		k := newCluster(b, 1, 2, 3)
		k.c.chunk = 1000
		for t := range 500 {
			if k.create(strconv.Itoa(t), 200, 1, 2, 3) != 0 {
				b.Fatal("a topic is not made")
			}
		}
		b.StartTimer()
		q := kmsg.NewPtrBrokerHeartbeatRequest()
		q.BrokerID, q.BrokerEpoch, q.WantFence = 1, k.epochs[1], true
		if r := k.c.Handle(b.Context(), q).(*kmsg.BrokerHeartbeatResponse); !r.IsFenced {
			b.Fatal(r)
		}
	}
}
