package kafkalog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces"
)

// corpus is a log with one line of each kind, in a valid order.
const corpus = "testdata/lines.log"

// FuzzRead checks that neither the reader nor the validator panics on any log.
func FuzzRead(f *testing.F) {
	text, err := os.ReadFile(corpus)
	require.NoError(f, err)
	all := strings.SplitAfter(string(text), "\n")
	f.Add(string(text))
	for i := range all {
		f.Add(strings.Join(all[:i], ""))
		f.Add(strings.Join(all[i:], ""))
	}
	f.Add("[2025-01-01 12:00:00,000] INFO [RaftManager id=1] Completed transition to Voted(epoch=3, votedId=2, highWatermark=Optional.empty) from null (org.apache.kafka.raft.QuorumState)")
	f.Fuzz(func(t *testing.T, text string) {
		log := bundle.File{Path: filepath.Join(t.TempDir(), "raft.log"), Name: "raft.log", Named: true}
		require.NoError(t, os.WriteFile(log.Path, []byte(text), 0o600))
		r := newLogReader()
		err := logline.Each(&bundle.Bundle{Files: []bundle.File{log}}, r.line, r.end)
		r.builder.Timeline().Text()
		if err = r.finish(err); err == nil {
			_, err = traces.Validate(r.log.Inputs(), traces.Options{Run: &r.log.Run})
		}
		if err != nil {
			require.NotEmpty(t, err.Error())
		}
	})
}
