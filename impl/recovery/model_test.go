package recovery

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/internal/shared/testlevel"
	spec "github.com/quorate/quorate/spec/designs/recovery"
)

// survivors returns each distinct list of up to most copies that can survive in a model of spec/designs/recovery.
func survivors(m *spec.Model, most int) (all [][]spec.Node) {
	model := spec.New(m, new(spec.Rules))
	var queue []spec.State
	seen, listed := map[spec.State]bool{}, map[[4]spec.Node]bool{}
	add := checker.Collect(func(step checker.Successor[spec.State]) {
		if s := step.State; !seen[*s] && s.Result.End == 0 {
			seen[*s], queue = true, append(queue, *s)
		}
	})
	model.Init(add)
	for i := 0; i < len(queue); i++ {
		s := queue[i]
		model.Next(&s, add)
		for set := uint(1); set < 1<<len(s.Nodes); set++ {
			var copies []spec.Node
			for k, n := range s.Nodes {
				if set>>k&1 == 1 && n.Phase == spec.Up && bits.OnesCount(set) <= most {
					copies = append(copies, onDisk(n))
				}
			}
			slices.SortFunc(copies, func(a, b spec.Node) int {
				return cmp.Or(slices.Compare(a.Log.Records[:], b.Log.Records[:]), cmp.Compare(a.Committed, b.Committed), cmp.Compare(a.Epoch, b.Epoch))
			})
			var key [len(s.Nodes)]spec.Node
			if copy(key[:], copies); !listed[key] && slices.ContainsFunc(copies, func(n spec.Node) bool { return n.Log.End > 0 }) {
				listed[key], all = true, append(all, copies)
			}
		}
	}
	return all
}

// onDisk returns what a copy shows of a node. That does not include who wrote a record.
func onDisk(n spec.Node) spec.Node {
	for i := range n.Log.End {
		n.Log.Records[i] = n.Log.Records[i].Anonymous()
	}
	return spec.Node{Log: n.Log, Epoch: n.Epoch, Committed: n.Committed}
}

// scriptOf returns the script that writes a node of the model. Every record creates a topic, so that none can be
// lost without a change.
func scriptOf(n spec.Node) (script string) {
	epoch := uint8(0)
	for at, r := range n.Log.Records[:n.Log.End] {
		if r.Epoch() != epoch {
			epoch = r.Epoch()
			script += fmt.Sprintf("e%d v21 ", epoch)
		}
		if script += fmt.Sprintf("+t%d-%d ", epoch, at); at+1 == int(n.Committed) {
			script += "! "
		}
	}
	return script + fmt.Sprint("q", n.Epoch)
}

// disagreement plans a recovery from real directories, and describes how it differs from the plan of the
// specification under some rules.
func disagreement(t *testing.T, copies []spec.Node, rules ...*spec.Rules) (differences []string) {
	var scripts, from []string
	for i, n := range copies {
		scripts, from = append(scripts, scriptOf(n)), append(from, fmt.Sprint("n", i+1))
	}
	plan, err := NewPlan(configOf(cluster(t, scripts...), 1, 1), Options{From: from[1:], Voters: voters(1)})
	require.NoError(t, err, "%q", scripts)
	got := spec.Decision{Chosen: copies[slices.Index(from, plan.Chosen)].Log, Epoch: int(plan.Epoch), Announced: len(plan.Losses) > 0}
	for _, r := range rules {
		difference := ""
		if want := r.Decide(copies, epochMargin); want != got {
			difference = fmt.Sprintf("from %q the tool decides %+v, and the specification %+v", scripts, got, want)
		}
		differences = append(differences, difference)
	}
	return differences
}

// The tool chooses the copy and the epoch, and announces losses, as spec/designs/recovery does. The same comparison
// rejects each mistaken rule of the specification that concerns these.
func TestPlansOfTheModel(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	rules := []*spec.Rules{{}, {Longest: true}, {IgnoreCommitted: true}, {TrustNewerEpoch: true}, {ReuseEpoch: true}}
	rejected := make([]bool, len(rules))
	all := slices.Concat(survivors(&spec.Model{Elections: 3, Broker: true}, 2), survivors(&spec.Model{Elections: 2, Appends: 1}, 3))
	for _, copies := range all {
		differences := disagreement(t, copies, rules...)
		require.Empty(t, differences[0])
		for i, d := range differences {
			rejected[i] = rejected[i] || d != ""
		}
	}
	require.NotContains(t, rejected[1:], false)
	t.Logf("%d sets of copies", len(all))
}
