package controller

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// hold makes each batch wait for a send on k.q.wait.
func (k *cluster) hold() { k.q.wait, k.q.begun = make(chan struct{}), make(chan struct{}, 1) }

// start runs a request until it blocks, and returns a channel for its error code.
func (k *cluster) start(request func() int16) chan int16 {
	code := make(chan int16, 1)
	go func() { code <- request() }()
	synctest.Wait()
	return code
}

func (k *cluster) startCreate(topic string, partitions int) chan int16 {
	return k.start(func() int16 { return k.create(topic, partitions, 1) })
}

func (k *cluster) commitOne() {
	k.q.wait <- struct{}{}
	synctest.Wait()
}

// Decisions see uncommitted records and share a batch. Neither responses nor reads reveal those records.
func TestPipeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1)
		defer k.resign()
		k.hold()
		batches := k.q.batches
		codes := []chan int16{k.startCreate("a", 1), k.startCreate("a", 1)}
		for i := range 50 {
			codes = append(codes, k.startCreate(fmt.Sprint("b", i), 1))
		}
		registered := make(chan int64, 1)
		go func() {
			registered <- k.c.Handle(t.Context(), asBroker(2)).(*kmsg.BrokerRegistrationResponse).BrokerEpoch
		}()
		synctest.Wait()
		for _, code := range codes {
			require.Empty(t, code)
		}
		_, code := described(k.c, 2, "a", nil)
		require.EqualValues(t, unknownTopicOrPartition, code)
		require.Zero(t, k.c.Figures().Topics)

		k.commitOne()
		require.Zero(t, <-codes[0])
		k.commitOne()
		require.Equal(t, kerr.TopicAlreadyExists.Code, <-codes[1])
		for _, code := range codes[2:] {
			require.Zero(t, <-code)
		}
		require.Equal(t, batches+2, k.q.batches)
		require.EqualValues(t, len(k.q.records)-1, <-registered, "a broker's epoch is the offset of its record")
	})
}

// When a write fails, the decisions that built on it fail too, and later ones start from the committed state.
func TestPipelineFailure(t *testing.T) {
	for _, x := range []struct {
		err          error
		first, later int16
	}{
		{&node.OpError{Code: core.NotLeaderOrFollower, Unknown: true}, requestTimedOut, notController},
		{&node.OpError{Code: core.ThrottlingQuotaExceeded}, throttlingQuotaExceeded, throttlingQuotaExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newCluster(t, 1)
			defer k.resign()
			k.hold()
			first, repeated, other := k.startCreate("a", 1), k.startCreate("a", 1), k.startCreate("b", 1)
			config := k.start(func() int16 { codes, _ := alter(k.c, false, "topic a segment.ms = 5"); return codes[0] })
			proceed := make(chan struct{})
			running := k.start(func() int16 {
				return refusalOf(k.c.decide(context.Background(), ordinary, func(*image.Image, *brokers.Env) [][]byte {
					<-proceed
					return [][]byte{metadata.AppendNoOp(nil)}
				})).code
			})
			k.q.err = x.err
			k.commitOne()
			k.q.err, k.q.wait = nil, nil
			close(proceed)
			require.Equal(t, []int16{x.first, x.later, x.later, x.later, x.later}, []int16{<-first, <-repeated, <-other, <-config, <-running})
			if x.later == notController { // the term is over, even before the state machine hears of it
				require.EqualValues(t, notController, k.create("a", 1, 1))
				require.EqualValues(t, notController, k.beat(1).ErrorCode)
				k.q.epoch += 2
				k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch, Self: true})
			}
			require.Zero(t, k.create("a", 1, 1))
			require.Equal(t, 1, k.c.Figures().Topics)
		})
	}
}

// If a group fails after its first batch, no client is told that nothing was written.
func TestPartlyCommittedGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1)
		defer k.resign()
		k.hold()
		first, second, third := k.startCreate("a", 1), k.startCreate("b", 600), k.startCreate("c", 600)
		k.commitOne()
		k.commitOne()
		k.q.err = &node.OpError{Code: core.NotLeaderOrFollower}
		k.commitOne()
		require.Equal(t, []int16{0, requestTimedOut, requestTimedOut}, []int16{<-first, <-second, <-third})
		require.Equal(t, 2, k.c.Figures().Topics)
	})
}

// A decision that writes nothing fails if another leader has written, even if this node leads again.
func TestStaleDecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1)
		defer k.resign()
		require.ErrorIs(t, k.c.decide(t.Context(), ordinary, func(*image.Image, *brokers.Env) [][]byte {
			require.NoError(t, k.c.Apply(node.Batch{Base: 100, End: 101, Epoch: k.q.epoch + 1}))
			return nil
		}), node.ErrNotLeader)
	})
}

// The uncommitted state is bounded: further decisions wait for the commit.
func TestRunIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1)
		defer k.resign()
		k.hold()
		decided := 0
		for range maxWaiting + 100 {
			go k.c.decide(t.Context(), ordinary, func(*image.Image, *brokers.Env) [][]byte {
				decided++
				return [][]byte{metadata.AppendNoOp(nil)}
			})
			runtime.Gosched()
		}
		synctest.Wait()
		require.Greater(t, decided, maxWaiting/2)
		require.LessOrEqual(t, decided, maxWaiting)
		close(k.q.wait)
		synctest.Wait()
		require.Greater(t, decided, maxWaiting)
	})
}

// A deposed leader neither validates nor refuses an update of features, since its state may be stale.
func TestStaleFeatureUpdate(t *testing.T) {
	for _, level := range []int16{30, 1} {
		synctest.Test(t, func(t *testing.T) {
			k := newCluster(t, 1)
			defer k.resign()
			k.q.err = node.ErrNotLeader
			resp := k.c.Handle(t.Context(), &kmsg.UpdateFeaturesRequest{Version: 1, ValidateOnly: true, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
				{Feature: metadata.VersionFeature, MaxVersionLevel: level, UpgradeType: upgrade},
			}})
			require.EqualValues(t, notController, resp.(*kmsg.UpdateFeaturesResponse).ErrorCode)
		})
	}
}

// An election that was discarded with its run is repeated.
func TestDiscardedElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2, 3)
		defer k.resign()
		require.Zero(t, k.create("t", 1, 1, 2))
		for _, id := range []int32{2, 1, 3} {
			k.c.Handle(t.Context(), &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: k.epochs[id], WantFence: true})
		}
		k.beat(2)
		codes, _ := alter(k.c, false, "topic t unclean.leader.election.enable = true")
		require.Zero(t, codes[0])
		require.EqualValues(t, image.NoLeader, k.partitions()[0].Leader)
		k.q.err = node.ErrBusy
		require.EqualValues(t, throttlingQuotaExceeded, k.beat(3).ErrorCode)
		k.q.err = nil
		require.False(t, k.beat(3).IsFenced)
		require.EqualValues(t, 2, k.partitions()[0].Leader)
	})
}

// The decision after a large one waits for its commit, unless commits are slow.
func TestLargeDecision(t *testing.T) {
	for latency, waits := range map[time.Duration]bool{time.Millisecond: true, 30 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			k := newCluster(t, 1)
			defer k.resign()
			k.c.chunk = 1000
			k.hold()
			k.startCreate("a", 1)
			time.Sleep(latency)
			k.commitOne()
			large, decided := k.startCreate("b", 2000), false
			go k.c.decide(t.Context(), ordinary, func(m *image.Image, _ *brokers.Env) [][]byte {
				decided = m.Counts().Partitions == 2001
				return nil
			})
			synctest.Wait()
			require.Equal(t, !waits, decided)
			close(k.q.wait)
			require.Zero(t, <-large)
			time.Sleep(latency)
			synctest.Wait()
			require.True(t, decided)
		})
	}
}

// Clients that send one request after the other wait for about one slow commit each time, not two.
func TestSlowCommits(t *testing.T) {
	decide := func(t *testing.T, k *cluster, _ int) {
		assert.NoError(t, k.c.decide(t.Context(), ordinary, func(*image.Image, *brokers.Env) [][]byte { return [][]byte{metadata.AppendNoOp(nil)} }))
	}
	configure := func(t *testing.T, k *cluster, request int) { // such changes have a queue of their own
		codes, _ := alter(k.c, false, fmt.Sprint("metrics m interval.ms = ", 1000+request))
		assert.Equal(t, []int16{0}, codes)
	}
	type client = func(t *testing.T, k *cluster, request int)
	for name, clients := range map[string][]client{
		"decisions": {decide, decide, decide, decide, decide},
		"changes":   {configure, configure, configure, configure, configure},
		"both":      {decide, decide, configure, configure, configure},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const requests, latency = 20, 30 * time.Millisecond
				k := newCluster(t)
				defer k.resign()
				k.hold()
				go func() {
					for range k.q.begun {
						time.Sleep(latency)
						k.q.wait <- struct{}{}
					}
				}()
				defer close(k.q.begun)
				began := time.Now()
				var all sync.WaitGroup
				for i, send := range clients {
					all.Go(func() {
						time.Sleep(time.Duration(i) * time.Microsecond) // the others miss the first one's commit
						for request := range requests {
							time.Sleep(time.Millisecond)
							send(t, k, i*requests+request)
						}
					})
				}
				all.Wait()
				require.Less(t, time.Since(began), requests*latency*13/10)
				time.Sleep(latency)
			})
		})
	}
}
