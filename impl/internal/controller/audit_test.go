package controller

import (
	"bytes"
	"log"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/node"
)

// logLines collects the output of the default logger. A test that uses it must not be parallel.
type logLines struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func captureLog(t *testing.T) *logLines {
	l, before := new(logLines), log.Writer()
	log.SetOutput(l)
	t.Cleanup(func() { log.SetOutput(before) })
	return l
}

func (l *logLines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// take returns the lines since the last call.
func (l *logLines) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer l.text.Reset()
	return l.text.String()
}

func TestAudit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, lines, alice := newCluster(t, 1, 2), captureLog(t), node.Caller{Principal: "User:alice"}
		defer k.c.LeaderChange(node.Leadership{Epoch: k.q.epoch + 1, Leader: 9})
		require.Zero(t, k.create("invoices", 1, 1))
		deletion := &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: k.c.whole().Topic("invoices").TopicID}}}
		k.c.handleFor(t.Context(), alice, deletion)
		require.Regexp(t, `request=DeleteTopics principal=User:alice .*subjects=\[invoices\]`, lines.take())
		k.c.handleFor(t.Context(), alice, deletion)
		require.Regexp(t, `refused an administrative request .*request=DeleteTopics .*error=UNKNOWN_TOPIC_ID`, lines.take())
		creation := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "wide", NumPartitions: 1, ReplicationFactor: 3}, {Topic: "narrow", NumPartitions: 1, ReplicationFactor: 1},
		}}
		k.c.handleFor(t.Context(), alice, creation)
		require.Regexp(t, `handled .*reason="replication factor 3 exceeds .*refused="\[wide: INVALID_REPLICATION_FACTOR\]"`, lines.take())
		creation.ValidateOnly = true
		k.c.handleFor(t.Context(), alice, creation)
		require.Regexp(t, `refused an .*validateOnly=true`, lines.take())
		k.c.handleFor(t.Context(), alice, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			operation("topic narrow retention.ms = hunter2"),
		}})
		require.Regexp(t, `refused an .*reason="Invalid value … for configuration retention.ms`, lines.take())

		k.c.handleFor(t.Context(), alice, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			operation("broker 1 listener.name.a.ssl.key.password = hunter2"),
		}})
		text := lines.take()
		require.Contains(t, text, "ssl.key.password")
		require.NotContains(t, text, "hunter2")

		intruder := node.Caller{Principal: "User:x\nforged line" + strings.Repeat("x", 10_000), Forwarded: true}
		for range auditLines + 7 {
			k.c.Authorize(intruder, deletion)
		}
		text = lines.take()
		require.Equal(t, auditLines, strings.Count(text, "\n"))
		require.Equal(t, auditLines, strings.Count(text, "denied a request"))
		require.Less(t, len(text), auditLines*1000)
		time.Sleep(time.Second)
		k.c.Authorize(intruder, deletion)
		require.Contains(t, lines.take(), "omitted=7")
	})
}

func TestUncleanElectionIsLogged(t *testing.T) {
	k, lines := newCluster(t, 1, 2), captureLog(t)
	require.Zero(t, k.create("payments", 1, 1, 2))
	for _, id := range []int32{2, 1} {
		k.c.Handle(t.Context(), &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: k.epochs[id], CurrentMetadataOffset: 1000, WantFence: true})
	}
	k.beat(2)
	require.NotContains(t, lines.take(), "messages may be lost")
	k.c.Handle(t.Context(), &kmsg.ElectLeadersRequest{ElectionType: 1})
	require.Regexp(t, `messages may be lost .*topic=payments partition=0 leader=2`, lines.take())
}
