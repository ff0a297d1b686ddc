package preflight

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/image"
	"github.com/quorate/quorate/kafka/records"
)

func TestNamesQuotasOfHostNames(t *testing.T) {
	c := &checker{config: new(config.Config), image: image.New()}
	for _, name := range []*string{nil, new("127.0.0.1"), new("localhost")} {
		entity := []records.EntityData{{EntityType: "ip", EntityName: name}}
		require.NoError(t, c.image.Replay(&records.ClientQuotaRecord{Entity: entity, Key: "connection_creation_rate", Value: 1}, 0))
	}
	c.behaviour()
	report := strings.Join(c.Differences, "\n")
	require.Contains(t, report, `"localhost"`)
	require.NotContains(t, report, "127.0.0.1")
}
