package main

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/chromium"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// openPage fails the test on a script error, and returns the report of testdata/open.html.
func openPage(t *testing.T, page string) string {
	require.Contains(t, page, "</html>")
	mux := http.NewServeMux()
	mux.HandleFunc("/page", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, page) })
	mux.HandleFunc("/open", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "testdata/open.html") })
	server := httptest.NewServer(mux)
	defer server.Close()
	return chromium.Run(t, server.URL+"/open")
}

// editedRun returns a copy of a recorded run with one change.
func editedRun(t *testing.T, file, old, new string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../../traces/recorded/five-1")))
	name := filepath.Join(dir, file)
	text, err := os.ReadFile(name)
	require.NoError(t, err)
	require.Contains(t, string(text), old)
	require.NoError(t, os.WriteFile(name, bytes.Replace(text, []byte(old), []byte(new), 1), 0o600))
	return dir
}

// TestPagesInABrowser opens every kind of page but the explorer, which package command tests.
func TestPagesInABrowser(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	const metadataLog = "../../traces/metadatalog/testdata/snapshots"
	for name, args := range map[string]string{
		"counterexample": "check -model elect3_2 -mutate vote-twice",
		"bootstrap":      "check -mutate version-inside-counts",
		"example":        "why -model vote-restart BecomeLeader",
		"liveness":       "live -mutate moving-target",
		"rejected step":  "trace check " + writeTrace(t, strings.Replace(strings.Join(aTrace, "\n"), `"hw":1`, `"hw":0`, 1)),
		"rejected setup": "trace check " + editedRun(t, "concerns-4.ndjson", `"Adopt","clusterId":"A"`, `"Adopt","clusterId":"B"`),
		"doctor":         "doctor " + metadataLog,
		"metadata":       "metadata check " + metadataLog,
	} {
		t.Run(name, func(t *testing.T) {
			_, page, stderr := quorate(strings.Fields(args + " -format html")...)
			require.NotEmpty(t, page, stderr)
			assert.Regexp(t, `^opened: \S`, openPage(t, page))
		})
	}
}

func TestHistoriesOpenAtTheirViolation(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	jepsen := func(process int, outcome, operation string) string {
		return fmt.Sprintf("%d :invoke %s\n%[1]d %[3]s %[2]s\n", process, operation, outcome)
	}
	lock, register := jepsen(9, ":info", ":acquire nil"), ""
	registry, log := `{"v":1,"type":"history","run":"r","clock":"ns","object":"registry"}`+"\n", `{"v":1,"type":"history","run":"r","clock":"ns"}`+"\n"
	const rounds = 100
	for i := range rounds + 1 {
		lock += jepsen(i%3, ":ok", ":acquire nil") + jepsen(i%3, ":ok", ":release nil")
		register += jepsen(i%3, ":ok", fmt.Sprint(":write ", i))
		call := fmt.Sprintf(`"client":1,"call":%d,"return":%d,"outcome":"ok"`, 2*i, 2*i+1)
		registry += fmt.Sprintf(`{"type":"register",%s,"subject":"s","schema":"v%d","id":%d}`+"\n", call, i, i%rounds+1)
		log += fmt.Sprintf(`{"type":"append",%s,"value":"v%d","offset":%d}`+"\n", call, i, i%rounds)
	}
	for name, row := range map[string]struct{ history, says string }{
		"lock":         {lock + strings.Repeat(jepsen(1, ":ok", ":release nil"), 2), "not linearizable"},
		"failed write": {register + jepsen(4, ":fail", ":write 777") + jepsen(5, ":ok", ":read 777"), "only a failed write has that value"},
		"registry":     {registry, "not linearizable"},
		"log":          {log, "the same offset"},
	} {
		t.Run(name, func(t *testing.T) {
			pictures := t.TempDir()
			code, stdout, stderr := quorate("history", "check", "-picture", pictures, writeHistory(t, row.history))
			require.Equal(t, exitViolated, code, stdout+stderr)
			page, err := os.ReadFile(filepath.Join(pictures, "1-seed-7.html"))
			require.NoError(t, err)
			assert.Regexp(t, `(?s)^violation shown: .*`+row.says, openPage(t, string(page)))
		})
	}
}
