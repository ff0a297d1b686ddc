package kafkalog_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/kafkalog"
)

func requireAccepted(t *testing.T, logs [][]string, why string) *kafkalog.Log {
	var paths []string
	for i, lines := range logs {
		paths = append(paths, write(t, fmt.Sprint(i+1, ".log"), lines))
	}
	log, err := kafkalog.Read(paths...)
	require.NoError(t, err, why)
	res, err := traces.Validate(log.Inputs(), traces.Options{Run: &log.Run})
	require.NoError(t, err, why)
	if res.Verdict != traces.Accepted {
		t.Fatalf("%s: %s", why, res.Rejection.Text())
	}
	return log
}

func releasedLogs(t *testing.T) (logs [][]string) {
	for _, name := range released {
		logs = append(logs, linesOf(t, name))
	}
	return logs
}

// Logs that were copied from running nodes end at different times, and often within an event.
func TestLogsEndAnywhere(t *testing.T) {
	whole, random, leftOut := releasedLogs(t), rand.New(rand.NewPCG(1, 1)), 0
	for range 12 {
		logs, ends := slices.Clone(whole), []int(nil)
		for i, lines := range logs {
			first := find(t, lines, 0, "Completed transition to ProspectiveState") + 1
			ends = append(ends, first+random.IntN(len(lines)-first))
			logs[i] = lines[:ends[i]]
		}
		for _, why := range requireAccepted(t, logs, fmt.Sprint("logs of ", ends, " lines")).LeftOut {
			require.ErrorContains(t, why, "sent after another node's log ends")
			leftOut++
		}
	}
	require.Positive(t, leftOut)
}

func TestLogWithoutTimesEndsEarly(t *testing.T) {
	logs, stamp := releasedLogs(t), regexp.MustCompile(`^\[[\d :,-]+\] `)
	for _, lines := range logs {
		for i := range lines {
			lines[i] = stamp.ReplaceAllString(lines[i], "")
		}
	}
	require.False(t, requireAccepted(t, logs, "whole logs").Run.Kafka.EndsEarly)
	logs[0] = logs[0][:len(logs[0])/2]
	require.True(t, requireAccepted(t, logs, "half a log").Run.Kafka.EndsEarly)
}

// Kafka logs a message after sending it, so a process that is killed may not have logged its last one.
func TestKilledBeforeLogging(t *testing.T) {
	whole := releasedLogs(t)
	restart := find(t, whole[0], find(t, whole[0], 0, "Reading KRaft snapshot")+1, "Reading KRaft snapshot")
	var responses []int // responses of the first incarnation, last first
	for i := restart; i > 0; i-- {
		if strings.Contains(whole[0][i], "Sent response") {
			responses = append(responses, i)
		}
	}
	without := func(line int) [][]string {
		return [][]string{slices.Delete(slices.Clone(whole[0]), line, line+1), whole[1], whole[2]}
	}
	last := responses[0]
	logs := without(last)
	logs[0] = slices.Concat(whole[0][:last], whole[0][restart:])
	require.Empty(t, requireAccepted(t, logs, "without the last response").LeftOut)

	// A missing earlier response cannot be explained by the kill.
	var paths []string
	for i, lines := range without(responses[1]) {
		paths = append(paths, write(t, fmt.Sprint(i+1, ".log"), lines))
	}
	require.Equal(t, traces.Rejected, validate(t, nil, paths...).Verdict)
}

// The last event of a leader's process is a fetch that commits records. The leader then takes a snapshot of them, and is
// killed. The log is that of TestImporter's seed 920342 on Kafka 3.9.0.
func TestKilledAfterACommit(t *testing.T) {
	lines := linesOf(t, "hosted/killed-after-commit")
	requireAccepted(t, [][]string{lines}, "the unchanged log")

	commit := find(t, lines, 0, "id=2]", "High watermark set to LogOffsetMetadata(offset=24")
	lines[commit] = strings.Replace(lines[commit], "offset=24", "offset=25", 1)
	res := validate(t, nil, write(t, "edited.log", lines))
	require.Equal(t, traces.Rejected, res.Verdict)
	require.Equal(t, "state.hw", res.Rejection.Differences[0].Field)
}

// Node 3 is killed during a fetch, and repeats it after its restart. The leader's log ends between the two, so it has as many
// of these requests as node 3 has responses.
func TestLogEndsBetweenEqualRequests(t *testing.T) {
	for run, leaderLines := range map[string]int{"kafka-3.7.2": 182, "kafka-4.4.0-formatted": 281} {
		logs := [][]string{linesOf(t, run+"-1")[:leaderLines], linesOf(t, run+"-2"), linesOf(t, run+"-3")}
		require.NotEmpty(t, requireAccepted(t, logs, run).LeftOut)
	}
}

// Pairing the request with an equal one from after the end of the log would leave its wrong response unchecked.
func TestWrongResponseAtTheEndOfALog(t *testing.T) {
	const last = 151
	logs := releasedLogs(t)
	leader := logs[0][:last]
	leader[last-1] = strings.Replace(leader[last-1], "highWatermark=", "highWatermark=99", 1)
	res := validate(t, nil, write(t, "1.log", leader), write(t, "2.log", logs[1]), write(t, "3.log", logs[2]))
	require.Equal(t, traces.Rejected, res.Verdict)
	require.EqualValues(t, last, res.Rejection.Line)
}

// The logs of the other nodes have messages from node 1's new process, whose own log ends before its first step.
func TestLogEndsDuringARestart(t *testing.T) {
	const run = "kafka-4.4.0-diverging"
	first := linesOf(t, run+"-1")
	restart := find(t, first, find(t, first, 0, "Reading KRaft snapshot")+1, "Reading KRaft snapshot")
	logs := [][]string{first[:restart+1], linesOf(t, run+"-2"), linesOf(t, run+"-3")}
	require.NotEmpty(t, requireAccepted(t, logs, run).LeftOut)
}

// byNode splits the log of a hosted run, whose nodes have the ids from 1.
func byNode(t *testing.T, name string, nodes int) (logs [][]string) {
	lines := linesOf(t, "hosted/"+name)
	for id := 1; id <= nodes; id++ {
		isOfOther := func(line string) bool { return !strings.Contains(line, fmt.Sprintf("id=%d]", id)) }
		logs = append(logs, slices.DeleteFunc(slices.Clone(lines), isOfOther))
	}
	return logs
}

func TestLogsWithLittleOfANode(t *testing.T) {
	logs := byNode(t, "faults", 4)
	logs[3] = logs[3][:1]
	requireAccepted(t, logs, "an observer's log ends during its first start")

	logs = byNode(t, "faults", 4)
	logs[0] = logs[0][:find(t, logs[0], 0, "Completed transition to ProspectiveState")+1]
	requireAccepted(t, logs, "a log ends before an exchange shows the skew of its clock")

	logs = byNode(t, "new-disk", 4)
	logs[2] = logs[2][find(t, logs[2], find(t, logs[2], 0, "Reading KRaft snapshot")+1, "Reading KRaft snapshot"):]
	require.Equal(t, []int32{3}, requireAccepted(t, logs, "a log begins on the node's second disk").Missing)
}

func TestLogBeginsOnAUsedDisk(t *testing.T) {
	logs := releasedLogs(t)
	logs[0] = logs[0][find(t, logs[0], find(t, logs[0], 0, "Reading KRaft snapshot")+1, "Reading KRaft snapshot"):]
	log := requireAccepted(t, logs, "the other nodes can be validated")
	require.Equal(t, []int32{1}, log.Missing)
	require.ErrorIs(t, log.LeftOut[0], kafkalog.ErrUsedDisk)

	_, err := kafkalog.Read(write(t, "1.log", logs[0]))
	require.ErrorIs(t, err, kafkalog.ErrUsedDisk)
}

// A sole voter runs at INFO, and is restarted at TRACE.
func TestTraceBeginsAtARestart(t *testing.T) {
	lines := linesOf(t, "hosted/upgrade")
	atInfo := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return !strings.Contains(line, "] INFO ") })
	_, err := kafkalog.Read(write(t, "1.log", slices.Concat(atInfo, lines)))
	require.ErrorContains(t, err, "at TRACE from the process's start")
}
