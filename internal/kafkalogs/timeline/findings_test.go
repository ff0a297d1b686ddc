package timeline_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

// TestFaultInEveryLayout checks that a fatal fault without a node id keeps its exception.
func TestFaultInEveryLayout(t *testing.T) {
	const (
		message = "Encountered fatal fault: caught exception"
		class   = "org.apache.kafka.server.fault.ProcessTerminatingFaultHandler"
		thrown  = "java.io.IOException: No space left on device"
		trace   = `java.lang.RuntimeException: x\n\tat a.B.c(B.java:1)\nCaused by: ` + thrown
		plain   = "[2026-01-02 03:04:05,000] ERROR " + message + " (" + class + ")"
		log4j   = `{"instant":{"epochSecond":1767323045,"nanoOfSecond":0},"level":"ERROR","loggerName":"` + class + `","message":"` + message +
			`","thrown":{"name":"java.lang.RuntimeException","message":"x","cause":{"name":"java.io.IOException","message":"No space left on device"}}}`
	)
	var indented bytes.Buffer
	require.NoError(t, json.Indent(&indented, []byte("["+log4j+"]"), "", "  "))
	for name, text := range map[string]string{
		"Kafka":      plain + "\n" + thrown,
		"Strimzi":    "2026-01-02 03:04:05 ERROR [main] ProcessTerminatingFaultHandler:46 - " + message + "\n" + thrown,
		"compose":    "kafka-1  | " + plain + "\nkafka-1  | " + thrown,
		"CRI":        "2026-01-02T03:04:05Z stdout F " + plain + "\n2026-01-02T03:04:05Z stdout F " + thrown,
		"Docker":     `{"log":"` + plain + `\n","stream":"stdout"}` + "\n" + `{"log":"` + thrown + `\n","stream":"stdout"}`,
		"JsonLayout": log4j,
		"indented":   indented.String(),
		"ECS":        `{"@timestamp":"2026-01-02T03:04:05Z","log.level":"ERROR","message":"` + message + `","error.stack_trace":"` + trace + `"}`,
		"Logstash":   `{"@timestamp":"2026-01-02T03:04:05Z","level":"ERROR","message":"` + message + `","exception":{"exception_class":"java.lang.RuntimeException","exception_message":"x","stacktrace":"` + trace + `"}}`,
		"GELF":       `{"timestamp":1767323045.0,"level":3,"short_message":"` + message + `","full_message":"` + trace + `"}`,
		"GCP":        `{"timestamp":"2026-01-02T03:04:05Z","severity":"ERROR","message":"` + message + `\n` + trace + `"}`,
	} {
		a, err := timeline.ReadTimeline(write(t, "server.log", strings.Split(text, "\n")))
		require.NoError(t, err, name)
		require.Len(t, a.Signs, 1, name)
		assert.Equal(t, message, a.First.Text, name)
		assert.Contains(t, a.First.Exception, thrown, name)
		assert.Equal(t, "2026-01-02 03:04:05", a.First.At.Format("2006-01-02 15:04:05"), name)
		require.Len(t, a.Findings, 1, name)
		assert.EqualValues(t, "disk-full", a.Findings[0].Cause, name)
	}
}

// TestCauseAtTheEnd checks that a cause is reported only while it holds.
func TestCauseAtTheEnd(t *testing.T) {
	at := func(second int, text string) string {
		return fmt.Sprintf("[2026-01-02 03:%02d:%02d,000] %s", second/60, second%60, text)
	}
	start := func(second int) string {
		return at(second, "INFO [RaftManager id=1] Completed transition to Unattached(epoch=0, voters=[1, 2, 3]) from null")
	}
	down := func(from, to int) (lines string) {
		for second := from; second <= to; second++ {
			for _, peer := range []string{"2", "3"} {
				lines += at(second, "WARN [RaftManager id=1] Connection to node "+peer+" (/10.0.0."+peer+":9093) could not be established.\n")
			}
		}
		return lines
	}
	denied := at(1, "ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\njava.nio.file.AccessDeniedException: /data")
	duplicate := at(1, "INFO [BrokerLifecycleManager id=4] Unable to register broker 4 because the controller returned error DUPLICATE_BROKER_REGISTRATION")
	const kraftd = `time=2026-01-02T03:00:05Z level=WARN msg="there is no leader" node=1 why="2 of 3 voters must take part in an election, and only this node does"`
	for _, c := range []struct {
		want  string
		lines []string
	}{
		{"permissions", []string{start(0), denied}},
		{"permissions", []string{start(0), denied, start(20)}},
		{"", []string{start(0), denied, start(20), at(22, "INFO [KafkaRaftServer nodeId=1] Kafka Server started")}},
		{"", []string{start(0), denied, start(20), at(22, "INFO [KafkaRaftServer nodeId=1] Kafka Server started"), start(30)}},
		{"duplicate-broker-id", []string{duplicate}},
		{"", []string{duplicate, at(9, "INFO [BrokerLifecycleManager id=4] Successfully registered broker 4 with broker epoch 9")}},
		{"lost-majority", []string{start(0), down(1, 20)}},
		{"", []string{start(0), down(1, 3)}},
		{"address-moved", []string{start(0), down(1, 20), at(0, "INFO [ControllerServer id=2] Starting controller"), at(1, "INFO Awaiting socket connections on 10.0.0.9:9093. (kafka.network.Acceptor)")}},
		{"directory-id", []string{start(0), down(1, 7), at(60, "INFO [RaftManager id=1] Voter key for VOTE or BEGIN_QUORUM_EPOCH request didn't match the receiver's replica key: a:1 (id: 2 rack: null)")}},
		{"voters-differ", []string{start(0), at(0, "INFO [RaftManager id=2] Completed transition to Unattached(epoch=0, voters=[2]) from null")}},
		{"cluster-id", []string{`Exception in thread "main" java.lang.RuntimeException: Invalid cluster.id in: /d/meta.properties. Expected a, but read b`}},
		{"damaged-segment", []string{at(1, "WARN [LogLoader partition=__cluster_metadata-0, dir=/d] Corruption found in segment 0, truncating to offset 15")}},
		{"fatal-fault", []string{at(1, "ERROR Encountered fatal fault: something new")}},
		{"lost-majority", []string{kraftd}},
		{"", []string{kraftd, `time=2026-01-02T03:00:09Z level=INFO msg="is Leader" node=1 epoch=1 leader=1`}},
		{"damaged-quorum-state", []string{"kraftd start: node 1: /d/quorum-state: not JSON: EOF"}},
	} {
		a, err := timeline.ReadTimeline(write(t, "server.log", c.lines))
		require.NoError(t, err)
		got := ""
		for _, f := range a.Findings {
			got += string(f.Cause)
		}
		assert.Equal(t, c.want, got, a.Text())
	}
}

// TestEpochsBeginAgain checks logs that continue after all disks were reformatted.
func TestEpochsBeginAgain(t *testing.T) {
	a, err := timeline.ReadTimeline(write(t, "server.log", []string{
		"[2026-01-02 03:00:00,000] INFO [RaftManager id=1] Completed transition to Leader(localId=1, epoch=9)",
		"[2026-01-02 03:10:00,000] INFO [RaftManager id=1] Beginning graceful shutdown",
		"[2026-01-02 03:20:00,000] INFO [RaftManager id=1] Completed transition to Unattached(epoch=0, voters=[1]) from null",
		"[2026-01-02 03:20:01,000] INFO [RaftManager id=1] Completed transition to Leader(localId=1, epoch=1)",
	}))
	require.NoError(t, err)
	assert.EqualValues(t, 1, a.Leader)
}

// TestWholeSeconds checks timestamps in whole seconds, with which a follower's line may sort before its leader's
// candidacy.
func TestWholeSeconds(t *testing.T) {
	a, err := timeline.ReadTimeline(write(t, "server.log", []string{
		"2026-01-02 03:00:00 INFO [RaftManager id=1] Completed transition to FollowerState(epoch=1, leader=2)",
		"2026-01-02 03:00:00 INFO [RaftManager id=2] Completed transition to CandidateState(localId=2, epoch=1)",
		"2026-01-02 03:00:00 INFO [RaftManager id=2] Completed transition to Leader(localId=2, epoch=1)",
	}))
	require.NoError(t, err)
	assert.EqualValues(t, 2, a.Leader)
}
