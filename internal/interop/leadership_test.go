//go:build interop

package interop

// This file validates the metadata log of a real Kafka controller against the leadership specification.

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/internal/shared/launch"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestLeadership lets a Kafka controller elect partition leaders while brokers fail, return and are reassigned at
// random. It validates the metadata log against the leadership specification.
func TestLeadership(t *testing.T) {
	const brokers, partitions, moved = 3, 40, 20
	const lasts = time.Minute
	testlevel.Require(t, testlevel.Release) // it takes three minutes; traces/metadatalog validates its recorded logs
	members := cluster(t, 1+brokers)
	controller := members[0]
	controller.voters = fmt.Sprintf("%d@%s", controller.id, controller.addr)
	controller.settings = map[string]string{
		"broker.session.timeout.ms": "3000", "broker.heartbeat.interval.ms": "500", "leader.imbalance.check.interval.seconds": "5",
		"metadata.log.max.record.bytes.between.snapshots": "20000", "unclean.leader.election.interval.ms": "5000",
	}
	controller.formatKafka(t, "interop-leadership")
	controller.startBusy(t)
	controller.awaitKafka(t)
	var seeds []string
	for _, m := range members[1:] {
		m.voters = controller.voters
		m.settings = map[string]string{
			"process.roles": "broker", "listeners": "PLAINTEXT://" + m.addr, "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
			"broker.heartbeat.interval.ms": "500", "replica.lag.time.max.ms": "2000", "num.network.threads": "1", "num.io.threads": "2",
			"log.cleaner.dedupe.buffer.size": "4194304", "controlled.shutdown.enable": "true",
		}
		m.formatKafka(t, "interop-leadership")
		m.startBusy(t)
		seeds = append(seeds, m.addr)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.RequestRetries(2), kgo.RetryTimeout(3*time.Second))
	require.NoError(t, err)
	defer client.Close()
	admin := kadm.NewClient(client)
	ctx, cancel := context.WithTimeout(context.Background(), lasts+2*waitTimeout)
	defer cancel()
	two, yes := "2", "true"
	eventually(t, "topics", func() bool {
		answer, err := admin.CreateTopics(ctx, partitions, 3, map[string]*string{"min.insync.replicas": &two}, "orders", "payments")
		return err == nil && (answer["orders"].Err == nil || strings.Contains(answer["orders"].Err.Error(), "EXISTS"))
	})
	_, err = admin.CreateTopic(ctx, partitions, 2, map[string]*string{"unclean.leader.election.enable": &yes}, "clicks")
	require.NoError(t, err)

	revertReassignment(t, ctx, admin)
	seed := uint64(time.Now().UnixNano())
	dice := rand.New(rand.NewPCG(seed, 0))
	t.Logf("seed %d", seed)
	deaths, stops, moves := 0, 0, 0
	for begin := time.Now(); time.Since(begin) < lasts; time.Sleep(time.Duration(dice.IntN(1500)) * time.Millisecond) {
		if time.Since(begin) > lasts/2 && controller.starts < 2 {
			controller.process.Kill()
			controller.startBusy(t)
		}
		m := members[1+dice.IntN(brokers)]
		switch n := dice.IntN(10); {
		case !m.process.Running():
			m.startBusy(t)
		case n < 3:
			m.process.Kill()
			deaths++
		case n == 3:
			m.process.Process.Signal(os.Interrupt) // a clean stop
			stops++
		default:
			var req kadm.AlterPartitionAssignmentsReq
			for range moved {
				to := dice.Perm(brokers)[:1+dice.IntN(brokers)]
				var ids []int32
				for _, i := range to {
					ids = append(ids, int32(members[1+i].id))
				}
				req.Assign([]string{"orders", "payments", "clicks"}[dice.IntN(3)], int32(dice.IntN(partitions)), ids)
			}
			short, cancel := context.WithTimeout(ctx, 3*time.Second)
			if _, err := admin.AlterPartitionAssignments(short, req); err == nil {
				moves += moved
			}
			cancel()
		}
	}
	for _, m := range members[1:] {
		if !m.process.Running() {
			m.startBusy(t)
		}
	}
	for end := time.Now().Add(waitTimeout / 3); time.Now().Before(end); time.Sleep(time.Second) { // Kafka may never elect a leader for some partitions (docs/findings.md)
		topics, err := admin.ListTopics(ctx)
		allLed := err == nil && len(topics) == 4
		topics.EachPartition(func(p kadm.PartitionDetail) { allLed = allLed && p.Leader >= 0 })
		if allLed {
			break
		}
	}
	for _, m := range members {
		m.process.Kill()
	}
	t.Logf("%d brokers were killed, %d stopped, %d partitions were given other brokers", deaths, stops, moves)
	if dir := os.Getenv(keepVar); dir != "" {
		require.NoError(t, os.CopyFS(filepath.Join(dir, "leadership"), os.DirFS(filepath.Join(controller.dir, metadataLogDir))))
	}
	program, err := quorate()
	require.NoError(t, err)
	out, err := exec.Command(program, "metadata", "check", controller.dir).CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err)
}

// revertReassignment reassigns a partition and immediately reassigns it back. With Kafka 4.4 that may never
// complete (docs/findings.md); the log shows whether it did.
func revertReassignment(t *testing.T, ctx context.Context, admin *kadm.Client) {
	_, err := admin.CreateTopic(ctx, 1, 2, nil, "back")
	require.NoError(t, err)
	var was []int32
	eventually(t, "brokers know the topic", func() bool {
		topics, err := admin.ListTopics(ctx, "back")
		was = topics["back"].Partitions[0].Replicas
		return err == nil && len(was) == 2
	})
	other := 2 + 3 + 4 - was[0] - was[1]
	for _, to := range [][]int32{{was[0], other}, was} {
		var req kadm.AlterPartitionAssignmentsReq
		req.Assign("back", 0, to)
		answer, err := admin.AlterPartitionAssignments(ctx, req)
		require.NoError(t, err)
		t.Logf("back-0, on %v, is to move to %v: %v", was, to, answer["back"][0].Err)
	}
}

// startBusy starts Kafka without checking its log for errors, which are expected when peers die or the machine is
// busy.
func (m *member) startBusy(t *testing.T) {
	m.starts++
	m.java = true
	m.process = launch.StartTest(t, m.release.command(context.Background(), t, m.kafkaLog(), kafkaServer, m.config(t)))
}
