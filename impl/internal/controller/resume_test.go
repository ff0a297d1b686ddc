package controller

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/brokers"
	"github.com/quorate/quorate/impl/metadata"
)

// newPartitioned returns brokers 1 and 2, with partitions that 1 leads, follows and has alone.
func newPartitioned(t *testing.T, elr int16) *cluster {
	k := newCluster(t, 1, 2)
	_, err := k.q.ProposeIn(t.Context(), k.q.epoch, [][]byte{level(metadata.ELRFeature, elr)})
	require.NoError(t, err)
	require.Zero(t, k.create("leads", 2, 1, 2))
	require.Zero(t, k.create("follows", 2, 2, 1))
	require.Zero(t, k.create("alone", 2, 1))
	return k
}

// successor returns a new leader that has only the first n records.
func (k *cluster) successor(n int) *cluster {
	next := &cluster{TB: k.TB, c: New(Config{ClusterID: "A"}), epochs: k.epochs}
	next.q = lead(k.TB, next.c, slices.Clone(k.q.records[:n])...)
	return next
}

func (k *cluster) leadership() (all []string) {
	for _, p := range k.partitions() {
		all = append(all, fmt.Sprint(p.Leader, p.Isr, p.EligibleLeaderReplicas, p.Replicas, p.AddingReplicas))
	}
	return all
}

// Wherever a decision is cut, the next leader reaches the same leaders and ISRs, without the timers for elections.
func TestEveryCut(t *testing.T) {
	fence := func(k *cluster) { k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, WantFence: true}) }
	for name, x := range map[string]struct {
		before, decision func(*cluster)
		repeated         bool // its sender or a timer repeats the decision
	}{
		"unfencing": {before: fence, decision: func(k *cluster) { k.beat(1) }},
		"shutdown":  {decision: func(k *cluster) { k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, WantShutdown: true}) }},
		"fencing":   {repeated: true, decision: fence},
		"session expiry": {repeated: true, decision: func(k *cluster) {
			for range 10 {
				time.Sleep(time.Second)
				k.beat(2)
			}
		}},
		"unregistration": {repeated: true, decision: func(k *cluster) {
			k.c.Handle(k.Context(), &kmsg.UnregisterBrokerRequest{BrokerID: 1})
		}},
		"failed directory": {repeated: true, decision: func(k *cluster) {
			k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, OfflineLogDirs: asBroker(1).LogDirs})
		}},
	} {
		for elr := range int16(2) {
			synctest.Test(t, func(t *testing.T) {
				k := newPartitioned(t, elr)
				if x.before != nil {
					x.before(k)
				}
				first := len(k.q.records)
				x.decision(k)
				k.resign()
				synctest.Wait()
				require.Greater(t, len(k.q.records), first+2, name)
				for cut := first + 1; cut <= len(k.q.records); cut++ {
					next := k.successor(cut)
					time.Sleep(time.Second)
					if x.repeated {
						x.decision(next)
					}
					next.resign()
					require.Equal(t, k.leadership(), next.leadership(), "%s, ELR %d, after %d records", name, elr, cut-first)
				}
			})
		}
	}
}

// The first request of a term already sees the finished decision.
func TestResumeComesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newPartitioned(t, 1)
		defer k.resign()
		first := len(k.q.records)
		k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, WantShutdown: true})
		next := k.successor(first + 1)
		defer next.resign()
		require.Zero(t, next.create("later", 1, 2))
		require.Equal(t, k.q.records, next.q.records[:len(k.q.records)])
	})
}

func TestUncleanInterval(t *testing.T) {
	for _, interval := range []time.Duration{2 * time.Second, 6 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			k := newCluster(t, 1, 2)
			require.Zero(t, k.create("t", 1, 1, 2))
			k.resign()
			k.c = New(Config{ClusterID: "A", Balance: 4 * time.Second, UncleanInterval: interval})
			k.q = lead(t, k.c, k.q.records...)
			defer k.resign()
			k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 2, WantFence: true})
			k.send(kmsg.BrokerHeartbeatRequest{BrokerID: 1, WantFence: true})
			k.beat(2)
			alter(k.c, false, "topic t unclean.leader.election.enable = true")
			time.Sleep(interval - time.Second)
			require.EqualValues(t, -1, k.partitions()[0].Leader)
			time.Sleep(2 * time.Second)
			require.EqualValues(t, 2, k.partitions()[0].Leader)
		})
	}
}

// A read would make a leader whose idle connections have been reset write a record, again and again.
func TestPeriodicTasksWithoutWorkAskNoVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCluster(t)
		k.resign()
		settings := &brokers.Settings{}
		settings.Tokens.Secret, settings.Tokens.Check = "secret", time.Second
		k.c = New(Config{ClusterID: "A", Balance: time.Second, Settings: settings})
		k.q = lead(t, k.c, k.q.records...)
		defer k.resign()
		after := func(wait time.Duration) (decisions int64, reads, records int) {
			time.Sleep(wait)
			synctest.Wait()
			k.q.mu.Lock()
			defer k.q.mu.Unlock()
			return int64(k.c.decisions.Load()), k.q.reads, len(k.q.records)
		}
		decisions, reads, records := after(time.Second / 2) // a new term first looks for interrupted decisions
		laterDecisions, laterReads, laterRecords := after(5 * time.Second)
		require.EqualValues(t, 3*5, laterDecisions-decisions, "two kinds of elections, and the expiry of tokens")
		require.Equal(t, reads, laterReads)
		require.Equal(t, records, laterRecords)
	})
}

// A topic that needs two batches is refused, and other requests do not notice.
func TestOversizedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ids []int32
		for id := range int32(40) {
			ids = append(ids, id+1)
		}
		k := newCluster(t, ids...)
		defer k.resign()
		k.hold()
		k.c.chunk = 1000 // the test quorum accepts no more
		large := k.start(func() int16 { return k.create("large", 9000, ids...) })
		small := k.startCreate("small", 1)
		close(k.q.wait)
		require.Equal(t, []int16{messageTooLarge, 0}, []int16{<-large, <-small})
		require.Len(t, k.partitions(), 1)
	})
}
