//go:build interop

package interop

// This file records how Kafka's tool formats directories, and checks that Kafka starts on those of kraftd format.

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/simulation/formats"
)

const alice = `SCRAM-SHA-256=[name=alice,salt="MWx2NHBkbnc0ZndxN25vdGN4bTB5Y3ZlMg==",password=secret,iterations=8192]`

// TestFormat gives the drawn lines of package formats to kafka-storage, in one JVM. The test of that package compares
// kraftd with the stored answers.
func TestFormat(t *testing.T) {
	if kafka.version != formats.Release {
		t.Skipf("the stored answers are those of Kafka %s", formats.Release)
	}
	lines, dir := formats.Lines(), t.TempDir()
	rootOf := func(i int) string { return filepath.Join(dir, fmt.Sprint(i)) }
	var input strings.Builder
	for i, line := range lines {
		commands, err := line.ForKafka().Prepare(fs.OS{}, rootOf(i))
		require.NoError(t, err)
		for _, args := range commands {
			fmt.Fprintln(&input, strings.Join(args, "\x00"))
		}
	}
	cmd := javaCommand(t.Context(), t, filepath.Join(dir, "log"), "testdata/Formats.java")
	cmd.Stdin = strings.NewReader(input.String())
	out, err := cmd.Output()
	require.NoError(t, err)
	results := regexp.MustCompile(`(?m)^(accepts|refuses) (.*)$`).FindAllStringSubmatch(string(out), -1)
	require.Len(t, results, strings.Count(input.String(), "\n"))

	var answers strings.Builder
	for i, line := range lines {
		var runs []formats.Run
		for range line.Runs() {
			runs, results = append(runs, formats.Run{Accepted: results[0][1] == "accepts", Output: results[0][2]}), results[1:]
		}
		answer, files, err := line.Observe(fs.OS{}, rootOf(i), runs)
		require.NoError(t, err)
		fmt.Fprintln(&answers, answer)
		if *update {
			t.Logf("line %d: %.600v\n%.3000s", i+1, runs, files)
		}
	}
	const stored = "../simulation/formats/kafka.txt"
	if *update {
		require.NoError(t, os.WriteFile(stored, []byte(answers.String()), 0o666))
	}
	want, err := os.ReadFile(stored)
	require.NoError(t, err)
	require.Equal(t, string(want), answers.String(), "if the lines have changed, repeat this test with -update")
}

// TestDynamicQuorum starts Kafka on a directory from kraftd format -standalone. The log starts with the voters,
// followed by the bootstrap transaction, which includes the records of the zero checkpoint.
func TestDynamicQuorum(t *testing.T) {
	m := cluster(t, 1)[0]
	m.settings = map[string]string{"controller.quorum.voters": "", "controller.quorum.bootstrap.servers": m.addr}
	kraftdRun(t, "format", "-config", m.config(t), "-cluster-id", "dynamic", "-standalone", "-add-scram", alice)
	zero, ok, err := metadata.ReadZero(fs.OS{}, m.dir)
	require.NoError(t, err)
	require.True(t, ok)
	m.startKafka(t)
	m.awaitRegistered(t)
	stop(t, m.process)

	batches := batchesOf(t, m.dir)
	require.Equal(t, []string{"LeaderChange", "KRaftVersion", "KRaftVoters"}, recordsOf(t, batches[0]))
	want := []string{`{"type":"BEGIN_TRANSACTION_RECORD","version":0,"data":{"name":"Bootstrap records"}}`}
	for _, b := range zero.Records {
		r, err := metadata.Decode(b)
		require.NoError(t, err)
		want = append(want, r.String())
	}
	// Kafka adds the configuration that eligible.leader.replicas.version implies.
	want = append(want, `{"type":"CONFIG_RECORD","version":0,"data":{"resourceType":4,"resourceName":"","name":"min.insync.replicas","value":"1"}}`,
		`{"type":"END_TRANSACTION_RECORD","version":0,"data":{}}`)
	require.Equal(t, want, recordsOf(t, batches[1]))
}

// recordsOf returns a description of each record in a batch.
func recordsOf(t *testing.T, b log.Batch) (list []string) {
	require.NoError(t, b.Records(func(r log.Record) error {
		if b.Control {
			list = append(list, r.Control().String())
			return nil
		}
		record, err := metadata.Decode(r.Value)
		list = append(list, record.String())
		return err
	}))
	return list
}
