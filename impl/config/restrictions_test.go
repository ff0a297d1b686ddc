package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestrictions(t *testing.T) {
	const tls = "listener.security.protocol.map=CONTROLLER:SSL\nssl.keystore.type=PEM\nssl.keystore.location=/node.pem\n"
	for lines, refused := range map[string]bool{
		"create.topic.policy.class.name=com.example.Policy":                                                   true,
		"alter.config.policy.class.name=com.example.Policy":                                                   true,
		"alter.config.policy.class.name=":                                                                     false,
		"listener.name.controller.principal.builder.class=com.example.Builder":                                true,
		"listener.name.other.principal.builder.class=com.example.Builder":                                     false,
		"principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder": false,
		"ssl.provider=BCJSSE":                                false,
		tls + "ssl.provider=BCJSSE":                          true,
		"max.connections.per.ip=0":                           true,
		"max.connections.per.ip=100":                         false,
		"max.connections.per.ip.overrides=a:10,10.0.0.1:0":   true,
		"max.connections.per.ip.overrides=a:10, 10.0.0.1:20": false,
	} {
		key, _, _ := strings.Cut(strings.TrimPrefix(lines, tls), "=")
		_, err := Parse("f", []byte(minimal+lines))
		if !refused {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, key)
		require.ErrorContains(t, err, waiverKey)
		c, err := Parse("f", []byte(minimal+lines+"\n"+waiverKey+"=other,"+key))
		require.NoError(t, err)
		require.Len(t, c.Warnings, 1)
		require.Contains(t, c.Warnings[0], key+" is not enforced")
	}
}
