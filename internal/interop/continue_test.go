//go:build interop

package interop

// This file checks that kraftd and Kafka can each continue a directory that the other has written.

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestContinueKafka checks that kraftd and Kafka can alternately resume a directory that kafka-storage formatted
// and a Kafka controller filled. The processes are alternately killed and stopped cleanly.
func TestContinueKafka(t *testing.T) {
	m := cluster(t, 1)[0]
	m.formatKafka(t, "interop-continue-kafka")
	m.startKafka(t)
	continued(t, m)
}

// TestContinueKraftd is like TestContinueKafka for a directory that kraftd formatted and filled.
func TestContinueKraftd(t *testing.T) {
	m := cluster(t, 1)[0]
	m.formatKraftd(t, "interop-continue-kraftd")
	m.startKraftd(t)
	continued(t, m)
}

// continued writes records to a running node's log, then resumes the directory alternately with Kafka and kraftd.
func continued(t *testing.T, m *member) {
	all := []*member{m}
	var before []byte // the log after the previous round
	for i := range 4 {
		_, s := awaitLeader(t, all)
		m.setConfigs(t, 10+i) // use different values than in earlier rounds
		_, after := awaitLeader(t, all)
		require.Equal(t, s.epoch, after.epoch)
		require.Greater(t, after.highWatermark, s.highWatermark)
		now := bytesBelow(t, m, after.highWatermark)
		require.Greater(t, len(now), len(before))
		require.True(t, bytes.Equal(before, now[:len(before)]), "%s changed committed records", m.kind())
		before = now
		t.Logf("%s led epoch %d up to offset %d", m.kind(), s.epoch, after.highWatermark)
		if i == 3 {
			stop(t, m.process)
			return
		}
		if i == 1 {
			m.process.Kill()
		} else {
			stop(t, m.process)
		}
		if m.java {
			m.startKraftd(t)
		} else {
			m.startKafka(t)
		}
	}
}

// bytesBelow returns the bytes of the log below offset end.
func bytesBelow(t *testing.T, m *member, end int64) (b []byte) {
	for _, batch := range batchesOf(t, m.dir) {
		if batch.Base < end {
			b = append(b, batch.Bytes...)
		}
	}
	return b
}
