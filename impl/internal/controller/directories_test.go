package controller

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node"
)

// A move is decided only once the registered process has shown that it still runs.
func TestMoveWaitsForHeartbeat(t *testing.T) {
	from, to := [16]byte{1, 1}, [16]byte{1, 2}
	register := func(k *cluster, incarnation byte) {
		q := asBroker(1)
		q.IncarnationID[1], q.LogDirs = incarnation, [][16]byte{from, to}
		r := k.c.Handle(context.Background(), q).(*kmsg.BrokerRegistrationResponse)
		require.Zero(k, r.ErrorCode)
		k.epochs[1] = r.BrokerEpoch
	}
	resign := func(k *cluster) { k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9}) }
	for name, c := range map[string]struct {
		then  func(*cluster)
		code  int16
		after time.Duration
	}{
		"heartbeat": {func(k *cluster) { k.beat(1) }, 0, 0},
		"silence":   {func(*cluster) {}, kerr.RequestTimedOut.Code, maxHeartbeatWait - time.Second},
		"failover":  {resign, notController, 0},
		"next process": {func(k *cluster) {
			time.Sleep(10 * time.Second)
			register(k, 2)
		}, kerr.StaleBrokerEpoch.Code, 0},
		"shutdown": {func(k *cluster) {
			q := &kmsg.BrokerHeartbeatRequest{BrokerID: 1, BrokerEpoch: k.epochs[1], WantShutdown: true}
			k.c.Handle(context.Background(), q)
		}, kerr.RequestTimedOut.Code, maxHeartbeatWait - time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newCluster(t)
				register(k, 1)
				k.beat(1)
				require.Zero(t, k.create("t", 1, 1))
				assign := func(dir [16]byte) int16 {
					return k.c.Handle(t.Context(), &assignRequest{
						BrokerID: 1, BrokerEpoch: k.epochs[1],
						Directories: []kmsg.AssignReplicasToDirsRequestDirectory{{
							ID: dir, Topics: []kmsg.AssignReplicasToDirsRequestDirectoryTopic{{
								TopicID:    k.partitions()[0].TopicID,
								Partitions: make([]kmsg.AssignReplicasToDirsRequestDirectoryTopicPartition, 1),
							}},
						}},
					}).(*assignResponse).ErrorCode
				}
				require.Zero(t, assign(from), "a first assignment does not wait")
				k.beat(1)

				code := make(chan int16, 1)
				go func() { code <- assign(to) }()
				time.Sleep(time.Second)
				require.Empty(t, code)
				c.then(k)
				began := time.Now()
				require.Equal(t, c.code, <-code)
				require.Equal(t, c.after, time.Since(began))
				require.Equal(t, c.code == 0, k.partitions()[0].Directories[0] == to)
				resign(k)
				time.Sleep(time.Second) // let the controller's goroutines notice the change
			})
		})
	}
}
