package logline

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// entry is a parsed line that a test can format in another layout.
type entry struct {
	at                   time.Time
	level, class, thread string
	message              string // includes the node's prefix
}

func (e *entry) iso() string   { return e.at.Format("2006-01-02 15:04:05,000") }
func (e *entry) short() string { return e.class[strings.LastIndexByte(e.class, '.')+1:] }
func (e *entry) kafka() string {
	return fmt.Sprintf("[%s] %s %s (%s)", e.iso(), e.level, e.message, e.class)
}

func (e *entry) object(fields ...any) string {
	object := map[string]any{}
	for i := 0; i < len(fields); i += 2 {
		object[fields[i].(string)] = fields[i+1]
	}
	text, err := json.Marshal(object)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// layouts formats an entry as various log patterns, Kubernetes operators and log collectors do.
var layouts = map[string]func(e *entry) string{
	"Kafka's own": (*entry).kafka,
	"Strimzi": func(e *entry) string {
		return fmt.Sprintf("%s %-5s [%s] %s:101 - %s", e.at.Format(time.DateTime), e.level, e.thread, e.short(), e.message)
	},
	"Strimzi before, with the thread at the end": func(e *entry) string {
		return fmt.Sprintf("%s %s %s (%s) [%s]", e.iso(), e.level, e.message, e.class, e.thread)
	},
	"Confluent": func(e *entry) string {
		return fmt.Sprintf("[%s] %s [%s] %s (%s:719)", e.iso(), e.level, e.thread, e.message, e.class)
	},
	"a class cut short": func(e *entry) string {
		return fmt.Sprintf("%s [%s] %s o.a.k.raft.%s - %s", e.iso(), e.thread, e.level, e.short(), e.message)
	},
	"no class":     func(e *entry) string { return fmt.Sprintf("%s %s %s", e.iso(), e.level, e.message) },
	"message only": func(e *entry) string { return e.message },
	"a day with its month's name": func(e *entry) string {
		return fmt.Sprintf("%s [%s] %s %s - %s", e.at.Format("02 Jan 2006 15:04:05,000"), e.thread, e.level, e.class, e.message)
	},
	"a zone": func(e *entry) string {
		return fmt.Sprintf("%s|%s|%s|%s", e.at.In(time.FixedZone("", 7200)).Format("2006-01-02T15:04:05.000-0700"), e.level, e.class, e.message)
	},
	"key=value": func(e *entry) string {
		return fmt.Sprintf("time=%q level=%s logger=%s msg=%q", e.at.Format("2006-01-02T15:04:05.000Z07:00"), strings.ToLower(e.level), e.class, e.message)
	},
	"colours": func(e *entry) string {
		return fmt.Sprintf("\x1b[36m[%s]\x1b[0m \x1b[1;32m%s\x1b[m %s (%s)", e.iso(), e.level, e.message, e.class)
	},
	"docker logs -t": func(e *entry) string {
		return e.at.Add(time.Second).Format("2006-01-02T15:04:05.000000000Z") + " " + e.kafka()
	},
	"docker compose":        func(e *entry) string { return "kafka-1  | " + e.kafka() },
	"kubectl logs --prefix": func(e *entry) string { return "[pod/kafka-controller-1/kafka] " + e.kafka() },
	"CRI":                   func(e *entry) string { return e.at.Format("2006-01-02T15:04:05.000000000Z") + " stdout F " + e.kafka() },
	"journalctl": func(e *entry) string {
		return e.at.Format("Jan _2 15:04:05") + " host-1 kafka-server-start.sh[1234]: " + e.kafka()
	},
	"Loki's logcli": func(e *entry) string { return e.at.Format(time.RFC3339) + ` {app="kafka", pod="kafka-1"} ` + e.kafka() },
	"a table": func(e *entry) string {
		return fmt.Sprintf(`"%s","kafka-1","%s"`, e.at.Format("Jan 2, 2006 @ 15:04:05.000"), strings.ReplaceAll(e.kafka(), `"`, `""`))
	},
	"copied from a page":           func(e *entry) string { return strings.ReplaceAll(e.kafka(), " ", "\u00a0") },
	"spaces and a carriage return": func(e *entry) string { return "  " + e.kafka() + " \r" },
	"Docker's files": func(e *entry) string {
		return e.object("log", e.kafka()+"\n", "stream", "stdout", "time", e.at.Add(time.Second).Format(time.RFC3339Nano))
	},
	"Filebeat": func(e *entry) string {
		return e.object("@timestamp", e.at.Format("2006-01-02T15:04:05.000Z"), "message", e.kafka(), "log", map[string]any{"offset": 12, "file": map[string]any{"path": "/var/log/kafka/server.log"}})
	},
	"Loki's JSON": func(e *entry) string {
		return e.object("labels", map[string]any{"app": "kafka"}, "line", e.kafka(), "timestamp", e.at.Format(time.RFC3339Nano))
	},
	"Elastic's fields": func(e *entry) string {
		return e.object("@timestamp", e.at.Format("2006-01-02T15:04:05.000Z"), "log.level", e.level, "message", e.message, "process.thread.name", e.thread, "log.logger", e.class)
	},
	"log4j's JSON": func(e *entry) string {
		return e.object("timeMillis", e.at.UnixMilli(), "level", e.level, "loggerName", e.class, "message", e.message, "thread", e.thread)
	},
	"JSON in Docker's files": func(e *entry) string {
		return e.object("log", e.object("timestamp", e.at.UnixMilli(), "level", e.level, "logger", e.class, "msg", e.message)+"\n", "stream", "stdout")
	},
	"the journal's export": func(e *entry) string {
		return e.object("MESSAGE", e.message, "PRIORITY", "6", "__REALTIME_TIMESTAMP", fmt.Sprint(e.at.UnixMicro()))
	},
	"the journal's export of colours": func(e *entry) string {
		var codes []int
		for _, c := range []byte("\x1b[32m" + e.kafka()) {
			codes = append(codes, int(c))
		}
		return e.object("MESSAGE", codes)
	},
}

// An entry is parsed the same in every layout.
func TestLayouts(t *testing.T) {
	packed, err := os.ReadFile("../../../traces/kafkalog/testdata/kafka-4.4.0-1.log.zst")
	require.NoError(t, err)
	z, err := zstd.NewReader(nil)
	require.NoError(t, err)
	defer z.Close()
	text, err := z.DecodeAll(packed, nil)
	require.NoError(t, err)
	seen := 0
	for text := range strings.Lines(string(text)) {
		want, ok := Find(text)
		require.True(t, ok, text)
		if want.Node < 0 {
			continue
		}
		seen++
		e := entry{at: Moment(want.When), level: want.Level, thread: "kafka-1-raft-io-thread", message: fmt.Sprintf("[RaftManager id=%d] %s", want.Node, want.Text)}
		_, rest, _ := strings.Cut(text, " (org.apache.kafka.")
		for strings.Contains(rest, " (org.apache.kafka.") {
			_, rest, _ = strings.Cut(rest, " (org.apache.kafka.")
		}
		e.class = "org.apache.kafka." + strings.TrimSuffix(strings.TrimSpace(rest), ")")
		for name, lay := range layouts {
			got, ok := Find(lay(&e))
			require.True(t, ok, "%s: %s", name, lay(&e))
			require.Equal(t, want.Node, got.Node, name)
			require.True(t, strings.HasPrefix(got.Text, want.Text), "%s: %s", name, got.Text)
			require.True(t, OfProtocol(got.Logger) || got.Context == "RaftManager", "%s: %s", name, lay(&e))
			switch name {
			case "message only":
				require.Zero(t, got.When)
			case "Strimzi":
				require.Equal(t, e.at.Truncate(time.Second), Moment(got.When))
			default:
				require.Equal(t, e.at, Moment(got.When), "%s: %s", name, lay(&e))
			}
			if got.Level != "" {
				require.Equal(t, want.Level, got.Level, name)
			}
		}
	}
	require.Greater(t, seen, 100)
}
