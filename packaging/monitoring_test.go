package packaging

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/metrics"
)

// The rules and the dashboard use only metrics that a node has.
func TestMetricNames(t *testing.T) {
	descriptions := make(chan *prometheus.Desc, 1000)
	metrics.NewTracker(core.ReplicaKey{}, nil).Describe(descriptions)
	close(descriptions)
	var known strings.Builder
	for d := range descriptions {
		known.WriteString(d.String())
	}
	for _, file := range []string{"monitoring/alerts.yaml", "monitoring/dashboard.json"} {
		b, err := os.ReadFile(file)
		require.NoError(t, err)
		require.True(t, json.Valid(b) || strings.HasSuffix(file, ".yaml"))
		names := regexp.MustCompile(`\b((?:kafka|quorate)_\w+?)(?:_bucket|_count)?\b`).FindAllStringSubmatch(string(b), -1)
		require.NotEmpty(t, names)
		for _, name := range names {
			require.True(t, strings.Contains(known.String(), `"`+name[1]+`"`), "%s: %s", file, name[0])
		}
	}
}
