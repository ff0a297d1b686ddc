package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These recordings of kraftd have the same ids, and several files of each node. In the first, nodes are killed.
const killed, sameIDs = "../../traces/judge/testdata/rotating", "../../traces/judge/testdata/same-ids"

// hosts copies a recording to a directory for each node, as JSON that edit has changed for node 3.
func hosts(t *testing.T, run string, edit func(string) string) (parent string) {
	parent = t.TempDir()
	for _, id := range []string{"1", "2", "3"} {
		code, text, errs := quorate("trace", "lines", filepath.Join(run, "node-"+id+".events.zst"))
		require.Equal(t, exitHolds, code, errs)
		if id == "3" {
			text = edit(text)
		}
		require.NoError(t, os.Mkdir(filepath.Join(parent, "host"+id), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(parent, "host"+id, "trace.gz"), []byte(zipped(t, text)), 0o600))
	}
	return parent
}

func TestTraceCommandsTakeRecordings(t *testing.T) {
	good := hosts(t, killed, strings.Clone)
	bad := hosts(t, killed, func(text string) string {
		return regexp.MustCompile(`"state":\d+`).ReplaceAllString(text, `"state":12345`)
	})
	unread := hosts(t, killed, strings.Clone)
	require.NoError(t, os.WriteFile(filepath.Join(unread, "host4.tar"), []byte("half"), 0o600))
	out := t.TempDir()
	paths := strings.NewReplacer("GOOD", good, "BAD", bad, "UNREAD", unread, "OTHER", sameIDs, "OUT", out)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"check GOOD/host3 GOOD/host1 GOOD/host2", exitHolds, "GOOD  3  "},
		{"check BAD", exitViolated, "differs from the state at that offset"},
		{"check UNREAD", exitLimit, "UNREAD/host4.tar: not read"},
		{"check -json UNREAD", exitLimit, `"leftOut":[{"file":"UNREAD/host4.tar"`},
		{"check -format svg BAD", exitViolated, "violates StateIsReplay"},
		{"check -run ../../traces/recorded/seed-3/run.json GOOD", exitHolds, "--run does not apply"},
		{"check -hidden 2 GOOD", exitHolds, "--hidden does not apply to the events"},
		{"check -each -follow GOOD OTHER", exitUsage, "no --each"},
		{"check -without node3 GOOD", exitUsage, "want the id of a node, key, end or lines"},
		{"lines GOOD", exitHolds, `"segment":{"node":3`},
		{"lines UNREAD", exitLimit, "left out: UNREAD/host4.tar"},
		{"shrink -o OUT/none GOOD", exitViolated, "nothing to shrink"},
		{"shrink -o OUT/two GOOD ../../traces/recorded/seed-3", exitUsage, "takes a single run"},
		{"shrink -o OUT/small -most 2 -tries 9 BAD", exitHolds, "--most does not apply"},
		{"shrink -o OUT/small BAD", exitUsage, "already holds a run"},
		{"check OUT/small", exitViolated, "differs from the state at that offset"},
		{"degrade -o OUT/less -without hw,voted,durable -lose 3 GOOD", exitHolds, "node 3: 0 of "},
		{"check OUT/less", exitLimit, "-without 3 accepts that"},
		{"check -without 3 OUT/less", exitHolds, "there is no trace of [3]"},
		{"degrade -o OUT/least -without action GOOD", exitUsage, "--without action does not apply"},
		{"degrade -o OUT/least -lose 9 GOOD", exitUsage, "node 9 is not in the run"},
		{"strength UNREAD", exitLimit, "left out: UNREAD/host4.tar"},
		{"check -hidden 1 -hidden-at 9 GOOD", exitHolds, "does not apply to node 9"},
	} {
		args := []string{"trace"}
		for arg := range strings.FieldsSeq(c.args) {
			args = append(args, paths.Replace(arg))
		}
		code, stdout, stderr := quorate(args...)
		assert.Equal(t, c.code, code, "%s: %s", c.args, stderr)
		assert.True(t, strings.Contains(stdout+stderr, paths.Replace(c.says)), "%s: %.999s%s", c.args, stdout, stderr)
	}
}

// No compressed file of an earlier release is skipped.
func TestCompressedOldFiles(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../../traces/recorded/five-1")))
	calls := zipped(t, `{"v":1,"action":"Start"}`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "calls-1.ndjson.gz"), []byte(calls), 0o600))
	for _, name := range []string{"concerns-4.ndjson", "node-4.ndjson.zst"} {
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		if strings.HasPrefix(name, "node-") {
			_, lines, _ := quorate("trace", "lines", path)
			text = []byte(lines)
		}
		require.NoError(t, os.WriteFile(strings.TrimSuffix(path, ".zst")+".gz", []byte(zipped(t, string(text))), 0o600))
		require.NoError(t, os.Remove(path))
	}
	code, out := traceCheck(t, dir)
	require.Equal(t, exitHolds, code, out)
	assert.Contains(t, out, "75 events of bootstrap and 108 of cluster ids (53 also")
	assert.Contains(t, out, "\n  1 calls")
}

// Following asks the same question as a plain check.
func TestFollowAboveAnotherRun(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(killed)))
	require.NoError(t, os.CopyFS(filepath.Join(dir, "tuesday"), os.DirFS(sameIDs)))
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	var out bytes.Buffer
	require.Equal(t, exitLimit, run(ctx, []string{"trace", "check", "-follow", dir}, &out, &out), out.String())
	assert.Contains(t, out.String(), "pass -together")
}

// Each test has formatted three voters with the same cluster id. The first has run nodes 1 and 2, and the second 2 and 3.
func TestTwoTestsWithOneClusterID(t *testing.T) {
	const dir = "testdata/two-tests"
	code, out := traceCheck(t, dir)
	assert.Equal(t, exitLimit, code, out)
	assert.Contains(t, out, "pass -together if they are one run")

	code, out = traceCheck(t, "-each", "-without", "1,3,key", dir+"/first", dir+"/second")
	assert.Equal(t, exitHolds, code, out)

	code, out = traceCheck(t, "-together", dir)
	assert.Equal(t, exitViolated, code, out)
}
