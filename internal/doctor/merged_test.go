package doctor

import (
	"encoding/csv"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A file with the lines of all nodes gives the same finding as one file for each.
func TestMergedLogs(t *testing.T) {
	s := newScene("1, 2, 3")
	s.at(60, 4, "INFO [BrokerServer id=#] A line")
	s.at(61, 5, "INFO [BrokerServer id=#] A line of another node")
	s.at(62, 4, "ERROR Encountered fatal fault: caught exception\njava.io.IOException: No space left on device")
	s.at(62, 5, "INFO [BrokerServer id=#] Another line")
	expect(t, s.examine(t), "disk-full [4]", "nodes-up")

	type entry struct {
		node int
		text string
	}
	var all []entry
	for node := 1; node <= 5; node++ {
		for _, text := range s[node] {
			all = append(all, entry{node, text})
		}
	}
	slices.SortStableFunc(all, func(a, b entry) int { return strings.Compare(a.text[:20], b.text[:20]) })
	prefixed := func(format string) (file string) {
		for _, e := range all {
			file += eachLine(fmt.Sprintf(format, e.node), "")(e.text) + "\n"
		}
		return file
	}
	var objects string
	for _, e := range all {
		objects += fmt.Sprintf(`{"kubernetes": {"pod_name": "kafka-%d"}, "log": %q}`+"\n", e.node, e.text)
	}
	export := func(comma rune, rows iter.Seq2[int, entry]) string {
		var b strings.Builder
		w := csv.NewWriter(&b)
		w.Comma, w.UseCRLF = comma, true
		require.NoError(t, w.Write([]string{"@timestamp", "kubernetes.pod.name", "Message"}))
		for _, e := range rows {
			require.NoError(t, w.Write([]string{e.text[1:20], fmt.Sprint("kafka-", e.node), e.text}))
		}
		w.Flush()
		return b.String()
	}
	for name, file := range map[string]string{
		"compose":      prefixed("kafka-%d  | "),
		"colours":      prefixed("\x1b[36mkafka_%d_1 |\x1b[0m "),
		"kubectl":      prefixed("[pod/kafka-%d/kafka] "),
		"journal":      prefixed("Jan 02 03:04:05 host%d kafka[812]: "),
		"syslog":       prefixed("Jan  2 03:04:05 host%d kafka: "),
		"stern":        prefixed("kafka-%d kafka "),
		"grep":         prefixed("node%d/server.log:"),
		"JSON":         objects,
		"CSV":          export(',', slices.All(all)),
		"newest first": "\ufeff" + export(';', slices.Backward(all)),
	} {
		t.Run(name, func(t *testing.T) {
			expect(t, examine(t, map[string]string{"all/merged.log": file}), "disk-full [4]", "nodes-up")
			expect(t, examine(t, map[string]string{"pasted": file}), "disk-full [4]", "nodes-up")
		})
	}
}

func TestWrapping(t *testing.T) {
	s := newScene("1, 2, 3")
	s.at(0, 1, "INFO Kafka version: 4.4.0")
	r := s.examine(t)
	r.Width = 60
	verdict, text := outcome(t, r)
	assert.Equal(t, "healthy", verdict)
	assert.Contains(t, text, "Exposed to late-snapshot")
	assert.NotContains(t, text, "stale-voter-set", "the quorum is static")
	for line := range strings.SplitSeq(text, "\n") {
		assert.LessOrEqual(t, utf8.RuneCountInString(line), r.Width, line)
	}
}
