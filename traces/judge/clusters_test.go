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
		report, err := judge.Recording(dir)
		require.NoError(t, err)
		require.Equal(t, want, report.Verdict(), "%v", report.Broken())
		if want != traces.Accepted {
			require.ErrorContains(t, report.Broken(), `2 clusters: "A" on nodes [1], "B" on nodes [2]`)
		}
	}
}
