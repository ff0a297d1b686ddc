package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A short log passes through repair like a paste, and must come out as it was.
func TestRepairKeepsIntactLogs(t *testing.T) {
	for name, log := range map[string]string{
		"settings":     "[2026-01-02 03:04:05,000] INFO KafkaConfig values:\n\tlisteners = [A://:1, B://:2]\n\tnode.id = 1",
		"equal widths": strings.Repeat("[Node 1] A line without a level, which is as long as the next one\n", 3) + "[Node 1] End",
		"columns":      "2026-01-02 03:04:05 | INFO  | main | (KafkaRaftClient.java:12) [RaftManager id=1] text",
		"JSON":         `{"level":"ERROR","message":"a \"b\"\nCaused by: c"}`,
		"slog":         `time=2026-01-02T03:04:05Z level=WARN msg="a \"b\"\nc" node=1`,
		"Windows":      `[2026-01-02 03:04:05,000] ERROR Error in C:\tmp\new`,
		"Compose":      "kafka-1  | java.io.IOException: x\nkafka-1  | \tat a.B.c(B.java:1)",
	} {
		var lines []numbered
		for i, text := range strings.Split(log, "\n") {
			lines = append(lines, numbered{text, int64(i + 1)})
		}
		assert.Equal(t, lines, repair(lines), name)
	}
}
