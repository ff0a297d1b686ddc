package timeline

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/kafkalogs/logline"
	"github.com/quorate/quorate/internal/shared/cputime"
)

// A repeated message is one fact, however often it is logged.
func TestRepeatedLines(t *testing.T) {
	builder := NewBuilder()
	for i := range MaxFacts + 1 {
		builder.add(&logline.Entry{When: int64(i+1) * int64(time.Millisecond), File: "a"}, &fact{node: 1, kind: Unreachable})
	}
	require.False(t, builder.truncated)
	require.Len(t, builder.facts, 1)
	require.Equal(t, MaxFacts+1, builder.facts[0].count)
}

// Long lines that are not log entries are parsed in linear time. With quadratic time, each would take minutes.
func TestLongLines(t *testing.T) {
	const size, limit = 512 << 10, 10 * time.Second
	for _, part := range []string{"[", "[RaftManager id=", "] (", " (a", "12:34:56 ", `{"`, `{"a":`, "ERROR ", "\x1b[", "voters=[", "=VoterNode("} {
		for _, start := range []string{"", "[RaftManager id=1] ", "[RaftManager id=1] Completed transition to Leader(", "[RaftManager id=1] Starting voters are "} {
			before := cputime.Used()
			l, _ := logline.Find(start + strings.Repeat(part, size/len(part)))
			l.Text += ")"
			NewBuilder().Take(&l)
			require.Less(t, cputime.Used()-before, limit, "CPU time for %q and many %q", start, part)
		}
	}
}
