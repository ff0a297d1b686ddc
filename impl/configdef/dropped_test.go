package configdef

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/kafka/records"
)

// Equal metadata covers exactly the settings that no release of Kafka drops.
func TestComparedSettings(t *testing.T) {
	text, err := os.ReadFile("kafka.txt")
	require.NoError(t, err)
	const broker = 4
	types := map[string]int8{"topic": 2, "broker": broker, "metrics": 16, "group": 32}
	type setting struct {
		resource int8
		key      string
	}
	dropping, defined := map[string]bool{}, map[setting]int{{2, "unknown"}: 0}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if types[fields[1]] == 0 {
			continue
		}
		s := setting{types[fields[1]], fields[2]}
		releases := slices.DeleteFunc(strings.Split(fields[0], ","), func(release string) bool { return release < "4.1" })
		defined[s] += len(releases)
		for _, release := range releases {
			dropping[release] = true
		}
	}
	for s, releases := range defined {
		isCompared := records.Canonical(&records.ConfigRecord{ResourceType: s.resource, Name: s.key}) != nil
		require.Equal(t, s.resource == broker || releases == len(dropping), isCompared, "%v", s)
	}
}
