package scenarios

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/judge"
)

// Two voters that differ only in a password are rejected if they share a key. If they do not, the report says so.
func TestOnlyASecretDiffers(t *testing.T) {
	record := func(t *testing.T, second string, settings ...string) (*judge.Report, *process) {
		q := newQuorum(t, 2, "A", bootstrapOf("A"), settings...)
		for i, password := range []string{"Winter2026", second} {
			sameEnd := [][]byte{setting("a", "0")} // the nodes compare their last batches themselves
			q.places[i].history(2, leaderChange, bootstrapOf("A"), [][]byte{setting("ssl.keystore.password", password)}, sameEnd)
		}
		nodes := q.start()
		q.set("a", "1")
		for _, n := range nodes {
			n.stop()
		}
		report, err := judge.Recording(q.places[0].path(traceFile), q.places[1].path(traceFile))
		require.NoError(t, err)
		return report, nodes[0]
	}
	t.Run("equal", func(t *testing.T) {
		report, _ := record(t, "Winter2026")
		require.NoError(t, report.Broken())
		require.NotContains(t, fmt.Sprint(report.Traces.Stats.PartialText(), report.Calls.Text()), "not compared")
	})
	t.Run("different", func(t *testing.T) {
		report, _ := record(t, "Summer2026")
		require.ErrorContains(t, report.Broken(), "digest differs")
	})
	t.Run("without a key", func(t *testing.T) {
		report, node := record(t, "Summer2026", "quorate.trace.key.file=")
		require.ErrorContains(t, report.Broken(), "-without key accepts that")
		require.Contains(t, report.Traces.Stats.PartialText(), "not compared between 2 keys, used by nodes [1], [2]")
		node.awaitLog("quorate.trace.key.file is not set")
	})
}

// A node without a configured key keeps its own, so its data is compared across its restarts.
func TestOwnKeyLasts(t *testing.T) {
	q := newQuorum(t, 1, "A", bootstrapOf("A"), "quorate.trace.key.file=")
	for range 2 {
		node := q.start()[0]
		q.set("a", "1")
		node.stop()
	}
	report, err := judge.Recording(q.places[0].path(traceFile))
	require.NoError(t, err)
	require.NoError(t, report.Broken())
	require.Len(t, report.Traces.Stats.Stream.Keys, 1)
}
