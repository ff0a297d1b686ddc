package kafkalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A repeated message is one fact, however often it is logged.
func TestRepeatedLines(t *testing.T) {
	builder := newBuilder()
	for i := range MaxFacts + 1 {
		builder.add(&line{when: int64(i+1) * int64(time.Millisecond), file: "a"}, &fact{node: 1, kind: Unreachable})
	}
	require.False(t, builder.truncated)
	require.Len(t, builder.facts, 1)
	require.Equal(t, MaxFacts+1, builder.facts[0].count)
}
