package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

const kafkaLogFile = "../../traces/kafkalog/testdata/initial-election.log.zst"

// An imported log is accepted, like the original log.
func TestImportKafkaLog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	code, stdout, stderr := quorate("trace", "import", "kafka-log", "-o", dir, kafkaLogFile)
	require.Equal(t, exitHolds, code, stderr)
	require.Contains(t, stdout, "node 2: ")
	for _, args := range [][]string{{dir}, {"-kafka-log", kafkaLogFile}} {
		code, out := traceCheck(t, args...)
		require.Equal(t, exitHolds, code, out)
		require.Regexp(t, ` 4 +383 +0 .* 12 \(Flush 12\) +accepted`, out)
	}

	code, _, stderr = quorate("trace", "import", "kafka-log", "-o", dir, kafkaLogFile)
	require.Equal(t, exitUsage, code)
	require.Contains(t, stderr, filepath.Join(dir, "run.json"))
	code, _, stderr = quorate("trace", "import", "kafka-log", kafkaLogFile)
	require.Equal(t, exitUsage, code)
	require.Contains(t, stderr, "needs an output directory: -o DIR")
	code, _, stderr = quorate("trace", "import", "kafka-log")
	require.Equal(t, exitUsage, code)
	require.Contains(t, stderr, "no logs given")
}

// An import keeps the verdict of logs with voter changes, snapshots, replaced disks and bugs.
func TestImportKeepsVerdict(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for name, want := range map[string]int{
		"new-disk": exitHolds, "upgrade": exitHolds, "stale-voter-set": exitViolated, "skipped-upgrade": exitViolated, "undecided": exitLimit,
	} {
		dir, file := filepath.Join(t.TempDir(), "run"), "../../traces/kafkalog/testdata/hosted/"+name+".log.zst"
		code, _, stderr := quorate("trace", "import", "kafka-log", "-o", dir, file)
		require.Equal(t, exitHolds, code, stderr)
		for _, args := range [][]string{{dir}, {"-kafka-log", file}} {
			code, out := traceCheck(t, args...)
			require.Equal(t, want, code, out)
		}
	}
}

// A custom run.json can declare that the nodes use Pre-Vote.
func TestKafkaLogWithPreVote(t *testing.T) {
	file := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"voters":[0,1,2],"observers":[3],"preVote":true}`), 0o600))
	code, out := traceCheck(t, "-run", file, "-kafka-log", kafkaLogFile)
	require.Equal(t, exitViolated, code, out)
	require.Contains(t, out, "BecomeCandidate is not enabled: guard IsProspective is false")
	require.Contains(t, out, "initial-election.log.zst:")
}

// The error for a malformed log names the line.
func TestKafkaLogMalformed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "raft.log")
	require.NoError(t, os.WriteFile(file, []byte("INFO org.apache.kafka.raft.QuorumState - [Node 0] Completed transition to Elder(epoch=0) from null\n"), 0o600))
	for _, args := range [][]string{{"trace", "check", "-kafka-log", file}, {"trace", "import", "kafka-log", "-o", t.TempDir(), file}} {
		code, _, stderr := quorate(args...)
		require.Equal(t, exitUsage, code)
		require.Contains(t, stderr, file+`:1: transition to unknown role "Elder"`)
	}
}

// A log that records no messages cannot be validated, which is not the same as a rejection.
func TestKafkaLogWithoutTrace(t *testing.T) {
	text, err := os.ReadFile("../../traces/kafkalog/testdata/lines.log")
	require.NoError(t, err)
	var kept []string
	for line := range strings.SplitSeq(string(text), "\n") {
		if !strings.HasPrefix(line, "TRACE ") && !strings.HasPrefix(line, "DEBUG ") {
			kept = append(kept, line)
		}
	}
	path := filepath.Join(t.TempDir(), "server.log")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(kept, "\n")), 0o600))
	code, out := traceCheck(t, "-kafka-log", path)
	require.Equal(t, exitUsage, code, out)
	require.Contains(t, out, "the log has no messages")
	require.Contains(t, out, "node 2 leads epoch 1", "what it does say")
}
