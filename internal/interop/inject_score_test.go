//go:build interop

package interop

// This file scores the doctor on the cases that TestInject has recorded in -doctor.dir. An answer is right if it
// finds nothing in a healthy cluster, or first names the changed node and the kind of change in a broken one.

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// causesOf lists the causes that count as naming each kind of change.
var causesOf = map[string][]string{
	"process": {"node-down", "lost-majority"},
	"link":    {"unreachable"},
	"setting": {"configuration", "address-moved", "node-id", "not-formatted", "voters-differ", "duplicate-broker-id", "authentication", "authorization", "internal-topic"},
	"file": {"damaged-segment", "damaged-snapshot", "damaged-quorum-state", "damaged-file", "not-formatted", "node-id", "cluster-id", "directory-id",
		"lost-records", "other-history", "failed-directory", "stray-partition", "lost-partition"},
}

// namedBy reports whether a finding has the right node and kind. A request for the whole cluster has no node.
func (truth *injection) namedBy(cause string, nodes []int) bool {
	rightNode := truth.Node == 0 || slices.Equal(nodes, []int{truth.Node})
	return rightNode && (slices.Contains(causesOf[truth.Kind], cause) || slices.Contains(truth.Causes, cause))
}

// TestInjectScore prints the doctor's score on the recorded seeds, for each kind of input. With all inputs, four of
// five answers must be right.
func TestInjectScore(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Release, "doctor.dir")
	if *doctorDir == "" {
		t.Skip("needs -doctor.dir")
	}
	program, err := quorate()
	require.NoError(t, err)
	runs, err := filepath.Glob(filepath.Join(*doctorDir, "seed-*", "truth.json"))
	require.NoError(t, err)
	require.NotEmpty(t, runs)
	for _, input := range []string{"all", "live", "files", "logs"} {
		score := map[string]int{}
		for _, run := range runs {
			var truth injection
			text, err := os.ReadFile(run)
			require.NoError(t, err)
			require.NoError(t, json.Unmarshal(text, &truth))
			dir := filepath.Dir(run)
			if paths := map[string][]string{"files": {dir + "/console", dir + "/files"}, "logs": {dir + "/console"}}[input]; paths != nil {
				text, _ = exec.Command(program, append([]string{"doctor", "-json"}, paths...)...).Output()
			} else {
				text, _ = os.ReadFile(filepath.Join(dir, input+".json"))
			}
			var report struct {
				Verdict, Summary string
				Findings         []struct {
					Cause string
					Nodes []int
				}
			}
			require.NoError(t, json.Unmarshal(text, &report), dir)
			result := map[string]string{"healthy": "nothing is wrong", "broken": "a cause", "inconclusive": "unknown"}[report.Verdict]
			if truth.Broken == "" {
				result = "healthy: " + result
			} else if f := report.Findings; len(f) > 0 && truth.namedBy(f[0].Cause, f[0].Nodes) {
				result = "broken: right node and kind"
			} else {
				result = "broken: " + strings.Replace(result, "a cause", "another node or kind", 1)
			}
			score[result]++
			t.Logf("%s %s: %s\n%+v\n%s %v", input, filepath.Base(dir), result, truth, report.Summary, report.Findings)
		}
		for _, result := range slices.Sorted(maps.Keys(score)) {
			fmt.Printf("%-5s %3d %s\n", input, score[result], result)
		}
		if input == "all" {
			right := score["broken: right node and kind"] + score["healthy: nothing is wrong"]
			require.GreaterOrEqual(t, right, len(runs)*4/5, "right answers")
		}
	}
}
