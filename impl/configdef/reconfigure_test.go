package configdef

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestValidateReconfiguration(t *testing.T) {
	type config = map[string]string
	for _, c := range []struct {
		cluster, before, set config
		want                 string
	}{
		{set: config{"log.cleaner.threads": "2", "num.io.threads": "4"}},
		{set: config{"log.cleaner.threads": "60001"}, want: "double or halve its value 1"},
		{set: config{"num.io.threads": "3"}, want: "its value 8"},
		{before: config{"log.cleaner.threads": "2"}, set: config{"log.cleaner.threads": "4"}},
		{cluster: config{"num.io.threads": "16"}, set: config{"num.io.threads": "32"}},
		{set: config{"num.io.threads": "${env:THREADS}"}},
		{set: config{"log.retention.ms": "1000", "log.retention.bytes": "5"}},
		{set: config{"log.local.retention.ms": "-1"}, want: "must not exceed log.retention.ms (604800000)"},
		{cluster: config{"log.local.retention.bytes": "9"}, set: config{"log.retention.bytes": "5"}, want: "must not exceed log.retention.bytes"},
		{set: config{"log.retention.ms": "1000", "log.remote.copy.lag.ms": "1001"}, want: "the local retention (1000)"},
	} {
		after := config{}
		maps.Copy(after, c.before)
		maps.Copy(after, c.set)
		err := Rules{Cluster: ValuesOf(c.cluster)}.ValidateReconfiguration(ValuesOf(c.before), ValuesOf(after), slices.Sorted(maps.Keys(c.set)))
		if c.want == "" {
			assert.Nil(t, err, c.set)
		} else if assert.NotNil(t, err, c.set) {
			assert.Contains(t, err.Message, c.want)
		}
	}
}
