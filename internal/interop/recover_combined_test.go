//go:build interop

package interop

// This file recovers clusters whose nodes are both broker and controller, by the steps that kraftd recover prints.

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node/loopback"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestRecoverCombined recovers three of Kafka's combined nodes by following the printed steps, and fails at a step
// that it does not know. Node 1 stops first, and so never learns of the topic "late".
func TestRecoverCombined(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes three minutes or more
	for name, c := range map[string]struct {
		dynamic, logsLost bool
		voters            int
	}{
		"static":     {logsLost: true, voters: 1},
		"dynamic":    {dynamic: true, voters: 1},
		"all-voters": {logsLost: true, voters: 3},
	} {
		t.Run(name, func(t *testing.T) {
			r := startCombined(t, c.dynamic)
			first, others := r.nodes[0], r.nodes[1:]
			r.produce("orders", 1, 2, 3)
			first.process.Kill()
			r.produce("late", 2, 3)
			if !c.dynamic {
				first.voters = votersOf(r.nodes[:c.voters])
			}
			rebuild := []string{"recover", "-config", first.config(t), "-voters", "1,2,3"[:2*c.voters-1], "-dry-run=false"}
			out, err := exec.Command(kraftd, rebuild...).CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), "the quorum is still running")

			for _, m := range others {
				m.process.Kill()
				if rebuild = append(rebuild, "-from", m.dir); c.logsLost {
					require.NoError(t, os.RemoveAll(filepath.Join(m.dir, metadataLogDir)))
				}
			}
			topics := map[string]int{"orders": 3, "late": 2}
			if c.logsLost {
				out, err = exec.Command(kraftd, rebuild...).CombinedOutput()
				require.Error(t, err)
				require.Regexp(t, `(?s)This plan loses:.*partition late-0 with.*partition late-1 with.*add -accept-loss`, string(out))
				require.NotContains(t, string(out), "partition orders")
				rebuild = append(rebuild, "-accept-loss")
				delete(topics, "late")
			}
			var plan struct{ Steps []string }
			require.NoError(t, json.Unmarshal([]byte(kraftdRun(t, append(rebuild, "-json")...)), &plan))
			require.Len(t, plan.Steps, 4)
			for i, m := range r.nodes {
				t.Log(plan.Steps[i+1])
				steps := strings.Split(plan.Steps[i+1], "\n")
				require.Contains(t, steps[0], fmt.Sprintf("Node %d (broker and controller)", m.id))
				for _, step := range steps[1:] {
					r.follow(m, step[len("a. "):])
				}
			}
			r.produce("after", 1, 2, 3)
			topics["after"] = 3
			for topic, partitions := range topics {
				r.consume(topic, partitions)
			}
		})
	}
}

// combined is a cluster of nodes that are both broker and controller.
type combined struct {
	*testing.T
	nodes   []*member
	brokers []string // addresses
	copy    string   // COPY in the steps
}

func startCombined(t *testing.T, dynamic bool) *combined {
	return startCombinedOf(t, kafka, dynamic, nil)
}

// startCombinedOf is like startCombined, with another release and further settings.
func startCombinedOf(t *testing.T, release *distribution, dynamic bool, settings map[string]string) *combined {
	r := &combined{T: t, nodes: cluster(t, 3), copy: t.TempDir()}
	var addrs, initial []string
	for _, m := range r.nodes {
		addrs = append(addrs, m.addr)
		initial = append(initial, fmt.Sprintf("%d@%s:%s", m.id, m.addr, strings.TrimSpace(kraftdRun(t, "random-uuid"))))
	}
	for _, m := range r.nodes {
		broker := loopback.Addr(t)
		r.brokers = append(r.brokers, broker)
		m.settings = map[string]string{
			"process.roles": "broker,controller", "listeners": "PLAINTEXT://" + broker + ",CONTROLLER://" + m.addr,
			"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "log.cleaner.dedupe.buffer.size": "4194304",
			"initial.broker.registration.timeout.ms": "600000", "min.insync.replicas": "2",
		}
		maps.Copy(m.settings, settings)
		m.release = release
		format := []string{"format", "-t", recoveredCluster}
		if dynamic {
			m.voters, m.settings["controller.quorum.bootstrap.servers"] = "", strings.Join(addrs, ",")
			format = append(format, "--initial-controllers", strings.Join(initial, ","))
		}
		release.tool(t, storageTool, append(format, "-c", m.config(t))...)
	}
	for _, m := range r.nodes {
		m.startBusy(t)
	}
	for _, m := range r.nodes {
		m.awaitKafka(t)
		m.awaitRegistered(t)
	}
	return r
}

// follow carries out one printed step on a node.
func (r *combined) follow(m *member, step string) {
	var found []string
	is := func(pattern string) bool {
		found = regexp.MustCompile("^" + pattern).FindStringSubmatch(step)
		return found != nil
	}
	log := filepath.Join(m.dir, metadataLogDir)
	switch {
	case is(`Copy __cluster_metadata-0 and meta.properties from (\S+) into`):
		require.NoError(r, os.CopyFS(filepath.Join(r.copy, metadataLogDir), os.DirFS(filepath.Join(found[1], metadataLogDir))))
		require.NoError(r, exec.Command("cp", filepath.Join(found[1], "meta.properties"), r.copy).Run())
	case is(`Copy (late-\d) from (\S+) to a place outside`):
		require.NoError(r, os.CopyFS(r.TempDir(), os.DirFS(filepath.Join(found[2], found[1]))))
	case is(`Set process.roles=broker, and remove the controller listener from listeners`):
		m.settings["process.roles"], m.settings["listeners"] = "broker", "PLAINTEXT://"+r.brokers[m.id-1]
	case is(`Set (controller.quorum.\S+)=(\S+), `):
		m.settings[found[1]] = found[2]
	case is(`If one of its directories is new and empty, run kraftd (.*)`):
		if _, err := os.Stat(m.dir); os.IsNotExist(err) {
			kraftdRun(r.T, strings.Fields(strings.Replace(found[1], "FILE", m.config(r.T), 1))...)
		}
	case is(`Back up `): // the tests must pass without the backup
	case is(`Replace its metadata log: move its __cluster_metadata-0, if it has one,`):
		if err := os.Rename(log, filepath.Join(r.TempDir(), "old")); !os.IsNotExist(err) {
			require.NoError(r, err)
		}
		require.NoError(r, os.CopyFS(log, os.DirFS(filepath.Join(r.copy, metadataLogDir))))
	case is(`Run kraftd recover -config FILE -from COPY`):
		r.Log(kraftdRun(r.T, "recover", "-config", m.config(r.T), "-from", r.copy, "-dry-run=false", "-accept-loss"))
	case is(`Start it\.$`):
		m.startBusy(r.T)
	case is(`It keeps its process.roles.* run kraftd quorum add-controller`):
		m.awaitKafka(r.T)
		r.Log(kraftdRun(r.T, "quorum", "add-controller", "-bootstrap-controller", r.nodes[0].addr, "-command-config", m.config(r.T), "-timeout", "1m"))
	default:
		r.Fatalf("unknown step for node %d: %s", m.id, step)
	}
}

func (r *combined) connect(opts ...kgo.Opt) (*kgo.Client, context.Context) {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(r.brokers...), kgo.MetadataMinAge(100*time.Millisecond))...)
	require.NoError(r, err)
	ctx, cancel := context.WithTimeout(r.Context(), 2*waitTimeout)
	r.Cleanup(cancel)
	return client, ctx
}

// produce creates a topic with the only replica of one partition on each given broker, and fills it.
func (r *combined) produce(topic string, brokers ...int32) {
	var assignment [][]int32
	for _, id := range brokers {
		assignment = append(assignment, []int32{id})
	}
	r.produceOn(topic, assignment)
}

// produceOn creates a topic with the given replicas for each partition, and fills it.
func (r *combined) produceOn(topic string, assignment [][]int32) {
	client, ctx := r.connect(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}}
	for i, replicas := range assignment {
		request.Topics[0].ReplicaAssignment = append(request.Topics[0].ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: replicas})
	}
	for created := false; !created; time.Sleep(200 * time.Millisecond) {
		require.NoError(r, ctx.Err(), "topic %s was not created", topic)
		response, err := request.RequestWith(ctx, client)
		created = err == nil && (response.Topics[0].ErrorCode == 0 || response.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code)
	}
	var messages []*kgo.Record
	for i := range messagesPerTopic * len(assignment) {
		messages = append(messages, &kgo.Record{Topic: topic, Partition: int32(i % len(assignment)), Value: []byte(strconv.Itoa(i))})
	}
	require.NoError(r, client.ProduceSync(ctx, messages...).FirstErr())
}

func (r *combined) consume(topic string, partitions int) {
	client, ctx := r.connect(kgo.ConsumeTopics(topic))
	defer client.Close()
	read := map[string]bool{}
	for len(read) < messagesPerTopic*partitions {
		require.NoError(r, ctx.Err(), "only %d messages of %s were read", len(read), topic)
		for _, message := range client.PollFetches(ctx).Records() {
			read[string(message.Value)] = true
		}
	}
	r.Logf("read all %d messages of %s", len(read), topic)
}
