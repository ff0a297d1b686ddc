package judge_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/judge"
)

// copyStart copies the recording of a node up to its first event, with a cluster id of choice.
func copyStart(t *testing.T, name, dir, cluster string) {
	in, err := event.Open(filepath.Join(sameIDs, name+".zst"))
	require.NoError(t, err)
	defer in.Close()
	var content []byte
	for hasEvent := false; !hasEvent; {
		var e event.Entry
		require.NoError(t, in.ReadEntry(&e))
		if e.Replica != nil {
			e.Replica.Cluster = cluster
		}
		if hasEvent = e.Event != nil; hasEvent || e.Segment != nil || e.Replica != nil {
			content = event.AppendEntry(content, &e)
		}
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, strings.TrimSuffix(name, ".events")+".ndjson"), content, 0o600))
}

func TestTwoClustersHaveNoVerdict(t *testing.T) {
	for second, want := range map[string]traces.Verdict{"A": traces.Accepted, "B": traces.Undecided} {
		dir := t.TempDir()
		copyStart(t, "node-1.events", dir, "A")
		copyStart(t, "node-2.events", dir, second)
		report, err := judge.Stream(t.Context(), traces.Stream{Paths: []string{dir}}, traces.Options{Without: []string{"3"}})
		require.NoError(t, err)
		require.Equal(t, want, report.Verdict(), "%v", report.Broken())
		if want != traces.Accepted {
			require.ErrorContains(t, report.Broken(), `2 clusters: "A" on nodes [1], "B" on nodes [2]`)
		}
	}
}

func TestEachClusterIsOneRun(t *testing.T) {
	root := t.TempDir()
	for dir, cluster := range map[string]string{"1/a": "A", "2/a": "A", "1/b": "B", "2/b": "B"} {
		require.NoError(t, os.MkdirAll(filepath.Join(root, dir), 0o700))
		copyStart(t, "node-"+dir[:1]+".events", filepath.Join(root, dir), cluster)
	}
	runs, err := traces.Recordings(root)
	require.NoError(t, err)
	require.Len(t, runs, 2)
	for _, run := range runs {
		require.Equal(t, []int32{1, 2}, run.Nodes)
		require.Empty(t, run.Doubt)
	}
}
