//go:build interop

package interop

// This file recovers clusters with real brokers by the manual's steps, and checks their messages.

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestRecover takes one cluster with real brokers and messages through every kind of recovery, once
// with kraftd as its controllers and once with Kafka's.
func TestRecover(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes five minutes; TestRecoverForKafka covers the files that Kafka must read
	for _, kind := range []string{"kraftd", "kafka"} {
		t.Run(kind, func(t *testing.T) {
			all := cluster(t, 5)
			r := &recovery{T: t, kind: kind, controllers: all[:3], brokers: all[3:], messages: map[string]bool{}}
			defer func() {
				if keep := os.Getenv("QUORATE_INTEROP_KEEP"); keep != "" && t.Failed() {
					t.Log(keep, os.CopyFS(filepath.Join(keep, kind), os.DirFS(all[0].logs)))
				}
			}()
			r.begin()
			r.changeAddresses()
			r.loseTwoDisks()
			r.loseAllControllers()
		})
	}
}

// TestRecoverForKafka starts Kafka's controller on a log that was rebuilt with a new address, and on
// one that was replaced by a snapshot.
func TestRecoverForKafka(t *testing.T) {
	all := cluster(t, 2)
	r := &recovery{T: t, kind: "kraftd", controllers: all}
	r.formatControllers()
	r.startControllers()
	eventually(t, "both are registered", func() bool { return strings.Count(r.dump(all[0]), "REGISTER_CONTROLLER_RECORD") >= 2 })
	r.kill()
	m := all[0]
	r.kind, r.controllers, m.addr = "kafka", all[:1], loopback.Addr(t)
	for _, flags := range [][]string{{"-voters", "1"}, {"-drop-controller", "2"}} {
		r.configure()
		plan := r.recover(m, flags...)
		r.startControllers()
		m.awaitKafka(t)
		m.awaitRegistered(t)
		_, s := awaitLeader(t, r.controllers)
		require.Greater(t, s.epoch, 1000)
		require.Len(t, s.ends, 1)
		r.kill()
		validateMetadataLog(t, m)
		require.Equal(t, strings.Contains(plan, "snapshot"), !strings.Contains(r.dump(m), `"controllerId":2`))
	}
}

const recoveredCluster = "4L6g3nShT-eMCtK--X86sw"

// recovery is a test cluster with a dynamic quorum.
type recovery struct {
	*testing.T
	kind                 string
	controllers, brokers []*member
	messages             map[string]bool // the topics that must be readable
}

const messagesPerTopic = 200

func (r *recovery) configure() {
	var addrs []string
	for _, m := range r.controllers {
		addrs = append(addrs, m.addr)
	}
	for _, m := range append(r.controllers[:len(r.controllers):len(r.controllers)], r.brokers...) {
		m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", strings.Join(addrs, ",")
	}
}

func (r *recovery) formatControllers() {
	r.configure()
	var voters []string
	for _, m := range r.controllers {
		voters = append(voters, fmt.Sprintf("%d@%s:%s", m.id, m.addr, strings.TrimSpace(kraftdRun(r.T, "random-uuid"))))
	}
	for _, m := range r.controllers {
		// At version 4.1, there is no record that unregisters a controller.
		kraftdRun(r.T, "format", "-config", m.config(r.T), "-cluster-id", recoveredCluster, "-release-version", "4.1", "-initial-controllers", strings.Join(voters, ","))
	}
}

func (r *recovery) startControllers() {
	for _, m := range r.controllers {
		if r.kind == "kafka" {
			m.startBusy(r.T)
		} else {
			m.startKraftd(r.T)
		}
	}
}

func (r *recovery) begin() {
	r.formatControllers()
	r.startControllers()
	startBrokers(r.T, recoveredCluster, r.brokers, r.controllers)
	r.produce("first")
}

func (r *recovery) kill() {
	for _, m := range append(r.controllers[:len(r.controllers):len(r.controllers)], r.brokers...) {
		m.process.Kill()
	}
}

func (r *recovery) dump(m *member) string {
	segments, _ := filepath.Glob(filepath.Join(m.dir, metadataLogDir, "*.log"))
	snapshots, _ := filepath.Glob(filepath.Join(m.dir, metadataLogDir, "*.checkpoint"))
	return kraftdRun(r.T, append(append([]string{"dump", "-print-data-log"}, segments...), snapshots...)...)
}

func (r *recovery) recover(m *member, flags ...string) string {
	plan := kraftdRun(r.T, append([]string{"recover", "-config", m.config(r.T), "-dry-run=false"}, flags...)...)
	r.Logf("kraftd recover on node %d:\n%s", m.id, plan)
	return plan
}

// resume starts the cluster according to a recovery plan, reads every topic, and writes a new topic.
func (r *recovery) resume(plan, topic string) {
	for _, m := range r.brokers {
		_, step, found := strings.Cut(plan, fmt.Sprintf("Broker %d: ", m.id))
		require.True(r, found)
		if !strings.HasPrefix(step, "the result contains its copy") {
			m.damaged = true
			require.NoError(r, os.RemoveAll(filepath.Join(m.dir, metadataLogDir)))
			require.NoError(r, os.CopyFS(filepath.Join(m.dir, metadataLogDir), os.DirFS(filepath.Join(r.controllers[0].dir, metadataLogDir))))
		}
	}
	r.startControllers()
	for _, m := range r.brokers {
		m.startBusy(r.T)
	}
	r.produce(topic)
	r.consume()
}

func (r *recovery) connect(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(r.brokers[0].addr, r.brokers[1].addr), kgo.MetadataMinAge(100*time.Millisecond))...)
	require.NoError(r, err)
	return client
}

func (r *recovery) produce(topic string) {
	client := r.connect(kgo.DefaultProduceTopic(topic), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	ctx, cancel := context.WithTimeout(r.Context(), 3*waitTimeout)
	defer cancel()
	for ready := false; !ready; time.Sleep(200 * time.Millisecond) {
		require.NoError(r, ctx.Err(), "topic %s does not have two in-sync replicas", topic)
		admin := kadm.NewClient(client)
		admin.CreateTopic(ctx, 1, 2, nil, topic) // The topic may already exist after a timeout.
		topics, _ := admin.ListTopics(ctx, topic)
		ready = len(topics[topic].Partitions[0].ISR) == 2
	}
	for i := range messagesPerTopic {
		require.NoError(r, client.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(topic, i))).FirstErr())
	}
	r.messages[topic] = true
}

func (r *recovery) consume() {
	for topic := range r.messages {
		client := r.connect(kgo.ConsumeTopics(topic))
		ctx, cancel := context.WithTimeout(r.Context(), waitTimeout)
		for n := 0; n < messagesPerTopic; {
			require.NoError(r, ctx.Err(), "only %d messages of %s were read", n, topic)
			for _, message := range client.PollFetches(ctx).Records() {
				require.Equal(r, fmt.Sprint(topic, n), string(message.Value))
				n++
			}
		}
		cancel()
		client.Close()
	}
	r.Logf("%s: read all %d messages of %d topics", r.kind, len(r.messages)*messagesPerTopic, len(r.messages))
}

func (r *recovery) changeAddresses() {
	r.kill()
	var voters []string
	for _, m := range r.controllers {
		m.addr = loopback.Addr(r.T)
		voters = append(voters, fmt.Sprintf("%d@%s", m.id, m.addr))
	}
	r.configure()
	first := r.controllers[0]
	plan := r.recover(first, "-voters", strings.Join(voters, ","), "-from", r.controllers[1].dir, "-from", r.controllers[2].dir, "-from", r.brokers[0].dir)
	require.Contains(r, plan, "a majority of the old voters (1, 2, 3 of 1, 2, 3)")
	for _, m := range r.controllers[1:] {
		r.recover(m, "-from", first.dir)
	}
	r.resume(plan, "moved")
}

func (r *recovery) loseTwoDisks() {
	r.kill()
	r.controllers = r.controllers[2:]
	r.configure()
	plan := r.recover(r.controllers[0], "-voters", "3", "-drop-controller", "1,2", "-from", r.brokers[0].dir, "-from", r.brokers[1].dir)
	require.Contains(r, plan, "replace the log with a snapshot")
	r.resume(plan, "alone")
}

// loseAllControllers restores first from the brokers' copies, and then from an older backup.
func (r *recovery) loseAllControllers() {
	m, backup := r.controllers[0], filepath.Join(r.TempDir(), "backup")
	restore := func(flags ...string) string {
		r.kill()
		require.NoError(r, os.RemoveAll(m.dir))
		kraftdRun(r.T, "format", "-config", m.config(r.T), "-cluster-id", recoveredCluster, "-no-initial-controllers")
		return r.recover(m, append(flags, "-voters", "3", "-from", r.brokers[0].dir, "-from", r.brokers[1].dir)...)
	}
	r.resume(restore(), "restored")

	r.Log(kraftdRun(r.T, "backup", "-config", m.config(r.T), "-out", backup))
	r.produce("late")
	plan := restore("-from", backup, "-use", backup, "-accept-loss")
	require.Regexp(r, `(?s)This plan loses:.*topic late\n.*Broker 4: its copy is ahead`, plan)
	delete(r.messages, "late")
	r.resume(plan, "last")
	r.kill()
	validateMetadataLog(r.T, m)
}
