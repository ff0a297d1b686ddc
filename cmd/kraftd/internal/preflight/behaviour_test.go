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

func TestNamesOnlyTheWildcardThatStays(t *testing.T) {
	const wildcards = `
node.id=1
process.roles=controller
log.dirs=/data
controller.quorum.bootstrap.servers=n1:1
controller.listener.names=A,B
listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT
listeners=A://0.0.0.0:1,B://0.0.0.0:2
`
	differences := func(text string) string {
		cfg, err := config.Parse("f", []byte(text))
		require.NoError(t, err)
		c := &checker{config: cfg}
		c.wildcards()
		return strings.Join(c.Differences, "\n")
	}
	require.Regexp(t, `^listener A is on 0.0.0.0[^\n]*$`, differences(wildcards))
	require.Empty(t, differences(wildcards+"advertised.listeners=A://n1:1"))
}
