package logline

import (
	"math/rand/v2"
	"regexp"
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
