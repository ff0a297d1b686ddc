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
	random, found := rand.New(rand.NewPCG(1, 1)), 0
	for range 20_000 {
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
