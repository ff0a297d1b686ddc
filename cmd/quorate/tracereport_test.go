package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// In these recordings of two releases, node 3 has started from a snapshot with other settings.
const statesDiffer, oldStatesDiffer = "testdata/states-differ-0.8", "testdata/states-differ-0.7"

func TestOneVerdict(t *testing.T) {
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()
	for _, c := range []struct {
		dir, verdict string
		code         int
	}{{statesDiffer, "rejected", exitViolated}, {oldStatesDiffer, "no verdict", exitLimit}} {
		for args, want := range map[string]string{
			"check":              "\nverdict: " + c.verdict + "\n",
			"check -follow":      "\nverdict: " + c.verdict + "\n",
			"check -json":        `"name":"` + c.dir + `","verdict":"` + c.verdict,
			"check -format html": "verdict: " + c.verdict,
			"check -format svg":  "verdict: " + c.verdict,
			"strength":           ": " + c.verdict,
		} {
			ctx := t.Context()
			if strings.Contains(args, "follow") {
				ctx = interrupted
			}
			var out bytes.Buffer
			assert.Equal(t, c.code, run(ctx, strings.Fields("trace "+args+" "+c.dir), &out, &out), args)
			assert.Contains(t, out.String(), want, args)
			assert.NotContains(t, out.String(), "accepted", args)
		}
	}
}

func TestMissingVoterIsNamed(t *testing.T) {
	_, lines, _ := quorate("trace", "lines", filepath.Join(statesDiffer, "node-3.ndjson.gz"))
	header, _, _ := strings.Cut(lines, "\n")
	for _, content := range []string{"", header + "\n"} {
		dir := t.TempDir()
		require.NoError(t, os.CopyFS(dir, os.DirFS(statesDiffer)))
		require.NoError(t, os.Remove(filepath.Join(dir, "node-3.ndjson.gz")))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "node-3.ndjson"), []byte(content), 0o600))
		for _, without := range []string{"key", "2"} {
			code, out := traceCheck(t, "-without", without, dir)
			assert.Equal(t, exitLimit, code)
			assert.Contains(t, out, "-without 3 accepts that")
		}
		code, out := traceCheck(t, "-without", "3", dir)
		assert.Equal(t, exitHolds, code)
		assert.Contains(t, out, "events of nodes [1 2]")
		assert.Regexp(t, `\nverdict: accepted without voter 3 .*\n$`, out)

		var report traceReport
		_, out = traceCheck(t, "-json", dir)
		require.NoError(t, json.Unmarshal([]byte(out), &report))
		assert.Equal(t, "no verdict", report.Verdict.String())
		assert.Equal(t, []int32{3}, report.Stats.MissingVoters)
	}
}

func TestSetupEventsBelongToTheirNode(t *testing.T) {
	_, lines, _ := quorate("trace", "lines", filepath.Join(statesDiffer, "node-2.ndjson.gz"))
	for field, want := range map[string]string{`"setup":{"v":1,"node":`: "node: specification 2", `"memory":"`: "memory: specification"} {
		file := filepath.Join(t.TempDir(), "node-2.ndjson")
		require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(lines, field, field+"1")), 0o600))
		code, out := traceCheck(t, file)
		assert.Equal(t, exitViolated, code)
		assert.Contains(t, out, want)
	}
}

func TestRunsOfOneCluster(t *testing.T) {
	for flag, want := range map[string]int{"-each=false": exitLimit, "-each": exitHolds, "-together": exitViolated} {
		code, out := traceCheck(t, flag, killed, sameIDs)
		assert.Equal(t, want, code, "%s: %s", flag, out)
	}
}
