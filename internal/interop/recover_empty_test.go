//go:build interop

package interop

// This file checks that a recovery keeps the messages of a survivor when other brokers have lost their disks.

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	plans "github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestRecoverWithEmptyBrokers follows the printed steps after three combined nodes were killed, and two of them lost
// their disks. The survivor's messages must still be there when all replicas are in sync again.
func TestRecoverWithEmptyBrokers(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes three minutes or more
	for name, voters := range map[string]string{"dynamic": "1", "static": "1,2,3"} {
		t.Run(name, func(t *testing.T) {
			r := startCombined(t, name == "dynamic")
			r.produceOn("books", [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}})
			for _, m := range r.nodes {
				m.process.Kill()
			}
			for _, m := range r.nodes[1:] {
				require.NoError(t, os.RemoveAll(m.dir))
			}
			var plan struct{ Steps []string }
			out := kraftdRun(t, "recover", "-config", r.nodes[0].config(t), "-voters", voters, "-dry-run=false", "-json")
			require.NoError(t, json.Unmarshal([]byte(out), &plan))
			t.Log(strings.Join(plan.Steps, "\n"))

			var postponed []func()
			for _, m := range r.nodes {
				postponed = append(postponed, r.followUntilPostponed(m, substeps(plan.Steps[m.id])))
			}
			r.nodes[0].awaitKafka(t)
			for _, last := range plan.Steps[len(r.nodes)+1:] {
				r.followElection(substeps(last), 1, postponed)
			}
			eventually(t, "all replicas are in sync", func() bool { return r.described(`Isr: \d,\d,\d`) == 3 })
			r.consume("books", 3)
		})
	}
}

// TestRecoverMessages recovers three combined nodes after one or two disks were lost in a clean or an unclean stop.
// Each node led one partition and followed in the others. Every acknowledged message must be read, unless the plan has
// announced a loss for its partition.
func TestRecoverMessages(t *testing.T) {
	testlevel.Require(t, testlevel.Release) // it takes five minutes or more
	for _, lost := range []int{1, 2} {
		for _, how := range []string{"clean", "unclean"} {
			t.Run(fmt.Sprintf("%d-lost-%s", lost, how), func(t *testing.T) {
				t.Parallel()
				r := startCombined(t, true)
				r.produceOn("books", [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}})
				r.stopAll(how == "clean")
				survivors := r.nodes[:len(r.nodes)-lost]
				for _, m := range r.nodes[len(survivors):] {
					require.NoError(t, os.RemoveAll(m.dir))
				}
				rebuild := []string{"recover", "-config", r.nodes[0].config(t), "-voters", "1", "-dry-run=false", "-json"}
				for _, m := range survivors[1:] {
					rebuild = append(rebuild, "-from", m.dir)
				}
				var plan plans.Plan
				require.NoError(t, json.Unmarshal([]byte(kraftdRun(t, rebuild...)), &plan))
				t.Log(plan.Leaders)

				var postponed []func()
				for _, m := range r.nodes {
					postponed = append(postponed, r.followUntilPostponed(m, substeps(plan.Steps[m.id])))
				}
				for _, m := range survivors {
					m.awaitKafka(t)
				}
				r.followElection(substeps(plan.Steps[len(plan.Steps)-1]), len(survivors), postponed)
				eventually(t, "all replicas are in sync", func() bool { return r.described(`Isr: \d,\d,\d`) == 3 })
				r.requireMessages(&plan, map[string]int{"clean": messagesPerTopic + 1, "unclean": messagesPerTopic}[how])
			})
		}
	}
}

// stopAll kills all nodes, or stops them in order. In that case, each partition gets one more message once node 1 has
// stopped. The last node is always killed, since a controlled shutdown needs a quorum.
func (r *combined) stopAll(clean bool) {
	if clean {
		stop(r.T, r.nodes[0].process)
		client, ctx := r.connect(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer client.Close()
		for p := range int32(len(r.nodes)) {
			require.NoError(r, client.ProduceSync(ctx, &kgo.Record{Topic: "books", Partition: p, Value: []byte("late")}).FirstErr())
		}
		stop(r.T, r.nodes[1].process)
	}
	for _, m := range r.nodes {
		m.process.Kill()
	}
}

// requireMessages reads each partition of "books" to its end, and compares it with the plan's prediction.
func (r *combined) requireMessages(plan *plans.Plan, written int) {
	client, ctx := r.connect(kgo.ConsumeTopics("books"))
	defer client.Close()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, "books")
	require.NoError(r, errors.Join(err, ends.Error()))
	read := map[int32]int{}
	for p, end := range ends["books"] {
		for int64(read[p]) < end.Offset {
			require.NoError(r, ctx.Err())
			client.PollFetches(ctx).EachRecord(func(m *kgo.Record) { read[m.Partition]++ })
		}
	}
	for p := range int32(len(r.nodes)) {
		name := fmt.Sprint("books-", p)
		i := slices.IndexFunc(plan.Leaders, func(l plans.Leadership) bool { return slices.Contains(l.Partitions, name) })
		require.GreaterOrEqual(r, i, 0, name)
		predicted := plan.Leaders[i]
		r.Logf("%s: read %d of %d messages; the plan says %q on broker %d", name, read[p], written, predicted.Messages, predicted.Leader)
		if predicted.Messages == plans.SomeMessages {
			require.GreaterOrEqual(r, read[p], messagesPerTopic, "every replica had these")
		} else { // no machine has failed, so unflushed messages survive
			require.Equal(r, written, read[p], name)
		}
	}
}

// substeps returns the lettered steps of one item of a plan.
func substeps(item string) []string { return regexp.MustCompile(`\n[a-z]\. `).Split(item, -1)[1:] }

// followUntilPostponed follows the steps of a node. It returns the work that they leave for the plan's last step.
func (r *combined) followUntilPostponed(m *member, steps []string) (rest func()) {
	rest = func() {}
	for i, step := range steps {
		switch {
		case strings.Contains(step, "If it has lost any, leave it stopped"):
			return func() { r.followUntilPostponed(m, steps[i+1:]) }
		case strings.Contains(step, "If it has lost any, set process.roles=controller"):
			original := maps.Clone(m.settings)
			m.settings["process.roles"], m.settings["listeners"] = "controller", "CONTROLLER://"+m.addr
			rest = func() {
				m.process.Kill()
				m.settings = original
				m.startBusy(r.T)
				m.awaitKafka(r.T)
			}
		default:
			r.follow(m, step)
		}
	}
	return rest
}

// followElection follows the plan's last step, while the first nodes are the only running brokers.
func (r *combined) followElection(steps []string, running int, postponed []func()) {
	var args []string
	for _, step := range steps {
		switch {
		case strings.HasPrefix(step, "Run kafka-leader-election.sh "):
			args = strings.Fields(strings.Replace(step, "HOST:PORT", r.brokers[0], 1))[2:]
		case strings.HasPrefix(step, "Repeat that until"):
			eventually(r.T, "running brokers lead all partitions", func() bool {
				r.Log(tryTool(r.T, "org.apache.kafka.tools.LeaderElectionCommand", args...))
				return r.described(fmt.Sprintf(`Leader: [1-%d]`, running)) == 3
			})
		case strings.HasPrefix(step, "Start the waiting broker"):
			for _, start := range postponed {
				start()
			}
		default:
			r.follow(r.nodes[0], step)
		}
	}
}

// described counts the matches of a pattern in the output of kafka-topics.sh --describe.
func (r *combined) described(pattern string) int {
	out := tool(r.T, "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", r.brokers[0], "--describe")
	return len(regexp.MustCompile(pattern).FindAllString(out, -1))
}
