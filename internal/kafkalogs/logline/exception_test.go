package logline

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExceptionInAgreesWithItsDefinition(t *testing.T) {
	definition := regexp.MustCompile(`(?:^|[\s|"])(?:[a-z]\w*\.)+(?:[A-Z][\w$]*(?:Exception|Error|Throwable)|TerseFailure)` +
		`(?:\$\w+)?(?:: .*|[\s│]*$)|^[A-Z]\w+Exception: .*`)
	parts := []string{"java.io.", "java.io.IOException", "IOException", "a.FatalError", "$Inner", ": ", ":", " ", "\t", "|", `"`, "│", "Caused by", "x"}
	parts = append(parts, "$", ".", "Error", "a.TerseFailure", "é")
	random, found := rand.New(rand.NewPCG(1, 1)), 0
	for range 40_000 {
		line := ""
		for range 1 + random.IntN(6) {
			line += parts[random.IntN(len(parts))]
		}
		want := strings.TrimLeft(definition.FindString(line), " \t|\"")
		require.Equal(t, want, ExceptionIn(line), "%q", line)
		found += min(len(want), 1)
	}
	require.Greater(t, found, 500)
}

// A log has the same entries whether or not its frames are remembered, wherever they recur.
func TestKnownFramesChangeNoEntry(t *testing.T) {
	const date = "[2026-03-04 10:00:00,000] "
	lines := []string{
		date + "ERROR [RaftManager id=1] Failed (kafka.Kafka)", date + "ERROR A message that continues:", "and ends (kafka.Kafka)",
		date + "INFO KafkaConfig values: (kafka.server.KafkaConfig)", "\tat node.id = 1",
		"java.io.IOException: broken", "Caused by: java.io.EOFException", "\t... 22 more", "\tother text",
		"\tat java.base/java.lang.Thread.run(Thread.java:1583)", "\tat kafka.Kafka.main(Kafka.scala:1)",
		"\tat org.apache.kafka.raft.KafkaRaftClient.handleFetchResponse(KafkaRaftClient.java:1)",
	}
	read := func(frames knownFrames) (entries []Entry, f File) {
		a := assembler{file: &f, frames: frames, see: func(l *Entry) { entries = append(entries, *l) }}
		random := rand.New(rand.NewPCG(1, 1))
		for line := range int64(5000) {
			a.add(numbered{lines[random.IntN(len(lines))], line + 1})
		}
		a.end()
		return entries, f
	}
	frames := knownFrames{}
	want, wantFile := read(nil)
	got, gotFile := read(frames)
	require.Len(t, got, len(want))
	for i := range want {
		require.Equal(t, want[i], got[i])
	}
	require.Equal(t, wantFile, gotFile)
	require.True(t, frames.addsNothing("\t... 22 more"))

	for i := range 2 * maxKnownFrames {
		frames.remember("\tat "+strconv.Itoa(i), "at "+strconv.Itoa(i))
	}
	require.LessOrEqual(t, len(frames), maxKnownFrames)
}

// The functions that skip a slow expression return what it would.
func TestShortcutsAgreeWithTheirExpressions(t *testing.T) {
	parts := []string{
		"kafka-1", "a.B", "server.log", ".out", ":", " ", "\t", "|", " - ", " : ", "[main]", "[pod/a]", "STDERR:", "java[12]:", "12:30:59", "2026-12-24 ",
	}
	random := rand.New(rand.NewPCG(1, 1))
	var prefixes, names, classes int
	for range 20_000 {
		line := ""
		for range 1 + random.IntN(5) {
			line += parts[random.IntN(len(parts))]
		}
		prefix, name, class := linePrefix.FindString(line), namePrefix.FindStringSubmatch(line), threadAndClass.FindString(line)
		require.Equal(t, line[len(prefix):], trimPrefix(line), "%q", line)
		require.Equal(t, name, findNamePrefix(line), "%q", line)
		_, rest := cutThreadAndClass(line)
		require.Equal(t, line[len(class):], rest, "%q", line)
		prefixes, names, classes = prefixes+min(len(prefix), 1), names+min(len(name), 1), classes+min(len(class), 1)
	}
	require.Greater(t, min(prefixes, names, classes), 200)
}
