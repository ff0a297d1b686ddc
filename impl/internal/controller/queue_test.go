package controller

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/impl/node"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// occupy runs a decision that takes the given time, in the background.
func (k *cluster) occupy(d time.Duration) {
	go k.c.decide(context.Background(), ordinary, func(*image.Image, *brokers.Env) [][]byte {
		time.Sleep(d)
		return nil
	})
	synctest.Wait()
}

func (k *cluster) resign() { k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9}) }

func (k *cluster) send(q kmsg.BrokerHeartbeatRequest) *kmsg.BrokerHeartbeatResponse {
	q.BrokerEpoch += k.epochs[q.BrokerID]
	return k.c.Handle(context.Background(), &q).(*kmsg.BrokerHeartbeatResponse)
}

// Heartbeats that change nothing are answered during a slow decision, and while the state machine holds its lock.
// Only the silent broker is fenced afterwards (KAFKA-17793).
func TestSlowDecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2, 3, 4, 5)
		defer k.resign()
		require.Zero(t, k.create("t", 1, 3, 1))
		require.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 2, WantFence: true}).IsFenced)
		require.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 3, WantShutdown: true}).ShouldShutdown)
		k.occupy(time.Minute)
		began := time.Now()
		require.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1}).IsFenced)
		require.Zero(t, time.Since(began), "the heartbeat has waited") // under the lock below, it would hang instead
		for range 59 {
			time.Sleep(time.Second)
			k.c.mu.Lock()
			assert.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1}).IsFenced)
			assert.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 2}).IsCaughtUp)
			assert.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 2, CurrentMetadataOffset: 1 << 40, WantFence: true}).IsFenced)
			assert.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 3, WantShutdown: true}).ShouldShutdown)
			assert.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 4}).IsFenced)
			assert.NotZero(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 5, BrokerEpoch: -1}).ErrorCode)
			k.c.mu.Unlock()
		}
		require.Equal(t, 59*time.Second, time.Since(began))
		time.Sleep(2 * time.Second)
		require.Equal(t, map[int32]BrokerState{1: Active, 2: Fenced, 3: Stopping, 4: Active, 5: Fenced}, k.c.Figures().States)
	})
}

// A broker whose heartbeat waits for longer than a session keeps that session, and gets a full one with the response.
func TestWaitingHeartbeatKeepsSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t, 1, 2)
		defer k.resign()
		require.True(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 2, WantFence: true}).IsFenced)
		k.occupy(time.Minute)
		var wg sync.WaitGroup
		wg.Go(func() {
			assert.False(t, k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, CordonedLogDirs: [][16]byte{{1, 1}}}).IsFenced)
		})
		wg.Go(func() { assert.False(t, k.beat(2).IsFenced) })
		wg.Wait()
		time.Sleep(8 * time.Second)
		require.Equal(t, 2, k.c.Figures().ActiveBrokers)
		time.Sleep(2 * time.Second)
		require.Zero(t, k.c.Figures().ActiveBrokers)
	})
}

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q queue
		require.NoError(t, q.enter(t.Context(), ordinary))
		var order []string
		wait := func(ctx context.Context, p priority, name string) {
			go func() {
				if q.enter(ctx, p) == nil {
					order = append(order, name)
					q.leave()
				}
			}()
		}
		abandoned, abandon := context.WithCancel(t.Context())
		wait(t.Context(), ordinary, "first client")
		synctest.Wait()
		for range maxWaiting - 1 {
			wait(abandoned, ordinary, "abandoned")
		}
		synctest.Wait()
		require.ErrorIs(t, q.enter(t.Context(), ordinary), node.ErrBusy)
		wait(t.Context(), lifecycle, "broker")
		abandon()
		synctest.Wait()
		wait(t.Context(), ordinary, "second client")
		synctest.Wait()
		q.leave()
		synctest.Wait()
		require.Equal(t, []string{"broker", "first client", "second client"}, order)
		require.False(t, q.held)
	})
}
