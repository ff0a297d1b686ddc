//go:build interop

package interop

// This file checks that Kafka's own tools can query kraftd and read its files.

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
)

// TestTools queries a quorum of three kraftd with Kafka's tools, and reads their files with the dump tool.
func TestTools(t *testing.T) {
	small := func() map[string]string {
		return map[string]string{between: "3000", "metadata.max.idle.interval.ms": "0"} // the test compares offsets, so the log must not grow while idle
	}
	members := cluster(t, 3, small(), small(), small())
	for _, m := range members {
		m.formatKraftd(t, "interop-tools")
		m.startKraftd(t)
	}
	leader, s := awaitLeader(t, members)
	var addrs []string
	for _, m := range members {
		addrs = append(addrs, m.addr)
	}
	bootstrap := strings.Join(addrs, ",")

	out := tool(t, configTool, "--bootstrap-controller", bootstrap, "--alter", "--entity-type", "brokers", "--entity-default",
		"--add-config", "log.cleaner.backoff.ms=12345")
	require.Contains(t, out, "Completed updating default config for brokers in the cluster.")
	out = tool(t, configTool, "--bootstrap-controller", bootstrap, "--describe", "--entity-type", "brokers", "--entity-default")
	require.Contains(t, out, "log.cleaner.backoff.ms=12345")
	out, err := tryTool(t, configTool, "--bootstrap-controller", bootstrap, "--alter", "--entity-type", "topics", "--entity-name", "foo",
		"--add-config", "segment.ms=-5")
	require.Error(t, err, "a value out of range is refused")
	require.Contains(t, out, "InvalidConfigurationException")

	// These additional records trigger a snapshot.
	leader.setConfigs(t, 60)
	for _, m := range members {
		eventually(t, fmt.Sprintf("node %d has taken a snapshot", m.id), func() bool { return len(files(t, m, "*.checkpoint")) > 0 })
	}

	_, s = awaitLeader(t, members)
	out = tool(t, quorumTool, "--bootstrap-controller", bootstrap, "describe", "--status")
	for key, want := range map[string]string{
		"ClusterId": "interop-tools", "LeaderId": fmt.Sprint(s.leader), "LeaderEpoch": fmt.Sprint(s.epoch), "HighWatermark": fmt.Sprint(s.highWatermark),
		"MaxFollowerLag": "0", "MaxFollowerLagTimeMs": `\d+`, "CurrentObservers": `\[\]`,
	} {
		require.Regexp(t, `(?m)^`+key+`: +`+want+`$`, out)
	}
	for _, m := range members {
		require.Contains(t, out, fmt.Sprintf(`"endpoints": ["CONTROLLER://%s"]`, m.addr))
	}
	out = tool(t, quorumTool, "--bootstrap-controller", bootstrap, "describe", "--replication")
	for _, m := range members {
		state := "Follower"
		if m.id == s.leader {
			state = "Leader"
		}
		require.Regexp(t, fmt.Sprintf(`(?m)^%d\s+\S{22}\s+%d\s+0\s+\d+\s+\d+\s+%s\s*$`, m.id, s.highWatermark, state), out)
	}

	for _, m := range members {
		stop(t, m.process)
	}
	for i, m := range members {
		checkpoints := files(t, m, "*.checkpoint")
		segments := files(t, m, "*.log")
		require.NotEmpty(t, files(t, m, "*.index"))
		if i > 0 {
			continue // Java starts slowly, and the other members have the same files
		}
		all := slices.Concat(segments, checkpoints, files(t, m, "*.index"), files(t, m, "*.timeindex"))
		requireDump(t, m, tool(t, dumpTool, "--cluster-metadata-decoder", "--files", strings.Join(all, ",")))
	}
	// The check of the tool's output must detect damage.
	b, err := os.ReadFile(files(t, members[0], "*.log")[0])
	require.NoError(t, err)
	b[len(b)-1] ^= 1
	damaged := filepath.Join(t.TempDir(), "00000000000000000000.log")
	require.NoError(t, os.WriteFile(damaged, b, 0o644))
	out, _ = tryTool(t, dumpTool, "--cluster-metadata-decoder", "--files", damaged)
	require.Regexp(t, complaints, out)
}

// TestPadding checks that Kafka can read a whole segment that an embedded node is still writing.
func TestPadding(t *testing.T) {
	dir := filepath.Join(t.TempDir(), metadataLogDir)
	l, _, err := log.Open(fs.OS{}, dir, log.Config{PadBytes: 4096})
	require.NoError(t, err)
	defer l.Close()
	_, err = l.AppendData(1, [][]byte{[]byte("the last record")}, 0)
	require.NoError(t, err)
	out := tool(t, dumpTool, "--print-data-log", "--files", filepath.Join(dir, "00000000000000000000.log"))
	require.Contains(t, out, "payload: the last record")
	require.Equal(t, []string{"invalid bytes"}, complaints.FindAllString(out, -1), out)
}

func files(t *testing.T, m *member, pattern string) []string {
	found, err := filepath.Glob(filepath.Join(m.dir, metadataLogDir, pattern))
	require.NoError(t, err)
	return found
}

// complaints matches kafka-dump-log's messages about damaged files.
var complaints = regexp.MustCompile(`(?i)isvalid: false|invalid bytes|mismatch|non-consecutive|corrupt|out of order|exception|could not|error`)

// requireDump checks that kafka-dump-log decodes every record of a node without a complaint.
func requireDump(t *testing.T, m *member, out string) {
	t.Helper()
	if at := complaints.FindStringIndex(out); at != nil {
		t.Errorf("kafka-dump-log complains:\n%s", out[max(0, at[0]-300):min(len(out), at[1]+300)])
	}
	records := 0
	for _, b := range batchesOf(t, m.dir) {
		records += int(b.End - b.Base)
	}
	segment, rest, ok := strings.Cut(out, "Snapshot end offset")
	require.True(t, ok, "no checkpoint was dumped")
	require.Equal(t, records, strings.Count(segment, "\n| offset: "), "each record is printed")
	require.Contains(t, segment, "LeaderChange: {")
	require.Contains(t, segment, `payload: {"type":"FEATURE_LEVEL_RECORD","version":0,"data":{"name":"metadata.version"`)
	require.Contains(t, segment, `payload: {"type":"CONFIG_RECORD","version":0,"data":{"resourceType":4,"resourceName":"","name":"log.cleaner.backoff.ms","value":"12345"}}`)
	require.Contains(t, rest, "SnapshotHeader")
	require.Contains(t, rest, "SnapshotFooter")
	require.Contains(t, rest, `{"type":"CONFIG_RECORD","version":0`)
	require.NotContains(t, out, "skipping", "a record that is not decoded")
	t.Logf("kafka-dump-log reads %d records of the log, and %d of checkpoints", records, strings.Count(rest, "\n| offset: "))
}
