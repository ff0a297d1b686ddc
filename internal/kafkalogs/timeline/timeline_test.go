package timeline_test

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// Package datadriven calls its flag -rewrite.
func init() {
	flag.BoolFunc("update", "rewrite the expected output in testdata", func(value string) error { return flag.Set("rewrite", value) })
}

// TestTimeline compares the timelines of INFO logs from several releases with golden files. The flag -update
// updates the files.
func TestTimeline(t *testing.T) {
	datadriven.Walk(t, "testdata/timeline", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			file := "../../../traces/kafkalog/testdata/"
			var files []string
			for _, arg := range d.CmdArgs {
				files = append(files, file+arg.Key)
			}
			if d.Cmd == "tell" {
				file = write(t, "server.log", strings.Split(d.Input, "\n"))
				files = []string{file}
			}
			account, err := timeline.ReadTimeline(files...)
			require.NoError(t, err)
			text, err := json.Marshal(account)
			require.NoError(t, err)
			require.NotContains(t, string(text), "0001-01-01")
			return strings.ReplaceAll(account.Text(), filepath.Dir(file)+"/", "")
		})
	})
	_, err := timeline.ReadTimeline(write(t, "server.log", []string{"INFO nothing of Kafka", ""}))
	require.ErrorContains(t, err, "no quorum message or error in 2 lines")
}

func write(t testing.TB, name string, lines []string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
	return path
}
