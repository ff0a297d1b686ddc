package controller

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/kafka/records"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// barrier runs a decision that needs all earlier ones, and returns the partitions that it sees with a shrunken ISR.
func (k *cluster) barrier() (shrunken int) {
	require.NoError(k, k.c.decide(k.Context(), ordinary, func(m *image.Image, _ *brokers.Env) [][]byte {
		for p := range m.Partitions() {
			if len(p.Isr) < len(p.Replicas) {
				shrunken++
			}
		}
		return nil
	}))
	return shrunken
}

// shrink removes the followers from the ISRs of some partitions that broker 1 leads, and returns the first error.
func (k *cluster) shrink(topic records.UUID, from, to int32) int16 {
	t := kmsg.AlterPartitionRequestTopic{TopicID: topic}
	for n := from; n < to; n++ {
		t.Partitions = append(t.Partitions, kmsg.AlterPartitionRequestTopicPartition{Partition: n, NewISR: []int32{1}})
	}
	return wire.FirstError(k.c.Handle(k.Context(), &kmsg.AlterPartitionRequest{Version: 2, BrokerID: 1, BrokerEpoch: k.epochs[1], Topics: []kmsg.AlterPartitionRequestTopic{t}}))
}

// Overlapping decisions continue a run of any size, but the uncommitted ones are bounded. Other decisions see them all.
func TestLongRunOfISRChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = maxWaiting + 100
		k := newCluster(t, 1, 2)
		defer k.resign()
		k.c.chunk = 1000
		require.Zero(t, k.create("t", partitions, 1, 2))
		topic, before := k.partitions()[0].TopicID, k.c.Figures().Decisions
		k.c.term.Load().pipeline.fastest.Store(int64(time.Second)) // as if applying records twice were faster than a commit
		k.hold()
		var codes []chan int16
		for n := range int32(partitions) {
			codes = append(codes, k.start(func() int16 { return k.shrink(topic, n, n+1) }))
		}
		require.LessOrEqual(t, k.c.Figures().Decisions-before, maxWaiting+1)
		seen := k.start(func() int16 { return int16(k.barrier()) })
		close(k.q.wait)
		for _, code := range codes {
			require.Zero(t, <-code)
		}
		require.EqualValues(t, partitions, <-seen)
	})
}

// An ISR change does not continue a run that has failed.
func TestISRChangeAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2)
		defer k.resign()
		require.Zero(t, k.create("t", 2, 1, 2))
		topic := k.partitions()[0].TopicID
		k.q.err = node.ErrBusy
		require.EqualValues(t, throttlingQuotaExceeded, k.shrink(topic, 0, 1))
		k.q.err = nil
		require.Zero(t, k.shrink(topic, 1, 2))
		require.Equal(t, 1, k.barrier())
	})
}

// isrHistory sends random ISR changes among other requests, and returns their responses and the final partitions. If
// pipelined is set, nothing is committed until all are decided. If fresh is set, each request is decided on a new copy of
// the committed image.
func isrHistory(t *testing.T, seed uint64, pipelined, fresh bool) (history []string) {
	const partitions, requests = 6, 30
	k, r := newCluster(t, 1, 2, 3), rand.New(rand.NewPCG(seed, 1))
	defer k.resign()
	require.Zero(t, k.create("t", partitions, 1, 2, 3))
	topic := k.partitions()[0].TopicID
	if pipelined {
		k.hold()
	}
	var epochs [partitions]int32
	responses := make([]kmsg.Response, requests)
	for i := range responses {
		var q kmsg.Request
		switch n := r.Int32N(partitions); r.IntN(12) {
		case 0:
			q = &kmsg.BrokerHeartbeatRequest{BrokerID: 3, BrokerEpoch: k.epochs[3], WantFence: true}
		case 1:
			q = &kmsg.AlterPartitionAssignmentsRequest{AllowReplicationFactorChange: true, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
				Topic: "t", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: n, Replicas: []int32{2}}},
			}}}
		default:
			q = &kmsg.AlterPartitionRequest{Version: 2, BrokerID: 1, BrokerEpoch: k.epochs[1], Topics: []kmsg.AlterPartitionRequestTopic{{
				TopicID: topic, Partitions: []kmsg.AlterPartitionRequestTopicPartition{{Partition: n, PartitionEpoch: epochs[n], NewISR: []int32{1, 2, 3}[:1+r.IntN(3)]}},
			}}}
			epochs[n] += r.Int32N(2)
		}
		if fresh {
			k.barrier()
		}
		go func() { responses[i] = k.c.Handle(t.Context(), q) }()
		synctest.Wait()
	}
	if pipelined {
		close(k.q.wait)
		synctest.Wait()
	}
	for _, resp := range responses {
		if altered, ok := resp.(*kmsg.AlterPartitionResponse); ok {
			history = append(history, fmt.Sprint(altered.Topics[0].Partitions))
		}
	}
	for n := range int32(partitions) {
		p := k.c.whole().Partition(topic, n)
		p.TopicID = records.UUID{}
		history = append(history, fmt.Sprint(*p))
	}
	return history
}

// ISR changes have the same results whether or not the earlier ones were committed or applied.
func TestPipelinedISRChanges(t *testing.T) {
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			want := isrHistory(t, seed, false, true)
			require.Equal(t, want, isrHistory(t, seed, false, false), "seed %d", seed)
			require.Equal(t, want, isrHistory(t, seed, true, false), "seed %d", seed)
		})
	}
}
