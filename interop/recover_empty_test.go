//go:build interop

package interop

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRecoverWithEmptyBrokers follows the printed steps after three combined nodes were killed, and two of them lost
// their disks. The survivor's messages must still be there when all replicas are in sync again.
func TestRecoverWithEmptyBrokers(t *testing.T) {
	if os.Getenv("CI") != "" {
		t.Skip("it takes three minutes or more")
	}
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
				r.followElection(substeps(last), postponed)
			}
			eventually(t, "all replicas are in sync", func() bool { return r.described(`Isr: \d,\d,\d`) == 3 })
			r.consume("books", 3)
		})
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

// followElection follows the plan's last step, while node 1 is the only running broker.
func (r *combined) followElection(steps []string, postponed []func()) {
	var args []string
	for _, step := range steps {
		switch {
		case strings.HasPrefix(step, "Run kafka-leader-election.sh "):
			args = strings.Fields(strings.Replace(step, "HOST:PORT", r.brokers[0], 1))[2:]
		case strings.HasPrefix(step, "Repeat that until"):
			eventually(r.T, "node 1 leads all partitions", func() bool {
				r.Log(tryTool(r.T, "org.apache.kafka.tools.LeaderElectionCommand", args...))
				return r.described(`Leader: 1`) == 3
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
